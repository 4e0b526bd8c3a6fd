// SPDX-License-Identifier: Apache-2.0
//
// Tells whether a snapshot continues a recorded history, when no watch can show that (ADR 111).
//
// While `etcdx backup` is away, a cluster can be wiped or restored, keep its ID, pass its old revision
// and compact. Retention would then replace the last backups of the old history with those of the new.
// But a row of a database keeps its revision for as long as it exists. A *witness* is the revision and
// a short digest of a row that the recorded history had.
//
// For example, the history had a put of /config at revision 7, and of /job at 900. A later snapshot that
// has the same row at 7 is of that history, unless it has another row at 900: then it was restored from
// a backup between the two. A snapshot that has neither row shows nothing, as after a wipe.

import { KeyValue } from "../../api/gen/mvccpb.ts";
import { crc32c } from "../../base/crc32c.ts";
import type { BoltReader } from "../../core/bolt/index.ts";
import { KeyRows } from "../../core/etcd-db/index.ts";

/** A sample has this many of the oldest rows, which last longest, and as many from all revisions. */
const SAMPLE_ROWS = 256;

/** A revision, the number of a change in it, and that change's digest. */
export type Witness = readonly [main: number, sub: number, digest: number];

export interface WitnessResult {
  /** Whether the snapshot has the row of a witness. */
  readonly isSupported: boolean;
  /** A revision at which it has another row than a witness. */
  readonly differsAt: number | undefined;
}

/** The digest has 16 bits: enough for many witnesses together, but too few to reveal a value. */
export function witnessOf(
  main: number,
  sub: number,
  pair: Pick<KeyValue, "key" | "value">,
): Witness {
  return [main, sub, crc32c(pair.value, crc32c(pair.key)) & 0xffff];
}

function witnessAt(rows: KeyRows): Witness {
  const pair = KeyValue.decode(rows.bytes.subarray(rows.valueStart, rows.end));
  return witnessOf(rows.main, rows.sub, pair);
}

export function witnessResultOf(
  witnesses: readonly Witness[],
  snapshot: BoltReader,
): WitnessResult {
  const rows = new KeyRows(snapshot);
  let isSupported = false;
  for (const [main, sub, digest] of witnesses) {
    if (!rows.seek(main, sub) || rows.main !== main || rows.sub !== sub) continue;
    if (witnessAt(rows)[2] !== digest) return { isSupported, differsAt: main };
    isSupported = true;
  }
  return { isSupported, differsAt: undefined };
}

/** Witnesses of a snapshot's history. */
export function sampleOf(snapshot: BoltReader): Witness[] {
  const rows = new KeyRows(snapshot);
  const sample: Witness[] = [];
  for (let hasRow = rows.first(); hasRow && sample.length < SAMPLE_ROWS; hasRow = rows.next())
    sample.push(witnessAt(rows));
  if (!rows.last()) return sample;
  const lastMain = rows.main;
  for (let left = SAMPLE_ROWS; left > 0; left--) {
    const main = sample.at(-1)?.[0] ?? 0;
    if (!rows.seek(main + Math.max(Math.floor((lastMain - main) / left), 1))) break;
    sample.push(witnessAt(rows));
  }
  return sample;
}
