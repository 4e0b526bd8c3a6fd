// SPDX-License-Identifier: Apache-2.0
//
// What members tell each other in fields of heartbeats that Raft and etcd do not use: `rejectHint`
// has a wait (ADR 41), and `index` the last entry that all members have (ADR 51). 0 reports nothing.

import { type Message, MessageType } from "../raft/index.ts";
import type { MemoryLog } from "./memory-log.ts";
import type { Stalls } from "./stalls.ts";

export class HeartbeatReports {
  readonly #stalls: Stalls;
  readonly #log: MemoryLog;
  /** The members that were sent the index in this tick. Each linearizable read causes heartbeats too. */
  readonly #told = new Set<bigint>();

  constructor(stalls: Stalls, log: MemoryLog) {
    this.#stalls = stalls;
    this.#log = log;
  }

  /** Call this with each tick of a leader. */
  lead(replicatedIndex: number): void {
    this.#log.replicatedIndex = replicatedIndex;
    this.#told.clear();
  }

  /** Takes any message of the current term. */
  read({ type, from, index, rejectHint }: Message): void {
    if (type === MessageType.MsgHeartbeatResp) this.#stalls.followerReported(from, rejectHint);
    if (type !== MessageType.MsgHeartbeat) return;
    this.#stalls.leaderReported(rejectHint);
    if (index > 0) this.#log.replicatedIndex = index;
  }

  addTo(message: Message): Message {
    const isHeartbeat = message.type === MessageType.MsgHeartbeat;
    if (!isHeartbeat && message.type !== MessageType.MsgHeartbeatResp) return message;
    const rejectHint = this.#stalls.reportMs(isHeartbeat);
    const isDue = isHeartbeat && !this.#told.has(message.to);
    if (isDue) this.#told.add(message.to);
    const index = isDue ? this.#log.replicatedIndex : 0;
    return rejectHint === 0 && index === 0 ? message : { ...message, index, rejectHint };
  }
}
