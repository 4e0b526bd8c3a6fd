// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import { Fifo } from "../../base/fifo.ts";
import { shareOf } from "../../base/space.ts";
import {
  QUOTA_EXCESS_MAX,
  QUOTA_WAIT_BYTES_MAX,
  QUOTA_WAIT_MS_MAX,
  QUOTA_WAIT_WRITES_MAX,
} from "../../core/backend/index.ts";
import type { BackendQuota } from "./backend-quota.ts";
import type { NoSpaceAlarm } from "./no-space-alarm.ts";

/** `busy`: a compaction may still make room, but the write cannot wait any longer. */
export type SpaceOutcome = "room" | "noSpace" | "busy";

interface WaitingWrite {
  readonly cost: number;
  readonly untilMs: number;
  readonly done: (outcome: SpaceOutcome) => void;
}

export interface QuotaGateDependencies {
  readonly quota: Pick<BackendQuota, "hasRoomFor" | "space">;
  readonly alarm: Pick<NoSpaceAlarm, "raise" | "isActive">;
  /** Whether compacted rows still count against the quota. */
  readonly isCompacting: () => boolean;
  /** Calls back when the compactions so far have removed their rows from the file. */
  readonly whenCompacted: (done: () => void) => void;
  /** A generous estimate of the bytes that all writes so far have added. */
  readonly writtenBytes: () => number;
  /** A write has failed as `busy`, and it is the first since the member last had room. */
  readonly rejecting: () => void;
  readonly clock: Pick<Clock, "monotonicMs">;
}

/** An entry that is applied this long after the member last admitted a write has come from another member. */
const OWN_WRITE_MS = 1000;

/**
 * Decides what happens at the quota. While a compaction is removing rows, writes wait in their order
 * of arrival for the space that it frees. Otherwise the member raises NOSPACE.
 */
export class QuotaGate {
  readonly #dependencies: QuotaGateDependencies;
  readonly #waiting = new Fifo<WaitingWrite>();
  #waitingBytes = 0;
  /** Whether an entry was applied without room, and the alarm depends on a compaction. */
  #isExceeded = false;
  #isMeasuring = false;
  /** Whether the disk was full while the member's current alarm has been active. It may have been before a restart. */
  #wasDiskFull = true;
  #isDiskLow = false;
  /** Since the first `busy` outcome of a member that admits nothing; undefined while it has any room, or a compaction cannot make any. */
  #rejecting: { readonly sinceMs: number; othersWroteMs: number } | undefined;
  /** Of the write whose rejection was reported, until it would fit. Smaller ones may be admitted meanwhile. */
  #reportedCost: number | undefined;

  constructor(dependencies: QuotaGateDependencies) {
    this.#dependencies = dependencies;
  }

  get isDiskLow(): boolean {
    return this.#isDiskLow;
  }

  get waitingWrites(): number {
    return this.#waiting.length;
  }

