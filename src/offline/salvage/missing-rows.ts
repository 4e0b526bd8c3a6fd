// SPDX-License-Identifier: Apache-2.0
//
// Finds out what the gaps in the table `key` have cost. Most of its rows are overwritten values, whose
// loss changes no key. But if a key's latest row is simply left out, its row before that becomes current:
// an old password, or a deleted lock. So each gap is compared with the index, which has the latest
// revision of every key, and its value if that is small.
//
// The index cannot tell if it has a gap too, or for the latest rows, which reach the disk before it.
// Any loose row (loose-rows.ts) is used then, and the report says that its key is in doubt.

import { KeyValue } from "../../api/gen/mvccpb.ts";
import { compareBytes } from "../../base/bytes.ts";
import { partitionPoint } from "../../base/partition-point.ts";
import { encodeRevision, mainOf, subOf, TOMBSTONE_BYTES } from "../../base/revision-key.ts";
import { WireError, WireReader } from "../../base/wire-reader.ts";
import {
  etcdValue,
  type Gap,
  indexRevisionOf,
  type Remnant,
  remnantsIn,
  type SalvageReader,
} from "../../core/backend/index.ts";
import { Head, KvView, RevisionRef, readTrailer } from "../../core/mvcc/index.ts";
import { eachLooseEntry } from "./loose-rows.ts";
import { type KeySpan, type Losses, onlyKey } from "./losses.ts";

/** Later gaps are not searched for remnants. */
const SEARCHED_GAPS_MAX = 2000;
const INDEX_TABLES = ["head", "headLong", "grave", "graveLong"] as const;
type IndexTable = (typeof INDEX_TABLES)[number];

/** A row in a gap that is, or may be, the latest of its key. */
export interface MissingRow {
  readonly revision: Uint8Array;
  /** The pair without its value. Unless `isIndexed`, it is from a corrupt or a loose page. */
  readonly fields: KvView;
  readonly isIndexed: boolean;
  readonly remnant: Remnant | undefined;
  /** Returns the complete pair, once a source of it is known. */
  pair: (() => Uint8Array) | undefined;
  /** Whether a loose row was copied in its place. */
  isCopied?: boolean;
}

const nameOf = (revision: Uint8Array): string => Buffer.from(revision).toString("latin1");

export class MissingRows {
  readonly gaps: Gap[] = [];
  /** In the order of their revisions. */
  readonly rows: MissingRow[];
  readonly indexRevision: number;
  readonly #reader: SalvageReader;
  /** The rows in gaps that an intact row has overwritten. */
  readonly #overwritten = new Set<string>();
  readonly #indexGaps = new Map<IndexTable, KeySpan[]>();
  /** Loose rows that are newer than the index. */
  readonly #unindexed = new Set<string>();
  /** False if the row with the index's revision is lost; `indexRevision` is 0 then. */
  readonly #hasIndexRevision: boolean;
  /** Whether a loose row was used that a compaction may have removed. */
  #hasDoubtfulRows = false;
  readonly #remnants = new Map<string, Remnant>();
  readonly #found = new Map<string, MissingRow>();
  /** The rows that the table `key` says it has, minus those that could be read. */
  #unreadRows: number;

