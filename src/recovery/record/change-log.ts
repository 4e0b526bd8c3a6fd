// SPDX-License-Identifier: Apache-2.0

import type { Event } from "../../api/gen/mvccpb.ts";
import { EMPTY_BYTES, equalBytes } from "../../base/bytes.ts";
import type { Disk } from "../../base/contracts/disk.ts";
import { RANDOM_BOUND_MAX, type Random } from "../../base/contracts/random.ts";
import {
  compactionRequest,
  digestOf,
  grantRequest,
  markerRequest,
  type RecordedRequest,
  recordedData,
  recordedEnd,
  revisionRequest,
} from "../../core/archive/index.ts";
import { EMPTY_CONF_STATE, type Entry, EntryType } from "../../core/raft/index.ts";
import { lastValidSnapshot, Wal, type WalOptions } from "../../core/wal/index.ts";
import { decodeMetadata, encodeMetadata, type Identity } from "../../member/index.ts";
import { createSha256 } from "../../platform/sha256.ts";
import {
  firstKey,
  nextKey,
  readKeyFile,
  sealed,
  unsealed,
  type WalKey,
  writeKeyFile,
} from "../save/index.ts";
import { RESUME_BYTES_MAX, TRACKED_REVISIONS_MAX, WAL_FILES_MAX } from "./limits.ts";
import { leasesOf } from "./watch-batch.ts";

/** Stands for a transaction whose key is forgotten. */
const FORGOTTEN = recordedData({ kind: "txn", message: EMPTY_BYTES }, 0);

export interface EntryId {
  readonly index: number;
  readonly term: number;
}

export interface ChangeLogOptions {
  readonly disk: Disk;
  readonly directory: string;
  readonly random: Random;
  /** Whether values are encrypted: see `save/sealed-entries.ts`. */
  readonly isSealing?: boolean;
  /** Sizes, which tests make small. */
  readonly sizes?: WalOptions & { readonly resumeBytes: number };
}

/** The cluster's revisions as a WAL. After a failed write or sync, every call throws a `WalError`. */
export class ChangeLog {
  readonly identity: Identity;
  index: number;
  term: number;
  revision: number;
  durableIndex: number;
  /** While a snapshot is downloaded: for each revision, the entry whose state such a snapshot has. */
  positions: Map<number, EntryId> | undefined;
  readonly #options: ChangeLogOptions;
  readonly #wal: Wal;
  /** Of the last revision, computed when it is needed; empty if the events are unknown. */
  #digest: () => Uint8Array;
  #unreleasedBytes: number;
  /** A start reads no file that ends before this entry. */
  #releasedIndex: number;
  /** The key after the one in the file, and the last entry that each may have sealed, or 0. */
  #keys: { storedEnd: number; next: WalKey; nextEnd: number } | undefined;
  #syncing: Promise<void> | undefined;

  /** Creates a log that begins at this revision. */
  static create(options: ChangeLogOptions, identity: Identity, revision: number, term: number) {
    const { disk, directory, random, sizes } = options;
    const data = recordedData(
      markerRequest(revision, EMPTY_BYTES),
      random.intBelow(RANDOM_BOUND_MAX),
    );
    const entries = [{ type: EntryType.normal, term, index: 1, data }];
    const first = { entries, hardState: { term, vote: 0n, commit: 1 } };
    Wal.create(disk, directory, encodeMetadata(identity), { ...sizes, first }).close();
  }

  /** Opens an existing log. */
  constructor(options: ChangeLogOptions) {
    const { disk, directory, sizes, isSealing = false } = options;
    const start = lastValidSnapshot(disk, directory) ?? { index: 0, term: 0 };
    const keyFile = readKeyFile(disk, directory);
    if (isSealing && keyFile?.isSealing !== true) {
      // Any file is full at this size. Its plain values are deleted with it once they are archived.
      const { wal } = Wal.open(disk, directory, start, { segmentBytes: 1 });
      wal.syncNow();
      wal.close();
    }
    const { wal, metadata, hardState, entries } = Wal.open(disk, directory, start, sizes);
    const committed = entries.filter(({ index }) => index <= hardState.commit);
    const opened = committed.map(
      (each) => unsealed(each, keyFile?.key) ?? { ...each, data: FORGOTTEN },
    );
    const end = recordedEnd(opened, createSha256);
    if (end === undefined) throw new Error(`${directory} is not a WAL of etcdx backup`);
    // A crash may have kept the snapshot of a gap without its marker. It must never be the last one.
    wal.saveSnapshot(start.index, start.term, EMPTY_CONF_STATE);
    // A killed process may have left entries that only the system's cache has.
    wal.syncNow();
    this.#options = options;
    this.#wal = wal;
    const isForgotten = equalBytes(end.digest, digestOf(EMPTY_BYTES, createSha256));
    const noted = keyFile?.last.revision === end.revision ? keyFile.last.digest : EMPTY_BYTES;
    this.#digest = () => (isForgotten ? noted : end.digest);
    this.#releasedIndex = start.index;
    this.#unreleasedBytes = committed.reduce((sum, { data }) => sum + data.length, 0);
    this.identity = decodeMetadata(metadata);
    this.index = hardState.commit;
    this.durableIndex = hardState.commit;
    this.term = hardState.term;
    this.revision = end.revision;
    if (!isSealing && keyFile === undefined) return;
    this.#storeKey(keyFile?.key ?? firstKey(), this.index, this.index);
    // The next sync releases the earlier files, and the archive gets an entry that needs no key.
    this.#mark();
    this.#unreleasedBytes = Number.POSITIVE_INFINITY;
  }

