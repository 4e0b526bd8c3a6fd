// SPDX-License-Identifier: Apache-2.0

import { type Event, Event_EventType } from "../api/gen/mvccpb.ts";
import { prefixEnd } from "../base/key-range.ts";
import { printable } from "../base/terminal-text.ts";
import { isSecret, kubernetesObject } from "../cli/values/kubernetes-view.ts";
import { formsOf, readableLines } from "../cli/values/value-lines.ts";
import { failureText } from "../client/failure-text.ts";
import { type Client, statusDetails, WatchStream } from "../client/index.ts";
import { type Access, ALL_KEYS } from "./access.ts";
import { valueRows } from "./keys/value-text.ts";
import { FOLDED } from "./keys/view-keys.ts";
import { ListCursor } from "./list-cursor.ts";
import { BESIDE_COLUMNS, type Row, row, type Size, sideBySide } from "./row.ts";
import type { Hint, Screen } from "./screen.ts";
import { BACK, type Key, OPEN } from "./terminal/keys.ts";
import { bytesText, countText, escapeForTerminal, fitLeft, fitRight, timeText } from "./text.ts";

/** Number of changes kept; the oldest are dropped first. */
const CHANGES_MAX = 1000;
/** Maximum number of bytes of a value shown in a row. */
const VALUE_BYTES = 400;

interface Change {
  readonly atMs: number;
  readonly event: Event;
}

