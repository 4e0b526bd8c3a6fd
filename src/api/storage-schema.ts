// SPDX-License-Identifier: Apache-2.0
//
// The names in etcd's database. Both our store and bbolt files use them.

/** The buckets that every database has, empty or not, in byte order of their names. */
export const ETCD_BUCKETS = [
  "alarm",
  "auth",
  "authRoles",
  "authUsers",
  "cluster",
  "key",
  "lease",
  "members",
  "members_removed",
  "meta",
] as const;

/** The keys of `meta` as text. */
export const META_KEY_NAMES = {
  consistentIndex: "consistent_index",
  term: "term",
  confState: "confState",
  storageVersion: "storageVersion",
  scheduledCompactRevision: "scheduledCompactRev",
  finishedCompactRevision: "finishedCompactRev",
} as const;

const encoder = new TextEncoder();

export const META_KEYS = {
  /** The index of the last applied entry, 8 bytes big-endian. */
  consistentIndex: encoder.encode(META_KEY_NAMES.consistentIndex),
  /** The term of that entry, 8 bytes big-endian; since 3.5. */
  term: encoder.encode(META_KEY_NAMES.term),
  /** Raft's configuration as JSON; since 3.5. */
  confState: encoder.encode(META_KEY_NAMES.confState),
  /** Text such as `3.7.0`; since 3.6. */
  storageVersion: encoder.encode(META_KEY_NAMES.storageVersion),
  /** Revision keys: the last compaction requested, and the last one completed. */
  scheduledCompactRevision: encoder.encode(META_KEY_NAMES.scheduledCompactRevision),
  finishedCompactRevision: encoder.encode(META_KEY_NAMES.finishedCompactRevision),
} as const;

export const AUTH_KEY_NAMES = { enabled: "authEnabled", revision: "authRevision" } as const;

export const AUTH_KEYS = {
  /** One byte, 1 when authentication is enabled. */
  enabled: encoder.encode(AUTH_KEY_NAMES.enabled),
  /** 8 bytes big-endian. */
  revision: encoder.encode(AUTH_KEY_NAMES.revision),
} as const;

export const CLUSTER_KEYS = {
  /** Text such as `3.7.0`. */
  version: encoder.encode("clusterVersion"),
  /** JSON: whether a downgrade is on, and to which version. */
  downgrade: encoder.encode("downgrade"),
} as const;
