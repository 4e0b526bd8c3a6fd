// SPDX-License-Identifier: Apache-2.0
//
// Builds an intact store from a corrupt one (ADR 53). It gets every row that can be verified, and the
// missing rows that the index, a loose leaf, another member's store or a WAL has. A row whose value stays lost is
// written with an empty value: later entries then find the key with its revisions, as they did in the
// cluster. `LostKeys` deletes it after them.

import { Lease } from "../../api/gen/leasepb.ts";
import { AUTH_KEYS, META_KEYS } from "../../api/storage-schema.ts";
import { compareBytes, equalBytes } from "../../base/bytes.ts";
import type { Disk, DiskFile } from "../../base/contracts/disk.ts";
import { silentLogger } from "../../base/contracts/logger.ts";
import { encodeRevision, mainOf, REVISION_BYTES } from "../../base/revision-key.ts";
import { etcdValue, SalvageReader, unlessUnreadable } from "../../core/backend/index.ts";
import { type LogRun, runEntries } from "../../core/wal/index.ts";
import { importStoreRows } from "../../member/conversion/index.ts";
import { systemClock } from "../../platform/system-clock.ts";
import { bigEndian } from "../check/check-position.ts";
import { changesIn } from "./entry-changes.ts";
import { hasLooseRow, LooseRows } from "./loose-rows.ts";
import type { Losses } from "./losses.ts";
import { isPairOf, type MissingRow, MissingRows, withValue } from "./missing-rows.ts";
import { parses } from "./row-parses.ts";

/** Values from WALs are kept in memory; beyond this, further ones stay lost. */
const WAL_VALUE_BYTES_MAX = 64 * 1024 * 1024;
/** For a lease whose row is lost. Its client renews it if it is alive. */
const LEASE_SECONDS = 3600;
/** Tables whose rows the new cluster does not take over. */
const REPLACED_TABLES: ReadonlySet<string> = new Set(["members", "members_removed", "meta"]);
const NO_TRAILER = Uint8Array.of(0);
const ENABLED = Uint8Array.of(1);

/** Where else the values of missing rows may be. */
export interface OtherSources {
  readonly stores: readonly string[];
  readonly runs: readonly LogRun[];
}

export interface Salvaged {
  readonly losses: Losses;
  /** Whether earlier revisions are complete too. */
  readonly hasHistory: boolean;
  readonly correctedPages: readonly number[];
  readonly hasChecksums: boolean;
}

/** `directory` is empty. The sources are only read. */
export async function salvageStore(
  disk: Disk,
  path: string,
  others: OtherSources,
  directory: string,
): Promise<Salvaged> {
  const files = [path, ...others.stores].map((each) => disk.open(each, "read"));
  try {
    const [file, ...otherFiles] = files as [DiskFile, ...DiskFile[]];
    const reader = new SalvageReader(file, { parses });
    const otherReaders = otherFiles.flatMap(
      (each) => unlessUnreadable(() => new SalvageReader(each, { parses })) ?? [],
    );
    const missing = new MissingRows(reader);
    for (const other of otherReaders) fillFromStore(missing.rows, other);
    fillFromWals(disk, missing.rows, others.runs);
    const rows = new SalvagedRows(reader, missing, looseRows(reader, missing, otherReaders));
    const source = {
      get: (table: string, key: Uint8Array) => reader.get(table, key),
      each: rows.each,
    };
    await importStoreRows(disk, directory, source, { clock: systemClock, logger: silentLogger });
    const { correctedPages, checksums } = reader;
    return {
      losses: { ...missing.losses(), notes: rows.notes },
      // The table `meta` also has the revision of the last compaction.
      hasHistory: missing.gaps.length === 0 && positionOf(reader) > 0,
      correctedPages,
      hasChecksums: checksums.isComplete,
    };
  } finally {
    for (const file of files) file.close();
  }
}

/** 0 if it is lost. */
function positionOf(reader: SalvageReader): number {
  return bigEndian(reader.get("meta", META_KEYS.consistentIndex)) ?? 0;
}

function looseRows(
  reader: SalvageReader,
  missing: MissingRows,
  others: readonly SalvageReader[],
): LooseRows {
  if (missing.gaps.length === 0) return new LooseRows([]);
  const own = positionOf(reader);
  const leaves = others
    .filter((other) => other.checksums.isComplete)
    .map((other) => other.allLeaves(own > 0 && (positionOf(other) || Infinity) > own));
  return new LooseRows([reader.looseLeaves, ...leaves]);
}

/** All members have the same row under a revision. */
function fillFromStore(rows: readonly MissingRow[], other: SalvageReader): void {
  for (const row of rows) {
    const pair = () => etcdValue("key", other.get("key", row.revision) ?? NO_TRAILER);
    if (row.pair === undefined && isPairOf(pair(), row.fields)) row.pair = pair;
  }
}

