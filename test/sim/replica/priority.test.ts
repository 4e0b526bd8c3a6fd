// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
//
// Requests that a member still accepts although it has committed far more than it has applied: here
// a member that has lost its store, before its first turn.

import { expect, test } from "vitest";
import { LeaseRevokeRequest } from "../../../src/api/gen/etcdserverpb.ts";
import { MemoryDisk } from "../../../src/core/backend/memory.ts";
import { SilentJudge } from "../silent-judge.ts";
import { Cluster, type Pending, pairs } from "../story.ts";

/** Beyond the limit for normal requests, but within that for priority requests. */
const BEHIND = 5100;
const FAR_BEHIND = 10_100;

/** A member with this many committed entries and an empty store, and two requests to it. */
async function requestsBehind(entries: number, priorityRequests: boolean) {
  const tuning = { priorityRequests, snapshotEntries: 1e9, catchupEntries: 1e9 };
  const cluster = new Cluster(1, tuning, (world) => new SilentJudge(world));
  cluster.start();
  for (let at = 0; at < entries; at += 1000) await cluster.puts(pairs(1000));
  const alone = await cluster.leader();
  cluster.stop(alone);
  alone.store = new MemoryDisk();
  cluster.start(alone);
  const put = cluster.write(alone, "key", "more");
  const revoke = cluster.propose(alone, "leaseRevoke", LeaseRevokeRequest.encode({ ID: 7n }));
  const early = [put, revoke].map(({ outcome }: Pending) => outcome);
  await cluster.run(1000);
  return { early, late: revoke.outcome };
}

const REFUSED = { kind: "unserved", reason: "tooManyRequests" };

test("S-013 a lease may be revoked when other requests are refused, up to a limit", async () => {
  const behind = await requestsBehind(BEHIND, true);
  expect(behind.early).toEqual([REFUSED, undefined]);
  expect(behind.late).toEqual({ kind: "error", error: "leaseNotFound" });
  expect((await requestsBehind(FAR_BEHIND, true)).early).toEqual([REFUSED, REFUSED]);
});

test("without the gate it is refused like any other", async () => {
  expect((await requestsBehind(BEHIND, false)).early).toEqual([REFUSED, REFUSED]);
});
