// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { createMessage, type Entry, EntryType, type Message, MessageType } from "../raft/index.ts";
import { contradictedIndex } from "./other-log.ts";

const entry = (index: number, term: number, text = `request ${index}`): Entry => ({
  type: EntryType.normal,
  index,
  term,
  data: Buffer.from(text),
});
/** The entries before 5 are no longer in memory, and 9 is not committed. */
const OWN = [entry(5, 1), entry(6, 2), entry(7, 3), entry(8, 3), entry(9, 3)];
const entryAt = (index: number) => OWN.find((each) => each.index === index);
const LOG = { entryAt, termOf: (index: number) => entryAt(index)?.term ?? 0 };

const append = (term: number, index: number, logTerm: number, ...entries: Entry[]) =>
  createMessage({ type: MessageType.MsgApp, to: 1n, term, index, logTerm, entries });
const snapshot = (index: number, term: number): Message => {
  const confState = {
    voters: [],
    learners: [],
    votersOutgoing: [],
    learnersNext: [],
    autoLeave: false,
  };
  const metadata = { index, term, confState };
  return createMessage({
    type: MessageType.MsgSnap,
    to: 1n,
    term: 4,
    snapshot: { data: Uint8Array.of(), metadata },
  });
};

test.each([
  ["the same entries again", append(3, 5, 1, ...OWN.slice(1)), undefined],
  ["a replacement of an uncommitted entry", append(4, 8, 3, entry(9, 4, "new")), undefined],
  ["a probe beyond the log", append(4, 20, 4), undefined],
  ["a deposed leader's entry", append(2, 6, 2, entry(7, 2, "lost")), undefined],
  ["another member's bootstrap entry", append(3, 4, 1, entry(5, 1, "other order")), undefined],
  ["a snapshot of this log", snapshot(7, 3), undefined],
  ["a later snapshot", snapshot(100, 4), undefined],
  ["another request in the same term", append(3, 6, 2, entry(7, 3), entry(8, 3, "other")), 8],
  ["another term for a committed entry", append(4, 6, 2, entry(7, 4)), 7],
  ["another term before the entries", append(4, 7, 2), 7],
  ["a later term for an entry that is gone", append(4, 2, 1, entry(3, 4)), 3],
  ["an earlier term after the committed entries", append(4, 20, 2), 8],
  ["a snapshot of another log", snapshot(7, 4), 7],
])("a follower that has committed entry 8 gets %s", (_name, message, index) => {
  expect(contradictedIndex(message, { term: 3, commit: 8 }, LOG)).toBe(index);
});
