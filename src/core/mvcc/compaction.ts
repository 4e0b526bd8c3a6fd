// SPDX-License-Identifier: Apache-2.0

import { failpoint } from "../../base/failpoint.ts";
import { encodeRevision, isTombstone, mainOf, subOf } from "../../base/revision-key.ts";
import {
  type Backend,
  COMPACTION_QUEUE_ROWS_MAX,
  CorruptionError,
  etcdValueEnd,
  type RowVisitor,
} from "../backend/index.ts";
import { DeleteQueue } from "./delete-queue.ts";
import { HashJob, type StoredHash } from "./hash.ts";
import { Head, RevisionRef, readTrailer } from "./head.ts";
import type { KeyIndex } from "./key-index.ts";
import { KvView } from "./kv-view.ts";
import { RevisionSet } from "./revision-set.ts";
import { scanIntactRows } from "./rows.ts";

/** Number of hashes of past compactions that are kept, as in etcd 3.7. */
const HASHES_MAX = 10;
/** Below every revision. */
const NEVER = -1;

interface Due {
  readonly target: number;
  /** Whether the previous compaction had finished when this one was requested. */
  readonly isClean: boolean;
}

interface Run {
  readonly target: number;
  /** The previous compaction, whose rows are all removed. */
  readonly previous: number;
  /** The hash pass, if it is enabled and not done yet. */
  hash: HashJob | undefined;
  /** The passes after the hash: superseded rows and tombstones, then the index's tombstone entries. */
  phase: "rows" | "index";
  from: Uint8Array;
  doomed: DeleteQueue;
  /** Whether no more rows are searched until `doomed` is empty. */
  isDraining: boolean;
  /** Set once a trailer was unreadable: the rows with corrupt values that the search has passed. */
  corruptRows?: RevisionSet;
}

/**
 * Removes the rows that compactions have made unreachable. Every row names the one it superseded,
 * so the rows written since the last compaction lead to all the garbage: the superseded rows, and
 * the tombstones below the target. Older live rows are never visited. A tombstone at the target
 * itself stays until the next compaction, as in etcd 3.7. Index entries whose tombstone is gone go last.
 *
 * Rows are removed in the table's order, so that a page is written once for many of them. A row is
 * thus never removed before its predecessor, which a restart could not find otherwise.
 *
 * A corrupt value is removed like any other. If its trailer is unreadable too, nothing names the row
 * before it. The search then begins again at the first row, and looks each intact one up in the index.
 *
 * The index may lag behind the rows on disk, and after a crash only the tombstone's row shows that
 * its key is deleted. So nothing is removed before the index is on disk up to the target.
 */
export class Compactor {
  readonly #backend: Backend;
  readonly #index: KeyIndex;
  readonly #computesHashes: boolean;
  readonly #due: Due[] = [];
  readonly #hashes: StoredHash[] = [];
  readonly #previous = new RevisionRef();
  readonly #jump = new RevisionRef();
  readonly #head = new Head();
  #run: Run | undefined;
  /** Rows removed since the start. */
  removedRows = 0;
  /** An estimate of the pages that their removal has changed: adjacent rows count as one. */
  changedPages = 0;
  /** Revisions held by readers. */
  readonly #held: number[] = [];
  #finished: number;

  constructor(
    backend: Backend,
    index: KeyIndex,
    options: { readonly finished: number; readonly computesHashes: boolean },
  ) {
    this.#backend = backend;
    this.#index = index;
    this.#finished = options.finished;
    this.#computesHashes = options.computesHashes;
  }

  get isBusy(): boolean {
    return this.#run !== undefined || this.#due.length > 0;
  }

  /** The last compaction whose rows are all removed; -1 for none. */
  get finished(): number {
    return this.#finished;
  }

  /** The rows that are still to be removed; undefined until all of them are found. */
  get rowsLeft(): number | undefined {
    const run = this.#run;
    return run?.phase === "index" && this.#due.length === 0 ? run.doomed.size : undefined;
  }

  /** Whether nothing can be done before the backend's next commit. */
  get isWaiting(): boolean {
    const run = this.#run;
    if (run === undefined || run.hash !== undefined) return false;
    return this.#backend.durableIndexRevision < run.target;
  }

