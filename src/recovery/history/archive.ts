// SPDX-License-Identifier: Apache-2.0

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { KeyValue } from "../../api/gen/mvccpb.ts";
import { binaryString } from "../../base/binary-string.ts";
import { errorText } from "../../base/error-text.ts";
import { behind, type KeyRange, spanOf } from "../../base/key-range.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { threadUrl } from "../../base/thread-url.ts";
import { resultOf, type WorkHooks, withWorkThread } from "../../member/conversion/work-thread.ts";
import type { ArgumentsOf, ResultOf } from "../../platform/call-channel.ts";
import type { ArchiveSource } from "../read/choose-timeline.ts";
import type { KeyEvent } from "../read/key-event.ts";
import type { Obstacle, Replayed } from "../read/replay-archive.ts";
import { absenceText, type Target } from "../read/target.ts";
import type { ArchiveCursor, StepQuery } from "./archive-cursor.ts";
import { ArchiveDigests } from "./archive-digests.ts";
import type { ArchiveCalls } from "./archive-thread.ts";
import type { KeySource } from "./key-source.ts";

/** Calls a method of the `ArchiveCursor` in the other thread. */
type CallArchive = <Name extends keyof ArchiveCursor>(
  method: Name,
  ...args: ArgumentsOf<ArchiveCursor[Name]>
) => Promise<ResultOf<ArchiveCursor[Name]>>;

/** Runs work with a reader of archives. */
export type WithArchive = <T>(work: (archive: ArchiveReader) => Promise<T>) => Promise<T>;

/** The keys for which a time must be exact. */
export interface WantedKeys {
  readonly range: KeyRange;
  readonly selection?: { has(name: string): boolean };
}

/**
 * Runs work with a reader of archives. Its store is decrypted, and is deleted afterwards.
 * @param clearProgress called before results are returned, which the caller may print
 */
export async function readArchive<T>(
  hooks: WorkHooks,
  clearProgress: () => void,
  work: (archive: ArchiveReader) => Promise<T>,
): Promise<T> {
  const directory = temporaryDirectory();
  const remove = (): void => rmSync(directory, { recursive: true, force: true, maxRetries: 3 });
  // A command exits without unwinding when the reader of its output is gone.
  process.once("exit", remove);
  const entry = { url: threadUrl("archive-thread", import.meta.url), name: "archive reader" };
  try {
    return await withWorkThread<ArchiveCalls, T>(entry, hooks, (thread) => {
      const cursor: CallArchive = async (method, ...args) =>
        resultOf(await thread.call("callCursor", method, args)) as never;
      return work(
        new ArchiveReader(cursor, join(directory, "store"), hooks, clearProgress),
      ).finally(() =>
        // The store is of no further use, so only the work's own error matters.
        cursor("close").catch(() => {}),
      );
    });
  } finally {
    process.off("exit", remove);
    remove();
  }
}

function temporaryDirectory(): string {
  try {
    return mkdtempSync(join(tmpdir(), "etcdx-archive-"));
  } catch (cause) {
    const text = `an archive is replayed in a temporary directory: ${errorText(cause)}; set TMPDIR`;
    throw new OperatingError(text, { cause });
  }
}

/** A position in an archive: the keys of that revision, and the changes that follow. */
export class ArchiveReader implements KeySource {
  /** The revision that has been reached, and its time. */
  revision = 0;
  unixMs = 0;
  /** Why the last call of `changes` has ended before its target, if it has. */
  obstacle: Obstacle | undefined;
  readonly #cursor: CallArchive;
  readonly #directory: string;
  readonly #hooks: WorkHooks;
  readonly #clearProgress: () => void;

  constructor(cursor: CallArchive, directory: string, hooks: WorkHooks, clearProgress: () => void) {
    this.#hooks = hooks;
    this.#cursor = cursor;
    this.#directory = directory;
    this.#clearProgress = clearProgress;
  }

  /** Replays the archive to the source's target. */
  async open(source: ArchiveSource): Promise<Replayed> {
    const opening = this.#cursor("open", source, this.#directory);
    const target = await opening.finally(this.#clearProgress);
    ({ revision: this.revision, unixMs: this.unixMs } = target);
    return target;
  }

  /** Reading them does not move this position. */
  digests(source: ArchiveSource): ArchiveDigests {
    return new ArchiveDigests(source, this.#hooks);
  }

  /** Ends a reading at a revision that digests have reached. The keys of that revision are not available. */
  endAt(revision: number): void {
    this.revision = revision;
    this.#clearProgress();
  }

  /** Moves on to a target, or to an `obstacle`. */
  async *changes(range: KeyRange, until: Target, content: StepQuery["content"], skipped?: RegExp) {
    const query = { ...spanOf(range), until, content, skipped };
    for (;;) {
      const { outcome, events, reached } = await this.#cursor("step", query);
      ({ revision: this.revision, unixMs: this.unixMs } = reached);
      if (outcome !== "more" || (events.length > 0 && content !== "previous" && content !== "both"))
        this.#clearProgress();
      if (events.length > 0) yield events satisfies KeyEvent[];
      if (outcome === "more") continue;
      this.obstacle = outcome === "reached" ? undefined : outcome;
      return;
    }
  }

  /**
   * Call this after reaching a time. If the recording member was absent then, this moves over all
   * revisions that the time can mean.
   * @throws {OperatingError} if one of them changes a wanted key
   */
  async requireExact(target: Target, flag: string, { range, selection }: WantedKeys) {
    const lowest = this.revision;
    const revision = await this.latestRevisionAt(target);
    if (revision <= lowest) return;
    const failure = new OperatingError(absenceText(target, lowest, revision, flag));
    for await (const events of this.changes(range, { kind: "revision", revision }, "keys"))
      if (events.some(({ kv }) => selection?.has(binaryString(kv.key)) ?? true)) throw failure;
    if (this.obstacle !== undefined) throw failure;
  }

  /** The highest revision that the cluster can have had at a target, which has been reached. */
  latestRevisionAt(target: Target): Promise<number> {
    return this.#cursor("latestRevisionAt", target);
  }

  async *pieces(range: KeyRange, namesOnly = false): AsyncGenerator<readonly KeyValue[]> {
    for (let span = spanOf(range); ;) {
      const kvs = await this.#cursor("pairs", span, namesOnly);
      const last = kvs.at(-1);
      if (last === undefined) return;
      yield kvs;
      span = { ...span, key: behind(last.key) };
    }
  }

  /** The pair that the last replayed put has written. It may have been deleted since. */
  lastPut(): Promise<KeyValue | undefined> {
    return this.#cursor("lastPut");
  }

  superseded(): never {
    throw new OperatingError(
      "--history cannot be combined with --from; use --snapshot with a backup",
    );
  }
}
