// SPDX-License-Identifier: Apache-2.0

import { KVService } from "../../api/gen/etcdserverpb.ts";
import type { KeyValue } from "../../api/gen/mvccpb.ts";
import { equalBytes } from "../../base/bytes.ts";
import { localTime } from "../../base/local-time.ts";
import { valueDifference } from "../../cli/values/value-difference.ts";
import { failureText } from "../../client/failure-text.ts";
import { RevisionTimes } from "../../recovery/history/revision-times.ts";
import { prepareKeyUndo } from "../../recovery/revert/index.ts";
import { LEASE_EXPIRED, LOCK } from "../../recovery/undo/step.ts";
import { CHANGED } from "../../recovery/undo/write-plan.ts";
import { type Access, CALL_MS, callOptions, type KeyRange } from "../access.ts";
import type { Action } from "../actions.ts";
import { ListCursor } from "../list-cursor.ts";
import { type Row, row, type Size, type Span, sideBySide } from "../row.ts";
import type { Hint } from "../screen.ts";
import { Scroller } from "../scroller.ts";
import type { Key } from "../terminal/keys.ts";
import { bytesText, countText, endOf, escapeForTerminal, fitLeft, fitRight } from "../text.ts";
import { recentVersions, type Version } from "./recent-versions.ts";
import { differenceRows } from "./value-text.ts";
import { FOLDED, type Omittable, omittableOf, viewAfter, viewHints } from "./view-keys.ts";

const LIST_WIDTH = 34;
/** The additional columns for the time of a version. */
const TIME_WIDTH = 13;
const CURSOR_WIDTH = 3;

/** The values before and after a version. */
interface Values {
  readonly of: Version;
  readonly before: Uint8Array | undefined;
  readonly after: Uint8Array | undefined;
  readonly omittable?: Omittable;
  readonly problem?: string;
}

/** The versions of a key or the changes in a folder, the newest first, and what each has changed. */
export class HistoryView {
  readonly #range: KeyRange;
  readonly #access: Access;
  readonly #cursor = new ListCursor();
  #versions: readonly Version[] = [];
  #oldest = 0;
  #unreadBefore = 0;
  #note = "reading";
  #view = FOLDED;
  readonly #scroller = new Scroller();
  #reading: Version | undefined;
  #values: Values | undefined;
  #drawn: { readonly of: Values; readonly width: number; readonly rows: Row[] } | undefined;

  /** @param range a key without an end, or a folder */
  constructor(access: Access, range: KeyRange) {
    this.#range = range;
    this.#access = access;
    void this.read();
  }

