// SPDX-License-Identifier: Apache-2.0

import { META_KEYS } from "../../api/storage-schema.ts";
import type { Clock } from "../../base/contracts/clock.ts";
import { failpoint } from "../../base/failpoint.ts";
import { Fifo } from "../../base/fifo.ts";
import { invariant } from "../../base/invariant.ts";
import {
  type Applier,
  type ApplyResult,
  decodeRequest,
  type InProgress,
  NOBODY,
  type Progress,
  type Request,
} from "../apply/index.ts";
import { type Backend, CorruptionError } from "../backend/index.ts";
import {
  type ConfState,
  type Entry,
  EntryType,
  type MemoryStorage,
  type Message,
  type RawNode,
  type SnapshotMetadata,
} from "../raft/index.ts";
import { applyConfChange } from "./conf-change.ts";
import { encodeConfState } from "./conf-state.ts";
import type { Answer, Effect, Unserved } from "./effects.ts";
import { APPLY_SLICE_MS } from "./limits.ts";
import type { Proposal, ProposalQueue } from "./proposals.ts";
import type { RequestIds } from "./request-ids.ts";

export interface EntryApplierOptions {
  readonly raft: RawNode;
  readonly storage: MemoryStorage;
  readonly applier: Applier;
  readonly backend: Backend;
  /** Distinguishes this member's requests from those of others. */
  readonly requestIds: RequestIds;
  readonly clock: Clock;
  /** Applying one request for longer than this gives a slow-apply effect, in milliseconds. */
  readonly slowApplyMs: number;
  /** Called with the time that each request took to apply, in milliseconds, for metrics. */
  readonly applied?: (request: Request, result: ApplyResult, tookMs: number) => void;
  /** The last entry whose effects the backend already has. */
  readonly consistentIndex: number;
  /** Replaces `APPLY_SLICE_MS`; with 0, every step is a slice. */
  readonly sliceMs?: number;
  /** Memory for the pairs in the response to one write; unlimited by default. */
  readonly responseBytesMax?: number;
}

/** The parts of the replica that applying entries needs. */
export interface EntryApplierHost<P extends Proposal> {
  readonly proposals: ProposalQueue<P>;
  emit(effect: Effect<P, never>): void;
  unserved(proposals: readonly P[], reason: Unserved): void;
}

/** Committed entries from raft. Those before `next` have begun, and raft was told of `told`. */
interface Batch {
  readonly message: Message;
  next: number;
  told: number;
}

/** The request of a normal entry, while it is applied. */
interface Running<P> {
  readonly entry: Entry;
  readonly request: Request;
  readonly proposal: P | undefined;
  readonly beganMs: number;
}

/** Applies committed entries in order, a slice at a time. ADR 29 has the invariants. */
export class EntryApplier<P extends Proposal> {
  /** The last entry that has been applied completely. */
  appliedIndex: number;
  appliedTerm = 0;
  /** The members of the group after that entry. */
  confState: ConfState;
  slowApplies = 0;
  /** Proposals that were applied after their caller had given up. */
  abandonedProposals = 0;
  readonly #options: EntryApplierOptions;
  readonly #host: EntryApplierHost<P>;
  readonly #batches = new Fifo<Batch>();
  #consistentIndex: number;
  #unfinished: { readonly running: Running<P>; readonly progress: InProgress } | undefined;
  #answers: Answer<P>[] = [];
  /** The entry that waits for room in the write buffer, so that it is examined only once. */
  #largeIndex = 0;
  /** The time after the last step. */
  #nowMs = 0;

  constructor(options: EntryApplierOptions, host: EntryApplierHost<P>) {
    this.#options = options;
    this.#host = host;
    this.#consistentIndex = options.consistentIndex;
    this.confState = options.storage.initialState().confState;
    this.appliedIndex = options.raft.basicStatus().applied;
  }

