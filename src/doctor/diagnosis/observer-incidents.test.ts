// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { hungTransfers } from "./observer-incidents.ts";
import { type Change, factsWith } from "./testing/sample-facts.ts";

const voter = (senders: string[], snapshotReceivers: string[]): Change => ({
  metrics: { isEtcdx: false, snapshotReceivers },
  sample: { ms: 3000, walSyncs: 0, walSyncMs: 0, grownBytes: 0, senders },
});
const WAITS = ["n1 waits in the transfer of a Raft snapshot"];

test.each<[string, string, string[], string[], string[]]>([
  ["the sender leads, and hears the observer", "1", ["2", "3"], ["1"], []],
  ["the sender leads, and does not hear it", "1", ["2"], ["1"], WAITS],
  ["a new leader hears the observer", "2", ["2"], ["1", "3"], []],
  ["a new leader does not hear it", "2", ["2"], ["1"], WAITS],
])("a snapshot for an observer, where %s", (_, leader, heardBy1, heardBy2, summaries) => {
  const observer = { isObserver: true, isLearner: true };
  const facts = factsWith([voter(heardBy1, ["3"]), voter(heardBy2, []), observer], { leader });
  expect(hungTransfers(facts).map(({ summary }) => summary)).toEqual(summaries);
});
