// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { ManualTimers } from "../../../test/support/harness/manual-timers.ts";
import {
  createMessage,
  type Message,
  MessageType,
  messageTypeName,
} from "../../core/raft/index.ts";
import { COMMIT_HOLD_MS, ENTRIES_HOLD_MS, HITS_PER_MISS, Outbox } from "./outbox.ts";

const { MsgApp, MsgAppResp, MsgHeartbeat, MsgProp, MsgReadIndexResp } = MessageType;

function bench() {
  const timers = new ManualTimers();
  const { clock } = timers;
  const sent: string[] = [];
  const outbox = new Outbox(clock, timers, (messages) => sent.push(...messages.map(textOf)));
  /** Returns what has left since the last call. */
  const turn = (messages: readonly Message[], isWalBusy = false): string[] => {
    for (const each of messages) outbox.add(each);
    outbox.flush(isWalBusy);
    return sent.splice(0);
  };
  const elapse = (ms: number): string[] => {
    timers.advance(ms);
    return sent.splice(0);
  };
  /** Writes that each follow the previous commit after `gapMs`; returns the messages of the last. */
  const write = (count: number, gapMs: number): string[] => {
    let last: string[] = [];
    for (let done = 0; done < count; done++) {
      last = [...turn([append(3, 0, 3)]), ...elapse(gapMs), ...turn([append(3, 1, 3)])];
    }
    return last;
  };
  return { clock, outbox, sent, turn, elapse, write };
}

function textOf({ type, to, index, entries, commit }: Message): string {
  const indexes = entries.map((entry) => entry.index);
  return `${messageTypeName(type)} to ${to} at ${index} [${indexes}] commit ${commit}`;
}

function message(type: Message["type"], more: Partial<Message> = {}): Message {
  return createMessage({ type, to: 2n, term: 1, ...more });
}

/** So many entries after `index`. */
function append(index: number, count: number, commit: number, more: Partial<Message> = {}) {
  const entries = Array.from({ length: count }, (_, at) => entry(index + at + 1));
  return message(MsgApp, { index, entries, commit, ...more });
}

function entry(index: number, bytes = 1) {
  return { type: 0, term: 1, index, data: new Uint8Array(bytes) } as const;
}

test("consecutive appends become one with the last commit index, and so do proposals", () => {
  const { turn } = bench();
  expect(turn([append(4, 1, 3), append(5, 0, 4), append(5, 2, 4)])).toEqual([
    "MsgApp to 2 at 4 [5,6,7] commit 4",
  ]);
  const proposals = [1, 2].map((index) => message(MsgProp, { entries: [entry(index)] }));
  expect(turn(proposals)).toEqual(["MsgProp to 2 at 0 [1,2] commit 0"]);
});

test.each([
  ["repeats entries", append(4, 1, 3)],
  ["leaves a gap", append(6, 1, 3)],
  ["has another term", append(5, 1, 3, { term: 2 })],
  ["goes to another member", append(5, 1, 3, { to: 3n })],
  ["is large", append(5, 1, 3, { entries: [entry(6, 256 * 1024)] })],
])("an append that %s is not merged", (_name, second) => {
  const messages = [append(4, 1, 3), second];
  expect(bench().turn(messages)).toEqual(messages.map(textOf));
});

test("entries wait for a busy WAL, but not for long, and not if another message leaves", () => {
  const { turn, elapse } = bench();
  expect(turn([append(4, 1, 4)], true)).toEqual([]);
  expect(turn([append(5, 1, 4)])).toEqual(["MsgApp to 2 at 4 [5,6] commit 4"]);
  expect(turn([append(6, 1, 4)], true)).toEqual([]);
  expect(elapse(ENTRIES_HOLD_MS)).toEqual(["MsgApp to 2 at 6 [7] commit 4"]);
  const both = [append(7, 1, 4), message(MsgHeartbeat, { commit: 4 })];
  expect(turn(both, true)).toEqual(both.map(textOf));
});

