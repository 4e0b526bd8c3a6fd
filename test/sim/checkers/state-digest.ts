// SPDX-License-Identifier: Apache-2.0

import { crc32c } from "../../../src/base/crc32c.ts";
import type { Lessor } from "../../../src/core/lease/index.ts";
import type { MvccStore } from "../../../src/core/mvcc/index.ts";
import { encodeConfState } from "../../../src/core/replica/conf-state.ts";
import type { SimMember } from "../contracts.ts";
import { expectThat } from "../failure.ts";

const ZERO = Uint8Array.of(0);
const textDecoder = new TextDecoder();

/** A hash like etcd's, with the revisions that it covers. */
export interface HistoryHash {
  readonly over: string;
  readonly hash: number;
}

/**
 * The hash of all remaining revisions, independent of a compaction's progress; or the one that the
 * last compaction has stored, which also covers earlier ones.
 */
export function historyHash(store: MvccStore): HistoryHash {
  const found = store.hashByRevision(store.currentRevision);
  expectThat(
    found.kind === "job" || found.kind === "hash",
    "no member breaks",
    () => `the current state has no hash: ${found.kind}`,
  );
  if (found.kind === "hash") return describe(found);
  let step = found.step(Number.MAX_SAFE_INTEGER);
  while (!step.done) step = found.step(Number.MAX_SAFE_INTEGER);
  return describe(step.result);
}

function describe(found: {
  readonly hash: number;
  readonly hashRevision: number;
  readonly compactRevision: number;
}): HistoryHash {
  return { over: `${found.compactRevision}..${found.hashRevision}`, hash: found.hash };
}

/** The state of a member as text: pairs, revisions, leases, members and configuration. */
export function stateDigest({ store, replica, membership, leases }: SimMember): string {
  const all = store.range(ZERO, ZERO, { revision: 0, limit: 0 });
  let sum = 0;
  if (all.kind === "ok") for (const kv of all.kvs) sum = crc32c(kv.bytes) ^ Math.imul(sum, 31);
  const lent = all.kind === "ok" ? all.kvs.filter(({ lease }) => lease !== 0n).length : 0;
  const members = membership
    .members()
    .map(({ id, isLearner, peerUrls }) => `${id}${isLearner ? "L" : ""}@${peerUrls.join(",")}`);
  const removed = membership.removed().sort((a, b) => (a < b ? -1 : 1));
  const conf = new TextDecoder().decode(encodeConfState(replica.confState));
  return [
    `revision ${store.currentRevision}, compacted ${store.compactRevision}, pairs ${sum}`,
    describeLeases(leases, store, lent),
    `members ${members.join(" ")}, removed ${removed.join(" ")}, ${conf}`,
  ].join(", ");
}

/** Leases with their keys; no key may belong to a missing lease. */
function describeLeases(leases: Lessor, store: MvccStore, lent: number): string {
  let keys = 0;
  const texts = [...leases.ids()].sort().map((id) => {
    const own = store.keysOfLease(id).map((key) => textDecoder.decode(key));
    keys += own.length;
    return `${id}/${leases.get(id)?.ttl}:${own.join(" ")}`;
  });
  expectThat(keys === lent, "leases end whole", () => {
    return `${lent} keys have leases, and ${keys} are found by lease: ${texts.join(", ")}`;
  });
  return `leases ${texts.join(", ")}`;
}

/** Members in the configuration must be exactly those in the member table. */
export function checkMembers({ machine, replica, membership }: SimMember): void {
  const { voters, learners } = replica.confState;
  const inConfiguration = new Set([...voters, ...learners]);
  const members = membership.members().map(({ id }) => id);
  expectThat(
    members.length === inConfiguration.size && members.every((id) => inConfiguration.has(id)),
    "members and configuration agree",
    () => `${machine.name} has ${members.length} members, but ${inConfiguration.size} take part`,
  );
}
