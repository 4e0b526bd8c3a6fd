// SPDX-License-Identifier: Apache-2.0

import { isDeepStrictEqual } from "node:util";
import { DiskError } from "../../base/contracts/disk.ts";
import { crc32c } from "../../base/crc32c.ts";
import { learnedFingerprint, offerOf } from "../../core/startup/index.ts";
import {
  encodeRestored,
  INITIAL_TERM,
  readMemberFiles,
  writeFingerprintFile,
} from "../../member/index.ts";
import type { MemberBase } from "./base.ts";
import type { Engines } from "./engines.ts";

const CALLER = "assembly/fingerprint.ts";
/** Callers that are remembered; a further one replaces the oldest. */
const CALLERS_MAX = 256;
const FINGERPRINT = /^[0-9a-f.]{1,64}$/;

/**
 * A fingerprint of the state with which this member's cluster began, recorded before its first election.
 * It tells members apart that were restored from different snapshots under the same cluster ID.
 * A member that joined later, or began under etcd, learns it from its peers.
 */
export class MemberFingerprint {
  readonly #base: MemberBase;
  readonly #heard = new Map<bigint, string | undefined>();
  #value: string | undefined;

  constructor(base: MemberBase) {
    this.#base = base;
    const { config, disk, paths, state, engines } = base;
    const { identity, storage } = state;
    const recorded = readMemberFiles(disk, paths).fingerprint;
    if (recorded !== undefined && isDeepStrictEqual(recorded.identity, identity)) {
      this.#value = recorded.initialFingerprint;
      return;
    }
    const isInitial = storage.term(storage.lastIndex()) === INITIAL_TERM;
    this.#value = isInitial ? fingerprint(engines) : undefined;
    // Without a fingerprint, only a rejoin needs the file.
    if (isInitial || config.rejoin) this.#record();
  }

  get value(): string | undefined {
    return this.#value;
  }

  /** Takes what a member of this cluster has sent with a request. */
  heard(id: bigint | undefined, theirs: string | undefined): void {
    if (this.#value !== undefined || id === undefined || !FINGERPRINT.test(theirs ?? "0")) return;
    this.#heard.set(id, theirs);
    const [oldest = id] = this.#heard.keys();
    if (this.#heard.size > CALLERS_MAX) this.#heard.delete(oldest);
    const { state, logger } = this.#base;
    const ids = state.membership.members().map((member) => member.id);
    this.#value = learnedFingerprint(state.identity.memberId, ids, this.#heard);
    if (this.#value === undefined) return;
    try {
      this.#record();
    } catch (error) {
      // The next run learns it again, so a full disk need not stop this one.
      if (!(error instanceof DiskError)) throw error;
      logger.log("warn", CALLER, "failed to write member/origin", { error: error.message });
    }
  }

  #record(): void {
    const { disk, paths, state } = this.#base;
    writeFingerprintFile(disk, paths, {
      identity: state.identity,
      initialFingerprint: this.#value,
    });
  }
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

/** Whether a `MemberFingerprint` is that of a store without writes. */
export function isOfEmptyStore(initialFingerprint: string | undefined): boolean {
  return initialFingerprint?.startsWith("1.0.") === true;
}
