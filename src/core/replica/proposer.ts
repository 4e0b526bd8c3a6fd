// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import { type BasicStatus, NONE, type RawNode } from "../raft/index.ts";
import { Attempts } from "./attempts.ts";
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
  readonly tickMs: number;
  readonly clock: Clock;
  /** Whether a write that was lost with its leader is proposed again, instead of timing out. */
  readonly repeatsLostWrites?: boolean;
}

const cannotWait = ({ waiter }: Proposal): boolean => waiter?.cannotWait === true;

/**
 * Keeps this member's proposals until they are applied or fail, and decides when raft gets them.
 * ADR 73 has the invariants of repeated writes.
 */
export class Proposer<P extends Proposal> {
  readonly queue: ProposalQueue<P>;
  failed = 0;
  repeated = 0;
  readonly #attempts: Attempts<P>;
  readonly #options: ProposerOptions;
  readonly #emit: (effect: Effect<P, never>) => void;
  #unproposed: P[] = [];
  #unproposedChanges: P[] = [];
  readonly #unproposedLeaders: P[] = [];
  /** Whether `#unproposed` has a request that cannot wait. */
  #hasUrgent = false;
  /** Their attempts were lost. They precede `#unproposed`. */
  #lost: P[] = [];
  /** Whether the unproposed requests have had to wait. */
  #haveWaited = false;

  constructor(options: ProposerOptions, emit: (effect: Effect<P, never>) => void) {
    this.#options = options;
    this.#emit = emit;
    this.queue = new ProposalQueue(options.memory?.proposalBytesMax);
    this.#attempts = new Attempts(this.queue);
  }

  add(proposal: P, tick: number): void {
    this.queue.push(proposal, tick + this.#options.requestTimeoutTicks);
    if (proposal.isLeaders === true) this.#unproposedLeaders.push(proposal);
    else if (proposal.request.kind === "memberChange") this.#unproposedChanges.push(proposal);
    else this.#unproposed.push(proposal);
    this.#hasUrgent ||= cannotWait(proposal);
  }

  /** Passes to raft what need not wait any longer. `appliedTerm`: of the last entry that has begun. */
  propose(status: BasicStatus, appliedTerm: number): void {
    if (this.#attempts.areBefore(appliedTerm)) this.#onLost(this.#attempts.close());
    const mustWait = this.#mustWait(status);
    if (this.#unproposedLeaders.length > 0) this.#proposeLeaders(status, mustWait);
    if (this.#hasUrgent && mustWait) this.#proposeUrgent();
    this.#hasUrgent = false;
    const hasChanges = this.#unproposedChanges.length > 0 && status.leader !== NONE;
    if (this.#haveWaited && (!mustWait || hasChanges)) this.#forgetAbandoned();
    this.#haveWaited = mustWait;
    // The check of a change's quorum would become stale, so it waits only for a leader.
    if (hasChanges) this.#proposeChanges();
    if (!mustWait) this.#proposeWrites(status);
  }

  /** A snapshot replaces the entries up to one of this term. What it may contain waits for its timeout. */
  skipped(term: number): void {
    if (this.#attempts.areBefore(term + 1)) this.#attempts.close();
  }

  /** Fails the proposals whose request timeout has passed. */
  expire(tick: number, reason: Unserved): void {
    this.fail(this.queue.takeExpired(tick), reason);
    if (this.#haveWaited) this.#forgetAbandoned();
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

  /** A leader drops proposals during a transfer. A write must not overtake one that may be repeated. */
  #mustWait({ leader, leadTransferee, term }: BasicStatus): boolean {
    if (leader === NONE) return true;
    if (this.#options.repeatsLostWrites !== true) return false;
    return leadTransferee !== NONE || this.#attempts.isOpenBefore(term);
  }

  /** A leader that has lost its own entries was cut off or paused: its clients may have left unnoticed. */
  #onLost(proposals: readonly P[]): void {
    const isRepeated = (each: P): boolean =>
      this.#attempts.wereForwarded && !cannotWait(each) && this.#isWanted(each);
    const { repeated = [], failed = [] } = Object.groupBy(proposals, (each) =>
      isRepeated(each) ? "repeated" : "failed",
    );
    this.#lost = repeated;
    if (failed.length > 0) this.#drop(failed);
  }

  #proposeWrites(status: BasicStatus): void {
    const count = this.#lost.length;
    if (count + this.#unproposed.length === 0) return;
    const fresh = this.#unproposed.splice(0);
    const batch = count === 0 ? fresh : this.#lost.splice(0).concat(fresh);
    const datas = batch.map(({ data }) => data);
    const { raft, repeatsLostWrites } = this.#options;
    const result = repeatsLostWrites ? raft.proposeInTerm(datas) : raft.proposeAll(datas);
    if (result !== "ok") return this.#drop(batch);
    if (repeatsLostWrites) this.#attempts.made(batch, status);
    this.repeated += count;
    if (count > 0) this.#emit({ kind: "repeatedWrites", count });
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

  /** Only the leader proposes its own decisions. They never wait: it might not lead afterwards. */
  #proposeLeaders({ role }: BasicStatus, mustWait: boolean): void {
    const proposals = this.#unproposedLeaders.splice(0);
    if (role === "leader" && !mustWait) this.#unproposed.push(...proposals);
    else this.#drop(proposals);
  }

  /** They overtake the writes that wait. Raft drops them without a leader, and during a transfer. */
  #proposeUrgent(): void {
    const urgent = this.#unproposed.filter(cannotWait);
    this.#unproposed = this.#unproposed.filter((proposal) => !cannotWait(proposal));
    if (urgent.length === 0) return;
    if (this.#options.raft.proposeInTerm(urgent.map(({ data }) => data)) !== "ok")
      this.#drop(urgent);
  }

  #forgetAbandoned(): void {
    const isWanted = (proposal: P): boolean => this.#isWanted(proposal);
    this.#lost = this.#lost.filter(isWanted);
    this.#unproposed = this.#unproposed.filter(isWanted);
    this.#unproposedChanges = this.#unproposedChanges.filter(isWanted);
  }

  /** A write must not happen long after its caller has left, or was told that it failed. */
  #isWanted({ answered, waiter, proposedMs }: P): boolean {
    const { repeatsLostWrites, clock, requestTimeoutTicks, tickMs } = this.#options;
    if (answered || waiter?.isGone === true || waiter?.isUnwanted === true) return false;
    if (repeatsLostWrites !== true) return true;
    // Ticks stand still while the process is paused.
    return clock.monotonicMs() - proposedMs < requestTimeoutTicks * tickMs;
  }

  #drop(proposals: readonly P[]): void {
    this.queue.remove(new Set(proposals));
    this.fail(proposals, "dropped");
  }
}
