// SPDX-License-Identifier: Apache-2.0
//
// Compares this member's data with that of the others, in rounds (ADR 127).
//
// Each round compares positions, which reads no rows. It also compares one hash, if one is due: that of a
// new compaction, or that of all keys after a takeover, during a dispute, and for `--corrupt-check-time`.
// The result has two uses. With `--compare-hashes`, each member judges itself, so that a wrong one stops
// serving while the others go on. With etcd's checks, the leader raises `CORRUPT`, which stops all of them.

import type { Clock } from "../../base/contracts/clock.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import type { Cancel, Timers } from "../../base/contracts/timers.ts";
import { errorText } from "../../base/error-text.ts";
import type { StoredHash } from "../../core/mvcc/index.ts";
import {
  type AppliedPosition,
  commonPoint,
  differenceOf,
  type PeerResult,
  type PositionReport,
  type Sample,
  type Verdict,
  verdictOf,
} from "../../core/startup/index.ts";
import { differingMembers, isComparable, type PeerHash } from "./differing-members.ts";

const CALLER = "jobs/comparison.ts";
/** A peer that has restarted since a compaction reads its whole store for each request. */
const COMPACTION_ATTEMPTS_MAX = 3;
/** A dispute ends as soon as a missing member returns, so the rounds are this frequent during it. */
const DISPUTE_ROUND_MS = 2000;
/** The pause between two hashes of all keys doubles up to this, while the same members respond. */
const HASH_PAUSE_MS_MAX = 3_600_000;
/** No hash has this value. Positions cannot show whether two peers that differ from this member agree. */
const OTHER_POSITION = -1;

export interface ComparedPeer {
  readonly id: bigint;
  readonly isVoter: boolean;
  position(own: AppliedPosition): Promise<PositionReport | undefined>;
  /** Whether it responds, and hashes the same rows. Other minor versions of etcd do not. */
  isAlike(): Promise<boolean>;
  hash(revision: number): Promise<StoredHash | undefined>;
}

export interface ComparedMember {
  readonly id: bigint;
  isLeader(): boolean;
  /** With `--compare-hashes`, while it votes and is not known to be wrong. */
  judgesItself(): boolean;
  /** Why the hash of all keys is due, if it is. */
  uncompared(): "takenOver" | "disputed" | undefined;
  position(): AppliedPosition;
  sampleAt(point: Pick<AppliedPosition, "index" | "revision">): Sample;
  currentHash(): Promise<StoredHash | undefined>;
  compactionHashes(): readonly StoredHash[];
}

export interface Finding {
  readonly verdict: Verdict;
  readonly revision: number;
  /** Whether hashes were compared. Equal positions alone say little about the other keys. */
  readonly isOfHashes: boolean;
}

export interface ComparisonOptions {
  readonly member: ComparedMember;
  readonly peers: () => readonly ComparedPeer[];
  readonly judged: (finding: Finding) => void;
  /** The leader lacks entries that this member has committed. */
  readonly hasOtherLog: (leader: bigint, index: number) => void;
  readonly raise: (memberId: bigint) => void;
  /** The interval between rounds; 0 for none. */
  readonly roundMs: number;
  /** Whether the hash of a compaction can raise the alarm. */
  readonly alarmsAtCompactions: boolean;
  /** The interval between hashes of all keys, which can raise the alarm; 0 for none. */
  readonly currentMs: number;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

/** A peer in one round. One with another log, or that is known to be wrong, is no witness. */
interface Witness {
  readonly peer: ComparedPeer;
  readonly result: PeerResult | "noWitness";
  /** Whether both still have the entry at which they were compared. */
  readonly sharesEntry?: boolean;
  readonly isLeader?: boolean;
}

export class Comparison {
  /** Whether a member with the same log was serving before this one began to run. */
  hasFoundCluster = false;
  readonly #options: ComparisonOptions;
  readonly #cancels: Cancel[] = [];
  /** For the first round too: if Raft has appended to another log since, later positions are of that log. */
  #atStart: AppliedPosition | undefined;
  #running: Promise<void> | undefined;
  #isStopped = false;
  #compaction = { revision: 0, attemptsLeft: 0, isDone: true };
  #whole = { witnesses: "", atMs: 0, pauseMs: 0 };

  constructor(options: ComparisonOptions) {
    this.#options = options;
  }

