// SPDX-License-Identifier: Apache-2.0

import { join } from "node:path";
import { KeyValue } from "../../api/gen/mvccpb.ts";
import { compareBytes } from "../../base/bytes.ts";
import type { Disk } from "../../base/contracts/disk.ts";
import { silentLogger } from "../../base/contracts/logger.ts";
import { DIRECTORY_MODE } from "../../base/file-modes.ts";
import { importRows } from "../../convert/index.ts";
import {
  asApplied,
  fingerprintOf,
  isRecordedRevision,
  type TimelineId,
} from "../../core/archive/index.ts";
import { type Backend, lmdbFormat, openLmdbBackend } from "../../core/backend/index.ts";
import { BoltReader } from "../../core/bolt/index.ts";
import type { MvccStore, StoredEvent } from "../../core/mvcc/index.ts";
import { databasePosition } from "../../member/index.ts";
import { systemClock } from "../../platform/system-clock.ts";
import { EntryReplayer } from "../../server/bootstrap/index.ts";
import { latestRevisionAt } from "../archive/absence.ts";
import type { ChainBase } from "../archive/catalog.ts";
import type { Applied, ChainPart } from "../archive/chain-reader.ts";
import { type Chain, chainsTo, unreachable } from "../archive/choose-base.ts";
import type { ArchiveSource } from "../archive/choose-timeline.ts";
import { plainSnapshot } from "../archive/decryption.ts";
import { addChange, type KeyChanges } from "../archive/key-changes.ts";
import { absenceWarnings, type Target } from "../archive/target.ts";
import { checkHash } from "../check/check-hash.ts";
import { CorruptFile, OfflineError } from "../errors.ts";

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
  /** Why later backups were not used, and why the state may not be that of the target. */
  readonly warnings: readonly string[];
}

export interface ChangesJob {
  readonly source: ArchiveSource;
  /** An empty directory for the store. */
  readonly directory: string;
  readonly key: Uint8Array;
  /** Undefined for no end. */
  readonly end: Uint8Array | undefined;
  readonly untilRevision: number;
  /** If changes are unknown, whether every key of the range counts as possibly deleted. */
  readonly wantsAllKeys: boolean;
  /** The running cluster has the changes after this revision. */
  readonly liveRevision: number;
}

export interface ArchivedChanges {
  readonly target: Replayed;
  readonly changes: KeyChanges;
  readonly lastRevision: number;
  /** Why the changes end before `liveRevision`, if they do. */
  readonly problem: string | undefined;
}

/** Builds the state at the target as a store in a new directory, and returns the store's file. */
export async function replayArchive(disk: Disk, source: ArchiveSource, directory: string) {
  const replayed = await withReplay(disk, source, directory, async (target) => target);
  return { replayed, store: join(directory, lmdbFormat.DATA_FILE) };
}

/** The changes of a key range after the target. */
export function archivedChanges(disk: Disk, job: ChangesJob): Promise<ArchivedChanges> {
  const { source, directory, key: from, end, untilRevision, liveRevision } = job;
  return withReplay(disk, source, directory, async (target, replay) => {
    const changes: KeyChanges = { untilRevision, keys: new Map(), bytes: 0 };
    const take = ({ key, kind, main: revision }: StoredEvent): void => {
      if (compareBytes(key, from) < 0 || (end && compareBytes(key, end) >= 0)) return;
      addChange(changes, { key, revision, isDeleted: kind === "delete" }, () =>
        pairAt(replay.store, key, revision - 1),
      );
    };
    const problem = await replay.to({ kind: "revision", revision: liveRevision }, take);
    if (problem !== undefined && job.wantsAllKeys) addUnchanged(changes, replay.store, job);
    return { target, changes, lastRevision: replay.reached.revision, problem };
  });
}

/** Adds the keys that still have their value of the target, as if each had been written just now. */
function addUnchanged(changes: KeyChanges, store: MvccStore, { key: from, end }: ChangesJob): void {
  const revision = store.currentRevision;
  const all = store.range(from, end ?? Uint8Array.of(0), { revision, limit: 0, keysOnly: true });
  for (const { key } of all.kind === "ok" ? all.kvs : [])
    addChange(changes, { key, revision, isDeleted: false }, () => pairAt(store, key, revision));
}

function pairAt(store: MvccStore, key: Uint8Array, revision: number): KeyValue | undefined {
  const bytes = store.getAt(key, revision);
  return bytes && KeyValue.decode(bytes);
}

