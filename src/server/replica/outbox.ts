// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import type { Cancel, Timers } from "../../base/contracts/timers.ts";
import { createMessage, type Message, MessageType as T } from "../../core/raft/index.ts";

/** The longest time for which entries wait for the end of a sync. */
export const ENTRIES_HOLD_MS = 1;
const NEVER = Number.POSITIVE_INFINITY;
/** Messages are merged up to this payload. Beyond it, the cost per message does not matter. */
const MERGED_BYTES_MAX = 256 * 1024;
const MERGED_ENTRIES_MAX = 512;
/** For this long an acknowledgement is not repeated. A leader that has missed it probes later. */
const REPEAT_MS = 20;

/** What is to be sent to one member. */
class Queue {
  messages: Message[] = [];
  /** Payload of the last message. */
  lastBytes = 0;
  isUrgent = false;
  /** Until when entries wait for a busy WAL. */
  dueMs = NEVER;
}

/**
 * Reduces the number of Raft messages, each of which costs two system calls and an event-loop
 * iteration. It only delays, merges and omits, so Raft's safety does not depend on it.
 *
 * - Consecutive appends to a member become one, and so do forwarded proposals.
 * - While the WAL is being synced, both wait for the end of that sync: the receiver is most likely
 *   syncing the same batch, and could not write them earlier.
 * - A follower does not acknowledge an append without entries, if it has just acknowledged the same
 *   index.
 */
export class Outbox {
  readonly #clock: Clock;
  readonly #timers: Timers;
  readonly #send: (messages: readonly Message[]) => void;
  readonly #queues = new Map<bigint, Queue>();
  #lastAck: Message | undefined;
  #lastAckMs = 0;
  #cancel: Cancel | undefined;
  #timerDueMs = NEVER;

  /** `send` gets the messages for one member. */
  constructor(clock: Clock, timers: Timers, send: (messages: readonly Message[]) => void) {
    this.#clock = clock;
    this.#timers = timers;
    this.#send = send;
  }

  add(message: Message): void {
    const { type, to, entries } = message;
    if (type === T.MsgAppResp && this.#isRepeated(message)) return;
    let queue = this.#queues.get(to);
    if (queue === undefined) {
      queue = new Queue();
      this.#queues.set(to, queue);
    }
    let bytes = 0;
    for (const { data } of entries) bytes += data.length;
    const last = queue.messages.at(-1);
    const fits = queue.lastBytes + bytes <= MERGED_BYTES_MAX;
    const both = last !== undefined && fits ? merged(last, message) : undefined;
    if (both === undefined) queue.lastBytes = 0;
    else queue.messages.pop();
    queue.messages.push(both ?? message);
    queue.lastBytes += bytes;
    if (!fits || (type !== T.MsgApp && type !== T.MsgProp)) queue.isUrgent = true;
    else if (entries.length > 0) {
      queue.dueMs = Math.min(queue.dueMs, this.#clock.monotonicMs() + ENTRIES_HOLD_MS);
    } else if (queue.dueMs === NEVER) queue.isUrgent = true;
  }

  /** Sends what should not wait. */
  flush(isWalBusy: boolean): void {
    for (const queue of this.#queues.values()) {
      if (queue.isUrgent || !isWalBusy) this.#sendQueue(queue);
      else this.#setTimer(queue.dueMs);
    }
  }

  /** Sends everything, and forgets the members; some may have been removed. */
  drain(): void {
    this.#cancel?.();
    this.#sendUntil(NEVER);
    this.#queues.clear();
  }

  #setTimer(dueMs: number): void {
    if (dueMs >= this.#timerDueMs) return;
    this.#cancel?.();
    this.#timerDueMs = dueMs;
    const leftMs = dueMs - this.#clock.monotonicMs();
    const send = (): void => this.#sendUntil(dueMs);
    this.#cancel = leftMs > 0 ? this.#timers.after(leftMs, send) : this.#timers.soon(send);
  }

  #sendUntil(dueMs: number): void {
    this.#cancel = undefined;
    this.#timerDueMs = NEVER;
    for (const queue of this.#queues.values()) {
      if (queue.dueMs <= dueMs) this.#sendQueue(queue);
      else this.#setTimer(queue.dueMs);
    }
  }

  #sendQueue(queue: Queue): void {
    const { messages } = queue;
    if (messages.length === 0) return;
    queue.messages = [];
    queue.lastBytes = 0;
    queue.isUrgent = false;
    queue.dueMs = NEVER;
    this.#send(messages);
  }

  #isRepeated(ack: Message): boolean {
    const last = this.#lastAck;
    const nowMs = this.#clock.monotonicMs();
    const isSame = last?.index === ack.index && last.term === ack.term && last.to === ack.to;
    if (isSame && !ack.reject && nowMs - this.#lastAckMs < REPEAT_MS) return true;
    this.#lastAck = ack.reject ? undefined : ack;
    this.#lastAckMs = nowMs;
    return false;
  }
}

/** One message with the effect of both; undefined if there is none. */
function merged(first: Message, second: Message): Message | undefined {
  if (first.term !== second.term || first.from !== second.from) return undefined;
  if (first.entries.length + second.entries.length > MERGED_ENTRIES_MAX) return undefined;
  const { type, to, from, term, logTerm, index } = first;
  const continues = type === T.MsgApp && second.index === index + first.entries.length;
  if (type !== second.type || !(continues || type === T.MsgProp)) return undefined;
  const entries = first.entries.concat(second.entries);
  const { commit, rejectHint } = second;
  return createMessage({ type, to, from, term, logTerm, index, entries, commit, rejectHint });
}
