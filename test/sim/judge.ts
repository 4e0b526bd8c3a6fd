// SPDX-License-Identifier: Apache-2.0

import { crc32c } from "../../src/base/crc32c.ts";
import type { StoredEvent } from "../../src/core/mvcc/index.ts";
import {
  type BasicStatus,
  type ConfState,
  EMPTY_CONF_STATE,
  type Entry,
  EntryType,
  type Message,
  MessageType,
} from "../../src/core/raft/index.ts";
import type { AppendEffect } from "../../src/core/replica/index.ts";
import type { MessageRefusal } from "../../src/core/replica/peer-messages.ts";
import { checkFoundLog, isQuorum } from "./checkers/durability.ts";
import { checkStored, checkStoredIndex } from "./checkers/early-apply.ts";
import { ElectionChecker } from "./checkers/elections.ts";
import { KeyHistory } from "./checkers/history.ts";
import { checkInflights, checkLimits } from "./checkers/limits.ts";
import { LogChecker } from "./checkers/logs.ts";
import { ProposalChecker } from "./checkers/proposals.ts";
import { checkMembers, historyHash, stateDigest } from "./checkers/state-digest.ts";
import type { OpenedMember, SimJudge, SimMachine, SimMember, SimWorld } from "./contracts.ts";
import type { Coverage } from "./coverage.ts";
import { expectThat } from "./failure.ts";

/** Messages that carry the sender's term, which the receiver must adopt. */
const TERM_TYPES: ReadonlySet<number> = new Set([
  MessageType.MsgApp,
  MessageType.MsgAppResp,
  MessageType.MsgHeartbeat,
  MessageType.MsgHeartbeatResp,
]);

/** Refusals that correct members cause while the membership changes. */
const HONEST_REFUSALS: ReadonlySet<MessageRefusal> = new Set([
  "removed-member",
  "peer-not-found",
  "wrong-addressee",
] as const);

/** Checks every event in the cluster, and ends the run if a guarantee is violated. */
export class Judge implements SimJudge {
  readonly elections: ElectionChecker;
  readonly logs: LogChecker;
  readonly proposals: ProposalChecker;
  readonly history: KeyHistory;
  readonly #world: SimWorld;
  readonly #coverage: Coverage;
  /** The digest of the state after an entry, from the first member checked. */
  readonly #digests = new Map<number, string>();
  /** Hashes by the revisions that they cover. */
  readonly #hashes = new Map<string, number>();
  /** The log index of committed entries, by their checksum. A deposed leader can append the same bytes again. */
  readonly #places = new Map<string, number>();
  /** The configuration after the last entry that any member has applied. */
  confState: ConfState = EMPTY_CONF_STATE;
  /** The members that have ever accepted a read index that is not committed. */
  readonly #asksAgain = new Set<bigint>();
  #confIndex = 0;
  /** All configurations, with the entry after which each was first seen. */
  readonly #configurations: { readonly index: number; readonly confState: ConfState }[] = [];

  constructor(world: SimWorld) {
    this.#world = world;
    this.#coverage = world.coverage;
    this.history = new KeyHistory(world.age?.revision);
    this.elections = new ElectionChecker(world.coverage);
    this.proposals = new ProposalChecker(world.coverage);
    this.logs = new LogChecker(
      world.coverage,
      () => world.machines.filter((machine) => machine.isUp).map((machine) => machine.log),
      (entry) => {
        this.#places.set(placeKey(entry.data), entry.index);
        this.proposals.onCommitted(entry);
      },
    );
  }

