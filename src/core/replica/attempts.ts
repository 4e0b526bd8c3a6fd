// SPDX-License-Identifier: Apache-2.0
//
// Proves that a proposal was lost with its leader, so that it can be proposed again (ADR 73).
//
// A forwarded proposal carries the term of the leader that it is sent to. Raft, etcd's too, ignores a
// message of an earlier term, so an attempt becomes an entry of its own term, or none. Terms never
// fall along the log. So a member that has applied an entry of a later term, and has not met the
// request before it, never will. That needs every entry: a snapshot may hide the request.

import { invariant, testInvariants } from "../../base/invariant.ts";
import type { BasicStatus } from "../raft/index.ts";
import type { Proposal, ProposalQueue } from "./proposals.ts";

/** The proposals that raft has accepted, and whose entries have not been applied. All are of one term. */
export class Attempts<P extends Proposal> {
  readonly #queue: ProposalQueue<P>;
  /** The term of the open attempts; 0 if none is open. */
  #term = 0;
  /**
   * Whether the open attempts were forwarded to another member, and not appended to this member's
   * Raft log.
   */
  wereForwarded = false;

  constructor(queue: ProposalQueue<P>) {
    this.#queue = queue;
  }

  /** Raft has accepted the proposals for this term. No attempt of an earlier one may be open. */
  made(proposals: readonly P[], { term, role }: BasicStatus): void {
    if (testInvariants.areChecked) {
      invariant(!this.isOpenBefore(term), "no write overtakes an attempt of an earlier term");
      const isRepeatable = ({ answered, hasOpenAttempt }: P) => !answered && !hasOpenAttempt;
      invariant(proposals.every(isRepeatable), "a proposal has at most one open attempt");
    }
    for (const proposal of proposals) proposal.hasOpenAttempt = true;
    this.#term = term;
    this.wereForwarded = role !== "leader";
  }

  /** Whether an attempt of an earlier term is undecided. */
  isOpenBefore(term: number): boolean {
    if (!this.areBefore(term)) return false;
    for (const { hasOpenAttempt } of this.#queue) if (hasOpenAttempt) return true;
    this.#term = 0;
    return false;
  }

  /** Whether the attempts, if any are still open, are of an earlier term. */
  areBefore(term: number): boolean {
    return this.#term > 0 && this.#term < term;
  }

  /** Ends the open attempts, and returns their proposals in order. They stay in the queue. */
  close(): P[] {
    this.#term = 0;
    const open = [...this.#queue].filter(({ hasOpenAttempt }) => hasOpenAttempt);
    for (const proposal of open) proposal.hasOpenAttempt = false;
    return open;
  }
}
