// SPDX-License-Identifier: Apache-2.0
//
// The first member of a grown cluster may still have flags that name only itself. Without its data it has
// nobody to ask, and bootstraps an empty cluster. The only evidence is that its former peers keep calling.

import { pause, type Timers } from "../../base/contracts/timers.ts";
import { majorityOf } from "../../base/majority.ts";
import type { Member } from "../../core/membership/index.ts";
import type { Sender } from "./headers.ts";
import type { RemoteCluster } from "./remote-cluster.ts";

/** etcd and etcdx dial a missing peer every 100 ms. */
const LISTEN_MS = 150;
/** A stray peer calls for ever, and is asked again only after this time. */
const ASK_AGAIN_MS = 1000;
/** Limits the requests that callers can cause. */
const CALLERS_MAX = 16;

export interface FormerClusterOptions {
  readonly timers: Timers;
  readonly clusterAt: (peerUrls: readonly string[]) => Promise<RemoteCluster | undefined>;
  /** The member of a list that has this one's name and peer URLs. */
  readonly ownIn: (members: readonly Member[]) => Promise<Member | undefined>;
  /** False for a present or removed member of the new cluster, and for everyone once that has grown. */
  readonly isStranger: (id: bigint) => boolean;
  /** Whether no client has written to the new cluster. */
  readonly isUnused: () => boolean;
  /** Called at most once. */
  readonly found: (cluster: RemoteCluster) => void;
  readonly failed: (error: Error) => void;
}

/** Finds out whether a member that has bootstrapped alone is a member of a cluster that calls it. */
export class FormerCluster {
  readonly #options: FormerClusterOptions;
  readonly #checks = new Map<bigint, Promise<void>>();
  #isStopped = false;

  constructor(options: FormerClusterOptions) {
    this.#options = options;
  }

  /** Takes the sender of each Raft request, also of a rejected one. */
  called({ id, peerUrls }: Sender): void {
    const { isStranger, timers, failed } = this.#options;
    if (this.#isStopped || id === undefined || !isStranger(id)) return;
    if (this.#checks.has(id) || this.#checks.size >= CALLERS_MAX) return;
    const check = this.#check(id, peerUrls)
      .catch(failed)
      .then(() => void timers.after(ASK_AGAIN_MS, () => this.#checks.delete(id)));
    this.#checks.set(id, check);
  }

  /** Resolves when peers that run have had the time to call, and have been asked. */
  async listen(): Promise<void> {
    await pause(this.#options.timers, LISTEN_MS);
    await Promise.all(this.#checks.values());
  }

  stop(): void {
    this.#isStopped = true;
  }

  async #check(caller: bigint, peerUrls: readonly string[]): Promise<void> {
    const { clusterAt, ownIn, isStranger, isUnused, found } = this.#options;
    const cluster = await clusterAt(peerUrls);
    // The caller's URL may lead elsewhere from here, even to this member.
    if (!cluster?.members.some(({ id }) => id === caller)) return;
    const own = await ownIn(cluster.members);
    if (own === undefined) return;
    // A leftover of an abandoned cluster must not stop a successor that is in use.
    if (!isUnused() && !(await this.#runs(cluster, own))) return;
    if (this.#isStopped || !isStranger(caller)) return;
    this.stop();
    found(cluster);
  }

  /** Whether a quorum responds, or all other voters do. */
  async #runs({ clusterId, members }: RemoteCluster, own: Member): Promise<boolean> {
    const voters = members.filter(({ isLearner }) => !isLearner);
    const others = voters.filter(({ id }) => id !== own.id);
    const all = await Promise.all(others.map(({ peerUrls }) => this.#options.clusterAt(peerUrls)));
    const running = all.filter((each) => each?.clusterId === clusterId).length;
    return running > 0 && running >= Math.min(others.length, majorityOf(voters.length));
  }
}