/** A put in a WAL may have failed, so its value counts only if the row's corrupt page confirms it. */
function fillFromWals(disk: Disk, rows: readonly MissingRow[], runs: readonly LogRun[]): void {
  const nameOf = (key: Uint8Array): string => Buffer.from(key).toString("latin1");
  const isWanted = ({ pair, remnant, revision, fields }: MissingRow): boolean =>
    !pair &&
    !!remnant &&
    revision.length === REVISION_BYTES &&
    fields.modRevision === mainOf(revision, 0);
  const wanted = Map.groupBy(rows.filter(isWanted), ({ fields }) => nameOf(fields.key));
  let bytes = 0;
  for (const run of wanted.size === 0 ? [] : runs) {
    for (const entry of runEntries(disk, run, run.base, run.last)) {
      for (const { key, value, lease, ignoreValue, ignoreLease } of changesIn(entry).puts) {
        for (const row of wanted.get(nameOf(key)) ?? []) {
          if (row.pair || ignoreValue || bytes > WAL_VALUE_BYTES_MAX) continue;
          // These two fields come last, so a pair without them would be confirmed by any row.
          if (value.length === 0 || (!row.isIndexed && (ignoreLease || lease !== row.fields.lease)))
            continue;
          const pair = Uint8Array.from(withValue(row.fields, value));
          if (row.remnant?.beginsWith(pair) !== true) continue;
          row.pair = () => pair;
          bytes += pair.length;
        }
      }
    }
  }
}

type Visit = (key: Uint8Array, row: Uint8Array) => unknown;

/** The rows of the new store. */
class SalvagedRows {
  readonly notes: string[] = [];
  readonly #reader: SalvageReader;
  readonly #missing: MissingRows;
  readonly #loose: LooseRows;
  /** Of the rows in gaps, and later of all keys. */
  readonly #leases = new Set<bigint>();

  constructor(reader: SalvageReader, missing: MissingRows, loose: LooseRows) {
    this.#reader = reader;
    this.#missing = missing;
    this.#loose = loose;
    if (!reader.hasTables)
      this.notes.push("lost: the list of tables, and with it all users, roles, leases and alarms");
  }

  readonly each = (table: string, visit: Visit): void => {
    if (table === "key") return this.#eachRevision(visit);
    let lost = this.#reader.rows(table);
    const rows: [Uint8Array, Uint8Array][] = [];
    this.#reader.each(table, {
      row: (key, value) => {
        lost--;
        rows.push([key.slice(), value.slice()]);
      },
      gap: () => {},
    });
    if (lost > 0 && this.#reader.hasTables && !REPLACED_TABLES.has(table))
      this.notes.push(`lost: ${lost} rows of the table ${table}`);
    if (lost > 0) rows.push(...this.#replacements(table));
    for (const [key, value] of rows.sort(([a], [b]) => compareBytes(a, b))) visit(key, value);
  };

  #replacements(table: string): [Uint8Array, Uint8Array][] {
    const reader = this.#reader;
    if (table === "auth") return this.#authRows();
    if (table !== "lease") return [];
    reader.each("leaseKeys", {
      row: (key) => this.#leases.add(Buffer.from(key).readBigInt64BE()),
      gap: () => {},
    });
    this.#leases.delete(0n);
    return [...this.#leases].flatMap((id): [Uint8Array, Uint8Array][] => {
      const key = Buffer.alloc(8);
      key.writeBigInt64BE(id);
      if (reader.get("lease", key) !== undefined) return [];
      this.notes.push(
        `lease ${key.toString("hex")} has keys, and gets a new TTL of ${LEASE_SECONDS} s`,
      );
      return [[key, Lease.encode({ ID: id, TTL: LEASE_SECONDS })]];
    });
  }

  #authRows(): [Uint8Array, Uint8Array][] {
    const reader = this.#reader;
    if (reader.rows("authUsers") === 0) return [];
    // Without root, a wrong guess would leave no way to the salvaged keys.
    const hasRoot = reader.get("authUsers", Buffer.from("root")) !== undefined;
    if (!hasRoot && !hasLooseRow(reader.looseLeaves, AUTH_KEYS.enabled, ENABLED)) {
      this.notes.push(
        "authentication is disabled; if it was enabled, enable it before clients can connect",
      );
      return [];
    }
    this.notes.push("authentication is enabled, since there were users; it may have been disabled");
    return [[AUTH_KEYS.enabled, ENABLED]];
  }

  #eachRevision(visit: Visit): void {
    const missing = this.#missing;
    const { rows, indexRevision } = missing;
    let [next, last] = [0, 0];
    const add = (revision: Uint8Array, row: Uint8Array): void => {
      last = mainOf(revision, 0);
      visit(revision, row);
    };
    const addPair = (revision: Uint8Array, pair: Uint8Array, lease: bigint): void => {
      this.#leases.add(lease);
      add(revision, Buffer.concat([pair, NO_TRAILER]));
    };
    const addMissingBefore = (to: Uint8Array | undefined): void => {
      for (
        let row = rows[next];
        row && (!to || compareBytes(row.revision, to) < 0);
        row = rows[++next]
      ) {
        const pair = row.pair?.() ?? (row.isIndexed ? row.fields.bytes : undefined);
        if (pair !== undefined) addPair(row.revision, pair, row.fields.lease);
      }
    };
    this.#reader.each("key", {
      row: add,
      gap: (gap) => {
        this.#loose.each(gap, (revision, { bytes, key, lease }) => {
          addMissingBefore(revision);
          const row = rows[next];
          if (row !== undefined && equalBytes(row.revision, revision)) {
            row.isCopied = true;
            next++;
          } else if (!missing.admit(revision, key)) return;
          addPair(revision, bytes, lease);
        });
        addMissingBefore(gap.to);
      },
    });
    // A row without a pair keeps the revision, as after a restore.
    if (last < indexRevision && this.#missing.gaps.length > 0)
      visit(encodeRevision(indexRevision, 0), NO_TRAILER);
  }
}
