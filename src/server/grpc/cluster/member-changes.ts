// SPDX-License-Identifier: Apache-2.0

import { GrpcCode, type RpcError, rpcErrors } from "../../../api/rpc-errors.ts";
import { parseMemberUrls } from "../../../base/cluster-urls/index.ts";
import type { Clock } from "../../../base/contracts/clock.ts";
import type { Logger } from "../../../base/contracts/logger.ts";
import { settlesWithin, type Timers } from "../../../base/contracts/timers.ts";
import { majorityOf } from "../../../base/majority.ts";
import { sha1 } from "../../../base/sha1.ts";
import {
  addedMemberId,
  appearsAsLearner,
  changedId,
  type FollowedLog,
  futureVoterId,
  isFutureVoter,
  isReady,
  type Member,
  type MemberChange,
  type MembershipRefusal,
} from "../../../core/membership/index.ts";
import type { PreparedRequest, ReplicaHandle } from "../../replica/index.ts";
import { refusalStatus } from "../error-status.ts";

const CALLER = "grpc/cluster/member-changes.ts";
/** With more voters, the strict check ensures that the running ones stay a quorum. */
const WOULD_STOP_WRITES: RpcError = {
  code: GrpcCode.failedPrecondition,
  message:
    "etcdx: a second voter would stop all writes until it has started, and there is no place for a learner: start, promote or remove the learner first",
};
/** A member that was unreachable within this time does not count as healthy. */
const HEALTHY_MS = 5000;
/** How long a removal waits for the entry with which it tests the voters' disks. */
const ENTRY_WAIT_MS = 250;

const refusedChange: Readonly<Record<MembershipRefusal, RpcError>> = {
  idRemoved: rpcErrors.memberNotFound,
  idNotFound: rpcErrors.memberNotFound,
  idExists: rpcErrors.memberExist,
  peerUrlExists: rpcErrors.peerURLExist,
  tooManyLearners: rpcErrors.tooManyLearners,
  memberNotLearner: rpcErrors.memberNotLearner,
  lastVoter: rpcErrors.memberNotEnoughStarted,
};

/** The outcome of a change: the new list of members, or the error. */
export type MembersOutcome =
  | { readonly kind: "members"; readonly members: readonly Member[] }
  | { readonly kind: "refused"; readonly error: RpcError };

export interface MemberChangesDependencies {
  readonly replica: Pick<ReplicaHandle, "memberId" | "propose" | "read"> & {
    prepareChange(change: MemberChange): PreparedRequest;
    /** What the leader knows of a member's log; undefined elsewhere. */
    followedLog(id: bigint): FollowedLog | undefined;
  };
  readonly members: () => readonly Member[];
  /** Whether changes are refused that could cost the cluster its majority. */
  readonly isStrict: boolean;
  /** Whether a new voter joins as a learner, and gets its vote when it has caught up. */
  readonly addsAsLearner: boolean;
  readonly learnersMax: number;
  /** Whether adding a learner needs as many healthy voters as adding a voter, as in etcd. */
  readonly checksLearnersAsVoters: boolean;
  readonly clock: Clock;
  readonly timers: Pick<Timers, "after">;
  /** How long a removal waits for the remaining voters to show that they can write. */
  readonly writeCheckMs: number;
  /** Commits an entry that changes nothing, and resolves once it is applied here or has failed. */
  readonly commitEntry: () => Promise<unknown>;
  readonly logger: Logger;
  /** Since when another member is reachable, monotonic; undefined if it is not. */
  readonly activeSinceMs: (id: bigint) => number | undefined;
  /** Called with the outcome of a promotion that this member has decided. */
  readonly promoted: (outcome: MembersOutcome) => void;
  /** Asks the leader to promote a learner. */
  readonly promoteAtLeader: (id: bigint, token: string | undefined) => Promise<MembersOutcome>;
  readonly isAuthEnabled: () => boolean;
  /** Resolves with true once this member's WAL has the applied entries, and with false after a timeout. */
  readonly whenStored: () => Promise<boolean>;
  /** Whether another member completes a linearizable read now. */
  readonly readsLinearizably: (member: Member) => Promise<boolean>;
}

function refused(error: RpcError): MembersOutcome {
  return { kind: "refused", error };
}