async function withReplay<T>(
  disk: Disk,
  source: ArchiveSource,
  directory: string,
  work: (target: Replayed, replay: Replay) => Promise<T>,
): Promise<T> {
  const { chain, skipped } = await importFirstIntact(disk, source, directory);
  const backend = await openLmdbBackend(directory);
  try {
    const replay = new Replay(backend, chain);
    const problem = await replay.to(source.target);
    if (problem !== undefined)
      throw unreachable(
        source.catalog,
        source.target,
        [...skipped, problem].join("; "),
        replay.reached,
      );
    const { reached } = replay;
    const latestRevision = await latestRevisionAt(disk, source, reached);
    const warnings = [
      ...skipped.map((text) => `used an earlier backup, because ${text}`),
      ...(chain.warning === undefined ? [] : [chain.warning]),
      ...absenceWarnings(source.target, reached.revision, latestRevision),
    ];
    const result = await work({ ...reached, warnings }, replay);
    await backend.commit();
    return result;
  } finally {
    await backend.close();
  }
}

async function importFirstIntact(disk: Disk, source: ArchiveSource, directory: string) {
  const skipped: string[] = [];
  for await (const chain of chainsTo(disk, source)) {
    try {
      await importBase(disk, chain.base, source.identities, directory);
      return { chain, skipped };
    } catch (error) {
      if (!(error instanceof CorruptFile)) throw error;
      skipped.push(error.message);
      disk.removeTree(join(directory, DECRYPTED));
    }
  }
  const advice =
    "no earlier backup and its archive reach the target: set --to to an earlier revision";
  throw new OfflineError([...skipped, advice].join("; "));
}

async function importBase(
  disk: Disk,
  base: ChainBase,
  identities: readonly string[],
  directory: string,
): Promise<void> {
  disk.makeDirectory(directory, DIRECTORY_MODE);
  const copy = join(directory, DECRYPTED);
  const path = await plainSnapshot(disk, base.path, identities, copy);
  await checkHash(disk, path, new AbortController().signal).catch((cause: unknown) => {
    if (!(cause instanceof OfflineError)) throw cause;
    throw new CorruptFile(`${base.path} is corrupt: its hash is wrong`, { cause });
  });
  const file = disk.open(path, "read");
  try {
    const reader = new BoltReader(file);
    const { term, index, revision } = databasePosition(reader);
    if (term !== base.term || index !== base.index || revision !== base.revision)
      throw new OfflineError(`${base.path} has revision ${revision}, not what its name says`);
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
class Replay {
  readonly #backend: Backend;
  readonly #chain: Chain;
  readonly #replayer: EntryReplayer;
  #at: Applied;
  #committed: Promise<unknown> = Promise.resolve();

  constructor(backend: Backend, chain: Chain) {
    backend.limitBuffer(BUFFER_BYTES_MAX);
    this.#backend = backend;
    this.#chain = chain;
    this.#replayer = new EntryReplayer(backend);
    this.#at = chain.start;
  }

  get store() {
    return this.#replayer.store;
  }

  get reached(): Omit<Replayed, "warnings"> {
    const { index, term, revision, fingerprint, unixMs } = this.#at;
    const { path: backup, timeline } = this.#chain.base;
    const entries = index - this.#chain.base.index;
    return { index, term, revision, fingerprint, unixMs, backup, timeline, entries };
  }

  /** Returns why the target was not reached, if it was not. */
  async to(target: Target, take?: (event: StoredEvent) => void): Promise<string | undefined> {
    const untilMs = target.kind === "time" ? target.unixMs : Number.POSITIVE_INFINITY;
    const revision = target.kind === "revision" ? target.revision : Number.POSITIVE_INFINITY;
    while (this.#at.revision < revision) {
      const part = await this.#chain.reader.next(this.#at, untilMs);
      if (part.kind === "later") break;
      if (part.kind !== "entries")
        return part.kind === "end" && target.kind === "latest" ? undefined : part.reason;
      const problem = await this.#apply(part, revision, take);
      if (problem !== undefined) return problem;
    }
    return undefined;
  }

  async #apply(
    part: Extract<ChainPart, { kind: "entries" }>,
    untilRevision: number,
    take: ((event: StoredEvent) => void) | undefined,
  ): Promise<string | undefined> {
    const { store } = this;
    const { file, entries, marks } = part;
    let next = 0;
    for (const entry of entries) {
      const events = this.#replayer.apply(asApplied(entry, part));
      if (events.length === 0 && isRecordedRevision(entry))
        return `${file.path} does not fit the keys of its backup after revision ${store.currentRevision}`;
      if (take !== undefined) for (const event of events) take(event);
      const revision = store.currentRevision;
      const mark = marks[next];
      if (mark?.index === entry.index && marks[next++]?.revision !== revision)
        return `${file.path} has revision ${mark.revision} where its replay gives ${revision}`;
      if (store.isCompacting) await this.#compact();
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