  get #isFolder(): boolean {
    return this.#range.rangeEnd.length > 0;
  }

  async read(): Promise<void> {
    const client = this.#access.connect();
    try {
      const times = new RevisionTimes(this.#access.members());
      const found = await recentVersions({ client, times, range: this.#range });
      ({ oldest: this.#oldest, unreadBefore: this.#unreadBefore } = found);
      this.#versions = found.versions;
      this.#note = "";
    } catch (error) {
      this.#note = failureText(error);
    } finally {
      client.close();
    }
    this.#access.changed();
  }

  get #chosen(): Version | undefined {
    return this.#versions[this.#cursor.at];
  }

  press(key: Key): void {
    const view = viewAfter(this.#view, key);
    if (view !== undefined) {
      this.#view = view;
      this.#drawn = undefined;
    } else if (!this.#scroller.press(key)) this.#cursor.press(key, this.#versions.length);
  }

  hints(): readonly Hint[] {
    return [...this.#scroller.hints(), ...viewHints(this.#view, this.#values?.omittable)];
  }

  changeHints(): readonly Hint[] {
    const chosen = this.#chosen;
    const isCurrent = chosen?.bytes !== undefined && this.#newestOf(chosen) === chosen;
    return chosen === undefined || isCurrent ? [] : [["r", "bring back"]];
  }

  #newestOf({ key }: Version): Version | undefined {
    return this.#versions.find((version) => equalBytes(version.key, key));
  }

  /** Gives the key of the chosen version that value again. */
  change(): Action | undefined {
    const chosen = this.#chosen;
    const latest = chosen && this.#newestOf(chosen);
    if (chosen === undefined || latest === undefined) return undefined;
    // If the key is still deleted, the row of the deletion stands for the value that it removed.
    const isUndelete = chosen === latest && chosen.bytes === undefined;
    const { key } = chosen;
    const revision = isUndelete ? chosen.revision - 1 : chosen.revision;
    const name = escapeForTerminal(key);
    const question =
      chosen.bytes === undefined && !isUndelete
        ? `Delete ${name}?`
        : `Give ${name} its value of revision ${revision} back?`;
    const run = async (): Promise<string> => {
      const { obstacle, relapses } = await this.#restore(latest, revision);
      await this.read();
      this.#cursor.at = 0;
      const outcome = outcomeText(obstacle, name, revision);
      // The message has one line, and this matters more than the key.
      return obstacle === undefined && relapses[0] ? `restored, but ${relapses[0]}` : outcome;
    };
    return { question, run };
  }

  /** The obstacle is why nothing was written; undefined on success. */
  async #restore(latest: Version, revision: number) {
    const { key } = latest;
    const now = await this.#versionAt(key, latest.revision);
    const earlier = await this.#versionAt(key, revision);
    const client = this.#access.connect();
    try {
      const undo = { key, now, earlier, includesLocks: false, dropsExpiredLeases: false };
      const plan = await prepareKeyUndo({ client, patienceMs: CALL_MS }, undo);
      const obstacle = plan.refusal ?? plan.doubts[0] ?? (await plan.write());
      return { obstacle, relapses: plan.relapses };
    } finally {
      client.close();
    }
  }

  rows({ columns, rows }: Size): Row[] {
    const what = this.#isFolder ? "its latest changes" : "its versions";
    const title = row(` ${escapeForTerminal(this.#range.key)}, ${what}`, { bold: true });
    const chosen = this.#chosen;
    const unread =
      this.#unreadBefore > 0 &&
      `; before revision ${countText(this.#unreadBefore)}, use ctl history`;
    if (chosen === undefined)
      return [title, row(` ${this.#note || `there are none${unread || ""}`}`)];
    const height = rows - 2;
    const hasTimes = this.#versions.some(({ timeMs }) => timeMs !== 0);
    const least = LIST_WIDTH + (hasTimes ? TIME_WIDTH : 0);
    const width = this.#isFolder ? Math.max(Math.floor(columns / 2), least) : least;
    const left = this.#cursor.rows(this.#versions, height, (version) => {
      const time = hasTimes ? fitLeft(whenText(version.timeMs), TIME_WIDTH) : "";
      const room = width - time.length - CURSOR_WIDTH;
      const facts = this.#isFolder
        ? this.#changeSpans(version, room)
        : [{ text: factsOf(version) }];
      return [{ text: time }, ...facts];
    });
    const right = this.#scroller.inSight(this.#difference(chosen, columns - width - 2), height);
    const compacted = `; revisions before ${countText(this.#oldest)} were compacted`;
    return [
      title,
      row(`   what each changed${unread || (this.#oldest > 1 ? compacted : "")}`, {
        dimColor: true,
      }),
      ...sideBySide(
        left,
        right.map((spans) => [{ text: " " }, ...spans]),
        width,
      ),
    ];
  }

  #changeSpans({ key, revision, version, bytes }: Version, columns: number): Span[] {
    const [mark, color] =
      bytes === undefined
        ? (["-", "red"] as const)
        : version === 1
          ? (["+", "green"] as const)
          : (["~", "yellow"] as const);
    const name = escapeForTerminal(key.subarray(this.#range.key.length));
    const start = `${fitRight(countText(revision), countText(this.#versions[0]?.revision ?? 0).length)}  `;
    // The end of a key has the name of its object.
    return [
      { text: start },
      { text: mark, color },
      { text: ` ${endOf(name, columns - start.length - 2)}` },
    ];
  }

  #difference(version: Version, width: number): readonly Row[] {
    if (this.#values?.of !== version) {
      if (this.#reading !== version) void this.#readValues(version);
      return [row("reading", { dimColor: true })];
    }
    const { before, after, problem } = this.#values;
    if (problem !== undefined) return [row(problem)];
    if (this.#drawn?.of !== this.#values || this.#drawn.width !== width) {
      const lines = valueDifference({ key: version.key, before, after }, this.#view);
      this.#drawn = { of: this.#values, width, rows: differenceRows(lines, width) };
    }
    return this.#drawn.rows;
  }

  async #readValues(of: Version): Promise<void> {
    this.#reading = of;
    let values: Values;
    try {
      const { key, revision } = of;
      const isFirst = revision <= this.#oldest;
      const before = isFirst ? undefined : (await this.#versionAt(key, revision - 1))?.value;
      const after = (await this.#versionAt(key, revision))?.value;
      values = { of, before, after, omittable: omittableOf(key, after ?? before) };
    } catch (error) {
      values = { of, before: undefined, after: undefined, problem: failureText(error) };
    }
    if (this.#reading !== of) return;
    this.#values = values;
    this.#access.changed();
  }

  async #versionAt(key: Uint8Array, revision: number): Promise<KeyValue | undefined> {
    // What was the latest version at the compaction is still there, under its revision.
    const request = { key, revision: Math.max(revision, this.#oldest) };
    const options = { ...callOptions(), repeatable: true };
    return (await this.#access.call(KVService.range, request, options)).kvs[0];
  }
}

function outcomeText(obstacle: string | undefined, name: string, revision: number): string {
  const help = "(see etcdx ctl undo --help)";
  if (obstacle === undefined) return `restored ${name} to revision ${revision}`;
  if (obstacle === CHANGED) return `${name} was changed meanwhile`;
  if (obstacle === LOCK) return `not changed: ${name} is of a lock or an election ${help}`;
  if (obstacle === LEASE_EXPIRED) return `not changed: the lease of ${name} has expired ${help}`;
  return `not changed: ${obstacle}`;
}

/** The time of day, and without seconds the date if that is not today; empty if it is not known. */
function whenText(unixMs: number): string {
  if (unixMs === 0) return "";
  const [date = "", time = ""] = localTime(unixMs).split("T");
  return localTime(Date.now()).startsWith(date) ? time : `${date.slice(5)} ${time.slice(0, 5)}`;
}

function factsOf({ revision, version, bytes }: Version): string {
  const what =
    bytes === undefined ? "deleted" : `version ${countText(version)}, ${bytesText(bytes)}`;
  return `${countText(revision)}  ${what}`;
}