/** Adds, removes, updates and promotes members, with the checks before the log. */
export class MemberChanges {
  readonly #dependencies: MemberChangesDependencies;

  constructor(dependencies: MemberChangesDependencies) {
    this.#dependencies = dependencies;
  }

  async add(
    peerURLs: readonly string[],
    isLearner: boolean,
  ): Promise<MembersOutcome & { readonly id?: bigint }> {
    const urls = parseMemberUrls(peerURLs);
    if (!urls.ok || urls.urls.length === 0) return refused(rpcErrors.memberBadURLs);
    const { addsAsLearner, learnersMax, members } = this.#dependencies;
    const learners = members().filter((member) => member.isLearner);
    const isFull = learners.length >= learnersMax;
    // All members apply --max-learners to future voters too, but callers must not notice that.
    const isFuture = !isLearner && addsAsLearner && !isFull;
    const displaced = isLearner && isFull ? learners.find(isFutureVoter) : undefined;
    const joinsAsLearner = isLearner || isFuture;
    const error = this.#checkAdding(joinsAsLearner && displaced === undefined);
    const peerUrls = urls.urls.map(({ text }) => text);
    const nowSeconds = Math.floor(this.#dependencies.clock.unixMs() / 1000);
    const id = (isFuture ? futureVoterId : addedMemberId)(peerUrls, nowSeconds, sha1);
    if (error !== undefined) return this.#reject("add", id, error);
    const isAlone = this.#dependencies.isStrict && this.#voters().length === 1;
    if (addsAsLearner && !joinsAsLearner && isAlone) return refused(WOULD_STOP_WRITES);
    const member = { id, peerUrls, name: "", clientUrls: [], isLearner: joinsAsLearner };
    if (displaced !== undefined) await this.#propose({ kind: "promote", id: displaced.id });
    const outcome = await this.#propose({ kind: "add", member });
    // A concurrent request has taken the last place for a learner.
    const isLate = outcome.kind === "refused" && outcome.error === rpcErrors.tooManyLearners;
    const isFullNow = members().filter((each) => each.isLearner).length >= learnersMax;
    return isFuture && isLate && isFullNow ? this.add(peerURLs, false) : { ...outcome, id };
  }

  async remove(id: bigint): Promise<MembersOutcome> {
    const lagging = this.#checkRemoving(id) === undefined ? await this.#laggingWithout(id) : [];
    // The members may have changed during the wait.
    const error = this.#checkRemoving(id);
    if (error !== undefined) return this.#reject("remove", id, error);
    if (lagging.length === 0) return this.#propose({ kind: "remove", id });
    const text = "rejecting member remove request; too few of the remaining voters can write";
    this.#dependencies.logger.log("warn", CALLER, text, {
      "requested-member-id": id.toString(16),
      "missing-voters": lagging.map((member) => member.name || member.id.toString(16)),
      "next-step": "check the disks and peer URLs of the missing voters, or remove them first",
    });
    return refused(rpcErrors.unhealthy);
  }

  /** The other voters that have not shown a current WAL in time. Empty as soon as a quorum of them has. */
  async #laggingWithout(id: bigint): Promise<Member[]> {
    const { isStrict, replica, activeSinceMs, timers, writeCheckMs } = this.#dependencies;
    const others = this.#voters().filter((member) => member.id !== id);
    // The removal of an unreachable member commits only if a quorum of the others writes it.
    const isUnreachable = id !== replica.memberId && activeSinceMs(id) === undefined;
    if (!isStrict || isUnreachable || others.length === this.#voters().length) return [];
    const lagging = new Set(others);
    const hasQuorum = (): boolean => others.length - lagging.size >= majorityOf(others.length);
    const { promise: decided, resolve } = Promise.withResolvers<void>();
    // In an idle cluster, a stalled WAL is current until it gets something to write. This member may itself be
    // the stalled one, which never applies the entry, so the wait is short.
    const written = settlesWithin(timers, this.#dependencies.commitEntry(), ENTRY_WAIT_MS);
    const checks = others.map(async (member) => {
      await written;
      if (await this.#hasCurrentWal(member)) lagging.delete(member);
      if (hasQuorum()) resolve();
    });
    await settlesWithin(timers, Promise.race([decided, Promise.all(checks)]), writeCheckMs);
    return hasQuorum() ? [] : [...lagging];
  }

  /** Whether the member's WAL has every entry that was committed before this call. */
  async #hasCurrentWal(member: Member): Promise<boolean> {
    const { replica, activeSinceMs, whenStored, readsLinearizably } = this.#dependencies;
    if (member.id === replica.memberId) return (await this.#read()) === undefined && whenStored();
    // Raft's streams check the member ID: without one, another member may be serving that URL.
    return activeSinceMs(member.id) !== undefined && readsLinearizably(member);
  }

  /** Makes a linearizable read, and resolves with its error. */
  #read(): Promise<RpcError | undefined> {
    return new Promise((resolve) => {
      this.#dependencies.replica.read({
        serve: () => resolve(undefined),
        unserved: (reason) => resolve(refusalStatus[reason]),
      });
    });
  }

  /** Logs why a change would endanger the majority, since the error does not say it. */
  #reject(change: "add" | "remove", id: bigint, error: RpcError): MembersOutcome {
    const peers = change === "add" ? "majority" : "all";
    const cause =
      error === rpcErrors.unhealthy
        ? `local member has not been connected to ${peers} peers, reconfigure breaks active quorum`
        : "not enough healthy members";
    this.#dependencies.logger.log("warn", CALLER, `rejecting member ${change} request; ${cause}`, {
      "local-member-id": this.#dependencies.replica.memberId.toString(16),
      "requested-member-id": id.toString(16),
      "healthy-voters": this.#healthyOf(this.#voters()).length,
      voters: this.#voters().length,
      "missing-voters": this.#missingVoters(),
      error: error.message,
      "next-step":
        "start the missing members and wait 5 s, or remove those that are lost; " +
        "--strict-reconfig-check=false disables this check",
    });
    return refused(error);
  }

  async update(id: bigint, peerURLs: readonly string[]): Promise<MembersOutcome> {
    const urls = parseMemberUrls(peerURLs);
    if (!urls.ok || urls.urls.length === 0) return refused(rpcErrors.memberBadURLs);
    return this.#propose({ kind: "update", id, peerUrls: urls.urls.map(({ text }) => text) });
  }

  /**
   * Promotes a learner for an authorized caller. The leader alone knows the learner's progress, and
   * checks the token again. A caller that is known by its certificate has no token to forward.
   */
  async promote(id: bigint, token?: string): Promise<MembersOutcome> {
    const { isAuthEnabled, promoteAtLeader } = this.#dependencies;
    if (token === undefined && isAuthEnabled()) return this.promoteCaughtUp(id);
    return (await this.promoteHere(id)) ?? promoteAtLeader(id, token);
  }

  /** Like `promote`, but only if this member leads. */
  async promoteHere(id: bigint): Promise<MembersOutcome | undefined> {
    const { replica, promoted } = this.#dependencies;
    if (replica.followedLog(replica.memberId) === undefined) return undefined;
    const outcome = await this.#promote(id);
    promoted(outcome);
    return outcome;
  }

  /**
   * Promotes a learner without the leader's peer route, which needs a token: a learner that completes
   * a linearizable read has every committed entry. Only for changes that are already authorized.
   */
  async promoteCaughtUp(id: bigint): Promise<MembersOutcome> {
    const { members } = this.#dependencies;
    const here = await this.promoteHere(id);
    if (here !== undefined) return here;
    const unread = await this.#read();
    if (unread !== undefined) return refused(unread);
    const member = members().find((each) => each.id === id);
    if (member === undefined) return refused(rpcErrors.memberNotFound);
    if (!member.isLearner) return refused(rpcErrors.memberNotLearner);
    const hasCaughtUp = await this.#hasCurrentWal(member);
    return hasCaughtUp ? this.#giveVote(id) : refused(rpcErrors.learnerNotReady);
  }

  async #promote(id: bigint): Promise<MembersOutcome> {
    const log = this.#dependencies.replica.followedLog(id);
    if (log !== undefined && !isReady(log)) return refused(rpcErrors.learnerNotReady);
    return this.#giveVote(id);
  }

  async #giveVote(id: bigint): Promise<MembersOutcome> {
    const voters = this.#voters();
    // The learner has started, whether or not it has published its name yet.
    if (this.#dependencies.isStrict && startedOf(voters) + 1 < majorityOf(voters.length + 1)) {
      return refused(rpcErrors.memberNotEnoughStarted);
    }
    return this.#propose({ kind: "promote", id });
  }

  #propose(change: MemberChange): Promise<MembersOutcome> {
    const { replica, logger } = this.#dependencies;
    return new Promise((resolve) => {
      replica.propose(replica.prepareChange(change), {
        applied: (result) => {
          if (result.kind === "members") {
            logger.log("info", CALLER, "applied a configuration change through raft", {
              "local-member-id": replica.memberId.toString(16),
              "raft-conf-change": confChangeName(change),
              "raft-conf-change-node-id": changedId(change).toString(16),
            });
            resolve(result);
          } else if (result.kind === "membersRefused")
            resolve(refused(refusedChange[result.refusal]));
        },
        unserved: (reason) => resolve(refused(refusalStatus[reason])),
      });
    });
  }

  #voters(): Member[] {
    return this.#dependencies.members().filter(({ isLearner }) => !isLearner);
  }

  /** By name, or by ID and URLs if they have never started. */
  #missingVoters(): string[] {
    const healthy = new Set(this.#healthyOf(this.#voters()));
    return this.#voters()
      .filter((member) => !healthy.has(member))
      .map(({ id, name, peerUrls }) => name || `${id.toString(16)} at ${peerUrls} (not started)`);
  }

  /** Voters that have been reachable for long enough, including this member. */
  #healthyOf(voters: readonly Member[]): Member[] {
    const { clock, replica, activeSinceMs } = this.#dependencies;
    const sinceMs = clock.monotonicMs() - HEALTHY_MS;
    return voters.filter(
      ({ id }) =>
        id === replica.memberId || (activeSinceMs(id) ?? Number.POSITIVE_INFINITY) <= sinceMs,
    );
  }

  #checkAdding(isLearner: boolean): RpcError | undefined {
    const error = this.#checkAddingTo(this.#voters(), isLearner);
    if (error !== undefined || isLearner) return error;
    // The quorum must hold both before and after the future voters are promoted.
    const all = this.#dependencies.members().filter((member) => !appearsAsLearner(member));
    return this.#checkAddingTo(all, false);
  }

  #checkAddingTo(voters: readonly Member[], isLearner: boolean): RpcError | undefined {
    const { isStrict, checksLearnersAsVoters } = this.#dependencies;
    // A cluster of one may grow: the second member cannot have started before it is added.
    if (!isStrict || (voters.length === 1 && startedOf(voters) === 1)) return undefined;
    const quorumAfter = majorityOf(voters.length + 1);
    if (!isLearner && startedOf(voters) < quorumAfter) return rpcErrors.memberNotEnoughStarted;
    // A learner changes no quorum, and may be there to replace the member that is missing.
    const needed = isLearner && !checksLearnersAsVoters ? majorityOf(voters.length) : quorumAfter;
    return this.#healthyOf(voters).length < needed ? rpcErrors.unhealthy : undefined;
  }

  #checkRemoving(id: bigint): RpcError | undefined {
    const { isStrict, replica, activeSinceMs, members } = this.#dependencies;
    const voters = this.#voters();
    const others = voters.filter((member) => member.id !== id);
    if (others.length === 0) return rpcErrors.memberNotEnoughStarted;
    const isLearner = members().some((member) => member.id === id && member.isLearner);
    if (!isStrict || isLearner) return undefined;
    if (startedOf(others) < majorityOf(others.length)) return rpcErrors.memberNotEnoughStarted;
    // Removing an unreachable member does not reduce the working majority.
    if (id !== replica.memberId && activeSinceMs(id) === undefined) return undefined;
    const left = this.#healthyOf(voters).length - 1;
    return left < majorityOf(voters.length - 1) ? rpcErrors.unhealthy : undefined;
  }
}

function confChangeName(change: MemberChange): string {
  if (change.kind === "add" && change.member.isLearner) return "ConfChangeAddLearnerNode";
  const names = { add: "Add", promote: "Add", remove: "Remove", update: "Update" };
  return `ConfChange${names[change.kind]}Node`;
}

/** Members that have published their names, which is the first thing a member does. */
function startedOf(members: readonly Member[]): number {
  return members.filter(({ name }) => name !== "").length;
}
