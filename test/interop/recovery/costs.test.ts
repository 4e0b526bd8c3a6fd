// SPDX-License-Identifier: Apache-2.0
// @module-tag recovery
//
// What our commands make etcd send. Each 1,000 events of a late watch cost a pass that blocks its writes.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { readdirSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { KVService, MaintenanceService } from "../../../src/api/gen/etcdserverpb.ts";
import { prefixRange } from "../../../src/base/key-range.ts";
import { Client, WATCH_BACKLOG_MAX } from "../../../src/client/index.ts";
import { RevisionTimes } from "../../../src/recovery/history/revision-times.ts";
import { recentVersions } from "../../../src/top/keys/recent-versions.ts";
import { churn } from "../../support/harness/churn.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import { readMetric } from "../../support/harness/metrics.ts";
import { ProxyProcess } from "../../support/harness/proxy-process.ts";
import { etcdxCommand, type ServerCommand } from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { runEtcdx } from "../etcdx-process.ts";
import { ETCD, ObservedCluster, POLL, RELEASES } from "../observer/observed-cluster.ts";

const KEYS = 20;
const PUTS = WATCH_BACKLOG_MAX + 1000;
const LONG = { timeout: 600_000 };
const FAST = { args: ["--unsafe-no-fsync", "--bcrypt-cost=4"] };

/** A member with an old key, a key that was deleted at `deletedAt`, and then a long history. */
async function longHistory(etcd: ServerCommand, isObserved = false) {
  const observed = await ObservedCluster.create([etcd], FAST);
  if (isObserved) await observed.start();
  const [endpoint = ""] = observed.cluster.endpoints;
  const sent = () => readMetric(endpoint, "etcd_debugging_mvcc_events_total");
  const run = async (line: string) => {
    const before = await sent();
    const words = [...line.split(" "), `--endpoints=${endpoint}`, "--command-timeout=60s"];
    return { ...(await runEtcdx(words)), events: (await sent()) - before };
  };
  const old = await observed.put("/app/old", "first");
  const deletedAt = (await observed.put("/app/gone", "kept")) + 1;
  await run("ctl del /app/gone");
  await observed.put("/app/old", "second");
  await churn(endpoint, { prefix: "/app/status/", puts: PUTS, keys: KEYS, valueBytes: 10 });
  return { observed, endpoint, sent, run, old, deletedAt };
}

function start(...words: readonly string[]) {
  const [node = "", program = ""] = etcdxCommand().words;
  const temporary = tempDir();
  const child = spawn(node, [program, ...words], { env: { ...process.env, TMPDIR: temporary } });
  const output = { stdout: "", stderr: "" };
  child.stdout.on("data", (text) => {
    output.stdout += text;
  });
  child.stderr.on("data", (text) => {
    output.stderr += text;
  });
  onTestFinished(() => void child.kill("SIGKILL"));
  return { child, output, temporary, closed: once(child, "close") };
}

test.each([RELEASES[0] ?? ETCD, ETCD])(
  "no command watches a long history of $name",
  LONG,
  async (etcd) => {
    const { observed, endpoint, sent, run, old, deletedAt } = await longHistory(etcd, true);
    await observed.restorable();
    const undo = `ctl undo --prefix /app/ --to ${deletedAt - 1} --dry-run`;
    const status =
      (PUTS - KEYS) * 10 + (PUTS - KEYS) * "/app/status/".length + (PUTS / KEYS - 1) * 30;
    const expected: Record<string, string> = {
      [undo]: "restore /app/gone\n",
      [`${undo} --until latest`]: `2 to restore, ${KEYS} to delete`,
      [`${undo} --deleted`]: `restore /app/gone (deleted at revision ${deletedAt})\n`,
      [`${undo} --deleted --from ${observed.backups}`]: `(deleted at revision ${deletedAt})\n`,
      "ctl undo /app/gone --dry-run": `to revision ${deletedAt - 1}`,
      "ctl history /app/gone": `version 1\nkept\nrevision ${deletedAt}, deleted\n`,
      [`ctl history /app/old --since ${old}`]: `first\nrevision ${deletedAt + 1}, version 2\nsecond\n`,
      "ctl history /app/status/0": `version ${PUTS / KEYS}\n`,
      "ctl history --prefix /app/": `${deletedAt}  deleted  /app/gone\n`,
      [`ctl diff /app/ --from-rev ${deletedAt - 1}`]: `${KEYS} added, 1 changed, 1 deleted`,
      "ctl du /app/": `\t${KEYS}\t/app/status/\n`,
      "ctl du /app/ --history": `\t${KEYS}\t${status}\t/app/status/\n`,
      "ctl dump /app/": '"value":"second"',
      "doctor --scan": "/app/status/",
    };
    for (const [line, text] of Object.entries(expected)) {
      const { stdout, stderr, events } = await run(line);
      expect.soft(stdout, `${line}: ${stderr}`).toContain(text);
      expect.soft([events, stderr.includes("starts a watch")], line).toEqual([0, false]);
    }

    const recent = await run(`ctl history --prefix /app/ --since ${deletedAt + 1 + PUTS - 500}`);
    expect([recent.events, recent.stdout.match(/changed/g)?.length]).toEqual([500, 500]);
    const atObserver = await runEtcdx(["doctor", "--scan", `--endpoints=${observed.endpoint}`]);
    expect(atObserver.stdout).toContain("/app/status/");

    await observed.stop();
    await runEtcdx(observed.words("--leave"));
    const before = await sent();
    expect(
      (await runEtcdx(observed.words("--dry-run").with(4, `--data-dir=${tempDir()}`))).status,
    ).toBe(0);
    expect(await sent()).toBe(before);

    const client = new Client({ endpoints: [endpoint] });
    onTestFinished(() => client.close());
    const inTop = (key: string, rangeEnd = new Uint8Array()) =>
      recentVersions({
        client,
        times: new RevisionTimes([client]),
        range: { key: Buffer.from(key), rangeEnd },
      });
    const ofKey = await inTop("/app/old");
    expect(ofKey.versions.map(({ revision }) => revision)).toEqual([deletedAt + 1, old]);
    const ofFolder = await inTop("/app/g", Buffer.from("/app/h"));
    expect([ofFolder.versions, ofFolder.unreadBefore > deletedAt]).toEqual([[], true]);
    expect((await inTop("/app/status/0")).versions).toHaveLength(PUTS / KEYS);
    expect((await sent()) - before).toBeLessThan(WATCH_BACKLOG_MAX / KEYS);
  },
);

