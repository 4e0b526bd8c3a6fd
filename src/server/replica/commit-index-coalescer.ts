// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import type { Cancel, Timers } from "../../base/contracts/timers.ts";
import { type Message, MessageType } from "../../core/raft/index.ts";

/** How long news may wait for a message to join. */
const WAIT_MS = 1;
/** For this long after a forwarded proposal, its member is notified of commits immediately. */
const EAGER_MS = 1000;

/**
 * Holds back messages that only carry a commit index: the next append says it as well, and a lone
 * client's next write comes soon. That halves the messages of such a write, and its response does not
 * wait until they are written. A follower whose clients write learns of commits immediately, since their
 * responses depend on it.
 */
export class CommitIndexCoalescer {
  readonly #clock: Clock;
  readonly #timers: Timers;
  readonly #send: (messages: readonly Message[]) => void;
  /** The latest news for each member. */
  readonly #held = new Map<bigint, Message>();
  /** When a member last forwarded a proposal. */
  readonly #forwardedMs = new Map<bigint, number>();
  #cancel: Cancel | undefined;

  constructor(clock: Clock, timers: Timers, send: (messages: readonly Message[]) => void) {
    this.#clock = clock;
    this.#timers = timers;
    this.#send = send;
  }

  /** A message of another member has arrived. */
  heard({ type, from }: Message): void {
    if (type === MessageType.MsgProp) this.#forwardedMs.set(from, this.#clock.monotonicMs());
  }

  send(messages: readonly Message[]): void {
    const due: Message[] = [];
    for (const message of messages) {
      const { to } = message;
      const held = this.#held.get(to);
      if (held !== undefined) {
        this.#held.delete(to);
        if (!includes(message, held)) due.push(held);
      }
      if (isNews(message) && !this.#isEager(to)) this.#held.set(to, message);
      else due.push(message);
    }
    if (due.length > 0) this.#send(due);
    if (this.#held.size > 0) this.#cancel ??= this.#timers.after(WAIT_MS, this.#flush);
  }

  #isEager(id: bigint): boolean {
    const forwardedMs = this.#forwardedMs.get(id);
    if (forwardedMs === undefined) return false;
    if (this.#clock.monotonicMs() - forwardedMs < EAGER_MS) return true;
    this.#forwardedMs.delete(id);
    return false;
  }

  readonly #flush = (): void => {
    this.#cancel = undefined;
    const due = [...this.#held.values()];
    this.#held.clear();
    if (due.length > 0) this.#send(due);
  };

  stop(): void {
    this.#cancel?.();
    this.#flush();
  }
}

function isNews({ type, entries }: Message): boolean {
  return type === MessageType.MsgApp && entries.length === 0;
}

/** Whether a later message supersedes the held one. */
function includes({ type, term, commit }: Message, news: Message): boolean {
  const tellsCommit = type === MessageType.MsgApp || type === MessageType.MsgHeartbeat;
  return tellsCommit && term === news.term && commit >= news.commit;
}
