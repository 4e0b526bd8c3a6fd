// SPDX-License-Identifier: Apache-2.0
//
// Decides when a member is stalled, and what follows from that. ADR 41 has the invariants.

import { type CampaignHold, NONE, type Status } from "../raft/index.ts";

/** A wait counts as recent for this many election timeouts. */
const RECENT_TIMEOUTS = 10;
/** After this many election timeouts without a long wait, a member reports one timeout at most. */
const RECOVERY_TIMEOUTS = 2;
/** A member leaves the work to others only if it has waited this many times as long as they. */
const SLOWER_FACTOR = 2;
/** Election timeouts between two attempts to transfer the leadership; one takes at most one. */
const TRANSFER_RETRY_TIMEOUTS = 3;
/** Stands for the wait of a voter that does not respond. */
const UNREACHABLE_MS = 2 ** 31;

/** What makes no progress. `apply` waits for room in the store's write buffer. */
export type StallCause = "wal" | "apply" | "store";
/** The most serious first: with a stalled store alone, a member still serves everything. */
const CAUSES: readonly StallCause[] = ["wal", "apply", "store"];

/** For how long each has had work without making progress, in milliseconds. */
export type Waits = Readonly<Record<StallCause, number>>;

export interface Stall {
  readonly cause: StallCause;
  readonly waitMs: number;
}

export interface StallOptions {
  readonly tickMs: number;
  readonly electionTicks: number;
}

/** The longest of the values that were added in the last `windowTicks`, or a later one. */
class RecentMax {
  value = 0;
  #tick = 0;

  add(value: number, tick: number, windowTicks: number): void {
    if (value < this.value && tick - this.#tick < windowTicks) return;
    this.value = value;
    this.#tick = tick;
  }
}

/** This member's waits, and those that the others report in heartbeats and their responses. */
export class Stalls {
  readonly #options: StallOptions;
  readonly #timeoutMs: number;
  readonly #waits = { wal: 0, apply: 0, store: 0 };
  readonly #recent = new RecentMax();
  readonly #recentWal = new RecentMax();
  readonly #followers = new Map<bigint, { readonly waitMs: number; readonly tick: number }>();
  /** The recent wait of the fastest quorum, as last computed by a leader. */
  #quorumWaitMs = 0;
  #tick = 0;
  /** The last tick with a long wait. */
  #slowTick = 0;
  #transfer = { to: NONE, tick: Number.NEGATIVE_INFINITY };

  constructor(options: StallOptions) {
    this.#options = options;
    this.#timeoutMs = options.electionTicks * options.tickMs;
  }