  onStart(machine: SimMachine, { found, state, backend }: OpenedMember): void {
    const { log } = machine;
    if (found === undefined) {
      const entries = entriesOf(state);
      log.reread(0, 0, entries);
      if (entries.length > 0) this.logs.onAppend(log, entries);
      log.safe(entries, state.storage.initialState().hardState);
    } else {
      if (!machine.isDamaged) checkFoundLog(log, found, this.#coverage);
      log.reread(found.base, found.baseTerm, found.entries);
      log.safe(found.entries, found.hardState);
    }
    log.commit = backend.boundary.consistentIndex;
  }

  onAppend(machine: SimMachine, append: AppendEffect): void {
    const { log } = machine;
    if (append.snapshot !== undefined) {
      const { index, term } = append.snapshot.metadata;
      if (log.lastIndex > log.commit) {
        this.#coverage.saw("a snapshot replaced entries that were not committed");
      }
      log.restore(index, term);
      log.safeIndex = 0;
    }
    this.logs.onAppend(log, append.entries);
  }

  onPersisted({ log, id }: SimMachine, append: AppendEffect): void {
    if (append.hardState !== undefined) this.elections.onStored(id, append.hardState);
    if (append.snapshot !== undefined) {
      log.safeIndex = Math.max(log.safeIndex, append.snapshot.metadata.index);
    }
    log.safe(append.entries, append.hardState);
  }

  onStoreWrite(machine: SimMachine): void {
    checkStored(machine, machine.log.storeIndex, "its store");
  }

  onEvents(machine: SimMachine, events: readonly StoredEvent[]): void {
    this.history.onEvents(machine.name, events);
  }

  /** All members here follow the protocol: any other refusal reveals a bug in one of them. */
  onRefused({ name, isDamaged }: SimMachine, refusal: MessageRefusal): void {
    expectThat(
      HONEST_REFUSALS.has(refusal) || (isDamaged && refusal === "commit-beyond-log"),
      "no member breaks",
      () => `${name} refused a message as ${refusal}`,
    );
  }

  onSent(message: Message): void {
    this.elections.onSent(message);
    const { type, from, to, index: readIndex, rejectHint } = message;
    if (type === MessageType.MsgReadIndexResp && readIndex > this.logs.committedIndex) {
      this.#coverage.saw("a read index was not committed yet");
      const asksAgain = this.#asksAgain.has(to);
      expectThat(
        asksAgain,
        "reads are fresh",
        () => `the read index ${readIndex} may never be reached`,
      );
    }
    if (type === MessageType.MsgReadIndex && rejectHint > 0) this.#asksAgain.add(from);
    const leader = type === MessageType.MsgApp ? this.#world.machineOf(from) : undefined;
    const applied = leader?.member?.replica.appliedIndex ?? Number.POSITIVE_INFINITY;
    for (let index = applied + 1; leader !== undefined && index <= rejectHint; index++) {
      expectThat(
        (this.logs.entryOf(leader.log, index)?.type ?? EntryType.normal) === EntryType.normal,
        "followers commit in a settled configuration",
        () =>
          `${leader.name} announces entry ${rejectHint}, and has not applied the change ${index}`,
      );
    }
  }

  /** Called after each turn of a member. */
  onTurn(member: SimMember): void {
    const { machine, replica, store } = member;
    const status = member.raft.basicStatus();
    this.#noteCommit(member, status);
    this.#onRole(member, status);
    const applied = replica.appliedIndex;
    this.history.onApplied(machine.name, applied, store.currentRevision);
    checkLimits(member);
    checkStoredIndex(member);
    if (store.hasPartialWrite) this.checkState(member);
  }

  /** Checks a member's commit index. */
  noteCommit(member: SimMember): void {
    this.#noteCommit(member, member.raft.basicStatus());
  }

  #noteCommit({ machine }: SimMember, status: BasicStatus): void {
    const { log } = machine;
    expectThat(
      status.commit >= log.commit,
      "commit never goes back",
      () => `${machine.name} goes from ${log.commit} to ${status.commit}`,
    );
    const isFirst = status.commit > this.logs.committedIndex;
    this.logs.onCommit(log, log.commit, status.commit, status.term);
    log.commit = status.commit;
    if (isFirst) this.#checkStored(machine, status);
  }

  /** What any member commits, and may then apply, must be on the disks of a quorum. */
  #checkStored({ name, log }: SimMachine, { commit, term, leader, id }: BasicStatus): void {
    // The first entries of a cluster are committed by definition.
    if (commit <= (this.#world.age?.index ?? this.#world.founders.length)) return;
    const known = this.#world.machineOf(leader)?.member?.raft.basicStatus();
    if (leader !== id && known?.term === term && known.commit < commit)
      this.#coverage.saw("a follower committed before its leader");
    const has = (voter: bigint): boolean => {
      const other = this.#world.machineOf(voter);
      if (other === undefined) return false;
      // Its acknowledgement may be older than the damage.
      if (other.isDamaged) return true;
      return other.log.safeIndex >= commit && other.log.term(commit) === log.term(commit);
    };
    expectThat(
      this.#configurationsSince(commit).some((confState) => isQuorum(confState, has)),
      "committed entries are on a quorum",
      () => `${name} commits entry ${commit}, which is on too few disks`,
    );
  }

  #onRole({ machine }: SimMember, status: BasicStatus): void {
    const { log } = machine;
    const wasLeading = log.leadsTerm;
    log.leadsTerm = status.role === "leader" ? status.term : undefined;
    if (log.leadsTerm === undefined) {
      if (wasLeading === status.term) {
        this.#coverage.saw("a leader stepped down because it heard of no quorum");
      }
      return;
    }
    if (!this.elections.onLeader(status)) return;
    this.#world.transcript.note("leads", machine.number, status.term);
    this.logs.onElected(log);
    if (this.#world.transferTarget === machine.id) {
      this.#coverage.saw("a leadership transfer succeeded");
      this.#world.transferTarget = undefined;
    }
    const others = this.#world.machines.filter((other) => other !== machine);
    if (others.some((other) => other.log.leadsTerm !== undefined)) {
      this.#coverage.saw("two members led at once, in different terms");
    }
  }