  get knowsLastRevision(): boolean {
    return this.#digest().length > 0;
  }

  /** Adds the next revision, with its note for the change digest. */
  add(events: Iterable<Event>, ttlOf: (lease: bigint) => number, note?: Uint8Array): void {
    const leases = leasesOf(events);
    const request = revisionRequest(events);
    this.#append([...Array.from(leases, (id) => grantRequest(id, ttlOf(id))), request], note);
    this.#reach(this.revision + 1, () => digestOf(request.message, createSha256));
  }

  /** Whether these are the events of the last revision. If those are unknown, these are recorded. */
  matchLast(events: Iterable<Event>): boolean {
    const digest = digestOf(revisionRequest(events).message, createSha256);
    if (this.knowsLastRevision) return equalBytes(digest, this.#digest());
    this.#digest = () => digest;
    this.#mark();
    return true;
  }

  compact(revision: number): void {
    this.#append([compactionRequest(revision)]);
  }

  raiseTerm(term: number): void {
    this.term = term;
    this.#mark();
  }

  /** Leaves a gap, which the archive sees as it sees a Raft snapshot. An entry adds at most one revision. */
  skipTo(revision: number): void {
    this.index += Math.max(revision - this.revision, 1);
    this.#wal.saveSnapshot(this.index, this.term, EMPTY_CONF_STATE);
    this.#append([markerRequest(revision, EMPTY_BYTES)]);
    this.#reach(revision, () => EMPTY_BYTES);
  }

  trackPositions(): void {
    this.positions = new Map([[this.revision, { index: this.index, term: this.term }]]);
  }

  /** Makes durable all entries that were added before this call. */
  async sync(): Promise<void> {
    for (const { index } = this; this.durableIndex < index; await this.#syncing) {
      this.#syncing ??= this.#syncOnce().finally(() => {
        this.#syncing = undefined;
      });
    }
  }

  /** Makes the values up to this entry unreadable, as far as no later entry has the same key. */
  forget(archivedIndex: number): void {
    for (let keys = this.#keys; keys !== undefined; keys = this.#keys) {
      if (keys.storedEnd + keys.nextEnd === 0 || keys.storedEnd > archivedIndex) break;
      this.#storeKey(keys.next, keys.nextEnd, 0);
    }
    if (this.#options.isSealing && archivedIndex >= this.#releasedIndex) this.#wal.purge(1);
  }

  /** Not while a sync runs. */
  close(): void {
    this.#wal.close();
  }

  async #syncOnce(): Promise<void> {
    const start = this.index;
    const releases = this.#unreleasedBytes > (this.#options.sizes?.resumeBytes ?? RESUME_BYTES_MAX);
    if (releases) {
      // The marker is first: a start reads from the snapshot on, and must find one.
      this.#mark();
      this.#wal.saveSnapshot(start, this.term, EMPTY_CONF_STATE);
      this.#unreleasedBytes = 0;
    }
    const { index } = this;
    await this.#wal.sync();
    this.durableIndex = index;
    if (releases) {
      this.#wal.releaseTo(start + 1);
      this.#releasedIndex = start;
    }
    this.#wal.purge(WAL_FILES_MAX);
  }

  #storeKey(key: WalKey, storedEnd: number, nextEnd: number): void {
    const { disk, directory, isSealing = false } = this.#options;
    const last = { revision: this.revision, digest: this.#digest() };
    writeKeyFile(disk, directory, { key, isSealing, last });
    this.#keys = { storedEnd, next: nextKey(key), nextEnd };
  }

  #mark(): void {
    this.#append([markerRequest(this.revision, this.#digest())]);
  }

  #reach(revision: number, digest: () => Uint8Array): void {
    const { positions, index, term } = this;
    this.revision = revision;
    this.#digest = digest;
    if (positions && positions.size < TRACKED_REVISIONS_MAX)
      positions.set(revision, { index, term });
  }

  #append(requests: readonly RecordedRequest[], note?: Uint8Array): void {
    const { term } = this;
    const keys = this.#options.isSealing ? this.#keys : undefined;
    const entries = requests.map((request, at): Entry => {
      const own = recordedData(request, this.#options.random.intBelow(RANDOM_BOUND_MAX));
      const data = note && request.kind === "txn" ? Buffer.concat([note, own]) : own;
      const entry = { type: EntryType.normal, term, index: this.index + 1 + at, data };
      if (keys === undefined || request.kind !== "txn") return entry;
      keys.nextEnd = entry.index;
      return sealed(entry, keys.next);
    });
    const commit = this.index + entries.length;
    this.#unreleasedBytes += this.#wal.append({ term, vote: 0n, commit }, entries).bytes;
    this.index = commit;
  }
}
