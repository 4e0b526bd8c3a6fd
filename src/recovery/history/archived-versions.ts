// SPDX-License-Identifier: Apache-2.0

import type { KeyRange } from "../../base/key-range.ts";
import { OperatingError } from "../../base/operating-error.ts";
import type { ChainBase } from "../read/catalog.ts";
import type { ArchiveSource } from "../read/choose-timeline.ts";
import { pointText, type Target, targetText } from "../read/target.ts";
import type { Archive } from "./archive.ts";
import { covers, isAfter, type ListedArchive, otherTimelines, sourceOf } from "./archive-choice.ts";
import { eachPair } from "./key-source.ts";
import { type KeyVersion, versionOf } from "./versions.ts";

export interface PeriodQuery {
  readonly range: KeyRange;
  /** Undefined for the start of the history. */
  readonly since: Target | undefined;
  readonly until: Target;
  readonly wantsValues: boolean;
}

/** Lists the changes in an archive. After a gap, it continues with the next backup. */
export class ArchivedVersions {
  /** The revision after which changes are listed, once the iteration has begun. */
  firstRevision = 0;
  readonly #archive: Archive;
  readonly #query: PeriodQuery;
  readonly #source: ArchiveSource;
  /** The oldest first. */
  readonly #bases: readonly ChainBase[];
  readonly #warn: (text: string) => void;

  constructor(
    archive: Archive,
    listed: ListedArchive,
    query: PeriodQuery,
    warn: (text: string) => void,
  ) {
    const { since, until } = query;
    const ofStart = since && sourceOf(listed, since, "--since");
    // No timeline fits a start before the first backup.
    this.#source = ofStart?.catalog.timeline ? ofStart : sourceOf(listed, until, "--since");
    this.#bases = this.#source.catalog.bases.toSorted((a, b) => a.revision - b.revision);
    this.#archive = archive;
    this.#query = query;
    this.#warn = warn;
  }

  /** For a single key, its state at the start comes first. */
  async *[Symbol.asyncIterator](): AsyncGenerator<KeyVersion> {
    const { range, until, wantsValues } = this.#query;
    const archive = this.#archive;
    const { catalog } = this.#source;
    const unreadable: string[] = [];
    let last: KeyVersion | undefined;
    for (let start: Target | undefined = this.#start(); start !== undefined; start = this.#next()) {
      // An earlier backup would lead to the same obstacle again.
      const bases = catalog.bases.filter(({ revision }) => revision > archive.revision);
      const source = { ...this.#source, catalog: { ...catalog, bases }, target: start };
      const { warnings } = await archive.open(source);
      for (const text of warnings) this.#warn(text);
      this.firstRevision ||= archive.revision;
      if (range.rangeEnd === undefined) {
        const state = await this.#changedState(last);
        if (state !== undefined) yield state;
        last = state ?? last;
      }
      for await (const events of archive.changes(range, until, wantsValues ? "values" : "keys")) {
        const versions = events.map((event) => versionOf(event));
        yield* versions;
        last = versions.at(-1);
      }
      if (archive.obstacle === undefined) break;
      if (archive.obstacle.kind === "broken") unreadable.push(archive.obstacle.reason);
    }
    // If the timeline ends before the period does, another one may have the rest.
    const remarks =
      archive.obstacle === undefined
        ? await archive.warningsAt(until, "--until")
        : otherTimelines({ ...this.#source, target: { kind: "latest" } });
    for (const text of remarks) this.#warn(text);
    if (unreadable.length === 0) return;
    const text = `the list is incomplete: ${unreadable.join("; ")}; add the segments of another member, or set --since to a later backup`;
    throw new OperatingError(text);
  }

  #start(): Target {
    const { since, until } = this.#query;
    const { catalog } = this.#source;
    if (since !== undefined && this.#bases.some((base) => covers(base, since))) return since;
    const first = this.#bases.find((base) => since === undefined || isAfter(base, since));
    if (first === undefined) return { kind: "latest" };
    if (isAfter(first, until)) {
      const text = `${catalog.location} lacks that period; its next backup has ${pointText(first)}`;
      throw new OperatingError(text);
    }
    if (since !== undefined)
      this.#warn(
        `the archive lacks ${targetText(since)}, so the list begins after ${pointText(first)}`,
      );
    return { kind: "revision", revision: first.revision };
  }

  /** The backup after an obstacle; undefined if there is none in the period. */
  #next(): Target | undefined {
    const { revision, obstacle } = this.#archive;
    const next = this.#bases.find((base) => base.revision > revision);
    if (next === undefined) {
      if (obstacle?.kind === "gap") this.#warn(`later changes are unknown: ${obstacle.reason}`);
      return undefined;
    }
    const unknown = `revisions ${revision + 1} to ${next.revision}`;
    this.#warn(`the changes in ${unknown} are unknown: ${obstacle?.reason}`);
    return isAfter(next, this.#query.until)
      ? undefined
      : { kind: "revision", revision: next.revision };
  }

  /** The key's state at a backup, unless it is the last version that was listed. */
  async #changedState(last: KeyVersion | undefined): Promise<KeyVersion | undefined> {
    const { range } = this.#query;
    for await (const kv of eachPair(this.#archive, range))
      return kv.modRevision === last?.revision ? undefined : versionOf({ kv, isDeleted: false });
    if (last !== undefined && last.version !== 0)
      this.#warn(`the key was deleted in those revisions`);
    return undefined;
  }
}
