// SPDX-License-Identifier: Apache-2.0

import { META_KEYS } from "../../api/storage-schema.ts";
import { positionInLog } from "../../member/index.ts";
import { type Findings, REMEDY_RESCUE, REMEDY_RESTORE } from "../finding.ts";
import type { KnownSnapshot } from "../wal/snapshots.ts";
import type { WalSurvey } from "../wal/survey.ts";
import type { StoreRows } from "./check-store.ts";

/** A store's position in the WAL. */
export interface StorePosition {
  /** The last applied entry. */
  readonly consistentIndex: number;
  /** The storage version, such as `3.7.0`; empty before 3.6 and in our own store. */
  readonly storageVersion: string;
  readonly hasConfState: boolean;
}

/** The value of a row of 8 bytes, big-endian; undefined for any other row. */
export function bigEndian(value: Uint8Array | undefined): number | undefined {
  if (value?.length !== 8) return undefined;
  return Number(new DataView(value.buffer, value.byteOffset, 8).getBigUint64(0));
}

/** The other contents of a data directory, as far as they are readable. */
export interface LogSide {
  readonly survey: WalSurvey | undefined;
  readonly newest: KnownSnapshot | undefined;
  /** Indexes of databases that came with snapshots and have not replaced the store yet. */
  readonly received: ReadonlySet<number>;
}

/** Reads the store's position from `meta`, and compares it with the WAL. */
export function checkPosition(store: StoreRows, side: LogSide, findings: Findings): StorePosition {
  const { survey } = side;
  const { path } = store;
  const row = store.get("meta", META_KEYS.consistentIndex);
  const consistentIndex = bigEndian(row) ?? 0;
  if (row !== undefined && row.length !== 8) {
    findings.error(path, `meta/consistent_index has ${row.length} bytes, not 8`, REMEDY_RESTORE);
  }
  const version = store.get("meta", META_KEYS.storageVersion);
  if (survey?.isWhole === true) compare(store, consistentIndex, survey, side, findings);
  return {
    consistentIndex,
    storageVersion: version === undefined ? "" : new TextDecoder().decode(version),
    hasConfState: store.get("meta", META_KEYS.confState) !== undefined,
  };
}

function compare(
  store: StoreRows,
  index: number,
  { log, directory }: WalSurvey,
  { newest, received }: LogSide,
  findings: Findings,
): void {
  const { path } = store;
  const start = log.snapshots.findLast((record) => record.index <= log.hardState.commit);
  const { lastIndex } = log;
  const position = positionInLog(index, { startIndex: start?.index ?? 0, lastIndex });
  if (position === "after") {
    findings.error(
      path,
      `it has applied entry ${index}, but the WAL in ${directory} ends at entry ${lastIndex}`,
      `the WAL was lost or replaced, along with acknowledged writes: ${REMEDY_RESCUE}`,
    );
  }
  if (position === "before" && start !== undefined && !received.has(start.index)) {
    findings.error(
      path,
      `it ends at entry ${index}, before the latest snapshot at entry ${start.index}`,
      `the store is older than the other files: ${REMEDY_RESTORE}`,
    );
  }
  const from = log.firstIndex;
  if (from !== undefined && index + 1 < from && (newest?.index ?? 0) <= index) {
    findings.error(
      path,
      `it ends at entry ${index}, but the WAL in ${directory} starts at entry ${from}`,
      `the entries in between are lost: ${REMEDY_RESTORE}`,
    );
  }
  const term = bigEndian(store.get("meta", META_KEYS.term)) ?? 0;
  const logged = index === 0 ? undefined : log.terms.at(index);
  if (term !== 0 && logged !== undefined && index <= log.lastIndex && term !== logged) {
    findings.error(
      path,
      `entry ${index} has term ${term} in the store, but ${logged} in the WAL`,
      `the store and the WAL are from different members or copies: ${REMEDY_RESTORE}`,
    );
  }
}
