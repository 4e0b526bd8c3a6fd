// SPDX-License-Identifier: Apache-2.0

import type { Reporter } from "../../base/contracts/reporter.ts";
import type { KeyRange } from "../../base/key-range.ts";
import { OperatingError } from "../../base/operating-error.ts";
import type { ChainBase } from "../read/catalog.ts";
import type { ArchiveSource } from "../read/choose-timeline.ts";
import type { KeyEvent } from "../read/key-event.ts";
import { pointText, type Target, targetText } from "../read/target.ts";
import type { ArchiveReader } from "./archive.ts";
import { covers, isAfter, type ListedArchive, otherTimelines, sourceOf } from "./archive-choice.ts";
import { eachPair } from "./key-source.ts";
import { type KeyVersion, versionOf } from "./versions.ts";

const LATEST = { kind: "latest" } as const;

export interface PeriodQuery {
  readonly range: KeyRange;
  /** Undefined for the start of the history. */
  readonly since: Target | undefined;
  readonly until: Target;
  readonly content: "keys" | "values" | "both";
  /** The keys whose values are not wanted. */
  readonly skipped?: RegExp;
}

/** Lists the changes in an archive. After a gap, it continues with the next backup. */
export class ArchivedVersions {
  /** The revision after which changes are listed, once the iteration has begun. */
  firstRevision = 0;
  readonly #archive: ArchiveReader;
  readonly #query: PeriodQuery;
  readonly #source: ArchiveSource;
  /** The oldest first. */
  readonly #bases: readonly ChainBase[];
  readonly #reporter: Reporter;

  constructor(
    archive: ArchiveReader,
    listed: ListedArchive,
    query: PeriodQuery,
    reporter: Reporter,
  ) {
    const { since, until } = query;
    const ofStart = since && sourceOf(listed, since, "--since");
    // No timeline fits a start before the first backup.
    this.#source = ofStart?.catalog.timeline ? ofStart : sourceOf(listed, until, "--since");
    this.#bases = this.#source.catalog.bases.toSorted((a, b) => a.revision - b.revision);
    this.#archive = archive;
    this.#query = query;
    this.#reporter = reporter;
  }

  /** For a single key, its state at the start comes first. */
  async *[Symbol.asyncIterator](): AsyncGenerator<KeyVersion> {
    let last: KeyVersion | undefined;
    for await (const _ of this.#chains()) {
      if (this.#query.range.rangeEnd === undefined) {
        const state = await this.#changedState(last);
        if (state !== undefined) yield state;
        last = state ?? last;
      }
      for await (const events of this.#changes()) {
        const versions = events.map((event) => versionOf(event));
        yield* versions;
        last = versions.at(-1);
      }
    }
  }

  /** In batches of whole revisions. */
  async *events(): AsyncGenerator<readonly KeyEvent[]> {
    for await (const _ of this.#chains()) yield* this.#changes();
  }

  /** Opens the archive at the start of the period, and again after each obstacle. */
  async *#chains(): AsyncGenerator<void> {
    const [archive, { catalog }] = [this.#archive, this.#source];
    let reached = 0;
    for (let start: Target | undefined = this.#start(); start !== undefined; start = this.#next()) {
      // An earlier backup would lead to the same obstacle again.
      const bases = catalog.bases.filter(({ revision }) => revision > reached);
      const source = { ...this.#source, catalog: { ...catalog, bases }, target: start };
      for (const text of (await archive.open(source)).notices) this.#reporter.note(text);
      this.firstRevision ||= archive.revision;
      yield;
      if (archive.obstacle === undefined) return;
      reached = archive.revision;
    }
  }

  /** If the recording member was absent at `until`, this includes each change that may precede that time. */
  async *#changes() {
    const [archive, { range, until, content, skipped }] = [this.#archive, this.#query];
    yield* archive.changes(range, until, content, skipped);
    if (archive.obstacle !== undefined) return;
    const revision = await archive.latestRevisionAt(until);
    if (revision > archive.revision)
      yield* archive.changes(range, { kind: "revision", revision }, content, skipped);
  }

  #start(): Target {
    const { since, until } = this.#query;
    const { catalog } = this.#source;
    if (since !== undefined && this.#bases.some((base) => covers(base, since))) return since;
    const first = this.#bases.find((base) => since === undefined || isAfter(base, since));
    if (first === undefined) return this.#afterEnd(since);
    if (isAfter(first, until)) {
      const text = `${catalog.location} lacks that period; its next backup has ${pointText(first)}`;
      throw new OperatingError(text);
    }
    // Revision 1 is the empty store. Only another timeline can have earlier changes.
    const hasAllWrites = first.revision === 1 && catalog.timelines.length === 1;
    if (since !== undefined && !hasAllWrites)
      this.#reporter.reportIncomplete(
        `the archive lacks ${targetText(since)}, so the list begins after ${pointText(first)}`,
      );
    return { kind: "revision", revision: first.revision };
  }

  /** For a period that begins after the archive, or in a gap that no backup follows. */
  #afterEnd(since: Target | undefined): Target {
    if (since !== undefined && this.#query.until.kind === "latest")
      this.#reporter.reportIncomplete(
        `the archive ends before ${targetText(since)}; omit --from to read the cluster`,
      );
    return LATEST;
  }

  /** The backup after an obstacle; undefined if there is none in the period. */
  #next(): Target | undefined {
    const { revision, obstacle } = this.#archive;
    const next = this.#bases.find((base) => base.revision > revision);
    if (next === undefined) {
      this.#reportEnd();
      return undefined;
    }
    const unknown = `revisions ${revision + 1} to ${next.revision}`;
    this.#reporter.reportIncomplete(`the changes in ${unknown} are unknown: ${obstacle?.reason}`);
    return isAfter(next, this.#query.until)
      ? undefined
      : { kind: "revision", revision: next.revision };
  }

  /** The timeline ends before the period does. Another one may have the rest. */
  #reportEnd(): void {
    const [archive, { until }, { catalog }] = [this.#archive, this.#query, this.#source];
    const { kind, reason } = archive.obstacle ?? {};
    const own = catalog.timelines.find(({ timeline }) => timeline === catalog.timeline);
    const isContinued = catalog.timelines.some(
      ({ firstMs }) => firstMs > (own?.lastMs ?? Infinity),
    );
    const others = isContinued ? otherTimelines({ ...this.#source, target: LATEST }) : [];
    if (kind !== "end")
      this.#reporter.reportIncomplete(
        `later changes are unknown: ${reason}; add the segments of another member`,
      );
    else if (until.kind !== "latest" || others.length > 0)
      this.#reporter.reportIncomplete(
        [`the list ends with the archive, at ${pointText(archive)}`, ...others].join("; "),
      );
  }

  /** The key's state at a backup, unless it is the last version that was listed. */
  async #changedState(last: KeyVersion | undefined): Promise<KeyVersion | undefined> {
    const { range } = this.#query;
    for await (const kv of eachPair(this.#archive, range))
      return kv.modRevision === last?.revision ? undefined : versionOf({ kv, isDeleted: false });
    if (last !== undefined && last.version !== 0)
      this.#reporter.reportIncomplete("the key was deleted in those revisions");
    return undefined;
  }
}
