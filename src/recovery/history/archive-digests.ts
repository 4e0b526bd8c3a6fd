// SPDX-License-Identifier: Apache-2.0
//
// Reads the writes of an archive from the change digests of its segments, for as long as these form one chain.
// It reports no obstacle: wherever it stops, a replay goes on, and finds the cause.
//
//   segments   41-50  51-60  61-70       71-80  81-90
//   digests    yes    yes    none        yes    yes
//   backups    40                   72
//   read by    digests       a replay      digests

import { basename } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { Event_EventType } from "../../api/gen/mvccpb.ts";
import { binaryString } from "../../base/binary-string.ts";
import { EMPTY_BYTES } from "../../base/bytes.ts";
import { DiskError } from "../../base/contracts/disk.ts";
import { OperatingError } from "../../base/operating-error.ts";
import {
  decodeSegmentHead,
  isRecordedTerm,
  SegmentError,
  type TimeMark,
} from "../../core/archive/index.ts";
import type { WorkHooks } from "../../member/conversion/work-thread.ts";
import { NodeDisk } from "../../platform/node-disk.ts";
import { createSha256 } from "../../platform/sha256.ts";
import {
  type ChangeDigest,
  decodeChangeDigest,
  ENCRYPTED_SUFFIX,
  type Note,
  type SegmentFile,
} from "../files/index.ts";
import type { ChainBase } from "../read/catalog.ts";
import type { ArchiveSource } from "../read/choose-timeline.ts";
import { plainBytes } from "../read/decryption.ts";
import type { KeyEvent } from "../read/key-event.ts";
import type { Target } from "../read/target.ts";
import { covers, isAfter } from "./archive-choice.ts";

/** Most digests end within the first chunk. */
const CHUNK_BYTES = 32 * 1024;
/** The segments that are being read at once, which hides the latency of a bucket. */
const READ_AHEAD = 8;

export interface DigestSink {
  /** Whether it needs the values of this revision, even if the write is routine. */
  needsValues(revision: number): boolean;
  /** @param name the key of a write of the status; empty for a routine key */
  addRoutine(revision: number, timeMs: number, name: string): void;
  /** Receives the events of one revision, with their previous pairs. */
  add(events: readonly KeyEvent[]): void;
}

/** The revisions after `first` and up to `revision` have been read. */
export interface Digested {
  first: number;
  revision: number;
  /** As in the last digest that has a revision. */
  lastHash: Uint8Array;
  /** Whether the archive has nothing after them. */
  isAtEnd: boolean;
}

type Head = ChangeDigest & { readonly previous: number; readonly marks: readonly TimeMark[] };

export class ArchiveDigests {
  readonly #source: Omit<ArchiveSource, "target">;
  /** The oldest first; none unless `etcdx backup` has made them. */
  readonly #bases: readonly ChainBase[];
  readonly #hooks: WorkHooks;
  readonly #disk = new NodeDisk();

  constructor(source: Omit<ArchiveSource, "target">, hooks: WorkHooks) {
    const { bases, branch } = source.catalog;
    this.#source = source;
    this.#bases = bases
      .filter(({ term }) => isRecordedTerm(term) && branch === undefined)
      .sort((a, b) => a.revision - b.revision);
    this.#hooks = hooks;
  }

