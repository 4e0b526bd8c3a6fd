// SPDX-License-Identifier: Apache-2.0
// @module-tag operations

import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { ClusterLoad } from "../../support/harness/cluster-load.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { readMetric } from "../../support/harness/metrics.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { CURRENT, hasPrevious, NO_PREVIOUS, PREVIOUS, RUNS } from "../both-releases.ts";
import { problemsOf, writeSome } from "../member-swap.ts";
import { ETCD, ObservedCluster } from "./observed-cluster.ts";

const PUTS_BETWEEN = 100;

/** The hash of the state that this program restores from the backups. */
async function restoredHash(program: string, backups: string): Promise<number> {
  const target = `--data-dir=${join(tempDir(), "restored")}`;
  const util = (...words: string[]) =>
    promisify(execFile)(process.execPath, [program, "util", ...words, target]);
  await util("snapshot", "restore", `--from=${backups}`, "--to=latest", "--bump-revision=0");
  return JSON.parse((await util("hashkv", "--write-out=json")).stdout).hash;
}

test.runIf(orLeftOut(hasPrevious, NO_PREVIOUS))(
  "an observer is upgraded and rolled back under load, and keeps its evidence and its archive",
  { timeout: 600_000 },
  async () => {
    const observed = await ObservedCluster.create([ETCD, ETCD, ETCD]);
    const { cluster, endpoint, backups } = observed;
    // Slow enough that no restart needs a Raft snapshot, which would leave a gap.
    const load = new ClusterLoad(cluster.endpoints, 3, { pauseMs: 50 });
    onTestFinished(async () => void (await load.stop()));
    const ids = new Set<bigint>();
    for (const [at, [program, end]] of RUNS.entries()) {
      observed.program = program;
      await observed.start();
      await observed.restorable();
      await writeSome(cluster, load, PUTS_BETWEEN);
      await observed.compact();
      await observed.metric("comparisons_total", { result: "equal" }).toBe(at + 1);
      expect(await readMetric(endpoint, "etcdx_observer_problem")).toBe(0);
      for (const { ID } of await observed.learners()) ids.add(ID);
      // The only backup is the first, so a restore replays the segments of every run.
      expect(observed.log.includes("made a backup")).toBe(at === 0);
      if (end === undefined) break;
      await observed.stop(end);
      await writeSome(cluster, load, PUTS_BETWEEN);
    }
    expect(ids.size).toBe(1);
    expect(await problemsOf(cluster, await load.stop())).toEqual([]);
    await observed.restorable();
    const hash = await cluster.sameHash();
    for (const program of [PREVIOUS, CURRENT])
      expect(await restoredHash(program, backups), program).toBe(hash);
  },
);