/** All changes of the keys with a prefix, from now on. */
export class WatchScreen implements Screen {
  readonly name = "Watch";
  readonly #access: Access;
  /** The current position in the keys' screen. */
  readonly #place: () => Uint8Array;
  readonly #cursor = new ListCursor(() => {
    this.#isFollowing = false;
  });
  #prefix: Uint8Array = new Uint8Array();
  #changes: Change[] = [];
  #count = 0;
  #problem = "";
  #stream: { readonly controller: AbortController; readonly client: Client } | undefined;
  /** Whether the newest change stays visible. */
  #isFollowing = true;
  #isOpen = false;

  constructor(access: Access, place: () => Uint8Array) {
    this.#access = access;
    this.#place = place;
  }

  hints(): readonly Hint[] {
    if (this.#isOpen) return [["Esc", "back"]];
    return [
      ["Enter", "its value"],
      ["/", "another prefix"],
      ["Esc", "all keys"],
    ];
  }

  open(): void {
    const place = this.#place();
    const isSame = Buffer.compare(place, this.#prefix) === 0;
    if (!isSame || this.#stream === undefined) this.#watch(place);
  }

  /** The watch runs only while the screen is visible. */
  close(): void {
    this.#stream?.controller.abort();
    this.#stream?.client.close();
    this.#stream = undefined;
  }

  refresh(): void {
    this.#watch(this.#prefix);
  }

  find(text: string): void {
    this.#watch(Buffer.from(text));
  }

  press(key: Key): void {
    if (this.#isOpen && BACK.includes(key)) this.#isOpen = false;
    else if (key === "<escape>") this.#watch(new Uint8Array());
    else if (OPEN.includes(key)) this.#isOpen = this.#changes.length > 0;
    else if (!this.#isOpen) this.#cursor.press(key, this.#changes.length);
    // While a change is open, new changes do not move the cursor.
    this.#isFollowing = !this.#isOpen && this.#cursor.at >= this.#changes.length - 1;
  }

  #watch(prefix: Uint8Array): void {
    this.close();
    this.#prefix = prefix;
    this.#changes = [];
    this.#count = 0;
    this.#problem = "";
    this.#isFollowing = true;
    const controller = new AbortController();
    const client = this.#access.connect();
    this.#stream = { controller, client };
    void this.#follow(client, controller.signal);
  }

  async #follow(client: Client, signal: AbortSignal): Promise<void> {
    const isAll = this.#prefix.length === 0 || this.#prefix[0] === 0;
    const range = isAll ? ALL_KEYS : { key: this.#prefix, rangeEnd: prefixEnd(this.#prefix) };
    const request = { createRequest: range };
    try {
      for await (const { events, canceled, cancelReason } of new WatchStream(client, request, {
        signal,
      })) {
        if (signal.aborted) return;
        if (canceled)
          throw new Error(statusDetails(cancelReason) || "the server canceled the watch");
        this.#take(events);
      }
    } catch (error) {
      if (signal.aborted) return;
      this.#problem = failureText(error);
      this.#access.changed();
    }
  }

  #take(events: readonly Event[]): void {
    if (events.length === 0) return;
    const atMs = Date.now();
    for (const event of events.slice(-CHANGES_MAX)) this.#changes.push({ atMs, event });
    const extra = this.#changes.length - CHANGES_MAX;
    if (extra > 0) {
      this.#changes.splice(0, extra);
      if (!this.#isFollowing) this.#cursor.at = Math.max(this.#cursor.at - extra, 0);
    }
    this.#count += events.length;
    this.#access.changed();
  }

  rows(size: Size): Row[] {
    if (this.#isFollowing) this.#cursor.at = this.#changes.length - 1;
    const isWide = size.columns >= BESIDE_COLUMNS;
    const width = isWide ? Math.floor(size.columns / 2) : size.columns;
    const rows = this.#cursor.rows(this.#changes, size.rows - 2, (change) =>
      changeRow(change, width),
    );
    const chosen = this.#changes[this.#cursor.at];
    const details = chosen && changeDetails(chosen, isWide ? size.columns - width - 1 : width);
    if (this.#isOpen && details !== undefined && !isWide) return details.slice(0, size.rows);
    const isAll = this.#prefix.length === 0 || this.#prefix[0] === 0;
    const what = isAll ? "all keys" : escapeForTerminal(this.#prefix);
    const count =
      this.#problem || `${countText(this.#count)} ${this.#count === 1 ? "change" : "changes"}`;
    const list = [
      [{ text: ` WATCH ${what}  `, bold: true }, { text: count }],
      row(`   ${fitLeft("TIME", 10)}${fitRight("REVISION", 10)}  CHANGE  KEY AND VALUE`, {
        bold: true,
      }),
      ...rows,
    ];
    return isWide ? sideBySide(list, (details ?? []).slice(0, size.rows), width) : list;
  }
}

/** The whole value of a change. */
function changeDetails({ atMs, event: { type, kv } }: Change, width: number): Row[] {
  if (kv === undefined) return [];
  const isDelete = type === Event_EventType.DELETE;
  const what = isDelete
    ? "deleted"
    : `${bytesText(kv.value.length)}, version ${countText(kv.version)}`;
  const facts = ` ${what}, revision ${countText(kv.modRevision)} at ${timeText(atMs)}`;
  const head = [
    row(` ${escapeForTerminal(kv.key)}`, { bold: true }),
    row(facts, { dimColor: true }),
  ];
  if (isDelete) return head;
  const rows = valueRows(
    readableLines(kv.key, kv.value, FOLDED),
    formsOf(kv.value)[0] ?? "text",
    width - 2,
  );
  return [...head, ...rows.map((spans) => [{ text: " " }, ...spans])];
}

function changeRow({ atMs, event }: Change, columns: number): Row {
  const { type, kv } = event;
  const revision = fitRight(countText(kv?.modRevision ?? 0), 10);
  const start = `${fitLeft(timeText(atMs), 10)}${revision}  `;
  const key = escapeForTerminal(kv?.key ?? new Uint8Array());
  const isDelete = type === Event_EventType.DELETE;
  const word = isDelete ? "delete" : kv?.version === 1 ? "new" : "put";
  const value = isDelete || kv === undefined ? "" : valueText(kv.key, kv.value, columns);
  return [
    { text: start },
    { text: fitLeft(word, 8), color: isDelete ? "red" : word === "new" ? "green" : "cyan" },
    { text: `${key}  ` },
    { text: value, dimColor: true },
  ];
}

function valueText(key: Uint8Array, value: Uint8Array, columns: number): string {
  const object = kubernetesObject(value);
  if (isSecret(key, object)) return `hidden, ${bytesText(value.length)}`;
  if (object !== undefined)
    return `${printable(String(object["kind"] ?? "encrypted"))}, ${bytesText(value.length)}`;
  return escapeForTerminal(value.subarray(0, Math.min(columns, VALUE_BYTES)));
}