  /** A wait grows by one tick at most: a paused process has not seen its completions yet. */
  tick(waits: Waits): void {
    const { tickMs, electionTicks } = this.#options;
    const own = this.#waits;
    this.#tick++;
    for (const cause of CAUSES) own[cause] = Math.min(own[cause] + tickMs, waits[cause]);
    const windowTicks = RECENT_TIMEOUTS * electionTicks;
    const waitMs = Math.max(own.wal, own.apply, own.store);
    if (this.#isLong(waitMs)) this.#slowTick = this.#tick;
    this.#recent.add(waitMs, this.#tick, windowTicks);
    this.#recentWal.add(own.wal, this.#tick, windowTicks);
    for (const [id, { tick }] of this.#followers) {
      if (this.#tick - tick > electionTicks) this.#followers.delete(id);
    }
  }

  progressed(cause: StallCause): void {
    this.#waits[cause] = 0;
  }

  /** Undefined unless something has made no progress for an election timeout. */
  get stall(): Stall | undefined {
    const cause = CAUSES.find((each) => this.#waits[each] >= this.#timeoutMs);
    return cause && { cause, waitMs: this.#waits[cause] };
  }

  /** Whether this member applies nothing, and a quorum is much faster. */
  get isBlockedAlone(): boolean {
    return this.#isSlowerThanQuorum(Math.max(this.#waits.wal, this.#waits.apply));
  }

  #isSlowerThanQuorum(waitMs: number): boolean {
    return waitMs >= Math.max(this.#timeoutMs, SLOWER_FACTOR * this.#quorumWaitMs);
  }

  get campaignHold(): CampaignHold {
    if (this.#waits.wal >= this.#timeoutMs) return "never";
    // An election on slow disks also takes longer, and must not be interrupted by the next.
    if (this.#recentWal.value >= this.#timeoutMs) return "late";
    return this.#isSlowerThanQuorum(this.#recent.value) ? "late" : "none";
  }

  #isLong(waitMs: number): boolean {
    return SLOWER_FACTOR * waitMs > this.#timeoutMs;
  }

  /** A long stall that has ended must not keep the next stalled member in charge for twice as long. */
  get #ownWaitMs(): number {
    const hasRecovered =
      this.#tick - this.#slowTick > RECOVERY_TIMEOUTS * this.#options.electionTicks;
    return hasRecovered ? Math.min(this.#recent.value, this.#timeoutMs) : this.#recent.value;
  }

  /** What a heartbeat, or the response to one, reports; 0 if it is too short to decide anything. */
  reportMs(isLeader: boolean): number {
    const waitMs = isLeader ? this.#quorumWaitMs : this.#ownWaitMs;
    return this.#isLong(waitMs) ? Math.ceil(waitMs) : 0;
  }

  leaderReported(waitMs: number): void {
    this.#quorumWaitMs = waitMs;
  }

  followerReported(id: bigint, waitMs: number): void {
    this.#followers.set(id, { waitMs, tick: this.#tick });
  }

  /** The wait that a follower has last reported to this leader. */
  followerWaitMs(id: bigint): number {
    return this.#followers.get(id)?.waitMs ?? UNREACHABLE_MS;
  }

  /** Call this with each tick of a leader. Returns the voter that should take over, or `NONE`. */
  lead(ownId: bigint, voters: readonly bigint[], status: () => Status): bigint {
    const waitOf = (id: bigint): number =>
      id === ownId ? this.#ownWaitMs : this.followerWaitMs(id);
    const quorum = Math.floor(voters.length / 2) + 1;
    const quorumWaitMs = voters.map(waitOf).sort((a, b) => a - b)[quorum - 1] ?? 0;
    // A new leader has no reports yet, and one without a quorum steps down.
    if (quorumWaitMs < UNREACHABLE_MS) this.#quorumWaitMs = quorumWaitMs;
    const { stall } = this;
    const retryTicks = TRANSFER_RETRY_TIMEOUTS * this.#options.electionTicks;
    if (stall === undefined || this.#tick - this.#transfer.tick < retryTicks) return NONE;
    const waitMs = Math.max(...Object.values(this.#waits));
    const faster = voters.filter((id) => id !== ownId && SLOWER_FACTOR * waitOf(id) <= waitMs);
    // The successor needs a quorum of votes, and a vote is written to the WAL.
    if (faster.length + (stall.cause === "wal" ? 0 : 1) < quorum) return NONE;
    const to = this.#successor(faster, status());
    if (to !== NONE) this.#transfer = { to, tick: this.#tick };
    return to;
  }

  /** The fastest voter with the longest log; the target of the last attempt comes last. */
  #successor(voters: readonly bigint[], { progress, leadTransferee }: Status): bigint {
    if (leadTransferee !== NONE) return NONE;
    const delay = (id: bigint): number =>
      id === this.#transfer.to ? UNREACHABLE_MS : this.followerWaitMs(id);
    const match = (id: bigint): number => progress.get(id)?.match ?? 0;
    const current = voters.filter((id) => progress.get(id)?.state === "replicate");
    return current.sort((a, b) => delay(a) - delay(b) || match(b) - match(a))[0] ?? NONE;
  }
}
