// SPDX-License-Identifier: Apache-2.0

import { invariant } from "../../base/invariant.ts";
import type { Caller, Request } from "../apply/index.ts";
import { PENDING_PROPOSAL_BYTES_MAX, PENDING_PROPOSALS_MAX } from "./limits.ts";

/** A request that is being proposed. `data` is its entry, `request` the decoded content. */
export interface Proposal {
  /** The lower 48 bits of the request ID. */
  readonly id: number;
  readonly data: Uint8Array;
  readonly request: Request;
  /** The caller in the entry's header, if any. */
  readonly caller?: Caller;
  /**
   * A decision of the leader itself, which counts only while it leads: such a proposal is dropped,
   * never forwarded, once another member may lead.
   */
  readonly isLeaders?: boolean;
  readonly waiter?: ProposalCaller;
  /** When it was made, by the monotonic clock. */
  readonly proposedMs: number;
  /** Whether raft has accepted it for one term, and it is to be repeated if it is lost in that term. */
  hasOpenAttempt: boolean;
  /** True once it was answered: its result is ignored. */
  answered: boolean;
}

/** The caller that waits for a proposal. */
export interface ProposalCaller {
  /** True if it has left: the request is not proposed any more, and needs no result. */
  readonly isGone?: boolean;
  /** True if the request is not to be proposed any more, although a result would still be used. */
  readonly isUnwanted?: boolean;
  /** True if the request is only safe now: it is proposed at once or dropped, and never repeated. */
  readonly cannotWait?: boolean;
}

interface Waiting<P> {
  readonly proposal: P;
  readonly deadlineTick: number;
}

/**
 * Proposals in the order they were made. A member's own entries are nearly always applied in that
 * order, so the oldest one is compared first, by the identity of its bytes.
 */
export class ProposalQueue<P extends Proposal> {
  #waiting: (Waiting<P> | undefined)[] = [];
  #head = 0;
  #size = 0;
  #bytes = 0;
  readonly #bytesMax: number;

  constructor(bytesMax: number = PENDING_PROPOSAL_BYTES_MAX) {
    this.#bytesMax = bytesMax;
  }

  get size(): number {
    return this.#size;
  }

  get bytes(): number {
    return this.#bytes;
  }

  *[Symbol.iterator](): Generator<P> {
    for (const waiting of this.#waiting) if (waiting !== undefined) yield waiting.proposal;
  }

  hasRoomFor(bytes: number): boolean {
    return this.size < PENDING_PROPOSALS_MAX && this.#bytes + bytes <= this.#bytesMax;
  }

  push(proposal: P, deadlineTick: number): void {
    this.#waiting.push({ proposal, deadlineTick });
    this.#size++;
    this.#bytes += proposal.data.length;
  }

  /** Removes and returns the oldest proposal if these are its own bytes. */
  takeHead(data: Uint8Array): P | undefined {
    const head = this.#waiting[this.#head];
    if (head?.proposal.data !== data) return undefined;
    this.#drop(this.#head);
    return head.proposal;
  }

  /** Removes and returns the proposal with these lower bits of an ID, at any position. */
  takeById(id: number): P | undefined {
    for (let at = this.#head; at < this.#waiting.length; at++) {
      const waiting = this.#waiting[at];
      if (waiting === undefined || waiting.proposal.id !== id) continue;
      if (waiting.proposal.hasOpenAttempt) this.#closeAttemptsBefore(at);
      this.#drop(at);
      return waiting.proposal;
    }
    return undefined;
  }

  /** A later write has overtaken these, so a repetition of them would overwrite it. */
  #closeAttemptsBefore(end: number): void {
    for (let at = this.#head; at < end; at++) {
      const proposal = this.#waiting[at]?.proposal;
      if (proposal !== undefined) proposal.hasOpenAttempt = false;
    }
  }

  remove(proposals: ReadonlySet<P>): void {
    this.#waiting = this.#waiting.filter((each) => each && !proposals.has(each.proposal));
    this.#head = 0;
    this.#size = this.#waiting.length;
    this.#bytes = this.#waiting.reduce((sum, each) => sum + (each?.proposal.data.length ?? 0), 0);
  }

  /** Removes and returns the proposals past their deadline; deadlines ascend along the queue. */
  takeExpired(tick: number): P[] {
    const expired: P[] = [];
    for (;;) {
      const head = this.#waiting[this.#head];
      if (head === undefined || head.deadlineTick > tick) return expired;
      this.#drop(this.#head);
      expired.push(head.proposal);
    }
  }

  takeAll(): P[] {
    return this.takeExpired(Number.POSITIVE_INFINITY);
  }

  #drop(at: number): void {
    const waiting = this.#waiting[at];
    invariant(waiting !== undefined, "a proposal leaves the queue once");
    this.#waiting[at] = undefined;
    this.#bytes -= waiting.proposal.data.length;
    while (this.#head < this.#waiting.length && this.#waiting[this.#head] === undefined) {
      this.#head++;
    }
    // A proposal that was lost with a leader stays at the head until its deadline.
    if (--this.#size * 2 >= this.#waiting.length) return;
    this.#waiting = this.#waiting.filter((each) => each !== undefined);
    this.#head = 0;
  }
}
