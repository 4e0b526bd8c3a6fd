// SPDX-License-Identifier: Apache-2.0

import { join } from "node:path";
import { equalBytes } from "../../base/bytes.ts";
import type { Disk } from "../../base/contracts/disk.ts";
import { silentLogger } from "../../base/contracts/logger.ts";
import { DIRECTORY_MODE } from "../../base/file-modes.ts";
import { OperatingError } from "../../base/operating-error.ts";
import {
  asApplied,
  fingerprintOf,
  isRecordedRevision,
  type Segment,
  type TimelineId,
  type TimeMark,
} from "../../core/archive/index.ts";
import { type Backend, lmdbFormat, openLmdbBackend } from "../../core/backend/index.ts";
import { BoltReader } from "../../core/bolt/index.ts";
import type { StoredEvent } from "../../core/mvcc/index.ts";
import { checkHash } from "../../member/conversion/check-hash.ts";
import { CorruptFile } from "../../member/conversion/errors.ts";
import { EntryReplayer, importRows } from "../../member/conversion/index.ts";
import { CountedSource, type ReportProgress } from "../../member/conversion/progress.ts";
import { systemClock } from "../../platform/system-clock.ts";
import { databasePosition } from "../files/index.ts";
import { latestRevisionAt } from "./absence.ts";
import type { Catalog, ChainBase } from "./catalog.ts";
import type { Applied, ChainPart } from "./chain-reader.ts";
import { type Chain, chainsTo, unreachable } from "./choose-base.ts";
import type { ArchiveSource } from "./choose-timeline.ts";
import { plainSnapshot } from "./decryption.ts";
import { absenceText, type Target } from "./target.ts";

const DECRYPTED = "decrypted.db";
const COMPACTION_STEP = { maxOperations: 10_000 };
/** Of writes that wait for the disk. */
const BUFFER_BYTES_MAX = 32 * 1024 * 1024;

/** The state that a replay has reached. */
export interface Replayed extends Applied {
  readonly backup: string;
  readonly timeline: TimelineId | undefined;
  /** How many were applied to the backup. */
  readonly entries: number;
  /** Why later backups were not used. */
  readonly notices: readonly string[];
}

/** Why a replay has stopped before its target. */
export type Obstacle = Extract<ChainPart, { reason: string }>;

/** Receives each change, and the time mark of its entry. */
export type TakeEvent = (event: StoredEvent, mark: Omit<TimeMark, "index" | "revision">) => void;

/** Builds the state at the target as a store in a new directory, and returns the store's file. */
export async function replayArchive(
  disk: Disk,
  source: ArchiveSource,
  directory: string,
  report: ReportProgress,
) {
  const { replay, target } = await openReplay(disk, source, directory, report);
  await replay.close({ commits: true });
  const latest = await latestRevisionAt(disk, source, target);
  if (latest > target.revision)
    throw new OperatingError(absenceText(source.target, target.revision, latest));
  return { replayed: target, store: join(directory, lmdbFormat.DATA_FILE) };
}

/**
 * Replays to the target in a new directory. The caller can continue the replay, and closes it.
 * @param isTemporary whether the store loses its name once it is open, so that not even a kill leaves it.
 * Such a store has only its newest revision.
 */
export async function openReplay(
  disk: Disk,
  source: ArchiveSource,
  directory: string,
  report: ReportProgress,
  { isTemporary = false } = {},
): Promise<{ replay: Replay; target: Replayed }> {
  const { chain, skipped } = await importFirstIntact(disk, source, directory, report);
  const backend = await openLmdbBackend(directory);
  try {
    if (isTemporary) disk.removeFile(join(directory, lmdbFormat.DATA_FILE));
    const replay = new Replay(backend, chain, source.catalog, report, !isTemporary);
    let step: Awaited<ReturnType<Replay["step"]>>;
    do step = await replay.step(source.target);
    while (step === "more");
    const { reached } = replay;
    if (step !== "reached" && (step.kind !== "end" || source.target.kind !== "latest"))
      throw unreachable(source, [...skipped, step.reason].join("; "), reached);
    const notices = skipped.map((text) => `used an earlier backup, because ${text}`);
    return { replay, target: { ...reached, notices } };
  } catch (error) {
    await backend.close();
    throw error;
  }
}

async function importFirstIntact(
  disk: Disk,
  source: ArchiveSource,
  directory: string,
  report: ReportProgress,
) {
  const skipped: string[] = [];
  for await (const chain of chainsTo(disk, source)) {
    try {
      await importBase(disk, chain.base, source.identities, directory, report);
      return { chain, skipped };
    } catch (error) {
      if (!(error instanceof CorruptFile)) throw error;
      skipped.push(error.message);
      disk.removeTree(join(directory, DECRYPTED));
    }
  }
  const remedy =
    source.flag === undefined
      ? "set --to to an earlier revision"
      : `use another copy of the backups, or set ${source.flag} to a point that another backup reaches`;
  const advice = `no earlier backup and its archive reach the target: ${remedy}`;
  throw new OperatingError([...skipped, advice].join("; "));
}

async function importBase(
  disk: Disk,
  base: ChainBase,
  identities: readonly string[],
  directory: string,
  report: ReportProgress,
): Promise<void> {
  disk.makeDirectory(directory, DIRECTORY_MODE);
  const copy = join(directory, DECRYPTED);
  const path = await plainSnapshot(disk, base.path, identities, copy);
  await checkHash(disk, path, new AbortController().signal).catch((cause: unknown) => {
    if (!(cause instanceof OperatingError)) throw cause;
    throw new CorruptFile(`${base.path} is corrupt: its hash is wrong`, { cause });
  });
  const file = disk.open(path, "read");
  try {
    const reader = new BoltReader(new CountedSource(file, 1, report));
    const { term, index, revision } = databasePosition(reader);
    if (term !== base.term || index !== base.index || revision !== base.revision)
      throw new OperatingError(`${base.path} has revision ${revision}, not what its name says`);
    const options = { boundary: { consistentIndex: index, term }, withMembership: true };
    await importRows(disk, directory, reader, options, {
      clock: systemClock,
      logger: silentLogger,
    });
  } finally {
    file.close();
    disk.removeTree(copy);
  }
}

