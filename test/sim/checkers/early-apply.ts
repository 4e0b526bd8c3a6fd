// SPDX-License-Identifier: Apache-2.0
//
// The invariants of ADR 78, by the checkers' own copy of each log. That receipts commit nothing is
// checked with every commit, by the judge.

import type { Backend } from "../../../src/core/backend/index.ts";
import { type Message, MessageType } from "../../../src/core/raft/index.ts";
import { decodeReceipt } from "../../../src/core/raft/receipts.ts";
import type { SimMachine, SimMember } from "../contracts.ts";
import { expectThat } from "../failure.ts";

export function checkStored({ log, name }: SimMachine, index: number, what: string): void {
  // The checkers forget a log when a snapshot is about to replace it.
  const stored = Math.max(log.safeIndex, log.base);
  expectThat(
    index <= stored,
    "nothing durable is ahead of the WAL",
    () => `${name} has stored its log up to ${stored}, but ${what} is at ${index}`,
  );
}

/** Checks that each commit takes whole entries, and records the last one for the check at its write. */
export function watchCommits(machine: SimMachine, backend: Backend): void {
  const { life, name, world } = machine;
  const setBarrier = backend.setCommitBarrier.bind(backend);
  backend.setCommitBarrier = (barrier) =>
    setBarrier((boundary) => {
      const waiting = barrier(boundary);
      if (machine.life !== life) return waiting;
      const isWhole = machine.member?.store.hasPartialWrite !== true;
      expectThat(isWhole, "no member breaks", () => `${name} commits a part of an entry`);
      machine.log.storeIndex = boundary.consistentIndex;
      if (waiting !== undefined) world.coverage.saw("a commit of the store waited for the WAL");
      return waiting;
    });
}

/** The archive and backups rely on `storedIndex`. */
export function checkStoredIndex({ machine, replica, state }: SimMember): void {
  checkStored(machine, replica.storedIndex, "its stored index");
  checkStored(machine, state.storage.firstIndex() - 1, "the compaction of its log");
}

/** `hasRoom`: the member has the flag, and its backlog was below the limit. */
export function checkReceipts(
  { name, world }: SimMachine,
  messages: readonly Message[],
  hasRoom: boolean,
): void {
  for (const message of messages) {
    const receipt = message.type === MessageType.MsgHeartbeatResp && decodeReceipt(message);
    if (!receipt) continue;
    expectThat(hasRoom, "limits hold", () => `${name} sends a receipt, and has no room for more`);
    if (receipt.hasGap) world.coverage.saw("a receipt reported a gap");
  }
}
