// SPDX-License-Identifier: Apache-2.0

import type { Logger } from "../../base/contracts/logger.ts";
import type { Cancel, Timers } from "../../base/contracts/timers.ts";
import { errorText } from "../../base/error-text.ts";
import { majorityOf } from "../../base/majority.ts";
import type { StoredHash } from "../../core/mvcc/index.ts";

const CALLER = "jobs/corruption-check.ts";
/** Stands for all members if it is unknown which of them is wrong. */
export const WHOLE_CLUSTER = 0n;

/** The hash of another member's keys; undefined if it does not return one. */
export interface PeerHash {
  readonly id: bigint;
  readonly hash: StoredHash | undefined;
}

export interface CorruptionCheckOptions {
  readonly memberId: bigint;
  /** Only the leader checks. */
  readonly isLeader: () => boolean;
  /** The hash of this member's keys at the newest revision. */
  readonly currentHash: () => Promise<StoredHash | undefined>;
  /** The hashes kept by compactions. */
  readonly compactionHashes: () => readonly StoredHash[];
  readonly peerHashes: (revision: number) => Promise<readonly PeerHash[]>;
  readonly raise: (memberId: bigint) => void;
  readonly timers: Timers;
  readonly logger: Logger;
}

export interface CorruptionCheckTimes {
  /** Interval between checks of the newest revision; 0 for none. */
  readonly currentMs: number;
  /** Interval between checks of the hashes kept by compactions; 0 for none. */
  readonly compactionsMs: number;
}

/**
 * On the leader, compares its data with the other members', and raises an alarm for members that
 * differ.
 */
export class CorruptionCheck {
  readonly #options: CorruptionCheckOptions;
  readonly #cancels: Cancel[] = [];
  #isRunning = false;
  #checkedRevision = 0;

  constructor(options: CorruptionCheckOptions, { currentMs, compactionsMs }: CorruptionCheckTimes) {
    this.#options = options;
    this.#every(currentMs, () => this.checkCurrent());
    this.#every(compactionsMs, () => this.checkCompactions());
  }

  stop(): void {
    for (const cancel of this.#cancels) cancel();
  }

  #every(intervalMs: number, check: () => Promise<void>): void {
    if (intervalMs === 0) return;
    const run = async (): Promise<void> => {
      if (this.#isRunning || !this.#options.isLeader()) return;
      this.#isRunning = true;
      try {
        await check();
      } catch (error) {
        const fields = { error: errorText(error) };
        this.#options.logger.log(
          "warn",
          CALLER,
          "failed to compare data with other members",
          fields,
        );
      } finally {
        this.#isRunning = false;
      }
    };
    this.#cancels.push(this.#options.timers.every(intervalMs, () => void run()));
  }

  async checkCurrent(): Promise<void> {
    const own = await this.#options.currentHash();
    if (own !== undefined) await this.#compare(own);
  }

  /** Starts with the newest compaction and stops at the first one that all members have made. */
  async checkCompactions(): Promise<void> {
    const unchecked = this.#options
      .compactionHashes()
      .filter(({ hashRevision }) => hashRevision > this.#checkedRevision)
      .sort((a, b) => b.hashRevision - a.hashRevision);
    for (const own of unchecked) {
      const outcome = await this.#compare(own);
      if (outcome === "equal") this.#checkedRevision = own.hashRevision;
      if (outcome !== "incomplete") return;
    }
  }

  async #compare(own: StoredHash): Promise<"equal" | "different" | "incomplete"> {
    const { memberId, peerHashes, raise, logger } = this.#options;
    const peers = await peerHashes(own.hashRevision);
    const wrong = differingMembers(memberId, own, peers);
    for (const id of wrong) {
      logger.log("error", CALLER, "found members with different data", {
        "member-id": id.toString(16),
        revision: own.hashRevision,
        "compact-revision": own.compactRevision,
        "next-step": "replace this member; 0 means all members, if no majority agrees",
      });
      raise(id);
    }
    if (wrong.length > 0) return "different";
    return peers.every(({ hash }) => isComparable(own, hash)) ? "equal" : "incomplete";
  }
}

/** Hashes are only comparable if the same revisions were compacted before. */
function isComparable(own: StoredHash, other: StoredHash | undefined): other is StoredHash {
  return other?.compactRevision === own.compactRevision;
}

/** Whether any other member has different data at the same revision. */
export function isContradicted(own: StoredHash, peers: readonly PeerHash[]): boolean {
  return peers.some(({ hash }) => isComparable(own, hash) && hash.hash !== own.hash);
}

/** The members that differ from the majority of all members, including this one. */
export function differingMembers(
  ownId: bigint,
  own: StoredHash,
  peers: readonly PeerHash[],
): bigint[] {
  const members = [{ id: ownId, hash: own }, ...peers].flatMap(({ id, hash }) =>
    isComparable(own, hash) ? [{ id, hash: hash.hash }] : [],
  );
  const groups = [...Map.groupBy(members, ({ hash }) => hash).values()];
  if (groups.length === 1) return [];
  const majority = majorityOf(peers.length + 1);
  const right = groups.find((group) => group.length >= majority);
  if (right === undefined) return [WHOLE_CLUSTER];
  return groups.flatMap((group) => (group === right ? [] : group.map(({ id }) => id)));
}
