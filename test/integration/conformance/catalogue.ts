// SPDX-License-Identifier: Apache-2.0
// The numbered behaviours of etcd that clients can see. Numbers are permanent; the title of the
// case with that number in test/integration/conformance/cases describes the behaviour.

export interface Section {
  readonly title: string;
  /** First and last number, inclusive. */
  readonly first: number;
  readonly last: number;
  /** Every number in it is either tested or has a reason in `waiting`. */
  readonly isComplete: boolean;
}

function section(title: string, first: number, last: number, isComplete = false): Section {
  return { title, first, last, isComplete };
}

export const sections: readonly Section[] = [
  section("headers, revisions and the request envelope", 1, 17, true),
  section("range: which keys", 18, 41, true),
  section("range: order and filters", 42, 53, true),
  section("range stream", 54, 63, true),
  section("put", 64, 78, true),
  section("delete", 79, 88, true),
  section("txn: what is refused", 89, 106, true),
  section("txn: compares", 107, 123, true),
  section("txn: execution and answers", 124, 141, true),
  section("txn: corners", 142, 144, true),
  section("compaction", 145, 157, true),
  section("watch: creating and canceling", 158, 176, true),
  section("watch: which events arrive", 177, 201, true),
  section("watch: progress", 202, 208, true),
  section("lease: life and keys", 209, 228, true),
  section("lease: keep-alive and lists", 229, 243, true),
  section("quota and alarms", 244, 268, true),
  section("auth: users and roles", 269, 301, true),
  section("auth: tokens", 302, 320, true),
  section("auth: permissions", 321, 348, true),
  section("members", 349, 372, true),
  section("learners", 373, 384, true),
  section("reads without a leader, time limits", 385, 399, true),
  section("maintenance", 400, 426, true),
  section("versions and downgrade", 427, 434, true),
  section("elections", 435, 449, true),
  section("locks", 450, 456, true),
  section("HTTP and the JSON gateway", 457, 475, true),
  section("client: namespaces", 476, 479),
  section("client: ordering", 480, 482),
  section("client: leasing", 483, 489),
  section("client: mirror, transactions, sessions", 490, 503),
  section("client: names and connections", 504, 509),
  section("gRPC proxy", 510, 517, true),
  section("restarts", 518, 524, true),
];

const offline =
  "held for both programs, in test/integration/commands and src/offline/restore.test.ts";
const heldInFlight = "held with a proposal in flight, in src/server/grpc/kv/kv.test.ts";

/** Behaviours of complete sections that have no case: their titles, and why. */
export const waiting: Readonly<Record<number, readonly [title: string, reason: string]>> = {
  12: ["too many entries that wait to be applied refuse writes", heldInFlight],
  13: [
    "revoking a lease is still taken then",
    "held on a member that starts far behind, in test/sim/replica/priority.test.ts",
  ],
  14: ["a stopping server ends what is in flight", heldInFlight],
  15: ["a caller that leaves ends its write's wait", heldInFlight],
  154: [
    "compaction by revision runs every five minutes",
    "held on a schedule without a clock, in src/server/jobs/compaction-schedule.test.ts",
  ],
  156: [
    "an interrupted compaction is finished after the restart",
    "held with a crash at a chosen moment, in src/core/mvcc/semantics.test.ts",
  ],
  225: [
    "leases that end together are revoked at a limited rate",
    "held on a simulated clock, in test/sim/stories/leases.test.ts",
  ],
  240: [
    "a leader that steps down tells no time to live",
    "comes only when the lead is lost between looking up and answering",
  ],
  304: [
    "a token is good at every member",
    "held in clusters, in test/interop/security/auth-tokens.test.ts",
  ],
  309: [
    "a token that nobody uses ends",
    "held on a clock of its own, in src/core/auth/simple-tokens.test.ts",
  ],
  347: [
    "what was agreed before a change of users and comes behind it is refused",
    "held with a log where that happens, in test/sim/replica/auth-log.test.ts",
  ],
  394: [
    "a write that takes too long is given up",
    "held on a simulated clock, in test/sim/stories/elections.test.ts",
  ],
  418: ["a restored snapshot has all data and new IDs", offline],
  419: ["a snapshot with a changed byte is not restored", offline],
  517: [
    "keep-alives end as canceled when there is no leader",
    "etcd's proxy hides the cause; ours passes on what the member says",
  ],
};
