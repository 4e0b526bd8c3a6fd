// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { ManualTimers } from "../../../test/support/harness/manual-timers.ts";
import {
  createMessage,
  type Message,
  MessageType,
  messageTypeName,
} from "../../core/raft/index.ts";
import { ENTRIES_HOLD_MS, Outbox } from "./outbox.ts";

const { MsgApp, MsgAppResp, MsgHeartbeat, MsgProp } = MessageType;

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
  return { clock, outbox, sent, turn, elapse };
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

test("merged appends keep the last announcement of what the leader has stored", () => {
  const sent: Message[] = [];
  const timers = new ManualTimers();
  const outbox = new Outbox(timers.clock, timers, (messages) => sent.push(...messages));
  outbox.add(append(4, 1, 3, { rejectHint: 4 }));
  outbox.add(append(5, 0, 3, { rejectHint: 5 }));
  outbox.flush(false);
  expect(sent.map(({ rejectHint }) => rejectHint)).toEqual([5]);
});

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

test("an append without entries leaves at once, or with the entries that wait", () => {
  const { outbox, sent, turn } = bench();
  expect(turn([append(4, 0, 4)], true)).toEqual(["MsgApp to 2 at 4 [] commit 4"]);
  expect(turn([append(4, 2, 4), append(6, 0, 5)], true)).toEqual([]);
  outbox.drain();
  expect(sent).toEqual(["MsgApp to 2 at 4 [5,6] commit 5"]);
});

test("a heartbeat does not replace an append without entries, which probes for lost ones", () => {
  const both = [append(4, 0, 4), message(MsgHeartbeat, { commit: 4 })];
  expect(bench().turn(both)).toEqual(both.map(textOf));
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