test("after a pause, a commit index leaves in the next event-loop iteration", () => {
  const { turn, elapse, write } = bench();
  write(3, 100);
  expect(turn([append(4, 0, 4)])).toEqual([]);
  expect(elapse(0)).toEqual(["MsgApp to 2 at 4 [] commit 4"]);
});

test("writes that follow each other closely take one message each, until they stop doing so", () => {
  const { write } = bench();
  expect(write(HITS_PER_MISS * 5, COMMIT_HOLD_MS - 1)).toEqual(["MsgApp to 2 at 3 [4] commit 3"]);
  write(1, 100);
  expect(write(1, COMMIT_HOLD_MS - 1)).toHaveLength(1);
  write(4, 100);
  expect(write(1, 1)).toHaveLength(2);
});

test("writes that each wait for the previous commit index lose half a millisecond on average", () => {
  const { turn, elapse } = bench();
  const writes = 900;
  let waitedMs = 0;
  for (let index = 0; index < writes; index++) {
    turn([append(index, 1, index)]);
    turn([append(index + 1, 0, index + 1)]);
    for (let sent = elapse(0); sent.length === 0; sent = elapse(1)) waitedMs++;
    elapse(1);
  }
  expect(waitedMs).toBeGreaterThan(0);
  expect(waitedMs / writes).toBeLessThanOrEqual(0.5);
});

test("a waiting commit index does not delay entries for another member, nor leave with them", () => {
  const { turn, elapse, write } = bench();
  write(2, 1);
  turn([append(4, 0, 4)]);
  turn([append(4, 1, 4, { to: 3n })], true);
  expect(elapse(ENTRIES_HOLD_MS)).toEqual(["MsgApp to 3 at 4 [5] commit 4"]);
  expect(elapse(COMMIT_HOLD_MS - ENTRIES_HOLD_MS)).toEqual(["MsgApp to 2 at 4 [] commit 4"]);
});

test("a commit index waits for the next message, a moment, or the member's stop", () => {
  const { outbox, sent, turn, elapse, write } = bench();
  write(2, 1);
  expect(turn([append(4, 0, 4)])).toEqual([]);
  expect(turn([message(MsgHeartbeat, { commit: 4 })])).toEqual([
    "MsgHeartbeat to 2 at 0 [] commit 4",
  ]);
  for (const other of [message(MsgReadIndexResp), message(MsgHeartbeat, { commit: 3 })]) {
    expect(turn([append(4, 0, 4), other])).toEqual([append(4, 0, 4), other].map(textOf));
  }
  turn([append(5, 0, 5)]);
  expect(elapse(COMMIT_HOLD_MS)).toEqual(["MsgApp to 2 at 5 [] commit 5"]);
  turn([append(6, 0, 6)]);
  outbox.drain();
  expect(sent).toEqual(["MsgApp to 2 at 6 [] commit 6"]);
});

test("a member learns immediately that its own proposal is committed", () => {
  const { outbox, turn } = bench();
  const toBoth = (index: number, count: number, commit: number): Message[] =>
    [2n, 3n].map((to) => append(index, count, commit, { to }));
  turn(toBoth(3, 1, 3));
  outbox.received(message(MsgProp, { from: 2n }));
  turn(toBoth(4, 1, 4));
  expect(turn(toBoth(5, 0, 5))).toEqual(["MsgApp to 2 at 5 [] commit 5"]);
  turn(toBoth(5, 1, 5));
  expect(turn(toBoth(6, 0, 6))).toEqual([]);
});

test("an acknowledgement is repeated only after a while; rejections always leave", () => {
  const { clock, turn } = bench();
  const ack = message(MsgAppResp, { index: 5 });
  const rejection = message(MsgAppResp, { index: 5, reject: true });
  expect(turn([ack])).toHaveLength(1);
  clock.advance(19);
  expect(turn([ack])).toHaveLength(0);
  clock.advance(1);
  expect(turn([ack])).toHaveLength(1);
  expect(turn([rejection, rejection, ack, { ...ack, term: 2 }])).toHaveLength(4);
});
