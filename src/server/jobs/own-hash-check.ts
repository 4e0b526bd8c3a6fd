// SPDX-License-Identifier: Apache-2.0

import type { Logger } from "../../base/contracts/logger.ts";
import type { StoredHash } from "../../core/mvcc/index.ts";
import { differingMembers, type PeerHash, WHOLE_CLUSTER } from "./corruption-check.ts";

const CALLER = "jobs/own-hash-check.ts";
/** A peer that has restarted since a compaction reads its whole store for each request. */
const ATTEMPTS_MAX = 3;

export interface OwnHashCheckOptions {
  readonly memberId: bigint;
  /** The hashes kept by compactions. */
  readonly compactionHashes: () => readonly StoredHash[];
  /** One result for each other voter; none if this member does not vote. */
  readonly peerHashes: (revision: number) => Promise<readonly PeerHash[]>;
  /** A majority of the voters agree on other data than this member has. */
  readonly outvoted: (revision: number) => void;
  readonly logger: Logger;
}

/**
 * Compares the hash of this member's last compaction with those of the other voters. Each member judges
 * only itself, so one that differs can be repaired without an alarm, which would stop the whole cluster.
 */
export class OwnHashCheck {
  readonly #options: OwnHashCheckOptions;
  #revision = 0;
  #attemptsLeft = 0;

  constructor(options: OwnHashCheckOptions) {
    this.#options = options;
  }

  /** Call it regularly. It asks the peers only after a new compaction. */
  async check(): Promise<void> {
    const { memberId, compactionHashes, peerHashes, outvoted, logger } = this.#options;
    const [own] = compactionHashes().toSorted((a, b) => b.hashRevision - a.hashRevision);
    if (own === undefined) return;
    const revision = own.hashRevision;
    if (revision !== this.#revision)
      [this.#revision, this.#attemptsLeft] = [revision, ATTEMPTS_MAX];
    if (this.#attemptsLeft === 0) return;
    this.#attemptsLeft--;
    const peers = await peerHashes(revision);
    const differing = differingMembers(memberId, own, peers);
    const isComplete = peers.every(({ hash }) => hash?.compactRevision === own.compactRevision);
    if (isComplete || differing.includes(memberId)) this.#attemptsLeft = 0;
    if (differing.includes(memberId)) {
      outvoted(revision);
    } else if (differing.includes(WHOLE_CLUSTER)) {
      logger.log("error", CALLER, "the members have different data, and no majority agrees", {
        revision,
        "next-step": "run etcdx doctor --scan, and replace the member whose data is wrong",
      });
    }
  }
}
