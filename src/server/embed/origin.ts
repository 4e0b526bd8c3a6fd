// SPDX-License-Identifier: Apache-2.0

import { isDeepStrictEqual } from "node:util";
import { crc32c } from "../../base/crc32c.ts";
import type { MvccStore } from "../../core/mvcc/index.ts";
import { readOrigin, writeOrigin } from "../bootstrap/index.ts";
import type { MemberBase } from "./base.ts";

/** The term of the entries that a bootstrap or a restore writes. */
const INITIAL_TERM = 1;

/**
 * A fingerprint of the keys with which this member's cluster began, recorded before its first election.
 * It tells members apart that were restored from different snapshots under the same cluster ID.
 * Undefined for a member that joined later, or began under an earlier release or etcd.
 */
export function memberOrigin({
  config,
  disk,
  paths,
  state,
  engines,
}: MemberBase): string | undefined {
  const { identity, storage } = state;
  const recorded = readOrigin(disk, paths);
  if (recorded !== undefined && isDeepStrictEqual(recorded.identity, identity))
    return recorded.origin;
  const isInitial = storage.term(storage.lastIndex()) === INITIAL_TERM;
  const origin = isInitial ? fingerprint(engines.store) : undefined;
  // Without an origin, only a rejoin needs the file.
  if (isInitial || config.rejoin) writeOrigin(disk, paths, { identity, origin });
  return origin;
}

/** Equal for copies of one state, whatever their format and their progress in compacting. */
function fingerprint(store: MvccStore): string {
  const { currentRevision: revision, keyCount } = store;
  const { events } = store.eventsFrom(revision, revision, 1, 1);
  const lastChange = events.reduce((hash, event) => crc32c(event.kv, hash), 0);
  return `${revision}.${keyCount}.${(lastChange >>> 0).toString(16)}`;
}
