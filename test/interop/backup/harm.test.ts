// SPDX-License-Identifier: Apache-2.0
// @module-tag recovery
//
// Whatever happens to `etcdx backup`, the cluster does not wait for it, and what it misses is reported.

import { globSync, rmSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { KVService, MaintenanceService } from "../../../src/api/gen/etcdserverpb.ts";
import { WATCH_BACKLOG_MAX } from "../../../src/client/index.ts";
import { ClusterLoad, fill } from "../../support/harness/cluster-load.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { readMetric } from "../../support/harness/metrics.ts";
import { mayMount, SmallDisk } from "../../support/harness/small-disk.ts";
import { TcpRelay } from "../../support/harness/tcp-relay.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { runEtcdx } from "../etcdx-process.ts";
import { ETCD, POLL } from "../observer/observed-cluster.ts";
import { RecordedCluster, stateOf } from "./recorded-cluster.ts";

const LONG = { timeout: 400_000 };
const FAST = { args: ["--unsafe-no-fsync"] };
const mounts = orLeftOut(mayMount, "volumes that fill and hang need root and loop devices");

function ofMember({ cluster }: RecordedCluster, name: string, labels = {}): Promise<number> {
  return readMetric(cluster.endpoints[0], name, labels);
}

const sentEvents = (recorded: RecordedCluster) =>
  ofMember(recorded, "etcd_debugging_mvcc_events_total");

/** Each put has a revision of its own, and must succeed. */
function write({ cluster }: RecordedCluster, count: number, valueBytes = 1): Promise<unknown> {
  const value = Buffer.alloc(valueBytes);
  let left = count;
  return cluster.ask(0, (client) =>
    Promise.all(
      Array.from({ length: 32 }, async (_, lane) => {
        while (left-- > 0)
          await client.unary(KVService.put, { key: Buffer.from(`k${lane}`), value });
      }),
    ),
  );
}

/** The gap is reported everywhere, is refused, and is followed by revisions that are restored exactly. */
async function expectGap(recorded: RecordedCluster, lost: number): Promise<void> {
  const state = await stateOf(recorded.cluster, await recorded.put("after", "gap"));
  await recorded.restorable();
  await expect.poll(async () => (await recorded.health()).gaps, POLL).not.toEqual([]);
  const [gap = ""] = (await recorded.health()).gaps;
  const { stderr } = await runEtcdx(["util", "snapshot", "list", recorded.backups]);
  expect(stderr).toContain(`cannot restore the revisions ${gap}`);
  expect(await recorded.findings()).toContain("info: the archive has gaps");
  expect((await recorded.restore(lost)).stderr).toContain("the archive has a gap");
  expect(await recorded.restoredState("latest")).toMatchObject({ kvs: state.kvs });
}

test.each(["SIGSTOP", "SIGKILL"] as const)(
  "after %s, it asks for no long backlog",
  LONG,
  async (signal) => {
    const recorded = await RecordedCluster.create([ETCD], FAST);
    await recorded.start();
    recorded.signal(signal);
    await expect.poll(() => ofMember(recorded, "etcd_debugging_mvcc_watcher_total"), POLL).toBe(0);
    await write(recorded, WATCH_BACKLOG_MAX + 100);
    const sent = await sentEvents(recorded);
    if (signal === "SIGSTOP") recorded.signal("SIGCONT");
    else await recorded.stop("SIGKILL").then(() => recorded.begin());
    await recorded.logged("would stall etcd's writes");
    await expectGap(recorded, 5000);
    expect((await sentEvents(recorded)) - sent).toBeLessThan(10);
  },
);

test("a backlog that was compacted is a gap", LONG, async () => {
  const recorded = await RecordedCluster.create([ETCD]);
  await recorded.put("lasting", "1");
  await recorded.start();
  await recorded.stop();
  const lost = await recorded.put("a", "1");
  await recorded.compact();
  await recorded.start();
  expect(recorded.log).toContain("the cluster has compacted them");
  await expectGap(recorded, lost);
});

test("renewed watches send each event about once, and lose none", LONG, async () => {
  const recorded = await RecordedCluster.create([ETCD], FAST);
  await recorded.start();
  const load = new ClusterLoad(recorded.cluster.endpoints, 4, { pauseMs: 2 });
  const watches = () => ofMember(recorded, "grpc_server_started_total", { grpc_method: "Watch" });
  await expect.poll(watches, POLL).toBeGreaterThan(3);
  const { puts } = await load.stop();
  await recorded.restorable();
  expect(recorded.log).not.toContain('"warn"');
  expect(await sentEvents(recorded)).toBeLessThan(1.1 * puts);
  expect(await recorded.restoredState("latest")).toEqual(await stateOf(recorded.cluster));
});

test("a write rate that it cannot follow leaves a gap, in bounded memory", LONG, async () => {
  const recorded = await RecordedCluster.create([ETCD], FAST);
  using relay = await TcpRelay.open(...recorded.cluster.endpoints);
  recorded.connection = [`--endpoints=${relay.endpoint}`];
  await recorded.start();
  // With this delay, the windows of HTTP/2 allow far fewer events than are written.
  relay.delayMs = 700;
  let peakBytes = 0;
  for (let round = 0; round < 60 && !recorded.log.includes("skipped revisions"); round++) {
    await write(recorded, 2000, 8000);
    peakBytes = Math.max(peakBytes, await recorded.metric("process_resident_memory_bytes"));
  }
  relay.delayMs = 0;
  await recorded.logged("skipped revisions");
  expect(peakBytes).toBeLessThan(400e6);
  await expectGap(recorded, Number(/"revisions":"(\d+)/.exec(recorded.log)?.[1]) + 1);
});

test(
  "a response above its limit leaves a gap, and a large delete needs no fragments",
  LONG,
  async () => {
    const recorded = await RecordedCluster.create([ETCD], FAST);
    await recorded.start("--max-recv-bytes=3000000");
    for (const keys of [60_000, 200_000]) {
      await recorded.cluster.ask(0, (client) => fill(client, keys, 1));
      await recorded.restorable();
      await recorded.ctl("del", "--prefix", "fill/");
      await recorded.put("a", "1");
      await recorded.restorable();
      expect(recorded.log.includes("raise --max-recv-bytes")).toBe(keys > 60_000);
    }
  },
);

test("an oversized last revision is skipped once, and a backup follows", LONG, async () => {
  const recorded = await RecordedCluster.create([ETCD], FAST);
  await recorded.start("--max-recv-bytes=200000");
  await recorded.put("large", "v".repeat(300_000));
  await recorded.logged("skipped revisions");
  await recorded.restorable();
  expect(await sentEvents(recorded)).toBe(1);
  expect(recorded.log).toMatch(/not recording.*raise --max-recv-bytes/);
  expect(await recorded.restoredState("latest")).toEqual(await stateOf(recorded.cluster));
});

test("a frozen snapshot does not block a defragmentation for good", LONG, async () => {
  const recorded = await RecordedCluster.create([ETCD], FAST);
  const { cluster } = recorded;
  await cluster.ask(0, (client) => fill(client, 8000, 8000));
  using relay = await TcpRelay.open(...cluster.endpoints);
  relay.delayMs = 100;
  recorded.connection = [`--endpoints=${relay.endpoint}`];
  recorded.begin();
  const snapshots = (name: string) => ofMember(recorded, name, { grpc_method: "Snapshot" });
  await expect
    .poll(() => snapshots("grpc_server_started_total"), { ...POLL, interval: 20 })
    .toBe(1);
  recorded.signal("SIGSTOP");
  expect(await snapshots("grpc_server_handled_total")).toBe(0);
  const long = { deadlineMs: POLL.timeout };
  await cluster.ask(0, (client) => client.unary(MaintenanceService.defragment, {}, long));
  await recorded.put("a", "1");
  relay.delayMs = 0;
  recorded.signal("SIGCONT");
  await recorded.logged("failed to make a backup");
  await recorded.restorable();
});

test("it leaves a member that is cut off, and reports a lost quorum", LONG, async () => {
  const options = { isGated: true, hasDefaultTimeouts: true };
  const recorded = await RecordedCluster.create([ETCD, ETCD, ETCD], options);
  const { cluster } = recorded;
  await cluster.lead(0);
  await recorded.start();
  const watched = cluster.endpoints.findIndex((url) =>
    recorded.log.includes(`all keys at ${url}, a follower`),
  );
  await cluster.cutOff(watched);
  const revision = await recorded.put("a", "1");
  await recorded.restorable();
  expect((await recorded.restore(revision)).status).toBe(0);
  await cluster.kill(3 - watched);
  await expect.poll(() => recorded.health(), POLL).toMatchObject({ status: 503, gaps: [] });
  cluster.rejoin();
  await expect.poll(() => recorded.health(), POLL).toMatchObject({ status: 200, gaps: [] });
});

async function volume(bytes: number): Promise<SmallDisk> {
  const disk = await SmallDisk.mount(join(tempDir(), "disk"), bytes);
  onTestFinished(() => disk.unmount());
  return disk;
}

test.runIf(mounts).each(["hung", "full"])(
  "a %s backup volume loses nothing",
  LONG,
  async (fault) => {
    const disk = await volume(64e6);
    const recorded = await RecordedCluster.create([ETCD]);
    const backups = join(disk.path, "b");
    await recorded.start(`--backup-dir=${backups}`);
    if (fault === "full") await disk.fill();
    else disk.freeze();
    try {
      await write(recorded, 2000, 4000);
      const { revision } = await stateOf(recorded.cluster);
      await expect.poll(() => recorded.metric("etcdx_backup_revision"), POLL).toBe(revision);
      await expect
        .poll(() => recorded.health(), POLL)
        .toMatchObject({ status: 503, reason: expect.stringContaining("fail") });
      expect(await ofMember(recorded, "etcd_debugging_mvcc_slow_watcher_total")).toBe(0);
    } finally {
      if (fault === "full") disk.free();
      else disk.thaw();
    }
    await recorded.restorable();
    await recorded.stop();
    const state = await stateOf(recorded.cluster, 1000);
    expect(await recorded.restoredState(1000, `--from=${backups}`)).toEqual(state);
  },
);

test.runIf(mounts)(
  "a full data directory ends it with the cause, and it resumes",
  LONG,
  async () => {
    const disk = await volume(400e6);
    const recorded = await RecordedCluster.create([ETCD], FAST);
    recorded.dataDir = join(disk.path, "backup");
    await recorded.put("lasting", "1");
    await recorded.start();
    await disk.fill();
    await write(recorded, 2000, 100_000);
    expect(await recorded.exitCode()).toBe(1);
    expect(recorded.log).toMatch(/cannot use .*wal: .*(ENOSPC|no space).*free space/);
    disk.free();
    await recorded.ctl("del", "--prefix", "k");
    await recorded.compact();
    await recorded.ctl("defrag");
    await recorded.start();
    await expectGap(recorded, 1990);
  },
);

test.each([
  ["deleted", (path: string) => rmSync(path)],
  ["truncated", (path: string) => truncateSync(path, 100)],
])(
  "a %s segment gets a new backup, and doctor rejects a truncated backup",
  LONG,
  async (_, damage) => {
    const recorded = await RecordedCluster.create([ETCD]);
    await recorded.start();
    await recorded.put("a", "1");
    await recorded.restorable();
    for (const path of globSync(join(recorded.backups, "archive/*.seg"))) damage(path);
    await recorded.logged("have been deleted or cut short");
    const backups = () => globSync(join(recorded.backups, "*.db"));
    await expect.poll(backups, POLL).toHaveLength(2);
    await expect.poll(() => recorded.health(), POLL).toMatchObject({ status: 200 });
    await recorded.stop();
    expect(await recorded.restoredState("latest")).toEqual(await stateOf(recorded.cluster));
    for (const path of backups()) truncateSync(path, 100);
    expect(await recorded.findings()).toEqual([
      "critical: the backups do not protect this cluster",
    ]);
  },
);

test.runIf(mounts)("a first start names a --backup-keep that fits its volume", LONG, async () => {
  const disk = await volume(64e6);
  const recorded = await RecordedCluster.create([ETCD]);
  const words = (keep: string) =>
    recorded.words(`--backup-dir=${join(disk.path, "b")}`, `--backup-keep=${keep}`, "--dry-run");
  const { status, stderr } = await runEtcdx(words("100000"));
  expect([status, stderr]).toEqual([1, expect.stringContaining("not for 100000")]);
  const [, keep = ""] = /--backup-keep (\d+)/.exec(stderr) ?? [];
  expect((await runEtcdx(words(keep))).status).toBe(0);
});