  /**
   * Whether this member rejects writes while another one accepts them. The evidence is that their entries
   * arrive. If all members wait for their compactions, none arrive, and clients have no better member.
   */
  get isBehindOthers(): boolean {
    if (this.#rejecting === undefined) return false;
    return (
      this.#dependencies.clock.monotonicMs() - this.#rejecting.othersWroteMs < QUOTA_WAIT_MS_MAX
    );
  }

  /** Whether a request of this cost in bytes may be proposed now. If not, call `wait`. */
  admits(cost: number): boolean {
    if (cost === 0) return true;
    if (this.#waiting.length > 0 || this.#hasDiskAlarm) return false;
    return this.#dependencies.quota.hasRoomFor(cost);
  }

  /** Raises the alarm for a full disk. Call it regularly. */
  reportDisk(isFull: boolean, isLow = false): void {
    this.#isDiskLow = isLow;
    this.#wasDiskFull = isFull || this.#hasDiskAlarm;
    if (isFull) this.#dependencies.alarm.raise();
  }

  /**
   * Writes would be rejected when they are applied, after they have taken space in the WAL. This lasts until
   * the disarm, or retries would use up what a compaction has made available.
   */
  get #hasDiskAlarm(): boolean {
    return this.#wasDiskFull && this.#dependencies.alarm.isActive;
  }

  /** Calls back with `noSpace` only after the attempt to raise the alarm. */
  wait(cost: number, done: WaitingWrite["done"]): void {
    const { length } = this.#waiting;
    if (length >= QUOTA_WAIT_WRITES_MAX || this.#waitingBytes >= QUOTA_WAIT_BYTES_MAX) {
      this.#reject(cost);
      return done("busy");
    }
    const untilMs = this.#dependencies.clock.monotonicMs() + QUOTA_WAIT_MS_MAX;
    this.#waiting.push({ cost, untilMs, done });
    this.#waitingBytes += cost;
    this.check();
  }

  /** An entry was applied that the store has no room for. Other members' clients cannot be held back. */
  exceeded(): void {
    if (!this.#mayGetRoom) return this.#dependencies.alarm.raise();
    this.#isExceeded = true;
    const nowMs = this.#dependencies.clock.monotonicMs();
    if (this.#rejecting !== undefined && nowMs - this.#rejecting.sinceMs >= OWN_WRITE_MS)
      this.#rejecting.othersWroteMs = nowMs;
    if (!this.#isMeasuring) this.#measureUncompacted();
  }

  /**
   * One compaction may follow another without a pause, while the data really exceeds the quota. What
   * is left after the pending compactions, less the writes meanwhile, is the data that is not compacted now.
   */
  #measureUncompacted(): void {
    const { quota, alarm, whenCompacted, writtenBytes } = this.#dependencies;
    const writtenBefore = writtenBytes();
    this.#isMeasuring = true;
    whenCompacted(() => {
      this.#isMeasuring = false;
      const { space } = quota;
      if (space === undefined || quota.hasRoomFor(1)) return;
      const uncompactedBytes = space.usedBytes - (writtenBytes() - writtenBefore);
      if (uncompactedBytes >= QUOTA_EXCESS_MAX * space.limitBytes) alarm.raise();
    });
  }

  /** Call it after each iteration. */
  check(): void {
    if (this.#isExceeded) this.#checkExcess();
    if (this.#rejecting !== undefined && !this.#waitsForRoom(1)) this.#rejecting = undefined;
    if (this.#reportedCost !== undefined && !this.#waitsForRoom(this.#reportedCost))
      this.#reportedCost = undefined;
    for (let write = this.#waiting.first; write !== undefined; write = this.#waiting.first) {
      const outcome = this.#outcomeOf(write);
      if (outcome === undefined) return;
      const { cost, done } = write;
      this.#waiting.shift();
      this.#waitingBytes -= cost;
      if (outcome === "busy") this.#reject(cost);
      if (outcome === "noSpace") this.#dependencies.alarm.raise(() => done(outcome));
      else done(outcome);
    }
  }

  #reject(cost: number): void {
    if (!this.#waitsForRoom(cost)) return;
    if (this.#reportedCost === undefined) this.#dependencies.rejecting();
    this.#reportedCost ??= cost;
    if (!this.#waitsForRoom(1)) return;
    const sinceMs = this.#dependencies.clock.monotonicMs();
    this.#rejecting ??= { sinceMs, othersWroteMs: Number.NEGATIVE_INFINITY };
  }

  #waitsForRoom(cost: number): boolean {
    return !this.#dependencies.quota.hasRoomFor(cost) && this.#mayGetRoom;
  }

  #checkExcess(): void {
    const hasRoom = this.#dependencies.quota.hasRoomFor(1);
    if (!hasRoom && this.#mayGetRoom) return;
    this.#isExceeded = false;
    if (!hasRoom) this.#dependencies.alarm.raise();
  }

  #outcomeOf({ cost, untilMs }: WaitingWrite): SpaceOutcome | undefined {
    const { quota, clock } = this.#dependencies;
    if (this.#hasDiskAlarm) return "noSpace";
    if (quota.hasRoomFor(cost)) return "room";
    if (!this.#mayGetRoom) return "noSpace";
    return clock.monotonicMs() < untilMs ? undefined : "busy";
  }

  get #mayGetRoom(): boolean {
    const { quota, alarm, isCompacting } = this.#dependencies;
    const { space } = quota;
    if (space === undefined) return false;
    // The alarm for a full disk would be too late: the rejected writes of other members' clients still enter the WAL.
    if (this.#isDiskLow && shareOf(space) >= QUOTA_EXCESS_MAX) return false;
    return isCompacting() && !alarm.isActive;
  }
}