  /** Reads the table `key`, and the index if that has gaps. */
  constructor(reader: SalvageReader) {
    this.#reader = reader;
    this.#unreadRows = reader.rows("key");
    this.indexRevision = indexRevisionOf(reader);
    this.#hasIndexRevision = this.indexRevision > 0 || reader.rows("indexState") === 0;
    this.#readRows();
    for (const gap of this.gaps.slice(0, SEARCHED_GAPS_MAX)) {
      for (const each of remnantsIn(reader, gap)) this.#remnants.set(nameOf(each.revision), each);
    }
    if (this.gaps.length > 0) for (const table of INDEX_TABLES) this.#readIndex(table);
    if (this.hasIndexGaps || (this.gaps.length > 0 && !reader.isNewest)) this.#readLooseIndex();
    for (const remnant of this.#remnants.values()) this.#addRemnant(remnant);
    this.rows = [...this.#found.values()].sort((a, b) => compareBytes(a.revision, b.revision));
  }

  get hasIndexGaps(): boolean {
    return this.#indexGaps.size > 0;
  }

  /** Decides whether a loose row in a gap is used. It is not if the index proves it to be outdated. */
  admit(revision: Uint8Array, key: Uint8Array): boolean {
    if (mainOf(revision, 0) > this.indexRevision) {
      if (this.#hasIndexRevision) this.#unindexed.add(nameOf(revision));
      return true;
    }
    const isUnknown = [...this.#indexGaps].some(
      ([table, gaps]) =>
        (table.startsWith("head") || revision.length === TOMBSTONE_BYTES) && isIn(gaps, key),
    );
    this.#hasDoubtfulRows ||= isUnknown;
    return isUnknown;
  }

  /** What is lost, with the pairs that are known by now. */
  losses(): Losses {
    const losses: Losses = { keys: [], doubtful: [], revisions: [], notes: [] };
    const settled = new Set([...this.#overwritten, ...this.#unindexed]);
    for (const { revision, fields, isIndexed, pair, isCopied } of this.rows) {
      const hasPair = pair !== undefined || isCopied;
      if (isIndexed || hasPair) settled.add(nameOf(revision));
      if (hasPair) continue;
      if (isIndexed) losses.keys.push({ key: fields.key, revision: fields.modRevision });
      else losses.doubtful.push(onlyKey(fields.key));
    }
    const isOpen = ({ kind, from }: Gap): boolean =>
      kind !== "value" || !settled.has(nameOf(from as Uint8Array));
    // A compaction may have removed a row that the index has, or a trailer names; it cannot have reached later ones.
    const later = [...settled].filter(
      (name) => mainOf(Buffer.from(name, "latin1"), 0) > this.indexRevision,
    );
    // If two rows are unread and two such revisions are known, the gaps can hide nothing else.
    const areAllUnreadRowsKnown = this.#hasIndexRevision && later.length === this.#unreadRows;
    const open = areAllUnreadRowsKnown ? [] : this.gaps.filter(isOpen);
    if (open.length > 0 || this.#hasDoubtfulRows)
      losses.doubtful.push(...[...this.#indexGaps.values()].flat());
    for (const gap of open) {
      const first = Math.max(gap.from ? mainOf(gap.from, 0) : 0, this.indexRevision + 1);
      const last = this.#lastRevisionIn(gap);
      if (last === undefined || last >= first) losses.revisions.push({ first, last });
    }
    return losses;
  }

  #lastRevisionIn({ kind, to }: Gap): number | undefined {
    if (to !== undefined) return mainOf(to, 0) - (kind !== "value" && subOf(to, 0) === 0 ? 1 : 0);
    // The page's own header counts if it agrees with the table's number of rows, and with the index.
    const last = [...this.#remnants.values()].find(({ lastOf }) => lastOf === this.#unreadRows);
    const isIndexed = last && this.#found.get(nameOf(last.revision))?.isIndexed;
    return isIndexed && this.gaps.length === 1 ? mainOf(last.revision, 0) : undefined;
  }

  #readRows(): void {
    const [previous, jump] = [new RevisionRef(), new RevisionRef()];
    this.#reader.each("key", {
      gap: (gap) => this.gaps.push(gap),
      row: (_revision, row) => {
        this.#unreadRows--;
        if (this.gaps.length === 0) return;
        readTrailer(row, row.length, previous, jump);
        if (!previous.isSet) return;
        const revision = encodeRevision(previous.main, previous.sub, previous.tombstone);
        // A compaction may have removed it.
        if (isIn(this.gaps, revision)) this.#overwritten.add(nameOf(revision));
      },
    });
  }

  #readIndex(table: IndexTable): void {
    const gaps: KeySpan[] = [];
    const head = new Head();
    const isGrave = table.startsWith("grave");
    const pairIn = (entry: Uint8Array): KvView => {
      head.read(entry, 0);
      return new KvView(entry, head.keyValueStart, entry.length);
    };
    this.#reader.each(table, {
      // The rows of long keys are not in the order of those keys.
      gap: (gap) => gaps.push(table.endsWith("Long") ? { from: undefined, to: undefined } : gap),
      row: (_key, entry) => {
        const pair = pairIn(entry);
        const revision = encodeRevision(pair.modRevision, head.sub, isGrave);
        if (!isIn(this.gaps, revision) || this.#overwritten.has(nameOf(revision))) return;
        const fields = withoutValue(pair);
        const remnant = this.#remnants.get(nameOf(revision));
        // A value is read again when it is needed, so that a large gap takes little memory.
        const inline = () => pairIn(this.#reader.get(table, fields.key) as Uint8Array).bytes;
        const tombstone = () => KeyValue.encode({ key: fields.key });
        const source = isGrave ? tombstone : head.apart ? verifiedIn(remnant, fields) : inline;
        this.#found.set(nameOf(revision), {
          revision,
          fields,
          isIndexed: true,
          remnant,
          pair: source,
        });
      },
    });
    if (gaps.length > 0) this.#indexGaps.set(table, gaps);
  }

  #readLooseIndex(): void {
    const closed = this.gaps.filter(({ to }) => to !== undefined);
    eachLooseEntry(this.#reader.looseLeaves, ({ pair, sub, isLater, read }) => {
      const isGrave = pair.version === 0;
      const revision = encodeRevision(pair.modRevision, sub, isGrave);
      const name = nameOf(revision);
      if (
        !isIn(isLater ? closed : this.gaps, revision) ||
        this.#found.has(name) ||
        this.#overwritten.has(name)
      )
        return;
      if (!this.admit(revision, pair.key)) return;
      const fields = withoutValue(pair);
      const source = isGrave ? () => KeyValue.encode({ key: fields.key }) : read;
      this.#found.set(name, {
        revision,
        fields,
        isIndexed: false,
        remnant: undefined,
        pair: source,
      });
    });
  }

  /** Only rows that the index does not have yet: an earlier one may have been compacted. */
  #addRemnant(remnant: Remnant): void {
    const { revision } = remnant;
    const name = nameOf(revision);
    const main = mainOf(revision, 0);
    if (main <= this.indexRevision || this.#found.has(name) || this.#overwritten.has(name)) return;
    const fields = fieldsIn(remnant.read().bytes);
    if (fields === undefined || !fields.hasKey) return;
    const pair = fields.modRevision === main ? verifiedIn(remnant, fields) : undefined;
    this.#found.set(name, { revision, fields, isIndexed: false, remnant, pair });
  }
}

