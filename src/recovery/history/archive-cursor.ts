// SPDX-License-Identifier: Apache-2.0

import { KeyValue } from "../../api/gen/mvccpb.ts";
import { binaryString } from "../../base/binary-string.ts";
import { compareBytes, copyBytes, EMPTY_BYTES, equalBytes } from "../../base/bytes.ts";
import type { Disk } from "../../base/contracts/disk.ts";
import { invariant } from "../../base/invariant.ts";
import { isEditable } from "../../kubernetes/object-key.ts";
import type { ReportProgress } from "../../member/conversion/progress.ts";
import { latestRevisionAt } from "../read/absence.ts";
import type { ArchiveSource } from "../read/choose-timeline.ts";
import type { KeyEvent } from "../read/key-event.ts";
import { openReplay, type Replay, type Replayed, type TakeEvent } from "../read/replay-archive.ts";
import type { Target } from "../read/target.ts";

const PAGE = { rows: 10_000, pairs: 2000, bytes: 2 << 20 };
const NO_END = Uint8Array.of(0);

export interface Span {
  readonly key: Uint8Array;
  /** Undefined for no end. */
  readonly end: Uint8Array | undefined;
}

export interface StepQuery extends Span {
  readonly until: Target;
  /**
   * `previous`: no values, except in `KeyEvent.previous` of each key's first change, and of each change of a
   * Kubernetes object. `both`: the value and the previous pair of each change.
   */
  readonly content: "keys" | "values" | "previous" | "both";
  /** The keys whose values are not wanted, as binary strings. */
  readonly skipped?: RegExp | undefined;
}

/** A position in an archive: the keys there, and the changes that follow. */
export class ArchiveCursor {
  readonly #disk: Disk;
  readonly #report: ReportProgress;
  #opened:
    | { readonly replay: Replay; readonly source: ArchiveSource; readonly directory: string }
    | undefined;
  /** The keys whose previous pair has been returned. */
  readonly #seen = new Set<string>();

  constructor(disk: Disk, report: ReportProgress) {
    this.#disk = disk;
    this.#report = report;
  }

  /** Moves to the source's target. The directory is replaced with its store. */
  async open(source: ArchiveSource, directory: string): Promise<Replayed> {
    await this.close();
    this.#disk.removeTree(directory);
    const { replay, target } = await openReplay(this.#disk, source, directory, this.#report, {
      isTemporary: true,
    });
    this.#opened = { replay, source, directory };
    return target;
  }

  async close(): Promise<void> {
    const opened = this.#opened;
    this.#opened = undefined;
    this.#seen.clear();
    await opened?.replay.close({ commits: false });
  }

  /** The first pairs of a span; none at its end. */
  async pairs({ key, end }: Span, keysOnly: boolean): Promise<KeyValue[]> {
    const { store, reached } = await this.#atReached();
    const options = { revision: reached.revision, keysOnly, holds: false };
    const reader = store.reader(key, end ?? NO_END, options);
    invariant(typeof reader === "object", "a replay has the revision that it has reached");
    while (!reader.done) {
      const kvs = reader.read(PAGE);
      invariant(kvs !== "compacted", "nothing compacts between two steps of a replay");
      if (kvs.length > 0) return kvs.map(({ bytes }) => pairOf(bytes));
    }
    return [];
  }

  async lastPut(): Promise<KeyValue | undefined> {
    const event = (await this.#atReached()).lastPut;
    return event && pairOf(event.kv);
  }

  /** Moves on by at most one segment, and returns its changes in the span. */
  async step({ key: from, end, until, content: wanted, skipped }: StepQuery) {
    const { replay } = this.#open;
    const events: KeyEvent[] = [];
    const take: TakeEvent = ({ key, kind, kv: bytes, main, replaced }, { unixMs, earliestMs }) => {
      if (compareBytes(key, from) < 0 || (end && compareBytes(key, end) >= 0)) return;
      const content = skipped?.test(binaryString(key)) ? "keys" : wanted;
      const kv = content === "values" || content === "both" ? pairOf(bytes) : withoutValue(bytes);
      const isWanted = content === "both" || (content === "previous" && this.#needsPrevious(key));
      let previous = isWanted && replaced ? pairOf(replaced) : undefined;
      // As in a watch, it is the pair from before the transaction.
      if (previous?.modRevision === main)
        previous = events.findLast((each) => equalBytes(each.kv.key, key))?.previous;
      const isLate = earliestMs !== undefined;
      events.push({ kv, previous, isDeleted: kind === "delete", timeMs: unixMs, isLate });
    };
    const outcome = await replay.step(until, take);
    // The changes of a segment that has failed its check may be wrong.
    return { outcome, events: outcome === "more" ? events : [], reached: replay.reached };
  }

  /** The highest revision that the cluster can have had at a time, which the cursor has reached. */
  latestRevisionAt(target: Target): Promise<number> {
    const { replay, source } = this.#open;
    return latestRevisionAt(this.#disk, { ...source, target }, replay.reached);
  }

  /** A segment that has failed its check may be applied in part, and the store has no earlier revision. */
  async #atReached(): Promise<Replay> {
    const { replay, source, directory } = this.#open;
    const { revision } = replay.reached;
    if (replay.store.currentRevision !== revision)
      await this.open({ ...source, target: { kind: "revision", revision } }, directory);
    return this.#open.replay;
  }

  #needsPrevious(key: Uint8Array): boolean {
    const [name, { size }] = [binaryString(key), this.#seen];
    return this.#seen.add(name).size > size || isEditable(name);
  }

  get #open() {
    invariant(this.#opened !== undefined, "the archive is open");
    return this.#opened;
  }
}

/** A message to another thread would copy the whole buffer behind a view. */
function pairOf(bytes: Uint8Array): KeyValue {
  return KeyValue.decode(copyBytes(bytes));
}

function withoutValue(bytes: Uint8Array): KeyValue {
  const kv = KeyValue.decode(bytes);
  return { ...kv, key: copyBytes(kv.key), value: EMPTY_BYTES };
}
