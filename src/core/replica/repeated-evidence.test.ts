// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { createMessage, type Message, MessageType } from "../raft/index.ts";
import { RepeatedEvidence } from "./repeated-evidence.ts";

function heartbeat(from: bigint, term: number): Message {
  return createMessage({ type: MessageType.MsgHeartbeat, from, to: 1n, term, commit: 99 });
}

test("entries are lost when one leader insists, not when single messages say so", () => {
  const lost = new RepeatedEvidence(MessageType.MsgHeartbeat);
  const said = [heartbeat(2n, 5), heartbeat(3n, 5), heartbeat(2n, 5), heartbeat(2n, 6)];
  expect(said.map((message) => lost.isCertain(message))).toEqual([false, false, false, false]);
  expect(lost.isCertain(heartbeat(2n, 6))).toBe(false);
  lost.accepted(heartbeat(2n, 6));
  const again = Array.from({ length: 4 }, () => lost.isCertain(heartbeat(2n, 6)));
  expect(again).toEqual([false, false, true, false]);
});
