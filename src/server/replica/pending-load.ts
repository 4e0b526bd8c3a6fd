// SPDX-License-Identifier: Apache-2.0

import { APPLY_GAP_MAX } from "../../core/replica/index.ts";
import type { WaitingProposal } from "./replica-handle.ts";

/**
 * Applying and responding to many requests together blocks the loop for about this number times 20 µs.
 * With more in progress clients have to wait: the other members expect a heartbeat every 100 ms.
 * Transactions and large requests count as several, see `costOf`.
 */
const REQUESTS_BUSY = 2000;
/** Unapplied entries that make clients wait, well before proposals fail with "too many requests". */
const APPLY_GAP_BUSY = APPLY_GAP_MAX / 2;
/** Bytes that cost about as much as one small request. */
const BYTES_PER_REQUEST = 2048;

/** The work for the requests that wait for raft. */
export class PendingLoad {
  reads = 0;
  #leaderTerm = 0;
  /** Of the proposals since `#leaderTerm` began. Earlier ones may be lost, and only wait for their timeout. */
  #proposalCost = 0;

  /** Whether it is enough to fill an event-loop iteration when the responses come. */
  isHigh(unappliedEntries: number): boolean {
    return this.#proposalCost + this.reads >= REQUESTS_BUSY || unappliedEntries > APPLY_GAP_BUSY;
  }

  /** Takes the last term in which the member knew a leader. */
  follow(leaderTerm: number): void {
    if (leaderTerm !== this.#leaderTerm) this.#proposalCost = 0;
    this.#leaderTerm = leaderTerm;
  }

  proposed(proposal: WaitingProposal): void {
    this.#proposalCost += costOf(proposal);
  }

  answered(proposal: WaitingProposal): void {
    if (proposal.leaderTerm === this.#leaderTerm) this.#proposalCost -= costOf(proposal);
  }
}

/** The work for a proposal, in small requests. */
function costOf({ request, data }: WaitingProposal): number {
  const operations =
    request.kind === "txn" ? Math.max(request.txn.success.length, request.txn.failure.length) : 1;
  return Math.max(operations, 1) + Math.floor(data.length / BYTES_PER_REQUEST);
}
