// SPDX-License-Identifier: Apache-2.0

import { type BasicStatus, type Message, MessageType, NONE, type Status } from "../raft/index.ts";
import { VOTERS_MIN } from "../redirect/index.ts";
import {
  doubtTicks,
  LEADER_REPORTS,
  type LeaderReport,
  type ServingState,
  servingState,
} from "./serving-state.ts";
import { RECENT_TIMEOUTS, type StallOptions, type Stalls } from "./stalls.ts";

const NEVER = Number.NEGATIVE_INFINITY;

/** Collects the symptoms for `servingState` and, at a leader, the reports to its followers. */
export class ServingTracker {
  state: ServingState = "serving";
  readonly #options: StallOptions;
  readonly #stalls: Stalls;
  /** The current tick, and the last one at which each of these things happened. */
  readonly #ticks = { now: 0, updated: 0, confirmed: NEVER, election: NEVER, faulty: NEVER };
  readonly #contactTicks = new Map<bigint, number>();
  #report: { readonly kind: LeaderReport; readonly tick: number } = { kind: "none", tick: 0 };
  readonly #disk = { waitMs: 0, usualMs: 0, usualTick: 0 };
  /** At a leader: its commit index at each tick of the last election timeout. */
  #commits: number[] = [];
  readonly #lagging = new Set<bigint>();
  #hasQuorum = false;

  constructor(options: StallOptions, stalls: Stalls) {
    this.#options = options;
    this.#stalls = stalls;
  }

  /** Takes any message that Raft has accepted. */
  read({ type, from, term, logTerm }: Message, status: BasicStatus): void {
    const ticks = this.#ticks;
    switch (type) {
      case MessageType.MsgHeartbeat: {
        const kind = LEADER_REPORTS[logTerm] ?? "none";
        if (term < status.term || (ticks.confirmed === NEVER && kind !== "none")) return;
        ticks.confirmed = ticks.now;
        if (kind !== this.#report.kind) this.#report = { kind, tick: ticks.now };
        return;
      }
      case MessageType.MsgVote:
        // A quorum has granted the candidate's pre-vote, although its members send nothing to this one.
        ticks.election = ticks.now;
        return;
      case MessageType.MsgPreVote:
        // To a leader, this shows that its heartbeats do not arrive.
        if (status.role !== "leader") this.#contactTicks.set(from, ticks.now);
        return;
      case MessageType.MsgHeartbeatResp:
      case MessageType.MsgAppResp:
      case MessageType.MsgVoteResp:
      case MessageType.MsgPreVoteResp:
        this.#contactTicks.set(from, ticks.now);
    }
  }

  /** Adds the report to a heartbeat. A read makes a new leader send one before its first tick. */
  addTo(message: Message): Message {
    if (message.type !== MessageType.MsgHeartbeat) return message;
    const logTerm = LEADER_REPORTS.indexOf(this.#reportTo(message.to));
    return logTerm === 0 ? message : { ...message, logTerm };
  }

  #reportTo(id: bigint): LeaderReport {
    if (this.#isRecent(this.#contactTicks.get(id) ?? NEVER))
      return this.#lagging.has(id) ? "lagging" : "none";
    return this.#hasQuorum ? "unreachable" : "no-quorum";
  }

  #isRecent(tick: number): boolean {
    return this.#ticks.now - tick <= doubtTicks(this.#options.electionTicks);
  }

  /** Call this with each tick, after that of `Stalls` and before Raft's. */
  tick({ id, role }: BasicStatus, voters: readonly bigint[], status: () => Status): void {
    this.#ticks.now++;
    this.#measureDisk();
    for (const other of this.#contactTicks.keys())
      if (!voters.includes(other)) this.#contactTicks.delete(other);
    // If all followers fall silent, one of them may do so a tick later.
    this.#hasQuorum = role === "leader" && this.#isRecent(this.#quorumTick(id, voters) - 1);
    this.#lagging.clear();
    if (role === "leader") this.#findLagging(status());
    else this.#commits = [];
  }

  #measureDisk(): void {
    const [disk, ticks] = [this.#disk, this.#ticks];
    const { appendWaitMs } = this.#stalls;
    const endedMs = appendWaitMs < disk.waitMs ? disk.waitMs : 0;
    disk.waitMs = appendWaitMs;
    const isRecent = ticks.now - disk.usualTick < RECENT_TIMEOUTS * this.#options.electionTicks;
    // A stall is not usual: the writes at the beginning of the next one must be held again.
    if ((isRecent && endedMs < disk.usualMs) || this.state === "stalled") return;
    disk.usualMs = endedMs;
    disk.usualTick = ticks.now;
  }

  #findLagging({ commit, progress }: Status): void {
    if (this.#commits.push(commit) <= this.#options.electionTicks) return;
    const oldCommit = this.#commits.shift() ?? 0;
    // If the quorum's disks are slow too, one write can put a follower that far behind.
    if (this.#stalls.quorumWaitMs > 0) return;
    for (const [id, { delivered }] of progress) if (delivered < oldCommit) this.#lagging.add(id);
  }

  /** Call this after each iteration. While the member serves, it decides only once per tick. */
  update({ id, role, leader }: BasicStatus, voters: readonly bigint[]): void {
    const ticks = this.#ticks;
    if (ticks.updated === ticks.now && this.state === "serving" && leader !== NONE) return;
    ticks.updated = ticks.now;
    const quorumTick = this.#quorumTick(id, voters);
    // A voter that has just been added has not responded yet.
    if (role === "leader") ticks.confirmed = Math.max(ticks.confirmed, quorumTick);
    if (role === "leader" || leader === NONE) this.#report = { kind: "none", tick: ticks.now };
    // Until it has joined a working cluster, a member has no clients.
    if (ticks.confirmed === NEVER) return;
    const since = (tick: number): number => (ticks.now - tick) * this.#options.tickMs;
    const symptoms = {
      isDispensable: voters.length >= VOTERS_MIN && voters.includes(id),
      hasLeader: leader !== NONE,
      unconfirmedMs: since(ticks.confirmed),
      aloneMs: since(Math.max(ticks.confirmed, ticks.election, quorumTick)),
      report: this.#report.kind,
      reportMs: since(this.#report.tick) - since(ticks.confirmed),
      diskMs: this.#stalls.blockedMs,
      usualDiskMs: this.#disk.usualMs,
      recoveredMs: since(ticks.faulty),
      quorumWaitMs: this.#stalls.quorumWaitMs,
    };
    this.state = servingState(this.state, symptoms, this.#options);
    if (this.#stalls.appendsSlowerThanQuorum || this.#report.kind === this.state)
      ticks.faulty = ticks.now;
  }

  /** The last tick since which this member has had contact with the rest of a quorum. */
  #quorumTick(ownId: bigint, voters: readonly bigint[]): number {
    const tickOf = (id: bigint): number =>
      id === ownId ? this.#ticks.now : (this.#contactTicks.get(id) ?? 0);
    return voters.map(tickOf).sort((a, b) => b - a)[Math.floor(voters.length / 2)] ?? 0;
  }
}