/** The spans ascend. */
function isIn(spans: readonly KeySpan[], key: Uint8Array): boolean {
  const span =
    spans[partitionPoint(spans, ({ to }) => to !== undefined && compareBytes(to, key) <= 0)];
  return span !== undefined && (span.from === undefined || compareBytes(span.from, key) <= 0);
}

/** A corrupt leaf may still lead to intact pages of this very pair. */
function verifiedIn(remnant: Remnant | undefined, fields: KvView): MissingRow["pair"] {
  const { bytes, isVerified } = remnant?.read() ?? {};
  if (remnant === undefined || bytes === undefined || !isVerified) return undefined;
  return isPairOf(etcdValue("key", bytes), fields)
    ? () => etcdValue("key", remnant.read().bytes)
    : undefined;
}

/** Whether the bytes are exactly one pair, which has these fields. */
export function isPairOf(bytes: Uint8Array, fields: KvView): boolean {
  try {
    const { value } = new KvView(bytes, 0, bytes.length);
    return value.length > 0 && compareBytes(withValue(fields, value), bytes) === 0;
  } catch (error) {
    if (error instanceof WireError) return false;
    throw error;
  }
}

export function withValue(fields: KvView, value: Uint8Array, lease = fields.lease): Uint8Array {
  const { key, createRevision, modRevision, version } = fields;
  return KeyValue.encode({ key, createRevision, modRevision, version, value, lease });
}

function withoutValue(pair: KvView): KvView {
  const bytes = Uint8Array.from(withValue(pair, new Uint8Array(0)));
  return new KvView(bytes, 0, bytes.length);
}

/** The fields of the pair at the start of a corrupt row, as far as they parse. */
function fieldsIn(row: Uint8Array): KvView | undefined {
  const reader = new WireReader(row, 0, row.length);
  let end = 0;
  try {
    for (const expected of [0x0a, 0x10, 0x18, 0x20, 0x2a, 0x30]) {
      if (reader.position >= reader.end || row[reader.position] !== expected) continue;
      reader.skip(reader.uint32());
      end = reader.position;
    }
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
  }
  return end === 0 ? undefined : withoutValue(new KvView(row, 0, end));
}