  /** For before Raft runs, which could change or replace the data. Never rejects. */
  async compareStart(): Promise<void> {
    const { member } = this.#options;
    if (!member.judgesItself()) return;
    await this.#guarded(async () => {
      const own = member.position();
      this.#atStart = own;
      const seen = (report: PositionReport): void => {
        this.hasFoundCluster ||= report.isServing;
      };
      const witnesses = await this.#comparePositions(own, seen);
      const leader = witnesses.find(({ isLeader }) => isLeader);
      // Its log may be another one too, with which it could win an election and stop all the others.
      const mayHaveOtherLog = leader !== undefined && !witnesses.some((it) => it.sharesEntry);
      if (mayHaveOtherLog && verdictAmong(witnesses) === "contradicted" && !this.#isStopped)
        this.#options.hasOtherLog(leader.peer.id, own.index);
      else this.#judge(witnesses, own.revision, false);
    });
  }

  start(): void {
    const { member, roundMs, currentMs, timers } = this.#options;
    const every = (intervalMs: number, isDue: () => boolean, isCurrent = false): void => {
      const run = (): void => {
        // A round logs its own failures.
        if (isDue()) this.round(isCurrent).catch(() => {});
      };
      if (intervalMs > 0) this.#cancels.push(timers.every(intervalMs, run));
    };
    every(roundMs, () => true);
    every(DISPUTE_ROUND_MS, () => member.uncompared() === "disputed");
    every(currentMs, () => member.isLeader(), true);
  }

  stop(): void {
    this.#isStopped = true;
    for (const cancel of this.#cancels) cancel();
  }

  /**
   * One at a time. Never rejects.
   * @param isCurrent whether to hash all keys for the alarm
   */
  round(isCurrent = false): Promise<void> {
    if (isCurrent && this.#running) return this.#running.then(() => this.round(true));
    this.#running ??= this.#guarded(() => this.#round(isCurrent)).finally(() => {
      this.#running = undefined;
    });
    return this.#running;
  }

