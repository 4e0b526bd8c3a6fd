// SPDX-License-Identifier: Apache-2.0
//
// How an observer takes part in Raft without affecting the voters (ADR 77).
//
// Voters that were rolled back to copies of their disks still list the observer, but have another log.
// A learner would respond with its higher term, which causes an election, or acknowledge entries that
// the leader lacks. An observer does not respond to such a leader, and gives up if no other appears.

import { type Message, type RawNode, MessageType as T } from "../raft/index.ts";

/** Election timeouts without a message after which an observer forgets its leader. */
const SILENT_TIMEOUTS = 2;
/** A deposed leader steps down within two election timeouts. One that outlasts this many has another log. */
const FORK_TIMEOUTS = 10;
/** Election timeouts between two requests for a leadership transfer, during which a leader drops proposals. */
const TRANSFER_TIMEOUTS = 3;

export class ObserverRules {
  readonly #raft: RawNode;
  readonly #electionTicks: number;
  #tick = 0;
  #leaderTick = 0;
  /** The ticks with a message that contradicts this log, since a leader last confirmed it. */
  #contradicted = { ticks: 0, lastTick: -1 };
  #transfers = { count: 0, lastTick: Number.NEGATIVE_INFINITY };

  constructor({ raft, electionTicks }: { readonly raft: RawNode; readonly electionTicks: number }) {
    this.#raft = raft;
    this.#electionTicks = electionTicks;
  }

  /** Whether the cluster's log does not continue this one. That is final. */
  get hasForked(): boolean {
    return this.#contradicted.ticks >= FORK_TIMEOUTS * this.#electionTicks;
  }

  /** Whether Raft may get the message. */
  admits(message: Message, voters: readonly bigint[]): boolean {
    const { type, from } = message;
    if (type === T.MsgTimeoutNow) this.#passLeadership(voters, from);
    if (type === T.MsgTimeoutNow || this.hasForked) return false;
    const { id, term, commit } = this.#raft.basicStatus();
    if (voters.includes(id)) return true;
    // Raft would forward these to the leader.
    if (type === T.MsgProp || type === T.MsgTransferLeader) return false;
    if (type !== T.MsgApp && type !== T.MsgHeartbeat && type !== T.MsgSnap) return true;
    const contradicted = this.#contradicted;
    if (message.term < term || this.#contradicts(message, commit)) {
      if (contradicted.lastTick < this.#tick) contradicted.ticks++;
      contradicted.lastTick = this.#tick;
      return false;
    }
    if (message.commit >= commit) contradicted.ticks = 0;
    this.#leaderTick = this.#tick;
    return true;
  }

  /** Whether the sender seems to lack entries that are committed here. A late message can seem so too. */
  #contradicts(message: Message, commit: number): boolean {
    const { type, index, logTerm, entries, snapshot } = message;
    if (type === T.MsgSnap) return (snapshot?.metadata.index ?? 0) < commit;
    if (type !== T.MsgApp || index > commit) return false;
    if (index < commit && message.commit < commit) return true;
    // Two logs that agree at an entry agree before it.
    const last = entries.findLast((entry) => entry.index <= commit) ?? { index, term: logTerm };
    const known = this.#raft.termOf(last.index);
    return known === 0 ? last.term > this.#raft.termOf(commit) : last.term !== known;
  }

  tick(voters: readonly bigint[]): void {
    this.#tick++;
    const { id, role } = this.#raft.basicStatus();
    if (role === "leader") this.#passLeadership(voters, id);
    // A restored cluster can have the same IDs, and etcd panics on the publication of an unknown member.
    const isSilent = this.#tick - this.#leaderTick > SILENT_TIMEOUTS * this.#electionTicks;
    if (isSilent && !voters.includes(id)) this.#raft.forgetLeader();
  }

  /** Asks for a transfer to the other voters in turn. Naming the leader itself ends its transfer. */
  #passLeadership(voters: readonly bigint[], leader: bigint): void {
    const { count, lastTick } = this.#transfers;
    if (this.#tick - lastTick < TRANSFER_TIMEOUTS * this.#electionTicks) return;
    const { id, progress } = this.#raft.status();
    const follows = (voter: bigint): boolean =>
      leader !== id || progress.get(voter)?.state === "replicate";
    const others = voters.filter((voter) => voter !== id && voter !== leader && follows(voter));
    const target = others[count % others.length] ?? leader;
    if (target === id) return;
    this.#transfers = { count: count + 1, lastTick: this.#tick };
    this.#raft.transferLeader(target);
  }
}