  /** A member has applied a change of the configuration. */
  onConfiguration(index: number, confState: ConfState): void {
    if (index <= this.#confIndex) return;
    this.#confIndex = index;
    this.confState = confState;
    this.#configurations.push({ index, confState });
    this.#world.operator.settle(confState);
  }

  /** A leader's state has replaced the member's. */
  onInstalled(member: SimMember): void {
    const { log } = member.machine;
    log.commit = Math.max(log.commit, member.replica.appliedIndex);
    this.checkState(member);
  }

  /** Compares the whole state of a member with that of others after the same entry. */
  checkState(member: SimMember): void {
    const index = member.replica.appliedIndex;
    const digest = stateDigest(member);
    const known = this.#digests.get(index) ?? digest;
    expectThat(
      known === digest,
      "states are equal at equal index",
      () => `${member.machine.name} has ${digest} behind entry ${index}, others ${known}`,
    );
    this.#digests.set(index, digest);
    checkMembers(member);
    checkInflights(member);
    const { over, hash } = historyHash(member.store);
    expectThat(
      (this.#hashes.get(over) ?? hash) === hash,
      "states are equal at equal index",
      () => `${member.machine.name} has another hash over the revisions ${over}`,
    );
    this.#hashes.set(over, hash);
  }

  /** A member that receives a later term from a valid member must adopt it. */
  onReceived(member: SimMember, message: Message): void {
    const { type, from, term } = message;
    if (type === MessageType.MsgProp) this.proposals.onReceived(member.raft.basicStatus(), message);
    if (!TERM_TYPES.has(type)) return;
    // A member whose disk has lost acknowledged entries refuses the heartbeat that shows it, and stops.
    if (member.machine.isDamaged && type === MessageType.MsgHeartbeat) return;
    const { voters, learners } = member.replica.confState;
    if (!voters.includes(from) && !learners.includes(from)) return;
    expectThat(
      member.raft.basicStatus().term >= term,
      "later terms are adopted",
      () => `${member.machine.name} stays behind term ${term}`,
    );
  }

  /** An acknowledged write must be committed, and on the disks of a quorum. */
  onAcknowledged(data: Uint8Array, revision: number, what: string): void {
    const index = this.#places.get(placeKey(data));
    expectThat(
      index !== undefined,
      "acknowledged writes are on a quorum",
      () => `${what} was acknowledged (revision ${revision}), and is not committed`,
    );
    const has = (id: bigint): boolean => (this.#world.machineOf(id)?.log.safeIndex ?? 0) >= index;
    expectThat(
      this.#configurationsSince(index).some((confState) => isQuorum(confState, has)),
      "acknowledged writes are on a quorum",
      () => `${what} at entry ${index} is on too few disks`,
    );
  }

  /**
   * The configurations that may have committed an entry: all later ones and the two before it,
   * since a leader counts with the configuration that it has applied, and may still have to apply
   * one change.
   */
  #configurationsSince(index: number): readonly ConfState[] {
    const from = this.#configurations.findLastIndex((each) => each.index < index);
    return this.#configurations.slice(Math.max(from - 1, 0)).map(({ confState }) => confState);
  }
}

function placeKey(data: Uint8Array): string {
  return `${data.length}:${crc32c(data)}`;
}

function entriesOf({ storage }: OpenedMember["state"]): readonly Entry[] {
  if (storage.lastIndex() < storage.firstIndex()) return [];
  const entries = storage.entries(storage.firstIndex(), storage.lastIndex() + 1, Infinity);
  return typeof entries === "string" ? [] : entries;
}
