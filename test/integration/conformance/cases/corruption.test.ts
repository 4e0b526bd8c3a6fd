// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
// Members restored from snapshots with different data must detect that.

import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { AlarmType, KVService, MaintenanceService } from "../../../../src/api/gen/etcdserverpb.ts";
import { type ClusterOptions, TestCluster } from "../../../support/harness/cluster.ts";
import { ServerProcess } from "../../../support/harness/server-process.ts";
import { tempDir } from "../../../support/harness/temp-dir.ts";
import { listAlarms } from "../subjects/alarms.ts";
import { MemberCalls, withFreshStore } from "../subjects/store.ts";
import { describeLongCases, subjectCommand } from "../subjects/subject.ts";

/** The program that restores snapshots for the tested server. */
function offlineProgram(): readonly string[] {
  const { name, words } = subjectCommand();
  if (name === "etcdx") return words.map((word) => word.replace(/\bbin\/etcd$/, "bin/etcdutl"));
  return [join(import.meta.dirname, "../../../interop/bin/etcdutl")];
}

/** Creates a snapshot of a store with this value of one key. */
async function snapshotWith(directory: string, value: string): Promise<string> {
  const file = join(directory, `${value}.db`);
  await withFreshStore(async (store) => {
    await store.put("a", value);
    // Our members reject each other at once if the last change of their snapshots differs.
    await store.put("last", "same");
    const parts: Uint8Array[] = [];
    for await (const { blob } of store.client.serverStream(MaintenanceService.snapshot, {})) {
      parts.push(blob);
    }
    writeFileSync(file, Buffer.concat(parts));
  });
  return file;
}

/** Starts members with different values of one key at the same revision. */
async function differing(
  values: readonly string[],
  flags: ClusterOptions = {},
): Promise<TestCluster> {
  const parent = tempDir();
  const files = new Map<string, string>();
  for (const value of new Set(values)) files.set(value, await snapshotWith(parent, value));
  const [program = "", ...words] = offlineProgram();
  const options: ClusterOptions = {
    ...flags,
    prepare: async (members, list) => {
      for (const [at, { name, dataDir, ports }] of members.entries()) {
        const place = [
          `--data-dir=${dataDir}`,
          `--name=${name}`,
          `--initial-cluster=${list}`,
          `--initial-advertise-peer-urls=http://127.0.0.1:${ports.peer}`,
        ];
        const file = files.get(values[at] ?? "") ?? "";
        execFileSync(program, [...words, "snapshot", "restore", file, ...place], { stdio: "pipe" });
      }
    },
  };
  return TestCluster.start(values.map(subjectCommand), parent, options);
}

async function corruptMembers(cluster: TestCluster): Promise<(number | string)[]> {
  const calls = new MemberCalls(cluster.endpoints[0] ?? "");
  const alarms = await cluster.until("an alarm", async () => {
    const all = await listAlarms(calls, AlarmType.CORRUPT);
    return all.length > 0 ? all : undefined;
  });
  calls.client.close();
  const ids = await Promise.all(cluster.members.map((_, at) => cluster.id(at)));
  return alarms.map(({ memberID }) => (memberID === 0n ? "all" : ids.indexOf(memberID)));
}

/**
 * Compacts, and then makes the first member the leader. A check during the compaction would leave
 * out the members that have not finished it, and could find no majority.
 */
async function compact(cluster: TestCluster): Promise<void> {
  await cluster.lead(1);
  const calls = new MemberCalls(cluster.endpoints[1] ?? "");
  await calls.put("b");
  const revision = await calls.revision();
  await calls.compact(revision, true);
  calls.client.close();
  for (const at of cluster.members.keys()) {
    await cluster.until("the hash that the compaction kept", () =>
      cluster.ask(at, async (client) => {
        await client.unary(KVService.range, { key: "a" });
        const hash = await client.unary(MaintenanceService.hashKV, { revision });
        return hash.compactRevision < revision || undefined;
      }),
    );
  }
  await cluster.lead(0);
}

describeLongCases("members with different data", () => {
  const checking = ["--feature-gates=CompactHashCheck=true", "--compact-hash-check-time=1s"];
  const byCompaction: ClusterOptions = { argsOf: (at) => (at === 0 ? checking : []) };

  test("S-264 the periodic check finds members with different data", async () => {
    const cluster = await differing(["x", "x", "y"], { args: ["--corrupt-check-time=1s"] });
    expect(await corruptMembers(cluster)).toHaveLength(1);
    await cluster.dispose();
  });

  test("S-265 the check of compactions finds the member that differs", async () => {
    const cluster = await differing(["x", "x", "y"], byCompaction);
    await compact(cluster);
    expect(await corruptMembers(cluster)).toEqual([2]);
    await cluster.dispose();
  });

  test("S-266 without a majority the whole cluster is called corrupt", async () => {
    const cluster = await differing(["x", "y", "z"], byCompaction);
    await compact(cluster);
    expect(await corruptMembers(cluster)).toEqual(["all"]);
    await cluster.dispose();
  });

  test("S-267 a member that differs from its peers does not start", async () => {
    const cluster = await differing(["x", "x", "y"]);
    await cluster.kill(2, "SIGTERM");
    const { dataDir, ports, name } = cluster.member(2);
    const args = [`--name=${name}`, "--feature-gates=InitialCorruptCheck=true"];
    const ended = await ServerProcess.runToEnd(subjectCommand(), { dataDir, ports, args });
    expect((await ended.exited()).code).not.toBe(0);
    expect(ended.log).toContain("found data inconsistency with peers");
    await cluster.dispose();
  });
});