  /** Whether nothing can be done before a reader has finished. */
  get isHeld(): boolean {
    const run = this.#run;
    if (run === undefined || run.hash !== undefined) return false;
    return this.#held.some((revision) => revision < run.target);
  }

  /** `resumed`: requested before the last restart. */
  schedule(target: number, resumed = false): void {
    this.#due.push({ target, isClean: !resumed && !this.isBusy });
  }

  /**
   * Keeps every row needed to read a revision (all rows, if none is given) until the returned
   * function is called. Compactions at or below the revision remove none of them, so reads that
   * begin after a compaction never delay it.
   */
  hold(revision = NEVER): () => void {
    let isHeld = true;
    this.#held.push(revision);
    return () => {
      if (isHeld) this.#held.splice(this.#held.indexOf(revision), 1);
      isHeld = false;
    };
  }

  /** The hashes kept by the last compactions. */
  storedHashes(): readonly StoredHash[] {
    return [...this.#hashes];
  }

  storedHash(revision: number): StoredHash | undefined {
    return this.#hashes.find((hash) => hash.hashRevision === revision);
  }

  /** Visits or removes at most `rowsMax` rows; returns the target when a compaction is finished. */
  step(rowsMax: number, pagesMax: number): number | undefined {
    try {
      const run = this.#current();
      return run && this.#step(run, rowsMax, pagesMax);
    } catch (error) {
      const run = this.#run;
      if (!(error instanceof CorruptionError) || run === undefined) throw error;
      // A scan has ended midway. The run begins again as after a restart, and so without a hash.
      run.hash?.close();
      this.#run = undefined;
      this.#due.unshift({ target: run.target, isClean: false });
      throw error;
    }
  }

  #step(run: Run, rowsMax: number, pagesMax: number): number | undefined {
    if (run.hash !== undefined) {
      const outcome = run.hash.step(rowsMax);
      if (!outcome.done) return undefined;
      this.#keep(outcome.result);
      run.hash = undefined;
      return undefined;
    }
    if (this.isWaiting) {
      this.#backend.wantIndex("paced");
      return undefined;
    }
    if (this.isHeld) return undefined;
    failpoint("compactAfterCommitScheduledCompact", () => run.phase === "rows");
    if (!this.#remove(run, Math.max(rowsMax, 1), pagesMax)) return undefined;
    this.#run = undefined;
    this.#finished = run.target;
    return run.target;
  }

  #current(): Run | undefined {
    if (this.#run !== undefined) return this.#run;
    // Compactions without a hash are merged, so that more of the removed rows share a page.
    const due = this.#due[0]?.isClean === true ? this.#due.shift() : this.#due.splice(0).at(-1);
    if (due === undefined) return undefined;
    const { target, isClean } = due;
    const previous = this.#finished;
    const from = encodeRevision(Math.max(previous, 0), 0, false);
    const doomed = new DeleteQueue();
    this.#run = {
      target,
      previous,
      hash: undefined,
      phase: "rows",
      from,
      doomed,
      isDraining: false,
    };
    if (isClean && this.#computesHashes) this.#run.hash = this.#startHash(target, previous);
    return this.#run;
  }

  /** etcd keeps the hash only of a compaction that began when the previous one was finished. */
  #startHash(revision: number, compactRevision: number): HashJob {
    return new HashJob(this.#backend, {
      revision,
      compactRevision,
      currentRevision: revision,
      finishedRevision: compactRevision,
      // A compaction also keeps the tombstones of its own revision, so any change will do.
      hasKeys: (at) => lastChangeAt(this.#backend, at) !== undefined || this.#index.anyAt(at),
      hold: () => this.hold(),
      isReplaced: () => false,
      timer: this.#index.timer,
    });
  }

  #keep(hash: StoredHash): void {
    this.#hashes.push(hash);
    if (this.#hashes.length > HASHES_MAX) this.#hashes.shift();
  }

