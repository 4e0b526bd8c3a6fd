// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough
//
// What the model in test/sim/startup takes for granted, with real members in this process.

import { copyFileSync, mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import {
  AlarmRequest_AlarmAction,
  AlarmType,
  ClusterService,
  KVService,
  MaintenanceService,
} from "../../../src/api/gen/etcdserverpb.ts";
import { ctlProgram } from "../../../src/commands/ctl/index.ts";
import { utilProgram } from "../../../src/commands/util/index.ts";
import { readMetadata } from "../../../src/core/wal/index.ts";
import { CompactedError, Etcd } from "../../../src/library/client.ts";
import { decodeMetadata } from "../../../src/member/index.ts";
import { NodeDisk } from "../../../src/platform/node-disk.ts";
import { freePort } from "../../support/harness/free-port.ts";
import { metricsText } from "../../support/harness/metrics.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { runCtl, runOwn } from "../commands/run-ctl.ts";
import { type StartedMember, startMember } from "../flags/started-member.ts";

/** At revision 35. */
const SNAPSHOT = join(import.meta.dirname, "../../support/fixtures/etcd-3.7.1/snapshot.db");
const BUMP = 1_000_000_000;
const EXACT = `--bump-revision=${BUMP}`;
const PATIENCE = { timeout: 60_000, interval: 20 };

const util = (...words: readonly string[]) => runOwn(utilProgram, ["snapshot", ...words]);

async function restore(...words: readonly string[]): Promise<string> {
  const dataDir = join(tempDir(), "restored");
  const { code, stderr } = await util("restore", ...words, "--data-dir", dataDir);
  expect(code, stderr).toBe(0);
  return dataDir;
}

/** A snapshot at revision 3, where `k` was `one` and is `two`, after these further commands. */
async function ownSnapshot(...commands: readonly string[]): Promise<string> {
  const path = join(tempDir(), "own.db");
  const { client, clientUrl, stop } = await startMember();
  for (const value of ["one", "two"])
    await client.unary(KVService.put, { key: Buffer.from("k"), value: Buffer.from(value) });
  for (const words of [...commands.map((line) => line.split(" ")), ["snapshot", "save", path]])
    expect((await runCtl([...words, `--endpoints=${clientUrl}`])).code).toBe(0);
  await stop();
  return path;
}

test("after a restore the history is readable, and the skipped revisions are compacted", async () => {
  const { clientUrl, client } = await startMember(
    `--data-dir=${await restore(await ownSnapshot(), EXACT)}`,
  );
  const etcd = new Etcd(clientUrl);
  onTestFinished(() => etcd.close());
  expect(await etcd.put("k", "three")).toBe(BUMP + 4);
  const at = async (revision: number) => (await etcd.get("k", { revision }))?.text;
  expect([await at(2), await at(3), await at(BUMP + 3)]).toEqual(["one", "two", "two"]);
  for (const revision of [4, BUMP + 2]) await expect(at(revision)).rejects.toThrow(CompactedError);
  const requestRange = { key: Buffer.from("k"), revision: 4 };
  await expect(client.unary(KVService.txn, { success: [{ requestRange }] })).rejects.toThrow(
    "compacted",
  );
  // A log entry is applied as etcd applies it.
  await client.unary(KVService.txn, {
    success: [{ requestRange }, { requestDeleteRange: { key: Buffer.from("x") } }],
  });
  const watch = (revision: number) =>
    runCtl(["watch", "--prefix", "", `--rev=${revision}`, `--endpoints=${clientUrl}`]);
  expect((await watch(10)).stderr).toContain("required revision has been compacted");
  const values: (string | undefined)[] = [];
  for await (const change of etcd.watch({ prefix: "" }, { after: 1 })) {
    if (values.push(change.type === "put" ? change.text : undefined) === 3) break;
  }
  expect(values).toEqual(["one", "two", "three"]);
});

test("history, undo, du and diff work across the revisions that a restore skipped", async () => {
  const { clientUrl } = await startMember(
    `--data-dir=${await restore(await ownSnapshot("compaction 3"), EXACT)}`,
  );
  const ctl = async (line: string): Promise<string> => {
    const words = [...line.split(" "), `--endpoints=${clientUrl}`];
    const { stdout, stderr } = await runOwn(ctlProgram, words);
    return stdout + stderr;
  };
  await ctl("del k");
  expect(await ctl("undo k")).toBe("Restored k to revision 3\n");
  const untimed = async () => (await ctl("history k")).replace(/, \d{4}-.*/g, "");
  const versions = `revision 3, version 2\ntwo\nrevision ${BUMP + 4}, deleted\nrevision ${BUMP + 5}, version 1\ntwo\n`;
  expect(await untimed()).toBe(`${versions}oldest available revision: 3\n`);
  expect(await ctl("du --history")).toBe("9\t1\t5\t.\n");
  expect(await ctl("diff --from-rev 3")).toContain("0 added, 0 changed, 0 deleted");
  expect(await ctl("diff --from-rev 100")).toContain("a restore or a recovery skipped it");
  // Auto compaction by revision lands among the skipped ones.
  await ctl(`compaction ${BUMP}`);
  expect(await untimed()).toBe(`${versions}oldest available revision: ${BUMP + 3}\n`);
  expect(await ctl("du --history")).toBe("9\t1\t5\t.\n");
});

test("snapshots that differ only in leases or users have different origins", async () => {
  const origins = [];
  for (const command of ["get k", "get k", "lease grant 600", "role add r"]) {
    const dataDir = await restore(await ownSnapshot(command), "--bump-revision=0");
    await (await startMember(`--data-dir=${dataDir}`)).stop();
    origins.push(readFileSync(join(dataDir, "member/origin"), "utf8"));
  }
  expect([origins[0] === origins[1], new Set(origins).size]).toEqual([true, 3]);
});

test("--bootstrap-despite-backups creates an empty cluster next to old backups", async () => {
  const directory = tempDir();
  copyFileSync(SNAPSHOT, join(directory, "etcd-2020-01-01T000000Z.db"));
  const flags = ["--rejoin", `--backup-dir=${directory}`, "--bootstrap-despite-backups"];
  const { client } = await startMember(...flags);
  const { header } = await client.unary(KVService.range, { key: Buffer.from("k") });
  expect(header?.revision).toBe(1);
});

test("a member with --rejoin warns when its cluster has outgrown --initial-cluster", async () => {
  const [a, b] = [await freePort(), await freePort()].map((port) => `http://127.0.0.1:${port}`);
  const start = (name: string, url = "", ...flags: readonly string[]) =>
    startMember(
      ...[`--name=${name}`, `--listen-peer-urls=${url}`, `--initial-advertise-peer-urls=${url}`],
      ...["--rejoin", "--heartbeat-interval=20", "--election-timeout=200", ...flags],
    );
  const warnings = ({ lines }: StartedMember) =>
    lines.flatMap(({ fields }) => fields["unnamed-voters"] ?? []);
  const first = await start("a", a);
  await runCtl(["member", "add", "b", `--peer-urls=${b}`, `--endpoints=${first.clientUrl}`]);
  expect(warnings(first)).toEqual([]);
  const second = await start("b", b, `--initial-cluster=a=${a},b=${b}`);
  await vi.waitFor(() => expect(warnings(first)).toEqual(["b"]), PATIENCE);
  expect(warnings(second)).toEqual([]);
});

test("each restore gives another cluster ID, except with etcd's flags", async () => {
  const other = await ownSnapshot();
  const idOf = async (...words: readonly string[]): Promise<bigint> => {
    const wal = join(await restore(...words), "member", "wal");
    return decodeMetadata(readMetadata(new NodeDisk(), wal) ?? new Uint8Array()).clusterId;
  };
  const ids = [
    await idOf(other),
    await idOf(other),
    await idOf(SNAPSHOT),
    await idOf(other, "--bump-revision=7"),
  ];
  expect(new Set(ids).size).toBe(4);
  expect(await idOf(other, "--mark-compacted=false")).toBe(0xcdf818194e3a8c32n);
});

test("members with etcd's IDs reject a peer that was restored from another snapshot", async () => {
  const members = [];
  for (const file of [SNAPSHOT, await ownSnapshot()]) {
    const dataDir = await restore(file, "--bump-revision=0");
    const member = await startMember(`--data-dir=${dataDir}`);
    const [cluster = "", , origin = ""] = readFileSync(join(dataDir, "member/origin"), "utf8")
      .trim()
      .split(" ");
    members.push({ ...member, cluster, origin });
  }
  const [one, other] = members as [(typeof members)[0], (typeof members)[0]];
  const ask = async (origin: Record<string, string>): Promise<string> => {
    const headers = { "X-Etcd-Cluster-ID": other.cluster, "X-Server-Version": "3.7.0", ...origin };
    return (await fetch(`${one.peerUrl}/raft/stream/message/7`, { headers })).text();
  };
  expect(await ask({ "X-Etcdx-Origin": other.origin })).toContain(
    "not restored from the same snapshot",
  );
  for (const origin of [{ "X-Etcdx-Origin": one.origin }, {}])
    expect(await ask(origin)).toContain("sender not found");
});

test.each(["0", "1"])(
  "a waiting member says why on /readyz, with %s client threads",
  async (threads) => {
    const [a, b, client] = [await freePort(), await freePort(), await freePort()].map(
      (port) => `http://127.0.0.1:${port}`,
    );
    const start = (name: string, url = "", ...flags: readonly string[]) =>
      startMember(
        `--name=${name}`,
        `--listen-peer-urls=${url}`,
        `--initial-advertise-peer-urls=${url}`,
        `--initial-cluster=a=${a},b=${b}`,
        "--rejoin",
        "--heartbeat-interval=20",
        "--election-timeout=200",
        ...flags,
      );
    const first = start("a", a, `--listen-client-urls=${client}`, `--client-threads=${threads}`);
    await vi.waitFor(async () => {
      const response = await fetch(`${client}/readyz`);
      expect([response.status, await response.text()]).toEqual([
        503,
        expect.stringContaining("no response from b"),
      ]);
    }, PATIENCE);
    expect((await fetch(`${client}/livez`)).status).toBe(200);
    // Other requests wait, and lose none of their bytes.
    const version = fetch(`${client}/version`);
    await Promise.all([first, start("b", b)]);
    expect(await (await version).json()).toHaveProperty("etcdserver");
  },
);

test("snapshot list describes each file, and --from refuses a newest backup with less data", async () => {
  const directory = join(tempDir(), "backups");
  mkdirSync(directory);
  const old = join(directory, "etcd-2020-01-01T000000Z.db");
  copyFileSync(SNAPSHOT, old);
  const { clientUrl } = await startMember(
    `--backup-dir=${directory}`,
    "--backup-command=exit 3",
    "--rejoin=false",
  );
  await vi.waitFor(async () => {
    expect(await metricsText(clientUrl)).toContain("\netcdx_backup_failing 1\n");
  }, PATIENCE);
  const top = await runCtl(["top", "--once", `--endpoints=${clientUrl}`]);
  expect([top.code, top.stdout]).toEqual([
    1,
    expect.stringMatching(/DEGRADED .*backups fail on default/),
  ]);
  const sha256 = readFileSync(SNAPSHOT).subarray(-32).toString("hex");
  expect(JSON.parse((await util("list", directory, "-w", "json")).stdout)).toMatchObject([
    { revision: 1, clusterId: "cdf818194e3a8c32", state: "upload pending" },
    {
      path: old,
      saved: "2020-01-01T00:00:00Z",
      revision: 35,
      clusterId: null,
      sha256,
      state: "no record",
    },
  ]);
  const target = ["--data-dir", join(tempDir(), "restored")];
  expect((await util("restore", "--from", directory, ...target)).stderr).toContain(
    `${old} has revision 35`,
  );
  const { stderr } = await util("restore", "--from", directory, "--at", "2021-01-01", ...target);
  expect(stderr).toMatch(
    /^Snapshot \S+2020-01-01T000000Z\.db, saved 2020-01-01T00:00:00Z \(\d+d ago\), revision 35\n/,
  );
});

test("the NOSPACE alarm of a former member is disarmed", async () => {
  const { client } = await startMember();
  const raise = {
    action: AlarmRequest_AlarmAction.ACTIVATE,
    memberID: 7n,
    alarm: AlarmType.NOSPACE,
  };
  expect((await client.unary(MaintenanceService.alarm, raise)).alarms).toHaveLength(1);
  await vi.waitFor(() => client.unary(KVService.put, { key: Buffer.from("k") }), PATIENCE);
});

test("a CORRUPT alarm is disarmed only if its member was removed", async () => {
  const { client } = await startMember();
  const learner = { peerURLs: [`http://127.0.0.1:${await freePort()}`], isLearner: true };
  const id = (await client.unary(ClusterService.memberAdd, learner)).member?.ID ?? 0n;
  const raise = { action: AlarmRequest_AlarmAction.ACTIVATE, alarm: AlarmType.CORRUPT };
  for (const memberID of [0n, 7n, id])
    await client.unary(MaintenanceService.alarm, { ...raise, memberID });
  await client.unary(ClusterService.memberRemove, { ID: id });
  await vi.waitFor(async () => {
    const { alarms } = await client.unary(MaintenanceService.alarm, {});
    expect(alarms.map(({ memberID }) => memberID).sort()).toEqual([0n, 7n]);
  }, PATIENCE);
});

test.each(["it", "the cluster"])(
  "a member saves no backups while CORRUPT names %s",
  async (named) => {
    const { client, lines } = await startMember(
      `--backup-dir=${tempDir()}`,
      "--backup-interval=1s",
    );
    const { header } = await client.unary(MaintenanceService.status, {});
    const alarm = {
      memberID: named === "it" ? (header?.memberId ?? 1n) : 0n,
      alarm: AlarmType.CORRUPT,
    };
    const { ACTIVATE, DEACTIVATE } = AlarmRequest_AlarmAction;
    const last = () => lines.findLast(({ message }) => /(made|make) a backup/.test(message));
    await client.unary(MaintenanceService.alarm, { ...alarm, action: ACTIVATE });
    await vi.waitFor(() => expect(last()?.fields["error"]).toContain("CORRUPT"), PATIENCE);
    await client.unary(MaintenanceService.alarm, { ...alarm, action: DEACTIVATE });
    await vi.waitFor(() => expect(last()?.message).toBe("made a backup"), PATIENCE);
  },
);
