// SPDX-License-Identifier: Apache-2.0

import { KeyValue } from "../../api/gen/mvccpb.ts";
import { META_KEY_NAMES, META_KEYS } from "../../api/storage-schema.ts";
import { type RowRevision, readRevisionKey } from "../../base/revision-key.ts";
import { WireError } from "../../base/wire-reader.ts";
import { type Findings, REMEDY_RESTORE } from "../finding.ts";
import type { StoreRows } from "./check-store.ts";

/** A summary of the key space. */
export interface KeysCheck {
  readonly rows: number;
  /** The revision of the last row; 0 if there is none. */
  readonly lastRevision: number;
  /** The last requested compaction; 0 if there was none. */
  readonly compactRevision: number;
}

/** Parses a row's key; undefined if it is not a revision. */
function rowRevision(key: Uint8Array): RowRevision | undefined {
  const revision = { main: 0, sub: 0, isTombstone: false };
  return readRevisionKey(key, 0, key.length, revision) ? revision : undefined;
}

/** Checks every row of the key space. */
export function checkKeys(store: StoreRows, findings: Findings): KeysCheck {
  const compactRevision = checkCompactions(store, findings);
  let rows = 0;
  let lastRevision = 0;
  store.each("key", (key, value) => {
    rows++;
    const revision = rowRevision(key);
    if (revision === undefined) {
      const hex = Buffer.from(key).toString("hex");
      findings.error(store.path, `row ${hex} of key is not a revision`, REMEDY_RESTORE);
      return undefined;
    }
    lastRevision = revision.main;
    const pair = pairOf(value);
    const problem = typeof pair === "string" ? pair : problemOf(revision, pair);
    if (problem !== undefined) {
      const name = `${revision.main}_${revision.sub}`;
      findings.error(store.path, `revision ${name} ${problem}`, REMEDY_RESTORE);
    }
    return undefined;
  });
  return { rows, lastRevision, compactRevision };
}

/** A row's pair, or the error if it is invalid. */
function pairOf(value: Uint8Array): KeyValue | string {
  try {
    return KeyValue.decode(value);
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    return `is not a valid key-value pair (${error.message})`;
  }
}

function problemOf({ main, isTombstone }: RowRevision, pair: KeyValue): string | undefined {
  // A snapshot restored with a bumped revision has a row without a key.
  if (pair.key.length === 0) return undefined;
  if (isTombstone) return undefined;
  if (pair.modRevision !== main) return `has mod revision ${pair.modRevision}`;
  if (pair.createRevision > main || pair.createRevision < 1) {
    return `has create revision ${pair.createRevision}`;
  }
  return pair.version >= 1 ? undefined : `has version ${pair.version}`;
}

function checkCompactions(store: StoreRows, findings: Findings): number {
  const read = (which: "scheduledCompactRevision" | "finishedCompactRevision"): number => {
    const row = store.get("meta", META_KEYS[which]);
    if (row === undefined) return 0;
    const revision = rowRevision(row);
    if (revision !== undefined) return revision.main;
    findings.error(store.path, `meta/${META_KEY_NAMES[which]} is not a revision`, REMEDY_RESTORE);
    return 0;
  };
  const scheduled = read("scheduledCompactRevision");
  const finished = read("finishedCompactRevision");
  if (finished > scheduled) {
    const problem =
      `compaction to revision ${finished} is finished, but the last one scheduled is ` +
      `${scheduled}`;
    findings.error(store.path, problem, REMEDY_RESTORE);
  }
  return Math.max(scheduled, finished);
}