  /** Whether `applyUntil` can do something now. A full write buffer takes only a few small entries. */
  get hasWork(): boolean {
    if (this.#unfinished !== undefined) return true;
    const { backend } = this.#options;
    const batch = this.#batches.first;
    if (batch === undefined) return false;
    if (!backend.isFull) return true;
    const next = batch.message.entries[batch.next];
    return backend.hasReserve && next !== undefined && this.#isSmall(next);
  }

  #isSmall({ index, type, data }: Entry): boolean {
    if (index <= this.#consistentIndex || type !== EntryType.normal || data.length === 0)
      return true;
    if (index === this.#largeIndex) return false;
    if (this.#options.applier.isSmall(decodeRequest(data).request)) return true;
    this.#largeIndex = index;
    return false;
  }

  /** Whether committed entries were left over by the last slice. */
  get isBehind(): boolean {
    return this.#batches.length > 0;
  }

  /** Queues the entries of a `MsgStorageApply`. */
  push(message: Message): void {
    this.#batches.push({ message, next: 0, told: 0 });
  }

  /** When a slice that begins now should end. */
  sliceEndMs(): number {
    return this.#options.clock.monotonicMs() + (this.#options.sliceMs ?? APPLY_SLICE_MS);
  }

  /** Does at least one step, if `hasWork`. Returns whether time is left. */
  applyUntil(untilMs: number): boolean {
    this.#nowMs = this.#options.clock.monotonicMs();
    do this.#step();
    while (this.#nowMs < untilMs && this.hasWork);
    this.#endSlice();
    return this.#nowMs < untilMs;
  }

  /**
   * Raft has accepted a snapshot and its configuration. The queued entries are older: applying their
   * conf changes would undo it.
   */
  dropQueued(): void {
    for (const batch of this.#batches) this.#tellRaft(batch, batch.message.entries.length);
    this.#batches.clear();
  }

  /** The backend has the state of a snapshot. */
  restored({ index, term, confState }: SnapshotMetadata): void {
    this.dropQueued();
    this.#discard("timeout");
    this.#options.applier.reload();
    this.#consistentIndex = index;
    this.appliedIndex = index;
    this.appliedTerm = term;
    this.confState = confState;
  }

  /** The member stops. An entry that has begun to write is finished, so that the store can commit. */
  stop(): void {
    if (this.#options.applier.hasPartialWrite) this.#finishEntry();
    this.#discard("stopped");
    this.#batches.clear();
  }

  #finishEntry(): void {
    const proposal = this.#unfinished?.running.proposal;
    try {
      while (this.#unfinished !== undefined) this.#step();
    } catch (error) {
      // The store has reported its corruption, and commits nothing more. The entry stays in the WAL.
      if (!(error instanceof CorruptionError)) throw error;
      return this.#host.unserved(proposal === undefined ? [] : [proposal], "stopped");
    }
    this.#endSlice();
  }

  #discard(reason: Unserved): void {
    if (this.#unfinished === undefined) return;
    const { running, progress } = this.#unfinished;
    this.#unfinished = undefined;
    progress.discard();
    if (running.proposal !== undefined) this.#host.unserved([running.proposal], reason);
  }

  /** An entry that meets a corrupt page may be partly applied, so the store must not commit it. */
  #step(): void {
    try {
      this.#applyStep();
    } catch (error) {
      if (error instanceof CorruptionError) this.#options.backend.reportCorruption(error);
      throw error;
    }
  }

  #applyStep(): void {
    if (this.#unfinished !== undefined) {
      const { running, progress } = this.#unfinished;
      this.#unfinished = undefined;
      this.#continued(running, progress.step());
    } else {
      const batch = this.#batches.first;
      const entry = batch?.message.entries[batch.next++];
      invariant(entry !== undefined, "an entry is queued");
      this.#begin(entry);
    }
    const batch = this.#batches.first;
    if (batch === undefined || this.#unfinished !== undefined) return;
    if (batch.next < batch.message.entries.length) return;
    this.#batches.shift();
    this.#tellRaft(batch, batch.next);
  }

  #tellRaft(batch: Batch, applied: number): void {
    const { message, told } = batch;
    if (applied <= told) return;
    batch.told = applied;
    const isWhole = told === 0 && applied === message.entries.length;
    for (const response of message.responses ?? []) {
      const entries = isWhole ? undefined : message.entries.slice(told, applied);
      this.#options.raft.step(entries === undefined ? response : { ...response, entries });
    }
  }

  #endSlice(): void {
    const { applier, backend } = this.#options;
    const batch = this.#batches.first;
    const unfinished = this.#unfinished === undefined ? 0 : 1;
    if (batch !== undefined) this.#tellRaft(batch, batch.next - unfinished);
    const events = applier.takeEvents();
    if (events.length > 0) this.#host.emit({ kind: "events", events });
    if (applier.hasPartialWrite) {
      backend.holdCommits();
      const early = applier.takeEarlyEvents();
      if (early.length > 0) this.#host.emit({ kind: "earlyEvents", events: early });
    }
    if (applier.takeOverQuota()) this.#host.emit({ kind: "overQuota" });
    if (this.#answers.length === 0) return;
    this.#host.emit({ kind: "answer", answers: this.#answers });
    this.#answers = [];
  }

  #begin(entry: Entry): void {
    invariant(
      entry.index === this.appliedIndex + 1,
      () => `entry ${entry.index} applied out of order`,
    );
    this.appliedTerm = entry.term;
    if (entry.index <= this.#consistentIndex) {
      this.appliedIndex = entry.index;
      return;
    }
    if (entry.type !== EntryType.normal) return this.#applyConfChange(entry);
    failpoint("beforeApplyOneEntryNormal");
    // A leader's first entry of its term is empty.
    if (entry.data.length === 0) return this.#end(entry);
    const own = this.#host.proposals.takeHead(entry.data);
    if (own !== undefined) return this.#run(entry, own.request, own.caller, own);
    const { id, request, caller } = decodeRequest(entry.data);
    this.#run(entry, request, caller, this.#takeProposal(id));
  }

  #takeProposal(id: bigint): P | undefined {
    const suffix = this.#options.requestIds.suffixOf(id);
    return suffix === undefined ? undefined : this.#host.proposals.takeById(suffix);
  }

  #run(entry: Entry, request: Request, caller = NOBODY, proposal: P | undefined): void {
    const { applier, responseBytesMax = Number.POSITIVE_INFINITY } = this.#options;
    const isOpen = proposal !== undefined && !proposal.answered;
    const isAwaited = isOpen && proposal.waiter?.isGone !== true;
    if (isOpen && !isAwaited) this.abandonedProposals++;
    const beganMs = this.#nowMs;
    const source = { caller, index: entry.index };
    const progress = applier.begin(request, beganMs, source, isAwaited ? responseBytesMax : 0);
    this.#continued({ entry, request, proposal, beganMs }, progress);
  }

  #continued(running: Running<P>, progress: Progress): void {
    const { clock, applied, slowApplyMs } = this.#options;
    this.#nowMs = clock.monotonicMs();
    if (progress.kind === "inProgress") {
      this.#unfinished = { running, progress };
      return;
    }
    const { entry, request, proposal, beganMs } = running;
    const tookMs = this.#nowMs - beganMs;
    applied?.(request, progress, tookMs);
    if (tookMs > slowApplyMs) {
      this.slowApplies++;
      this.#host.emit({ kind: "slowApply", request, data: entry.data, tookMs });
    }
    this.#answer(proposal, progress);
    this.#end(entry);
  }

  #applyConfChange(entry: Entry): void {
    const { raft, applier, backend } = this.#options;
    failpoint("beforeApplyOneConfChange");
    const { id, change, applied } = applyConfChange(entry, raft, applier);
    const { result, confState } = applied;
    this.confState = confState;
    backend.put("meta", META_KEYS.confState, encodeConfState(confState));
    const made = result.kind === "members" ? change : undefined;
    this.#host.emit({ kind: "members", change: made, index: entry.index, confState });
    this.#answer(this.#takeProposal(id), result);
    this.#end(entry);
  }

  #answer(proposal: P | undefined, outcome: ApplyResult): void {
    if (proposal === undefined || proposal.answered) return;
    proposal.answered = true;
    this.#answers.push({ proposal, outcome });
  }

  #end(entry: Entry): void {
    failpoint("beforeWritebackBuf");
    this.appliedIndex = entry.index;
    this.#consistentIndex = entry.index;
    this.#options.backend.setConsistentIndex(entry.index, entry.term);
    failpoint("afterWritebackBuf");
  }
}
