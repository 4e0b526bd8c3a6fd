// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { SimClock } from "../../../test/support/harness/sim-clock.ts";
import type { Timers } from "../../base/contracts/timers.ts";
import { createMessage, type Message, MessageType } from "../../core/raft/index.ts";
import { CommitIndexCoalescer } from "./commit-index-coalescer.ts";

const { MsgApp, MsgHeartbeat, MsgProp, MsgReadIndexResp } = MessageType;
const entry = { type: 0, term: 1, index: 5, data: Uint8Array.of(1) } as const;

function bench() {
  const clock = new SimClock();
  const sent: string[] = [];
  let fire = (): void => {};
  const after: Timers["after"] = (_ms, run) => {
    fire = run;
    return () => {};
  };
  const timers: Timers = { after, every: () => () => {}, soon: () => () => {} };
  const news = new CommitIndexCoalescer(clock, timers, (messages) => {
    sent.push(messages.map(({ to, type, commit }) => `${to}:${type}:${commit}`).join(" "));
  });
  return { clock, news, sent, elapse: () => fire() };
}

function message(type: Message["type"], to: bigint, commit: number, more: Partial<Message> = {}) {
  return createMessage({ type, to, term: 1, commit, ...more });
}

test("the next append takes the place of the news, also a heartbeat with the same commit", () => {
  const { news, sent, elapse } = bench();
  news.send([message(MsgApp, 2n, 4), message(MsgApp, 3n, 4)]);
  expect(sent).toEqual([]);
  news.send([message(MsgApp, 2n, 4, { entries: [entry] }), message(MsgHeartbeat, 3n, 4)]);
  expect(sent).toEqual([`2:${MsgApp}:4 3:${MsgHeartbeat}:4`]);
  elapse();
  expect(sent).toHaveLength(1);
});

test("without another message the news leaves after a moment, and when the member stops", () => {
  const { news, sent, elapse } = bench();
  news.send([message(MsgApp, 2n, 4)]);
  elapse();
  news.send([message(MsgApp, 2n, 5)]);
  news.stop();
  expect(sent).toEqual([`2:${MsgApp}:4`, `2:${MsgApp}:5`]);
});

test("the news stays before a message that does not include it", () => {
  const { news, sent } = bench();
  news.send([message(MsgApp, 2n, 4)]);
  news.send([message(MsgReadIndexResp, 2n, 0)]);
  news.send([message(MsgApp, 3n, 4)]);
  news.send([message(MsgHeartbeat, 3n, 3)]);
  expect(sent).toEqual([
    `2:${MsgApp}:4 2:${MsgReadIndexResp}:0`,
    `3:${MsgApp}:4 3:${MsgHeartbeat}:3`,
  ]);
});

test("a member whose clients write learns of commits at once, for a second", () => {
  const { clock, news, sent } = bench();
  news.heard(message(MsgProp, 1n, 0, { from: 2n }));
  news.send([message(MsgApp, 2n, 4), message(MsgApp, 3n, 4)]);
  expect(sent).toEqual([`2:${MsgApp}:4`]);
  clock.advance(1000);
  news.send([message(MsgApp, 2n, 5)]);
  expect(sent).toHaveLength(1);
});
