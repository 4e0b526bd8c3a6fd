// SPDX-License-Identifier: Apache-2.0
//
// What a member knows when it starts with `--rejoin`, and what it can do next.

import type { Member } from "../membership/index.ts";

/** What earlier runs have left that can forbid a start. */
export interface StartMarkers {
  /**
   * Says why, if the member has lost entries that it had acknowledged. The cluster would accept it again
   * after a change of its leader, but a vote before that could elect a leader without those entries.
   */
  readonly lostEntries: string | undefined;
  /** Says why, if the member must keep its data and take no part: it may have the only copy of some writes. */
  readonly diverged: string | undefined;
  /** Says why, if the backups have writes that the log lacks. Another run would archive its own entries in their place. */
  readonly outdated: string | undefined;
  /** Present once the member has begun to give up its ID. Earlier releases recorded no cluster ID. */
  readonly rejoining: { readonly clusterId: bigint | undefined } | undefined;
}

/** The contents of the member's own directories. */
export interface LocalData {
  /** `incomplete`: the WAL or the store is missing or corrupt, or the WAL has lost acknowledged entries. */
  readonly state: "empty" | "incomplete" | "intact";
  /** Whether it is `incomplete` only by a report of the last run, which a check may refute or repair. */
  readonly isUnchecked?: boolean;
  /** The marker `diverged`, until the operator has agreed to replace the data. */
  readonly diverged?: string | undefined;
  /** From the WAL, or recorded next to the store. */
  readonly identity: { readonly clusterId: bigint; readonly memberId: bigint } | undefined;
  /** The members in the store, which identify its cluster when `identity` is unknown. */
  readonly storedMemberIds: readonly bigint[];
  /** The other voters in an incomplete member's store. The flags of a grown cluster may not name them. */
  readonly storedVoters?: readonly Member[];
  readonly marker: StartMarkers["rejoining"];
  /** The IDs that its latest rejoins gave this member. */
  readonly rejoinedIds: readonly bigint[];
  /** Looked up only for an empty member; `unknown` while the backup directory or the bucket cannot be listed. */
  readonly hasBackups: boolean | "unknown";
}

interface Peer {
  readonly urls: readonly string[];
  /** The name in `--initial-cluster`; undefined for a voter that only the cluster lists. */
  readonly name: string | undefined;
}

/** The response of a running member. */
export interface MemberReport extends Peer {
  readonly kind: "member";
  readonly clusterId: bigint;
  readonly members: readonly Member[];
  /** The member that it lists at the peer URLs of the one that asks. */
  readonly own: Member | undefined;
  /** Whether it has no keys, and knows of no member that has started. */
  readonly isUnused: boolean;
  /** Whether it rejects the ID in the asking member's WAL as removed. */
  readonly isOwnIdRemoved: boolean;
  /** The ID under which it runs. etcd and releases up to 0.11.0 report neither this nor the next two. */
  readonly memberId?: bigint | undefined;
  /** The members that it is connected to. */
  readonly connectedIds?: readonly bigint[] | undefined;
  /** Whether it has the asking member's `--initial-cluster-token`; undefined unless its state is `new`. */
  readonly hasSameToken?: boolean | undefined;
}

export type PeerReport =
  | MemberReport
  /** `empty` is ready to bootstrap the same cluster. `starting` is not, or has data. */
  | (Peer & { readonly kind: "silent" | "empty" | "starting" });

/** The cluster that the flags describe. */
export interface InitialCluster {
  readonly ownId: bigint;
  readonly memberIds: readonly bigint[];
  /** Whether this member chooses the cluster ID. Exactly one member does. */
  readonly isCoordinator: boolean;
  /** The cluster ID that the coordinator announced, while empty, since this process started. */
  readonly announcedId: bigint | undefined;
}

export interface StartupView {
  readonly local: LocalData;
  /** Undefined with `--initial-cluster-state existing`. */
  readonly initial: InitialCluster | undefined;
  readonly peers: readonly PeerReport[];
  readonly learnersMax: number;
  readonly unixSeconds: number;
}

export type StartupStep =
  /** Open the local data, which fails with the cause if it is unusable. */
  | { readonly kind: "resume" }
  | { readonly kind: "bootstrap"; readonly clusterId: bigint }
  /** Write the marker, then propose the change to `voters`. */
  | (Change & { readonly kind: "remove"; readonly id: bigint; readonly hasStarted: boolean })
  | (Change & { readonly kind: "add"; readonly isLearner: boolean })
  /** Move the old data aside, and start with an empty WAL. */
  | (Change & { readonly kind: "join"; readonly id: bigint; readonly members: readonly Member[] })
  | { readonly kind: "wait"; readonly reason: string };

interface Change {
  readonly clusterId: bigint;
  /** The other voters that respond and agree about this member. */
  readonly voters: readonly Member[];
}
