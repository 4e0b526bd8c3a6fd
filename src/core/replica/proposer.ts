// SPDX-License-Identifier: Apache-2.0

import { type BasicStatus, NONE, type RawNode } from "../raft/index.ts";
import { confChangeOf } from "./conf-change.ts";
import type { Answer, Effect, Unserved } from "./effects.ts";
import type { LogMemory } from "./limits.ts";
import { type Proposal, ProposalQueue } from "./proposals.ts";
import type { RequestIds } from "./request-ids.ts";

export interface ProposerOptions {
  readonly raft: RawNode;
  readonly requestIds: RequestIds;
  readonly memory?: LogMemory;
  /** Ticks after which an unanswered proposal or read fails. */
  readonly requestTimeoutTicks: number;
}

/** Keeps this member's proposals until they are applied or fail, and decides when raft gets them. */
export class Proposer<P extends Proposal> {
  readonly queue: ProposalQueue<P>;
  failed = 0;
  readonly #options: ProposerOptions;
  readonly #emit: (effect: Effect<P, never>) => void;
  #unproposed: P[] = [];
  #unproposedChanges: P[] = [];
  readonly #unproposedLeaders: P[] = [];
  /** Whether the unproposed requests have waited for a leader. */
  #wasLeaderless = false;

  constructor(options: ProposerOptions, emit: (effect: Effect<P, never>) => void) {
    this.#options = options;
    this.#emit = emit;
    this.queue = new ProposalQueue(options.memory?.proposalBytesMax);
  }

  add(proposal: P, tick: number): void {
    this.queue.push(proposal, tick + this.#options.requestTimeoutTicks);
    if (proposal.isLeaders === true) this.#unproposedLeaders.push(proposal);
    else if (proposal.request.kind === "memberChange") this.#unproposedChanges.push(proposal);
    else this.#unproposed.push(proposal);
  }

  /** Passes to raft what need not wait any longer. */
  propose(status: BasicStatus): void {
    if (this.#unproposedLeaders.length > 0) this.#proposeLeaders(status);
    if (this.#wasLeaderless && status.leader !== NONE) this.#forgetAbandoned();
    this.#wasLeaderless = status.leader === NONE;
    if (this.#wasLeaderless) return;
    if (this.#unproposedChanges.length > 0) this.#proposeChanges();
    if (this.#unproposed.length === 0) return;
    const batch = this.#unproposed.splice(0);
    if (this.#options.raft.proposeAll(batch.map(({ data }) => data)) !== "ok") this.#drop(batch);
  }

  /** Fails the proposals whose request timeout has passed. */
  expire(tick: number, reason: Unserved): void {
    this.fail(this.queue.takeExpired(tick), reason);
    if (this.#wasLeaderless) this.#forgetAbandoned();
  }

  /** Answers proposals that have left the queue without a result. */
  fail(proposals: readonly P[], reason: Unserved): void {
    const answers: Answer<P>[] = [];
    for (const proposal of proposals) {
      if (proposal.answered) continue;
      proposal.answered = true;
      answers.push({ proposal, outcome: { kind: "unserved", reason } });
    }
    this.failed += answers.length;
    if (answers.length > 0) this.#emit({ kind: "answer", answers });
  }

  #proposeChanges(): void {
    const { raft, requestIds } = this.#options;
    for (const proposal of this.#unproposedChanges.splice(0)) {
      const { id, request } = proposal;
      // It failed meanwhile, or was never a change: nothing to propose.
      if (proposal.answered || request.kind !== "memberChange") continue;
      const change = confChangeOf(requestIds.idOf(id), request.change);
      if (raft.proposeConfChange(change) !== "ok") this.#drop([proposal]);
    }
  }

  /** Only the leader proposes its own decisions. */
  #proposeLeaders({ role }: BasicStatus): void {
    const proposals = this.#unproposedLeaders.splice(0);
    if (role === "leader") this.#unproposed.push(...proposals);
    else this.#drop(proposals);
  }

  /** A write must not happen long after its caller has left, or was told that it failed. */
  #forgetAbandoned(): void {
    const isAwaited = ({ answered, waiter }: P): boolean => !answered && waiter?.isGone !== true;
    this.#unproposed = this.#unproposed.filter(isAwaited);
    this.#unproposedChanges = this.#unproposedChanges.filter(isAwaited);
  }

  #drop(proposals: readonly P[]): void {
    this.queue.remove(new Set(proposals));
    this.fail(proposals, "dropped");
  }
}