test("make-mirror repeats a long backlog without a watch, and then follows", LONG, async () => {
  const { observed, endpoint, sent, old } = await longHistory(ETCD);
  const destination = await TestCluster.start([ETCD], tempDir(), FAST);
  onTestFinished(() => destination.dispose());
  const flags = ["--prefix=/app/", `--rev=${old}`, `--endpoints=${endpoint}`];
  start("ctl", "make-mirror", ...flags, ...destination.endpoints);
  const versions = async (cluster: TestCluster) => {
    const request = prefixRange("/app/");
    const { kvs } = await cluster.ask(0, (client) => client.unary(KVService.range, request));
    return kvs.map(({ key, value, version }) => ({ key, value, version }));
  };
  const copied = () => expect.poll(() => versions(destination), { ...POLL, timeout: 300_000 });
  await copied().toEqual(await versions(observed.cluster));
  await observed.put("/app/old", "third");
  await copied().toEqual(await versions(observed.cluster));
  expect(await sent()).toBe(1);
});

test(
  "make-mirror outlasts a compaction during its replay, and repeats no change twice",
  LONG,
  async () => {
    const { observed, endpoint, run, old } = await longHistory(ETCD);
    const destination = await TestCluster.start([ETCD], tempDir(), FAST);
    onTestFinished(() => destination.dispose());
    const flags = ["--prefix=/app/", `--rev=${old}`, `--endpoints=${endpoint}`];
    start("ctl", "make-mirror", ...flags, ...destination.endpoints);
    const versionOf = async (key: string) => {
      const request = { key: Buffer.from(key) };
      const { kvs } = await destination.ask(0, (client) => client.unary(KVService.range, request));
      return kvs[0]?.version;
    };
    await expect.poll(() => versionOf("/app/old"), POLL).toBe(2);
    // The replay now waits for the destination.
    await destination.processes[0]?.pause();
    await observed.put("/app/old", "third");
    await observed.put("/other", "1");
    await run(`ctl compaction ${await observed.put("/other", "2")}`);
    destination.processes[0]?.resume();
    await observed.put("/app/last", "1");
    await expect.poll(() => versionOf("/app/last"), { ...POLL, timeout: 300_000 }).toBe(1);
    expect([await versionOf("/app/old"), await versionOf("/app/status/0")]).toEqual([
      3,
      PUTS / KEYS,
    ]);
  },
);

test("make-mirror --rev copies from a member that has lost its quorum", async () => {
  const source = await TestCluster.start([ETCD, ETCD], tempDir(), FAST);
  const destination = await TestCluster.start([ETCD], tempDir(), FAST);
  onTestFinished(async () => void (await Promise.all([source.dispose(), destination.dispose()])));
  const key = Buffer.from("/app/last");
  await source.ask(0, (client) => client.unary(KVService.put, { key }));
  await source.kill(1);
  start(
    "ctl",
    "make-mirror",
    "--rev=2",
    `--endpoints=${source.endpoints[0]}`,
    ...destination.endpoints,
  );
  const copied = () => destination.ask(0, (client) => client.unary(KVService.range, { key }));
  await expect.poll(copied, POLL).toMatchObject({ count: 1 });
});

