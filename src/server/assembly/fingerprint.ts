// SPDX-License-Identifier: Apache-2.0

import { isDeepStrictEqual } from "node:util";
import { crc32c } from "../../base/crc32c.ts";
import { offerOf } from "../../core/startup/index.ts";
import {
  encodeRestored,
  INITIAL_TERM,
  readMemberFiles,
  writeFingerprintFile,
} from "../../member/index.ts";
import type { MemberBase } from "./base.ts";
import type { Engines } from "./engines.ts";

/**
 * A fingerprint of the state with which this member's cluster began, recorded before its first election.
 * It tells members apart that were restored from different snapshots under the same cluster ID.
 * Undefined for a member that joined later, or began under an earlier release or etcd.
 */
export function memberFingerprint({
  config,
  disk,
  paths,
  state,
  engines,
}: MemberBase): string | undefined {
  const { identity, storage } = state;
  const recorded = readMemberFiles(disk, paths).fingerprint;
  if (recorded !== undefined && isDeepStrictEqual(recorded.identity, identity))
    return recorded.initialFingerprint;
  const isInitial = storage.term(storage.lastIndex()) === INITIAL_TERM;
  const initialFingerprint = isInitial ? fingerprint(engines) : undefined;
  // Without a fingerprint, only a rejoin needs the file.
  if (isInitial || config.rejoin)
    writeFingerprintFile(disk, paths, { identity, initialFingerprint });
  return initialFingerprint;
}

/** What lets a member that is restored late adopt this member's history. */
export function restoreOffer({ disk, paths, state, clock }: MemberBase): string | undefined {
  const { restored } = readMemberFiles(disk, paths);
  if (restored?.chosen?.clusterId !== state.identity.clusterId) return undefined;
  return encodeRestored(offerOf(restored, clock.unixMs()));
}

/** Equal for copies of one state, whatever their format and their progress in compacting. */
function fingerprint({ store, leases, auth }: Engines): string {
  const { currentRevision: revision, keyCount } = store;
  const whole = { eventsMax: 1, bytesMax: Infinity, rowsMax: Infinity };
  const { events } = store.eventsFrom({ from: revision, to: revision, ...whole });
  const lastChange = events.reduce((hash, event) => crc32c(event.kv, hash), 0);
  // Leases, users and roles change without a new revision.
  const rest = `${auth.revision} ${auth.isEnabled} ${leases.ids().map(String).sort()}`;
  const hash = crc32c(Buffer.from(rest), lastChange);
  return `${revision}.${keyCount}.${(hash >>> 0).toString(16)}`;
}

/** Whether a `memberFingerprint` is that of a store without writes. */
export function isOfEmptyStore(initialFingerprint: string | undefined): boolean {
  return initialFingerprint?.startsWith("1.0.") === true;
}
