// SPDX-License-Identifier: Apache-2.0

import type { Random } from "../../base/contracts/random.ts";
import { invariant } from "../../base/invariant.ts";
import { type RaftLogger, silentRaftLogger } from "./logger.ts";
import type { RaftStorage } from "./storage.ts";
import { APPEND_THREAD, APPLY_THREAD, NONE } from "./types.ts";

/**
 * How a leader checks that it still leads before it answers a read.
 * - `safe`: a quorum must answer a heartbeat that was sent after the read arrived.
 * - `lease-based`: it relies on its clock while a quorum responds (needs `checkQuorum`).
 */
export type ReadOnlyOption = "safe" | "lease-based";

/** Sizes are bytes, times are ticks, and `Infinity` (the default of every limit) is "no limit". */
export interface RaftConfig {
  /** This member; neither `NONE` nor the address of a storage thread. */
  readonly id: bigint;
  /** A follower without messages for 1 to 2 times this long starts an election. */
  readonly electionTick: number;
  /** Ticks between two heartbeats of a leader. */
  readonly heartbeatTick: number;
  readonly storage: RaftStorage;
  readonly random: Random;
  /** The last entry applied before the start; 0 or absent: take it from storage. */
  readonly applied?: number;
  /**
   * Storage work is requested by messages, and acknowledged by stepping their responses. The server
   * always works like this; the other way serves the library's scripted scenarios, as do reads by
   * lease and the options to forget a leader or to refuse proposals of followers.
   */
  readonly asyncStorageWrites?: boolean;
  /** Maximum encoded size of the entries in an append message; a single entry may be larger. */
  readonly maxSizePerMsg?: number;
  /**
   * Maximum encoded size of the entries given out for applying and not acknowledged; default
   * `maxSizePerMsg`.
   */
  readonly maxCommittedSizePerReady?: number;
  /** Maximum payload of a leader's entries that are not applied; further proposals are dropped. */
  readonly maxUncommittedEntriesSize?: number;
  /** Maximum number of unacknowledged append messages to one follower. */
  readonly maxInflightMsgs?: number;
  /** Maximum unacknowledged payload to one follower; not below `maxSizePerMsg`. */
  readonly maxInflightBytes?: number;
  /** A leader that does not hear from a quorum for an election timeout steps down. */
  readonly checkQuorum?: boolean;
  /** Pre-vote: check whether an election could be won before raising the term. */
  readonly preVote?: boolean;
  readonly readOnlyOption?: ReadOnlyOption;
  /** A leader answers a follower's read without heartbeats if the two are a quorum. */
  readonly readerConfirms?: boolean;
  /** A follower commits by itself if it is a quorum with the leader, and both have this option. */
  readonly followerCommit?: boolean;
  /** Committed entries are given out for applying before they are stored; see `receipts.ts`. */
  readonly earlyApply?: boolean;
  readonly logger?: RaftLogger;
  /** A follower drops proposals instead of forwarding them to the leader. */
  readonly disableProposalForwarding?: boolean;
  /** A leader accepts configuration changes even if they do not fit its configuration. */
  readonly disableConfChangeValidation?: boolean;
  /** A leader that is removed or becomes a learner steps down at once. */
  readonly stepDownOnRemoval?: boolean;
}

/** The configuration with every default filled in. */
export type ResolvedConfig = Required<RaftConfig>;

/** Fills in the defaults; a configuration that cannot work is a broken invariant. */
export function resolveConfig(config: RaftConfig): ResolvedConfig {
  const maxSizePerMsg = config.maxSizePerMsg ?? Number.POSITIVE_INFINITY;
  const resolved: ResolvedConfig = {
    applied: 0,
    asyncStorageWrites: false,
    maxSizePerMsg,
    maxCommittedSizePerReady: maxSizePerMsg,
    maxUncommittedEntriesSize: Number.POSITIVE_INFINITY,
    maxInflightMsgs: Number.POSITIVE_INFINITY,
    maxInflightBytes: Number.POSITIVE_INFINITY,
    checkQuorum: false,
    preVote: false,
    readOnlyOption: "safe",
    readerConfirms: false,
    followerCommit: false,
    earlyApply: false,
    logger: silentRaftLogger,
    disableProposalForwarding: false,
    disableConfChangeValidation: false,
    stepDownOnRemoval: false,
    ...config,
  };
  checkConfig(resolved);
  return resolved;
}

function checkConfig(config: ResolvedConfig): void {
  invariant(config.id !== NONE, "cannot use none as id");
  invariant(
    config.id !== APPEND_THREAD && config.id !== APPLY_THREAD,
    "cannot use the address of a storage thread as id",
  );
  invariant(config.heartbeatTick > 0, "heartbeat tick must be greater than 0");
  invariant(
    config.electionTick > config.heartbeatTick,
    "election tick must be greater than heartbeat tick",
  );
  invariant(config.maxInflightMsgs > 0, "max inflight messages must be greater than 0");
  invariant(
    config.maxInflightBytes >= config.maxSizePerMsg,
    "max inflight bytes must be >= max message size",
  );
  invariant(config.maxCommittedSizePerReady > 0, "max committed size must be greater than 0");
  invariant(
    config.readOnlyOption === "safe" || config.checkQuorum,
    "checkQuorum must be enabled when readOnlyOption is lease-based",
  );
}
