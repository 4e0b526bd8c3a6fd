// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import type { ClusterMembership, Member } from "../../core/membership/index.ts";
import type { ReplicaLoop } from "../replica/index.ts";
import type { PeerIdentity } from "./headers.ts";
import type { PeerClient } from "./peer-request.ts";
import { Transport, type TransportObserver, type TransportOptions } from "./transport.ts";

export interface PeerLinksOptions {
  readonly client: PeerClient;
  readonly own: PeerIdentity;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly observer: TransportObserver;
  readonly loop: Pick<ReplicaLoop, "step" | "unreachable" | "gone" | "status">;
  readonly electsEarly: boolean;
  readonly membership: ClusterMembership;
  /** Members that the membership does not have yet: who joins learns of them from the log. */
  readonly known: readonly Member[] | undefined;
  readonly receiveRenewals: TransportOptions["receiveRenewals"];
  /** The cluster says that this member was removed. */
  readonly removed: () => void;
}

/** The links to the other members of the cluster, as they come and go, and who of them is reached. */
export class PeerLinks {
  readonly transport: Transport;
  readonly #options: PeerLinksOptions;

  constructor(options: PeerLinksOptions) {
    this.#options = options;
    const { client, own, clock, logger, observer, loop, receiveRenewals, removed } = options;
    this.transport = new Transport({
      client,
      own,
      clock,
      logger,
      observer,
      receive: (message) => loop.step(message),
      receiveRenewals,
      unreachable: (id) => loop.unreachable(id),
      gone: options.electsEarly ? (id) => loop.gone(id) : undefined,
      removed,
    });
  }

  /** The members have changed, or are set for the first time. */
  update(): void {
    const { membership, known = [] } = this.#options;
    const missing = known.filter(({ id }) => !membership.isRemoved(id) && !membership.member(id));
    this.transport.setMembers([...membership.members(), ...missing]);
  }

  /** How many others are reached. */
  get activeMembers(): number {
    const { own, membership } = this.#options;
    const others = membership.members().filter(({ id }) => id !== own.memberId);
    return others.filter(({ id }) => this.transport.activeSinceMs(id) !== undefined).length;
  }

  get reachesMajority(): boolean {
    return this.#reachesMajoritySince(this.#options.clock.monotonicMs());
  }

  /** Whether the leader, or as leader the majority, was out of reach at some time since then. */
  hasLostConnection(withinMs: number): boolean {
    const { clock, loop, own } = this.#options;
    const { leader } = loop.status();
    const sinceMs = clock.monotonicMs() - withinMs;
    if (leader === 0n) return false;
    if (leader !== own.memberId) return !this.#isReachedSince(leader, sinceMs);
    return !this.#reachesMajoritySince(sinceMs);
  }

  /** Whether a majority of the voters, this member among them, is reached without a break. */
  #reachesMajoritySince(sinceMs: number): boolean {
    const voters = this.#options.membership.members().filter(({ isLearner }) => !isLearner);
    const reached = voters.filter(({ id }) => this.#isReachedSince(id, sinceMs));
    return reached.length > voters.length / 2;
  }

  #isReachedSince(id: bigint, sinceMs: number): boolean {
    const activeMs = this.transport.activeSinceMs(id) ?? Number.POSITIVE_INFINITY;
    return id === this.#options.own.memberId || activeMs <= sinceMs;
  }
}