  async #guarded(work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      const text = "failed to compare data with other members";
      this.#options.logger.log("warn", CALLER, text, { error: errorText(error) });
    }
  }

  async #round(isCurrent: boolean): Promise<void> {
    const { member, peers, alarmsAtCompactions } = this.#options;
    const judges = member.judgesItself();
    const atStart = this.#atStart;
    this.#atStart = undefined;
    const position = member.position();
    const [witnesses] = judges
      ? await Promise.all([
          this.#comparePositions(position),
          atStart && this.#comparePositions(atStart),
        ])
      : [peers().map((peer) => ({ peer, result: undefined }))];
    this.#judge(witnesses, position.revision, false);
    if (isCurrent || (await this.#isWholeHashDue(witnesses))) {
      const own = await member.currentHash();
      if (own === undefined) return;
      // For the revision of a compaction, a peer returns the hash that it has stored, until it restarts.
      const stored = member.compactionHashes().filter((it) => it.hashRevision === own.hashRevision);
      for (const hash of [own, ...stored]) await this.#compareHash(hash, witnesses, isCurrent);
      return;
    }
    const mayAlarm = alarmsAtCompactions && member.isLeader();
    if (judges || mayAlarm) await this.#compareCompactions(witnesses, mayAlarm);
  }

  #comparePositions(
    own: AppliedPosition,
    seen?: (report: PositionReport) => void,
  ): Promise<Witness[]> {
    const { member, peers, hasOtherLog } = this.#options;
    const ask = async (peer: ComparedPeer): Promise<Witness> => {
      const report = peer.isVoter ? await peer.position(own) : undefined;
      if (report === undefined || this.#isStopped) return { peer, result: undefined };
      const point = commonPoint(own, report);
      const sample = member.sampleAt(point);
      const difference = differenceOf({ ...own, ...sample }, report);
      if (difference === "log" && report.isLeader) hasOtherLog(peer.id, point.index);
      if (difference === "log") return { peer, result: "noWitness" };
      seen?.(report);
      if (report.isContradicted) return { peer, result: "noWitness" };
      const sharesEntry = sample.entry !== undefined && report.entry !== undefined;
      const result = difference === undefined ? "same" : OTHER_POSITION;
      return { peer, result, sharesEntry, isLeader: report.isLeader };
    };
    return Promise.all(peers().map(ask));
  }

  /** Every member reads its whole store for this, so it is repeated only if the result may have changed. */
  async #isWholeHashDue(witnesses: readonly Witness[]): Promise<boolean> {
    const { member, clock } = this.#options;
    if (member.uncompared() === undefined || !member.judgesItself()) return false;
    const voters = witnesses.filter(({ peer }) => peer.isVoter);
    const usable = await Promise.all(
      voters.map(async ({ peer, result }) =>
        result !== "noWitness" && (await peer.isAlike()) ? [peer.id] : [],
      ),
    );
    const ids = usable.flat().join();
    if (ids === "" && voters.length > 0) return false;
    const [last, nowMs] = [this.#whole, clock.monotonicMs()];
    if (ids === last.witnesses && nowMs < last.atMs) return false;
    const earlierMs = ids === last.witnesses ? last.pauseMs : 0;
    const pauseMs = Math.min(Math.max(2 * earlierMs, DISPUTE_ROUND_MS), HASH_PAUSE_MS_MAX);
    this.#whole = { witnesses: ids, atMs: nowMs + pauseMs, pauseMs };
    return true;
  }

  /** Begins with the newest compaction, and stops at the first that another member has made too. */
  async #compareCompactions(witnesses: readonly Witness[], mayAlarm: boolean): Promise<void> {
    const hashes = this.#options.member
      .compactionHashes()
      .toSorted((a, b) => b.hashRevision - a.hashRevision);
    const revision = hashes[0]?.hashRevision ?? 0;
    if (revision !== this.#compaction.revision)
      this.#compaction = { revision, attemptsLeft: COMPACTION_ATTEMPTS_MAX, isDone: false };
    const state = this.#compaction;
    // As in etcd, the alarm waits for a member that is down.
    if (state.isDone || (state.attemptsLeft-- <= 0 && !mayAlarm)) return;
    for (const own of hashes) {
      const results = await this.#compareHash(own, witnesses, mayAlarm);
      state.isDone = own === hashes[0] && results.every((each) => each === "same");
      if (results.some((each) => each !== undefined) || state.isDone) return;
    }
  }

  /** Returns a result for each member that was asked. */
  async #compareHash(own: StoredHash, witnesses: readonly Witness[], mayAlarm: boolean) {
    const { member } = this.#options;
    const asked = witnesses.filter(({ peer }) => peer.isVoter || mayAlarm);
    const responses = await Promise.all(
      asked.map(async (witness) => {
        const { peer } = witness;
        const isWitness = witness.result !== "noWitness" && (await peer.isAlike());
        const hash = isWitness || mayAlarm ? await peer.hash(own.hashRevision) : undefined;
        return { ...witness, id: peer.id, hash, isWitness, byHash: resultOf(own, hash) };
      }),
    );
    if (mayAlarm && member.isLeader()) this.#raiseAlarms(own, responses);
    const judged = responses.map(({ peer, result, isWitness, byHash }) => ({
      peer,
      // A member that only lacks the latest writes has the same hash at its own revision.
      result: result === OTHER_POSITION ? result : isWitness ? byHash : undefined,
    }));
    this.#judge(judged, own.hashRevision, true);
    return responses.map(({ byHash }) => byHash);
  }

  #judge(witnesses: readonly Witness[], revision: number, isOfHashes: boolean): void {
    if (this.#isStopped || !this.#options.member.judgesItself()) return;
    this.#options.judged({ verdict: verdictAmong(witnesses), revision, isOfHashes });
  }

  #raiseAlarms(own: StoredHash, peers: readonly PeerHash[]): void {
    const { member, raise, logger } = this.#options;
    for (const id of differingMembers(member.id, own, peers)) {
      logger.log("error", CALLER, "found members with different data", {
        "member-id": id.toString(16),
        revision: own.hashRevision,
        "compact-revision": own.compactRevision,
        "next-step": "replace this member; 0 means all members, if no majority agrees",
      });
      raise(id);
    }
  }
}

function verdictAmong(witnesses: readonly Witness[]): Verdict {
  const voters = witnesses.filter(({ peer }) => peer.isVoter);
  return verdictOf(voters.map(({ result }) => (result === "noWitness" ? undefined : result)));
}

function resultOf(own: StoredHash, other: StoredHash | undefined): PeerResult {
  if (!isComparable(own, other)) return undefined;
  return other.hash === own.hash ? "same" : other.hash;
}