/** Applies a chain to the store of its backup, one segment in memory at a time. */
export class Replay {
  readonly #backend: Backend;
  readonly #chain: Chain;
  readonly #replayer: EntryReplayer;
  readonly #catalog: Catalog;
  readonly #report: ReportProgress;
  readonly #keepsHistory: boolean;
  #at: Applied;
  #lastPut: StoredEvent | undefined;
  /** About the revision of a target time, for the progress. */
  #end = { unixMs: Infinity, revision: Infinity };
  #committed: Promise<unknown> = Promise.resolve();

  constructor(
    backend: Backend,
    chain: Chain,
    catalog: Catalog,
    report: ReportProgress,
    keepsHistory: boolean,
  ) {
    this.#keepsHistory = keepsHistory;
    backend.limitBuffer(BUFFER_BYTES_MAX);
    this.#backend = backend;
    this.#chain = chain;
    this.#catalog = catalog;
    this.#report = report;
    this.#replayer = new EntryReplayer(backend, keepsHistory);
    this.#at = chain.start;
  }

  get store() {
    return this.#replayer.store;
  }

  get reached(): Omit<Replayed, "notices"> {
    const { index, term, revision, fingerprint, unixMs } = this.#at;
    const { path: backup, timeline } = this.#chain.base;
    const entries = index - this.#chain.base.index;
    return { index, term, revision, fingerprint, unixMs, backup, timeline, entries };
  }

  get lastPut(): StoredEvent | undefined {
    return this.#lastPut;
  }

  /** Applies at most one segment. */
  async step(target: Target, take?: TakeEvent): Promise<"more" | "reached" | Obstacle> {
    const untilMs = target.kind === "time" ? target.unixMs : Number.POSITIVE_INFINITY;
    const revision = target.kind === "revision" ? target.revision : Number.POSITIVE_INFINITY;
    if (this.#at.revision >= revision) return "reached";
    const part = await this.#chain.reader.next(this.#at, untilMs);
    if (part.kind !== "entries") return part.kind === "later" ? "reached" : part;
    const reason = await this.#apply(part, revision, take);
    if (reason !== undefined) return { kind: "broken", reason };
    this.#reportProgress(revision, untilMs);
    return "more";
  }

  async close({ commits }: { readonly commits: boolean }): Promise<void> {
    try {
      if (commits) await this.#backend.commit();
    } finally {
      await this.#backend.close();
    }
  }

  #reportProgress(untilRevision: number, untilMs: number): void {
    const { revision: first, window, timeline } = this.#chain.base;
    if (untilMs !== this.#end.unixMs) {
      const isLater = (each: Segment) => each.timeline === timeline && each.unixMs >= untilMs;
      const revision = this.#catalog.segments.find(isLater)?.revision || Infinity;
      this.#end = { unixMs: untilMs, revision };
    }
    const last = Math.min(untilRevision, this.#end.revision, window.revision);
    this.#report(Math.min(this.#at.revision, last) - first, last - first, "revisions");
  }

  async #apply(
    part: Extract<ChainPart, { kind: "entries" }>,
    untilRevision: number,
    take: TakeEvent | undefined,
  ): Promise<string | undefined> {
    const { store } = this;
    const { file, entries, marks } = part;
    let next = 0;
    for (const entry of entries) {
      const events = this.#replayer.apply(asApplied(entry, part));
      if (events.length === 0 && isRecordedRevision(entry))
        return `${file.path} does not fit the keys of its backup after revision ${store.currentRevision}`;
      const mark = marks[next];
      for (const event of events) {
        if (event.kind === "put") this.#lastPut = event;
        // A transaction can delete a key that it has written.
        else if (event.main === this.#lastPut?.main && equalBytes(event.key, this.#lastPut.key))
          this.#lastPut = undefined;
        take?.(event, mark ?? file);
      }
      const revision = store.currentRevision;
      if (mark?.index === entry.index && marks[next++]?.revision !== revision)
        return `${file.path} has revision ${mark.revision} where its replay gives ${revision}`;
      if (store.isCompacting && this.#keepsHistory) await this.#compact();
      if (this.#backend.wantsCommit) await this.#commit();
      if (revision < untilRevision && entry !== entries.at(-1)) continue;
      const { index, term } = entry;
      const { unixMs } = mark ?? file;
      this.#at = { index, term, revision, unixMs, fingerprint: fingerprintOf(entry) };
      break;
    }
    return undefined;
  }

  /** Compactions are finished immediately: the history between two backups may exceed the quota. */
  async #compact(): Promise<void> {
    do {
      const { waits } = this.store.compactStep(COMPACTION_STEP);
      if (waits) this.#backend.wantIndex();
      if (waits) await this.#backend.commit();
      else if (this.#backend.wantsCommit) await this.#commit();
    } while (this.store.isCompacting);
  }

  /** The replay continues while one commit is being written. */
  async #commit(): Promise<void> {
    await this.#committed;
    this.#committed = this.#backend.commit();
    if (this.#backend.isFull) await this.#committed;
    // The next commit reports a failure too.
    else this.#committed.catch(() => {});
  }
}
