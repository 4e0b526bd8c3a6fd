// SPDX-License-Identifier: Apache-2.0

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { KeyValue } from "../../api/gen/mvccpb.ts";
import { errorText } from "../../base/error-text.ts";
import { behind, type KeyRange, spanOf } from "../../base/key-range.ts";
import { OperatingError } from "../../base/operating-error.ts";
import type { Call } from "../../cli/command.ts";
import { badArguments } from "../../cli/failures/exit-code.ts";
import { longWork } from "../../cli/util/long-work.ts";
import { type CallArchive, withArchiveThread } from "../../offline/build/build-in-worker.ts";
import type { StepQuery } from "../read/archive-cursor.ts";
import type { ArchiveSource } from "../read/choose-timeline.ts";
import type { KeyEvent } from "../read/key-event.ts";
import type { Obstacle, Replayed } from "../read/replay-archive.ts";
import { absenceWarnings, type Target } from "../read/target.ts";
import type { KeySource } from "./key-source.ts";

/** Runs work with a reader of archives. Its store is decrypted, and is deleted also after a signal. */
export function withArchive<T>(call: Call, work: (archive: Archive) => Promise<T>): Promise<T> {
  return longWork(call, { isOfEtcd: false }, async (hooks, clearProgress) => {
    const directory = temporaryDirectory();
    const remove = (): void => rmSync(directory, { recursive: true, force: true, maxRetries: 3 });
    // A command exits without unwinding when the reader of its output is gone.
    process.once("exit", remove);
    try {
      return await withArchiveThread(hooks, (cursor) =>
        work(new Archive(cursor, join(directory, "store"), clearProgress)).finally(() =>
          // The store is of no further use, so only the work's own error matters.
          cursor("close").catch(() => {}),
        ),
      );
    } finally {
      process.off("exit", remove);
      remove();
    }
  });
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
export class Archive implements KeySource {
  /** The revision that has been reached, and its time. */
  revision = 0;
  unixMs = 0;
  /** Why the last call of `changes` has ended before its target, if it has. */
  obstacle: Obstacle | undefined;
  readonly #cursor: CallArchive;
  readonly #directory: string;
  readonly #clearProgress: () => void;

  constructor(cursor: CallArchive, directory: string, clearProgress: () => void) {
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

  /** Moves on to a target, or to an `obstacle`. */
  async *changes(range: KeyRange, until: Target, content: StepQuery["content"]) {
    const query = { ...spanOf(range), until, content };
    for (;;) {
      const { outcome, events, reached } = await this.#cursor("step", query);
      ({ revision: this.revision, unixMs: this.unixMs } = reached);
      if (outcome !== "more" || (events.length > 0 && content !== "previous"))
        this.#clearProgress();
      if (events.length > 0) yield events satisfies KeyEvent[];
      if (outcome === "more") continue;
      this.obstacle = outcome === "reached" ? undefined : outcome;
      return;
    }
  }

  /** What is uncertain about the revision that `changes` has reached for a time. */
  async warningsAt(target: Target, flag: string): Promise<string[]> {
    const latest = await this.#cursor("latestRevisionAt", target);
    return absenceWarnings(target, this.revision, latest, flag);
  }

  async *pieces(range: KeyRange, namesOnly = false): AsyncGenerator<readonly KeyValue[]> {
    for (let span = spanOf(range); ; ) {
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
    throw badArguments("--history cannot be combined with --from; use --snapshot with a backup");
  }
}
