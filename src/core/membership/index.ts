// SPDX-License-Identifier: Apache-2.0
/**
 * Membership: the members of the cluster, their IDs, and the cluster version.
 *
 * Rows: bucket `members` maps a member's ID in hex to a JSON row written byte for byte as Go writes
 * it, `members_removed` has the IDs that may never return, `cluster` holds the cluster version and
 * the downgrade record. IDs have 64 bits, more than a JSON number holds exactly, so they are read
 * digit by digit.
 *
 * Invariants: a member's ID never changes; an ID that was removed is never added again; two
 * members never share a peer URL.
 *
 * Not here: raft's own view of voters and learners (`core/raft`), asking the members for their
 * releases (`server/jobs`), and every check that depends on which members are reachable.
 */
export {
  changedId,
  decodeChangeContext,
  encodeChangeContext,
  type MemberChange,
  type MembershipRefusal,
} from "./change.ts";
export { ClusterMembership, storedClusterVersion, storedMembers } from "./cluster.ts";
export {
  type ClusterVersions,
  type DowngradeRefusal,
  decideClusterVersion,
  isBefore35,
  isDowngraded,
  mayHave34Members,
  mayHaveOlderMembers,
  parseTarget,
  refusedDowngrade,
  refusedJoin,
  tooOldFor,
} from "./cluster-version.ts";
export {
  appearsAsLearner,
  type FollowedLog,
  type FutureVoterView,
  futureVoterId,
  isDueForPromotion,
  isFutureVoter,
  isReady,
  secondsSinceJoining,
} from "./future-voter.ts";
export { addedMemberId, clusterIdOf, initialMemberId, type Sha1 } from "./ids.ts";
export {
  decodeAttributes,
  decodeMember,
  encodeMember,
  formatId,
  isStarted,
  type Member,
} from "./member.ts";
