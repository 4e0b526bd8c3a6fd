// SPDX-License-Identifier: Apache-2.0

import { DiskError } from "../../src/base/contracts/disk.ts";
import { InvariantError } from "../../src/base/invariant.ts";
import { MemoryDisk } from "../../src/core/backend/memory.ts";
import { WalError } from "../../src/core/wal/index.ts";
import { DataDirError } from "../../src/server/bootstrap/data-dir.ts";
import { LostEntriesError } from "../../src/server/replica/member.ts";
import { SeededRandom } from "../support/harness/seeded-random.ts";
import { SimDisk } from "../support/harness/sim-disk.ts";
import { MemberLog } from "./checkers/member-log.ts";
import { type CrashKind, PATHS, type SimMachine, type SimWorld } from "./contracts.ts";
import { SimFailure } from "./failure.ts";
import { Member } from "./member.ts";
import { MachineClock } from "./schedule.ts";

/** Interrupts a member at any step: its machine has just lost power, or its process was killed. */
export class CrashSignal extends Error {
  override readonly name = "CrashSignal";
}

/** A member restarts after this time, in milliseconds. */
const RESTART_MS = 200;
/** The others notice a killed process within this time, in milliseconds. */
const NOTICE_MS_MAX = 60;
/** After this many failed starts in a row a machine does not try again. */
const START_TRIES_MAX = 20;

/** A machine with its disks, which survive the processes on it. */
export class Machine implements SimMachine {
  readonly world: SimWorld;
  readonly number: number;
  readonly id: bigint;
  readonly name: string;
  /** Whether it is one of the cluster's initial members; others join later. */
  readonly isFounder: boolean;
  readonly clock: MachineClock;
  readonly random: SeededRandom;
  readonly log: MemberLog;
  disk = new SimDisk();
  store = new MemoryDisk();
  member: Member | undefined;
  /** An additional delay of each sync, in milliseconds. */
  stallMs = 0;
  storeStallMs = 0;
  cpuTimes = () => ({ ranMs: 0, waitedMs: 0 });
  stallEndMs = Number.POSITIVE_INFINITY;
  /** States received from leaders, by their last entry. */
  readonly received = new Map<number, MemoryDisk>();
  life = 0;
  isIndexing = false;
  isPaused = false;
  /** Events for its process that were delayed by a pause. */
  readonly overdue: (() => void)[] = [];
  /** Whether its process was ever started. */
  hasStarted = false;
  /** Removed from the cluster, or damaged for good: it never starts again. */
  isGone = false;
  /** Its disk has suffered more than a member can survive; the member must be replaced. */
  isDamaged = false;
  /** Steps until it crashes in the middle of one. */
  crashIn: { steps: number; readonly kind: CrashKind; readonly downMs: number } | undefined;
  crashInstalling: SimMachine["crashIn"];
  #startTries = 0;
  #isGuarded = false;
  /** Whether a step was interrupted, and the crash is still to be carried out. */
  #isStruck = false;

  constructor(world: SimWorld, number: number, id: bigint, isFounder: boolean) {
    this.world = world;
    this.number = number;
    this.id = id;
    this.isFounder = isFounder;
    this.name = `m${number}`;
    this.clock = new MachineClock(world.schedule, world.age?.uptimeMs);
    this.random = new SeededRandom(world.random.intBelow(2 ** 32));
    this.log = new MemberLog(this.name);
    this.disk.makeDirectory(PATHS.snap);
  }

  get isUp(): boolean {
    return this.member !== undefined;
  }