test(
  "a user who may not save a snapshot must force the watch, and etcdx needs neither",
  LONG,
  async () => {
    for (const server of [ETCD, etcdxCommand()]) {
      const { run, deletedAt } = await longHistory(server);
      const users = [
        "user add root:p",
        "user add ann:p",
        "role add app",
        "user grant-role ann app",
      ];
      for (const line of [
        ...users,
        "role grant-permission app readwrite /app/ --prefix",
        "auth enable",
      ])
        await run(`ctl ${line}`);
      const words = "ctl history /app/gone --user=ann:p";
      if (server === ETCD)
        expect((await run(words)).stderr).toMatch(
          /^Error: a watch that starts \d+ revisions back .* root role/,
        );
      const { stdout, stderr } = await run(server === ETCD ? `${words} --force` : words);
      expect(stdout).toContain(`revision ${deletedAt}, deleted`);
      if (server !== ETCD) expect(stderr).toBe("");
    }
  },
);

test(
  "behind a proxy with a namespace, a long history has only that namespace's keys",
  LONG,
  async () => {
    const { endpoint, deletedAt } = await longHistory(ETCD);
    const client = new Client({ endpoints: [endpoint] });
    onTestFinished(() => client.close());
    // The last revision has the same key inside and outside the namespace.
    const success = ["/app/twin", "/twin"].map((key) => ({
      requestPut: { key: Buffer.from(key) },
    }));
    await client.call(KVService.txn, { success });
    // Without an advertised URL, even the member list is the member's own.
    for (const [server, ...more] of [
      [ETCD, "--advertise-client-url="],
      [etcdxCommand()],
    ] as const) {
      const proxy = await ProxyProcess.start(server, endpoint, ["--namespace=/app", ...more]);
      onTestFinished(() => proxy.close());
      const flags = [`--endpoints=${proxy.endpoint}`, "--command-timeout=60s", "--force"];
      const period = [`--since=${deletedAt - 1}`, `--until=${deletedAt}`];
      const { stdout, stderr } = await runEtcdx([
        "ctl",
        "history",
        "--prefix",
        "/",
        ...period,
        ...flags,
      ]);
      expect(stdout).toContain("deleted  /gone");
      expect(stderr).toMatch(/a watch that starts .* gRPC proxy/);
    }
  },
);

test("a compaction during the download of a snapshot loses none of its history", LONG, async () => {
  const { observed, endpoint } = await longHistory(ETCD);
  // More than the windows and the socket buffers hold.
  await churn(endpoint, { prefix: "/large/", puts: 100, keys: 100, valueBytes: 1_000_000 });
  await observed.put("/lock", "");
  const { child, output, closed } = start("ctl", "history", "/app/gone", `--endpoints=${endpoint}`);
  const snapshots = () =>
    readMetric(endpoint, "grpc_server_started_total", { grpc_method: "Snapshot" });
  await expect.poll(snapshots, { ...POLL, interval: 1 }).toBe(1);
  child.kill("SIGSTOP");
  const client = new Client({ endpoints: [endpoint] });
  onTestFinished(() => client.close());
  // The snapshot's last put is no longer there.
  await client.call(KVService.deleteRange, { key: Buffer.from("/lock") });
  await client.call(KVService.compact, { revision: await observed.put("/later", "") });
  child.kill("SIGCONT");
  expect((await closed)[0], output.stderr).toBe(0);
  expect(output.stdout).toContain("kept");
  expect(output.stderr).not.toMatch(/retrying|proxy/);
});

test(
  "a command that is suspended during its snapshot blocks no defragmentation",
  LONG,
  async () => {
    const { endpoint } = await longHistory(ETCD);
    // More than the windows and the socket buffers hold.
    await churn(endpoint, { prefix: "/large/", puts: 100, keys: 100, valueBytes: 1_000_000 });
    const { child, output, temporary, closed } = start(
      "ctl",
      "history",
      "/app/gone",
      `--endpoints=${endpoint}`,
    );
    const snapshots = () =>
      readMetric(endpoint, "grpc_server_started_total", { grpc_method: "Snapshot" });
    await expect.poll(snapshots, { ...POLL, interval: 1 }).toBe(1);
    child.kill("SIGSTOP");
    expect(readdirSync(temporary)).toEqual([]);
    const client = new Client({ endpoints: [endpoint] });
    onTestFinished(() => client.close());
    await client.call(MaintenanceService.defragment, {}, { deadlineMs: Date.now() + POLL.timeout });
    child.kill("SIGCONT");
    expect((await closed)[0]).toBe(1);
    expect(output.stderr).toMatch(
      /^Warning: this downloads a snapshot of .* do not defragment.*was paused/s,
    );
  },
);