  /** One slice of the removal; true at the end. */
  #remove(run: Run, rowsMax: number, pagesMax: number): boolean {
    if (run.isDraining) this.#removeRows(run, rowsMax, pagesMax);
    else if (run.phase === "index") return this.#removeTombstoneEntries(run, rowsMax);
    else if (this.#findRows(run, rowsMax)) {
      run.phase = "index";
      run.from = new Uint8Array(0);
      run.isDraining = true;
    } else run.isDraining = run.doomed.size >= COMPACTION_QUEUE_ROWS_MAX;
    return false;
  }

  #removeRows(run: Run, rowsMax: number, pagesMax: number): void {
    const { doomed } = run;
    for (let rows = 0, pages = 0; doomed.size > 0 && rows < rowsMax && pages < pagesMax; rows++) {
      this.#backend.delete("key", doomed.take());
      this.removedRows++;
      if (doomed.isAdjacent) continue;
      pages++;
      this.changedPages++;
    }
    run.isDraining = doomed.size > 0;
  }

  /** True when all rows up to the target have been searched. */
  #findRows(run: Run, rowsMax: number): boolean {
    if (!this.#backend.prepareScan("key", rowsMax)) return false;
    const to = encodeRevision(run.target + 1, 0, false);
    let rows = 0;
    let ended = true;
    let hasLostTrailer = false;
    const { timer } = this.#index;
    timer.start();
    const visit: RowVisitor = (keys, keyStart, keyEnd, values, start, end) => {
      if (rows === rowsMax || timer.isOver()) {
        run.from = Uint8Array.prototype.slice.call(keys, keyStart, keyEnd);
        ended = false;
        return false;
      }
      rows++;
      const main = mainOf(keys, keyStart);
      if (main > run.previous) this.#addPredecessor(run, values, end);
      const sub = subOf(keys, keyStart);
      if (isTombstone(keyStart, keyEnd)) {
        if (main < run.target) run.doomed.add(main, sub, true);
      } else if (run.corruptRows !== undefined) {
        const { hasKey, key } = new KvView(values, start, etcdValueEnd(values, start, end));
        if (hasKey && this.#index.isSuperseded(key, main, sub, run.target))
          run.doomed.add(main, sub, false);
      }
      return true;
    };
    scanIntactRows(this.#backend, run.from, to, visit, (key, tail) => {
      const main = mainOf(key, 0);
      run.corruptRows?.add(main, subOf(key, 0));
      if (main <= run.previous) return;
      if (tail === undefined) hasLostTrailer = true;
      else this.#addPredecessor(run, tail, tail.length);
    });
    if (!hasLostTrailer || run.corruptRows !== undefined) return ended;
    run.corruptRows = new RevisionSet();
    run.doomed = new DeleteQueue();
    run.from = encodeRevision(0, 0, false);
    return false;
  }

  /** Queues the row that the trailer at the end of a row names, unless its own visit has queued it. */
  #addPredecessor({ doomed, target, corruptRows }: Run, row: Uint8Array, end: number): void {
    readTrailer(row, end, this.#previous, this.#jump);
    const { isSet, main, sub, tombstone } = this.#previous;
    if (!isSet) return;
    const isDoomed = tombstone ? main === target : (corruptRows?.has(main, sub) ?? true);
    if (isDoomed) doomed.add(main, sub, tombstone);
  }

  /** Also removes entries that a crash has left without their tombstone. */
  #removeTombstoneEntries(run: Run, rowsMax: number): boolean {
    if (!this.#index.tombstones.prepareScan(rowsMax)) return false;
    const doomed: Uint8Array[] = [];
    let rows = 0;
    let ended = true;
    const { timer } = this.#index;
    timer.start();
    this.#index.tombstones.scan(run.from, undefined, (values, start, end) => {
      this.#head.read(values, start);
      const pair = new KvView(values, this.#head.keyValueStart, end);
      if (rows === rowsMax || timer.isOver()) {
        run.from = Uint8Array.prototype.slice.call(pair.key);
        ended = false;
        return false;
      }
      rows++;
      if (pair.modRevision < run.target) doomed.push(Uint8Array.prototype.slice.call(pair.key));
      return true;
    });
    for (const key of doomed) this.#index.tombstones.delete(key);
    return ended;
  }
}

/** How the last change of a revision left its key; undefined if there was none. */
export function lastChangeAt(backend: Backend, revision: number): "put" | "deleted" | undefined {
  const from = encodeRevision(revision, 0, false);
  const to = encodeRevision(revision + 1, 0, false);
  let last: "put" | "deleted" | undefined;
  backend.scan("key", from, to, (_keys, keyStart, keyEnd) => {
    last = isTombstone(keyStart, keyEnd) ? "deleted" : "put";
    return true;
  });
  return last;
}
