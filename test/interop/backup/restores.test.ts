// SPDX-License-Identifier: Apache-2.0
// @module-tag recovery
//
// What is restored from the files of `etcdx backup` equals what the cluster had.

import { execFileSync, spawnSync } from "node:child_process";
import { cpSync, existsSync, globSync, readdirSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { KVService, LeaseService, MaintenanceService } from "../../../src/api/gen/etcdserverpb.ts";
import { REVISIONS_AHEAD, revisionAfterRestore } from "../../../src/base/revision-key.ts";
import { NodeDisk } from "../../../src/platform/node-disk.ts";
import { readRecord } from "../../../src/recovery/files/index.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import { ClusterLoad, fill } from "../../support/harness/cluster-load.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { findRclone, NO_RCLONE, S3Server } from "../../support/harness/s3-server.ts";
import { etcdxCommand, oldestCommands } from "../../support/harness/server-command.ts";
import { mayMount, SmallDisk } from "../../support/harness/small-disk.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { runEtcdutl } from "../etcdutl-process.ts";
import { runEtcdx } from "../etcdx-process.ts";
import { ETCD, POLL, RELEASES } from "../observer/observed-cluster.ts";
import { RecordedCluster, stateOf } from "./recorded-cluster.ts";

const LONG = { timeout: 300_000 };
const bytes = (text: string): Buffer => Buffer.from(text);
const CLUSTERS = [
  ...[...oldestCommands(), ...RELEASES, etcdxCommand()].map((command) => ({
    name: command.name,
    members: [command],
  })),
  { name: "a mixed cluster", members: [ETCD, etcdxCommand(), etcdxCommand()] },
];

describe.each(CLUSTERS)("$name", ({ name, members }) => {
  const options = { ...LONG, tags: name === "etcd 3.5" ? ["thorough"] : [] };
  test("is restored exactly, also after a kill", options, async () => {
    const recorded = await RecordedCluster.create(members);
    const { cluster } = recorded;
    await cluster.ask(0, (client) => fill(client, 300, 10));
    const { raftIndex } = await cluster.status(0);
    await recorded.start();
    expect(await recorded.health()).toMatchObject({ status: 200, gaps: [] });
    // The members publish their version once, which may be this late.
    expect((await cluster.status(0)).raftIndex).toBeLessThanOrEqual(raftIndex + 1);
    expect(await recorded.findings()).toEqual(["info: the backups protect this cluster"]);
    const states = [await stateOf(cluster)];
    const leasedPuts = (ID: bigint) =>
      cluster.ask(0, async (client) => {
        await client.unary(LeaseService.leaseGrant, { ID, TTL: 777 });
        for (const key of ["z", "a"])
          await client.unary(KVService.put, { key: bytes(`${key}${ID}`), lease: ID });
      });
    await leasedPuts(1n);
    await recorded.ctl("del", "--prefix", "fill/");
    states.push(await stateOf(cluster));
    await recorded.restorable();

    await recorded.stop("SIGKILL");
    expect(await recorded.findings()).toEqual(["critical: etcdx backup is not running"]);
    await leasedPuts(2n);
    states.push(await stateOf(cluster));
    await cluster.ask(0, async (client) => {
      await client.unary(LeaseService.leaseRevoke, { ID: 2n });
      const success = [
        { requestDeleteRange: { key: bytes("a1") } },
        { requestPut: { key: bytes("z1"), ignoreLease: true } },
      ];
      await client.unary(KVService.txn, { success });
    });
    await recorded.start();
    await recorded.put("last", "1");
    states.push(await stateOf(cluster));
    await recorded.restorable();
    await recorded.stop();
    expect(recorded.log).not.toMatch(/"level":"(warn|error)"(?!.*upgrade to 3.5.18)/);
    for (const state of states) expect(await recorded.restoredState(state.revision)).toEqual(state);
    expect((await recorded.restore("latest")).stderr).not.toContain("Warning");
  });
});

test.each(RELEASES)("etcdutl of $name restores --output", LONG, async (command) => {
  const recorded = await RecordedCluster.create([command]);
  await recorded.start();
  await recorded.put("a", "good");
  const { revision, kvs } = await stateOf(recorded.cluster);
  await recorded.put("a", "bad");
  await recorded.restorable();
  const etcdutl = (command.words[0] ?? "").replace(/etcd([^/]*)$/, "etcdutl$1");
  const start = async (file: string, ...flags: string[]) => {
    const restored = await TestCluster.start([command], tempDir(), {
      hasDefaultTimeouts: true,
      prepare: async ([member], list) => {
        const { name, dataDir, peerUrl } = member ?? expect.unreachable();
        const { status, stderr } = runEtcdutl(etcdutl, [
          ...["snapshot", "restore", file, `--name=${name}`, `--data-dir=${dataDir}`, ...flags],
          ...[`--initial-cluster=${list}`, `--initial-advertise-peer-urls=${peerUrl}`],
        ]);
        expect(status, stderr).toBe(0);
      },
    });
    onTestFinished(() => restored.dispose());
    return restored;
  };
  const [directory, range] = [tempDir(), { key: bytes("a") }];
  const [bumped, plain] = [join(directory, "bumped.db"), join(directory, "plain.db")];
  const earliest = revisionAfterRestore(0, Date.now());
  const { stdout } = await recorded.restore(revision, `--output=${bumped}`);
  const bump = Number(/bumped by (\d+) .* needs no bump/.exec(stdout)?.[1]);
  expect(revision + bump).toBeGreaterThanOrEqual(earliest);
  expect((await recorded.restore(revision, `--output=${bumped}`)).stderr).toContain(
    "already exists",
  );
  const unbumped = await recorded.restore(revision, `--output=${plain}`, "--bump-revision=0");
  expect(unbumped.stdout).toContain(`--bump-revision ${REVISIONS_AHEAD} --mark-compacted`);
  expect((await recorded.restore(99, `--output=${join(directory, "no.db")}`)).status).toBe(1);
  expect(readdirSync(directory).sort()).toEqual(["bumped.db", "plain.db"]);
  for (const restored of [
    await start(bumped),
    await start(plain, `--bump-revision=${bump}`, "--mark-compacted"),
  ]) {
    await restored.ask(0, async (client) => {
      const header = { revision: revision + bump };
      expect(await client.unary(KVService.range, range)).toMatchObject({ kvs, header });
      await expect(client.unary(KVService.range, { ...range, revision })).rejects.toThrow(
        "compacted",
      );
      await client.unary(KVService.put, range);
    });
  }
  const twice = await start(bumped, "--bump-revision=5", "--mark-compacted");
  expect((await twice.status(0)).header?.revision).toBe(revision + bump + 5);
  const [backup = ""] = globSync(join(recorded.backups, "*.db"));
  const fromBackup = await start(backup);
  await fromBackup.ask(0, (client) => client.unary(KVService.put, range));
});

test("a backup with an alarm is continued, and a compaction is replayed", LONG, async () => {
  const recorded = await RecordedCluster.create([ETCD]);
  const alarm = { action: 1, memberID: await recorded.cluster.id(0), alarm: 1 };
  await recorded.cluster.ask(0, (client) => client.unary(MaintenanceService.alarm, alarm));
  await recorded.start();
  await recorded.ctl("alarm", "disarm");
  for (const value of ["1", "2", "3"]) await recorded.put("a", value);
  await recorded.compact();
  // Until the compaction is noticed, a restore keeps the older revisions, and so has another hash.
  const restoredHash = async () => {
    await recorded.restorable();
    const state = await stateOf(recorded.cluster, await recorded.put("a", "5"));
    await recorded.restorable();
    return (await recorded.restoredState(state.revision)).hash === state.hash;
  };
  await expect.poll(restoredHash, POLL).toBe(true);
});

test("a backup of other keys than the archive's fails the restore", LONG, async () => {
  const [one, other] = [await RecordedCluster.create([ETCD]), await RecordedCluster.create([ETCD])];
  await Promise.all([one.put("a", "1"), other.put("b", "1")]);
  await Promise.all([one.start(), other.start()]);
  const revision = await one.put("a", "2");
  await one.put("c", "1");
  await one.restorable();
  const [own = "", foreign = ""] = [one, other].flatMap(({ backups }) =>
    globSync(join(backups, "*.db")),
  );
  // Under the name that an upload would have, only the replay can notice.
  const { timeline, term, index } = readRecord(new NodeDisk(), one.backups, basename(own)) ?? {};
  cpSync(foreign, own.replace(/\.db$/, `-${timeline}-${term}-${index}-${revision - 1}.db`));
  rmSync(own);
  const { status, stderr } = await one.restore(revision);
  expect([status, stderr]).toEqual([1, expect.stringContaining("does not fit the keys")]);
});

test.runIf(orLeftOut(findRclone() !== undefined, NO_RCLONE))(
  "encrypted files reach a bucket and --backup-command, and old ones are deleted",
  LONG,
  async () => {
    const recorded = await RecordedCluster.create([ETCD]);
    await using server = await S3Server.start(tempDir());
    const [key, copies] = [join(tempDir(), "key"), tempDir()];
    execFileSync("age-keygen", ["-o", key], { stdio: "ignore" });
    const recipient = execFileSync("age-keygen", ["-y", key], { encoding: "utf8" }).trim();
    recorded.environment = server.environment;
    await recorded.start(
      ...[`--backup-recipients=${recipient}`, "--backup-to=s3://bucket/etcd"],
      ...[
        `--backup-command=cp "$BACKUP" ${copies}/"$BACKUP_NAME"`,
        "--backup-interval=2s",
        "--backup-keep=2",
      ],
    );
    const [first = ""] = globSync(join(recorded.backups, "*.db.age"));
    await expect.poll(() => existsSync(first), POLL).toBe(false);
    const state = await stateOf(recorded.cluster, await recorded.put("a", "secret"));
    await recorded.restorable();
    const ending = new RegExp(`-${state.revision}\\.db\\.age$`, "m");
    await expect.poll(() => server.keys("s3://bucket/etcd").join("\n"), POLL).toMatch(ending);
    await expect.poll(() => readdirSync(copies).join("\n"), POLL).toMatch(ending);
    await recorded.stop();
    for (const from of [server.pathOf("s3://bucket/etcd"), copies])
      expect(await recorded.restoredState("latest", `--identity=${key}`, `--from=${from}`)).toEqual(
        state,
      );
  },
);

test.runIf(orLeftOut(mayMount, "a power failure needs root and loop devices"))(
  "it resumes after power failures under writes",
  LONG,
  async () => {
    const disk = await SmallDisk.mount(join(tempDir(), "disk"));
    onTestFinished(() => disk.unmount());
    const recorded = await RecordedCluster.create([ETCD]);
    recorded.dataDir = join(disk.path, "backup");
    const load = new ClusterLoad(recorded.cluster.endpoints, 2, { pauseMs: 10 });
    const revisions: number[] = [];
    for (let failure = 0; failure < 5; failure++) {
      await recorded.start("--backup-interval=3s");
      const revision = await recorded.put("a", `${failure}`);
      revisions.push(revision);
      await expect
        .poll(() => recorded.metric("etcdx_backup_revision"), { ...POLL, interval: 5 })
        .toBeGreaterThan(revision + 20 * failure);
      await recorded.stop("SIGKILL");
      // The child process that writes the directory outlives the command for a moment.
      await expect.poll(() => disk.cutPower(), POLL).toBeUndefined();
    }
    await load.stop();
    await recorded.start();
    const { stderr } = await runEtcdx(["util", "snapshot", "list", recorded.backups]);
    expect(stderr).toMatch(/^Timeline \S+ can be restored up to [^\n]*\n$/);
    for (const revision of revisions)
      expect(await recorded.restoredState(revision)).toEqual(
        await stateOf(recorded.cluster, revision),
      );
  },
);

test("a cluster that was rolled back or wiped starts a timeline", LONG, async () => {
  const recorded = await RecordedCluster.create([ETCD], { hasDefaultTimeouts: true });
  const { cluster } = recorded;
  const [{ dataDir }, copy] = [cluster.member(0), join(tempDir(), "copy")];
  const replaceData = async (change: () => void): Promise<void> => {
    await cluster.kill(0, "SIGTERM");
    change();
    await cluster.run(0);
  };
  await recorded.put("a", "1");
  await replaceData(() => cpSync(dataDir, copy, { recursive: true }));
  await recorded.put("a", "first history");
  await recorded.start();
  await recorded.stop();
  const first = await stateOf(cluster);

  // Only the events of the last revision show this rollback.
  await replaceData(() => {
    rmSync(dataDir, { recursive: true });
    cpSync(copy, dataDir, { recursive: true });
  });
  for (const key of ["a", "b"]) await recorded.put(key, "second history");
  await recorded.start();
  expect(recorded.log).toMatch(/restored or replaced.*other changes at revision 3/);
  await recorded.put("c", "1");
  const second = await stateOf(cluster);
  await recorded.restorable();

  await replaceData(() => rmSync(dataDir, { recursive: true }));
  await recorded.logged("it is at revision 1, and was at 5");
  await recorded.restorable();
  expect(await recorded.findings()).toContain(
    "warning: the backups have another timeline next to this cluster's",
  );
  const { status, stderr } = await recorded.restore("latest");
  const timelines = [...stderr.matchAll(/^ +--timeline (\S+)/gm)].map(
    ([, id]) => `--timeline=${id}`,
  );
  expect([status, timelines.length]).toEqual([1, 3]);
  for (const [at, state] of [first, second].entries())
    expect(await recorded.restoredState("latest", timelines[at] ?? "")).toEqual(state);
});

test.each([
  ["wiped", "it has none of the keys"],
  ["rolled back", "it has another change at revision 3"],
])("a cluster that was %s during a compacted gap starts a timeline", LONG, async (how, reason) => {
  const recorded = await RecordedCluster.create([ETCD], { hasDefaultTimeouts: true });
  const { cluster } = recorded;
  const [{ dataDir }, copy] = [cluster.member(0), join(tempDir(), "copy")];
  await recorded.put("lasting", "1");
  await cluster.kill(0, "SIGTERM");
  cpSync(dataDir, copy, { recursive: true });
  await cluster.run(0);
  await recorded.start();
  await recorded.put("precious", "1");
  await recorded.restorable();
  await recorded.stop();
  const state = await stateOf(cluster);
  const [backup = ""] = globSync(join(recorded.backups, "*.db"));
  const timeline = readRecord(new NodeDisk(), recorded.backups, basename(backup))?.timeline;

  await cluster.kill(0, "SIGTERM");
  rmSync(dataDir, { recursive: true });
  if (how !== "wiped") cpSync(copy, dataDir, { recursive: true });
  await cluster.run(0);
  for (const value of "1234") await recorded.put(how === "wiped" ? "k" : value, value);
  await recorded.compact();
  recorded.begin("--backup-interval=1s", "--backup-keep=1");
  await recorded.logged("restored or replaced");
  expect(recorded.log).toContain(reason);
  await expect.poll(() => recorded.log.split("made a backup").length, POLL).toBeGreaterThan(3);
  expect((await recorded.restore("latest")).status).toBe(1);
  expect(await recorded.restoredState(state.revision, `--timeline=${timeline}`)).toEqual(state);
});

test("with recipients, no file has a plain value, and a kill loses nothing", LONG, async () => {
  const key = join(tempDir(), "key");
  execFileSync("age-keygen", ["-o", key], { stdio: "ignore" });
  const recipient = `--backup-recipients=${String(execFileSync("age-keygen", ["-y", key])).trim()}`;
  const recorded = await RecordedCluster.create([ETCD]);
  const plainFiles = () =>
    spawnSync("grep", ["-rl", "correct-horse", recorded.dataDir]).stdout.toString();
  await recorded.start(recipient);
  await recorded.put("archived", "correct-horse");
  await recorded.restorable();
  await recorded.stop();

  recorded.begin(recipient, "--archive-interval=1h");
  await recorded.logged("recording the cluster's writes");
  const revision = await recorded.put("unarchived", "correct-horse");
  await expect.poll(() => recorded.metric("etcdx_backup_revision"), POLL).toBe(revision);
  await recorded.stop("SIGKILL");
  expect(plainFiles()).toBe("");

  const state = await stateOf(recorded.cluster);
  await recorded.cluster.ask(0, (client) => client.unary(KVService.compact, { revision }));
  await recorded.start(recipient);
  expect(recorded.log).not.toContain('"warn"');
  expect(await recorded.restoredState("latest", `--identity=${key}`)).toMatchObject({
    kvs: state.kvs,
  });
});