  /**
   * Sends the writes after a point to the sink. Undefined if no digest has that point.
   * @param since undefined for the first backup
   */
  async read(since: Target | undefined, sink: DigestSink): Promise<Digested | undefined> {
    const base = since ? this.#bases.findLast((each) => covers(each, since)) : this.#bases[0];
    if (base === undefined) return undefined;
    const start = since ?? { kind: "revision", revision: base.revision };
    const all = this.#after(base);
    const before = all.findLastIndex((file) => file.revision > 0 && !isAfter(file, start));
    const files = all.slice(Math.max(before, 0));
    // No segment precedes the first one, so only the backup shows whether one is missing.
    if (before < 0 && (files[0]?.firstIndex ?? 0) > base.index + 1) return undefined;
    const first = start.kind === "revision" ? start.revision : base.revision;
    const read: Digested = { first, revision: first, lastHash: EMPTY_BYTES, isAtEnd: false };
    const sinceMs = start.kind === "time" ? start.unixMs : 0;
    let count = 0;
    for await (const [file, head] of this.#chain(files)) {
      const isNeeded = (note: Note) => isRoutine(note) && sink.needsValues(note.revision);
      if (head.notes.some(isNeeded)) break;
      send(head, file, sinceMs, read, sink);
      count++;
      this.#hooks.report(
        read.revision - read.first,
        base.window.revision - read.first,
        "revisions",
      );
    }
    read.isAtEnd = count > 0 && count === files.length && this.#endsWith(read, files.at(-1));
    return read.isAtEnd || read.revision > read.first ? read : undefined;
  }

  /** The first backup after a point that a digest follows. Each replay costs the import of a backup. */
  async nextStart(since: Target | undefined): Promise<Target | undefined> {
    for (const base of this.#bases.filter((each, at) => (since ? isAfter(each, since) : at > 0))) {
      const [file] = this.#after(base);
      if (file && (await this.#head(file))) return { kind: "revision", revision: base.revision };
    }
    return undefined;
  }

  #after({ timeline, index }: ChainBase): SegmentFile[] {
    const { segments } = this.#source.catalog;
    return segments.filter((file) => file.timeline === timeline && file.lastIndex > index);
  }

  #endsWith({ revision }: Digested, last: SegmentFile | undefined): boolean {
    const { bases, timelines } = this.#source.catalog;
    return (
      bases.every((base) => base.revision <= revision) &&
      timelines.every(({ firstMs }) => firstMs <= (last?.unixMs ?? 0))
    );
  }

  /** Ends before a missing digest, a gap, or segments that overlap. */
  async *#chain(files: readonly SegmentFile[]): AsyncGenerator<[SegmentFile, Head]> {
    const heads: Promise<Head | undefined>[] = [];
    for (const [at, file] of files.entries()) {
      for (const ahead of files.slice(at + heads.length, at + READ_AHEAD)) {
        const head = this.#head(ahead);
        // A failure is reported when its turn comes.
        head.catch(() => {});
        heads.push(head);
      }
      const [head, before, next] = [await heads.shift(), files[at - 1], files[at + 1]];
      if (head === undefined || (next && next.firstIndex <= file.lastIndex)) return;
      const isLinked =
        before?.lastIndex === file.firstIndex - 1 && before.fingerprint === head.previous;
      if (before && !isLinked) return;
      yield [file, head];
      await nextTurn();
      this.#hooks.signal.throwIfAborted();
    }
  }

  async #head({ path }: SegmentFile): Promise<Head | undefined> {
    const [name, chunks] = [basename(path, ENCRYPTED_SUFFIX), [] as Uint8Array[]];
    let [size, tried] = [0, 0];
    const decode = () => decodeSegmentHead(name, Buffer.concat(chunks), createSha256);
    let head: ReturnType<typeof decode> = "short";
    try {
      for await (const chunk of plainBytes(
        this.#disk,
        path,
        this.#source.identities,
        CHUNK_BYTES,
      )) {
        chunks.push(chunk);
        size += chunk.length;
        // Each attempt begins anew, so they must become rarer.
        if (size < 2 * tried) continue;
        [head, tried] = [decode(), size];
        if (head !== "short") break;
      }
      if (head === "short") head = decode();
      return typeof head === "object"
        ? { ...head, ...decodeChangeDigest(head.changeDigest) }
        : undefined;
    } catch (error) {
      if ([SegmentError, OperatingError, DiskError].some((kind) => error instanceof kind))
        return undefined;
      throw error;
    }
  }
}

function isRoutine({ events: [event, other] }: Note): boolean {
  return other === undefined && event?.type !== Event_EventType.DELETE && !event?.kv?.version;
}

/** A revision has the time of the first mark that includes it, as in a replay. */
function send(
  head: Head,
  file: SegmentFile,
  sinceMs: number,
  read: Digested,
  sink: DigestSink,
): void {
  let next = 0;
  for (const note of head.notes) {
    const { revision, events } = note;
    while ((head.marks[next]?.revision ?? revision) < revision) next++;
    if (revision <= read.revision) continue;
    const timeMs = (head.marks[next] ?? file).unixMs;
    if (read.first === read.revision && timeMs <= sinceMs) read.first = revision;
    else if (isRoutine(note))
      sink.addRoutine(revision, timeMs, binaryString(events[0]?.kv?.key ?? EMPTY_BYTES));
    else sink.add(keyEvents(events, timeMs));
    read.revision = revision;
  }
  if (head.lastHash.length > 0) read.lastHash = head.lastHash;
}

function keyEvents(events: Note["events"], timeMs: number): KeyEvent[] {
  return events.flatMap(({ type, kv, prevKv: previous }) =>
    kv ? { kv, previous, isDeleted: type === Event_EventType.DELETE, timeMs } : [],
  );
}