  /**
   * Runs a step of the member; a crash or a failing disk ends the member, other errors end the run.
   */
  guard(run: () => void): void {
    // An error of a nested step must end the outer one, too.
    if (this.#isGuarded) return run();
    this.#isGuarded = true;
    try {
      run();
    } catch (error) {
      this.failed(error);
    } finally {
      this.#isGuarded = false;
    }
  }

  /** The member cannot continue. */
  failed(error: unknown): void {
    if (error instanceof SimFailure) {
      this.world.fail(error);
      return;
    }
    if (!this.isUp) return;
    // The server may have reported the interruption as a disk error.
    if (this.#isStruck) {
      const { kind, downMs } = this.crashIn ?? { kind: "power", downMs: RESTART_MS };
      this.crash(kind, downMs);
      return;
    }
    if (isDiskFailure(error)) {
      this.world.transcript.note("disk-error", this.number, error.message);
      this.crash("kill", RESTART_MS);
      return;
    }
    if (error instanceof LostEntriesError && this.isDamaged) return this.retire();
    const text = `${this.name}: ${String(error)}`;
    this.world.fail(new SimFailure("no member breaks", text, { cause: error }));
  }

  /** Lets the member act as if it had not heard from a leader for an election timeout. */
  forgetLeader(): void {
    const { member } = this;
    if (member === undefined || this.isPaused) return;
    this.guard(() => member.raft.forgetLeader());
  }

  /** Tells the member that the process of another has ended, whether or not that is true. */
  reportGone(id: bigint): void {
    const { member } = this;
    if (member?.electsEarly === true && !this.isPaused) this.guard(() => member.loop.gone(id));
  }

  /** Lets the member campaign now, if possible. */
  campaign(): void {
    const { member } = this;
    if (member === undefined || this.isPaused) return;
    this.guard(() => {
      member.raft.forgetLeader();
      member.raft.campaign();
    });
    member.wake();
  }

  /** Called after each step of the member; a planned crash happens here. */
  step(): void {
    const due = this.crashIn;
    if (due === undefined) return;
    if (due.steps-- > 0) return;
    this.#isStruck = true;
    throw new CrashSignal();
  }

  /** Stops the process at once. With `power` the disk loses unsynced data. */
  crash(kind: CrashKind, downMs: number): void {
    const { world } = this;
    const { member } = this;
    world.transcript.note("crash", this.number, kind);
    if (member !== undefined) {
      if (member.isSyncing) world.coverage.saw("a member crashed while a sync was under way");
      if (member.replica.appliedIndex > this.log.safeIndex && member.replica.hasEarlyApply)
        world.coverage.saw("a member crashed ahead of its WAL");
      if (this.isIndexing) world.coverage.saw("a crash tore a commit of the index");
    }
    this.#end();
    if (kind === "power") this.disk.crash({ seed: this.random.intBelow(2 ** 31) });
    else this.disk.killProcess();
    if (kind === "kill") this.#closeConnections();
    world.schedule.after(downMs, () => this.start());
  }

  /** A connection ends after its last message, and a refusal takes a round trip. */
  #closeConnections(): void {
    const { machines, schedule, tuning } = this.world;
    const { delayMs, jitterMs, unequalMs = 0 } = tuning.network;
    for (const other of machines) {
      const noticeMs = 3 * (delayMs + unequalMs) + jitterMs + this.random.intBelow(NOTICE_MS_MAX);
      schedule.after(noticeMs, () => other.reportGone(this.id));
    }
  }

  /** Stops the member for good. */
  retire(): void {
    this.world.transcript.note("retire", this.number);
    this.isGone = true;
    this.#end();
  }

  #end(): void {
    this.member?.die();
    this.member = undefined;
    this.log.leadsTerm = undefined;
    this.life++;
    this.isIndexing = false;
    this.overdue.length = 0;
    if (this.#isStruck) this.crashIn = undefined;
    this.#isStruck = false;
  }

  /** Starts the member with the data on its disks. */
  start(): void {
    if (this.isUp || this.isGone) return;
    this.world.transcript.note("start", this.number);
    try {
      const member = new Member(this);
      this.member = member;
      this.#startTries = 0;
      this.guard(() => member.start());
      this.world.network.haunt(this);
    } catch (error) {
      const { crashIn } = this;
      const isStruck = this.#isStruck;
      this.#end();
      if (isStruck) this.crash(crashIn?.kind ?? "power", crashIn?.downMs ?? RESTART_MS);
      else this.#onStartError(error);
    }
  }

  #onStartError(error: unknown): void {
    const { world } = this;
    if (error instanceof SimFailure) throw error;
    if (isDiskFailure(error)) {
      world.coverage.saw("a read from disk failed at the start");
      world.transcript.note("start-failed", this.number, error.message);
      this.disk.killProcess();
      if (this.#startTries++ < START_TRIES_MAX)
        world.schedule.after(RESTART_MS, () => this.start());
      return;
    }
    const isRefusal = error instanceof WalError || error instanceof DataDirError;
    if (isRefusal && this.isDamaged) {
      world.coverage.saw("a damaged log was refused");
      world.transcript.note("refused", this.number);
      this.isGone = true;
      return;
    }
    const text = `${this.name} does not start: ${String(error)}`;
    throw new SimFailure("no member breaks", text, { cause: error });
  }
}

/** The WAL reports every error inside a write as unusable, also a broken invariant. */
function isDiskFailure(error: unknown): error is Error {
  if (!(error instanceof WalError)) return error instanceof DiskError;
  return error.code === "unusable" && !(error.cause instanceof InvariantError);
}
