// SPDX-License-Identifier: Apache-2.0

import { basename } from "node:path";
import { type Disk, DiskError } from "../../base/contracts/disk.ts";
import {
  decodeSegment,
  fingerprintOf,
  hasNext,
  type Position,
  type SegmentBody,
  SegmentError,
  type TimeMark,
} from "../../core/archive/index.ts";
import type { Entry } from "../../core/raft/index.ts";
import { ENCRYPTED_SUFFIX, type SegmentFile } from "../../member/index.ts";
import { createSha256 } from "../../platform/sha256.ts";
import { OfflineError } from "../errors.ts";
import type { Catalog, ChainBase } from "./catalog.ts";
import { plainBytes } from "./decryption.ts";

/** The last entry that was applied. */
export interface Applied extends Position {
  readonly term: number;
  /** 0 if unknown. */
  readonly fingerprint: number;
  readonly unixMs: number;
}

export type ChainPart =
  | {
      readonly kind: "entries";
      readonly file: SegmentFile;
      readonly entries: readonly Entry[];
      readonly marks: readonly TimeMark[];
    }
  /** The next entry is later than the time. */
  | { readonly kind: "later" }
  | { readonly kind: "end" | "broken"; readonly reason: string };

/** Finds the entries that continue a backup, in the segments of whichever member has them. */
export class ChainReader {
  readonly #disk: Disk;
  readonly #identities: readonly string[];
  readonly #base: ChainBase;
  readonly #all: Catalog["segments"];
  readonly #own: Catalog["segments"];

  constructor(disk: Disk, { segments }: Catalog, base: ChainBase, identities: readonly string[]) {
    this.#disk = disk;
    this.#identities = identities;
    this.#base = base;
    this.#all = segments;
    const { clusterId, supersededMs = Number.POSITIVE_INFINITY } = base;
    this.#own = segments.filter(
      (each) => each.clusterId === clusterId && each.unixMs <= supersededMs,
    );
  }

  /** What the segments say about the backup's last entry; `appliedMs` if one of them has it. */
  async start(): Promise<Applied & { readonly appliedMs: number | undefined }> {
    const start = { ...this.#base, fingerprint: 0 };
    const { index, path } = start;
    let found: { file: SegmentFile; fingerprint: number; appliedMs: number | undefined }[] = [];
    for (const file of this.#own) {
      if (file.firstIndex > index + 1 || file.lastIndex < index) continue;
      const body = await this.#read(file, start);
      if (typeof body === "string") continue;
      const mark = body.marks.find((each) => each.index >= index);
      const appliedMs = file.firstIndex <= index ? (mark ?? file).unixMs : undefined;
      found.push({ file, fingerprint: fingerprintIn(body, file, index), appliedMs });
    }
    const histories = (): number[] => [...new Set(found.flatMap((each) => each.fingerprint || []))];
    // An earlier history had ended before the backup was saved.
    const later = found.filter(({ file }) => file.unixMs >= start.unixMs);
    if (histories().length > 1 && later.length > 0) found = later;
    const [fingerprint = 0, other] = histories();
    if (other !== undefined) {
      throw new OfflineError(
        `${path} is continued by two histories with the same cluster ID; move the segments of the ` +
          `wrong one away: ${found.map(({ file }) => file.path).join(", ")}`,
      );
    }
    const times = found.flatMap(({ appliedMs }) => appliedMs ?? []);
    return { ...start, fingerprint, appliedMs: times.length > 0 ? Math.min(...times) : undefined };
  }

  /** The next entries that some member had applied by `untilMs`. */
  async next(at: Applied, untilMs: number): Promise<ChainPart> {
    let problem: string | undefined;
    let isLater = false;
    const following = this.#own.filter((file) => hasNext(at.index, file));
    for (const file of following.sort((a, b) => b.lastIndex - a.lastIndex)) {
      const body = await this.#read(file, at);
      if (typeof body === "string") {
        problem ??= body;
        continue;
      }
      const marks = body.marks.filter(({ index }) => index > at.index);
      const lastIndex = lastIndexBy(untilMs, marks, file) ?? at.index;
      const entries = body.entries.filter(({ index }) => index > at.index && index <= lastIndex);
      if (entries.length > 0) return { kind: "entries", file, entries, marks };
      isLater = true;
    }
    if (isLater) return { kind: "later" };
    if (problem !== undefined) return { kind: "broken", reason: problem };
    return this.lacking(at);
  }

  /** Why no segment of the cluster has the entry after this one. */
  lacking(at: Pick<Applied, "index" | "unixMs">): { kind: "end" | "broken"; reason: string } {
    const isAhead = ({ lastIndex, unixMs }: SegmentFile): boolean =>
      lastIndex > at.index && unixMs >= at.unixMs;
    const resumed = this.#own.find((each) => isAhead(each) && each.firstIndex > at.index + 1);
    const foreign = this.#all.find(
      (each) => each.clusterId !== this.#base.clusterId && hasNext(at.index, each),
    );
    const other = foreign === undefined ? "" : ` (${foreign.path} is of another cluster)`;
    if (resumed === undefined)
      return { kind: "end", reason: `the archive ends at entry ${at.index}${other}` };
    const gap = `entries ${at.index + 1} to ${resumed.firstIndex - 1}`;
    return { kind: "broken", reason: `the archive has a gap: it lacks ${gap}${other}` };
  }

  /** The contents of a segment, or why it cannot continue this position. */
  async #read(file: SegmentFile, at: Applied): Promise<SegmentBody | string> {
    const { path } = file;
    try {
      const chunks: Uint8Array[] = [];
      for await (const chunk of plainBytes(this.#disk, path, this.#identities)) chunks.push(chunk);
      const name = basename(path, ENCRYPTED_SUFFIX);
      const body = decodeSegment(name, Buffer.concat(chunks), createSha256);
      return isOfHistory(body, file, at)
        ? body
        : `${path} is of another history of this cluster ID`;
    } catch (error) {
      if (error instanceof SegmentError) return `${path} is corrupt: ${error.message}`;
      if (error instanceof OfflineError || error instanceof DiskError) return error.message;
      throw error;
    }
  }
}

/** Stops at the first later mark, so that a clock that was set back lets no later entry in. */
function lastIndexBy(untilMs: number, marks: readonly TimeMark[], file: SegmentFile) {
  const late = marks.findIndex(({ unixMs }) => unixMs > untilMs);
  if (late >= 0) return marks[late - 1]?.index;
  return file.unixMs <= untilMs ? file.lastIndex : marks.at(-1)?.index;
}

function fingerprintIn({ entries, previous }: SegmentBody, file: SegmentFile, index: number) {
  const entry = entries[index - file.firstIndex];
  return entry === undefined ? previous : fingerprintOf(entry);
}

function isOfHistory(body: SegmentBody, file: SegmentFile, at: Applied): boolean {
  const term = body.entries[at.index - file.firstIndex]?.term ?? at.term;
  const fingerprint = fingerprintIn(body, file, at.index) || at.fingerprint;
  // An entry adds at most one revision.
  const isReachable = ({ index, revision }: TimeMark): boolean => {
    const [entries, revisions] = [index - at.index, revision - at.revision];
    return revisions >= Math.min(entries, 0) && revisions <= Math.max(entries, 0);
  };
  const isSameEntry = term === at.term && fingerprint === (at.fingerprint || fingerprint);
  return isSameEntry && body.marks.every(isReachable);
}
