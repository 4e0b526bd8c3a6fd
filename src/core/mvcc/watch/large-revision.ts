// SPDX-License-Identifier: Apache-2.0

import { binaryString } from "../../../base/binary-string.ts";
import type { StoredEvent } from "../event.ts";
import type { KeySet } from "../key-set.ts";
import { type HistorySource, OutgoingEvent } from "./event.ts";
import type { WatchLimits } from "./limits.ts";
import { watchedKeys } from "./watch-range.ts";
import type { Watcher } from "./watcher.ts";
import { WatcherGroup, type WatcherSet } from "./watcher-group.ts";

/** Small events are packed into pages of about this size, which is well below that of a fragment. */
const PAGE_BYTES = 64 * 1024;

/** The events of one revision for watchers that ask for the same. */
export class SharedResponse {
  readonly watchers: Watcher[] = [];
  readonly pages: Uint8Array[] = [];
  bytes = 0;
  eventCount = 0;
  /** `postponed`: other responses need the memory. */
  state: "wanted" | "postponed" | "tooLarge" = "wanted";
  #fields: Uint8Array[] = [];
  #fieldBytes = 0;

  add(field: Uint8Array): void {
    if (this.#fieldBytes + field.length > PAGE_BYTES) this.endPage();
    this.#fields.push(field);
    this.#fieldBytes += field.length;
    this.bytes += field.length;
    this.eventCount++;
  }

  endPage(): void {
    if (this.#fieldBytes > 0) this.pages.push(Buffer.concat(this.#fields, this.#fieldBytes));
    this.#fields = [];
    this.#fieldBytes = 0;
  }

  drop(state: "postponed" | "tooLarge"): void {
    this.state = state;
    this.endPage();
    this.pages.length = 0;
    this.bytes = 0;
  }
}

/**
 * Builds the responses for one revision that is too large for a step, a slice at a time. Together
 * they stay within `revisionBytesMax`.
 */
export class LargeRevision {
  readonly revision: number;
  /** Those that have not been served yet. */
  readonly watchers: Set<Watcher>;
  /** By the first of their watchers, which stands for all in `#group`. */
  readonly responses: Map<Watcher, SharedResponse> = new Map();
  readonly #history: HistorySource;
  readonly #limits: WatchLimits;
  readonly #group: WatcherGroup;
  readonly #keys: KeySet;
  readonly #found: WatcherSet[] = [];
  /** Where to continue; undefined at the end. */
  #sub: number | undefined = 0;
  #bytes = 0;

  constructor(
    revision: number,
    watchers: readonly Watcher[],
    context: { history: HistorySource; limits: WatchLimits; hashSeed: number },
  ) {
    this.revision = revision;
    this.watchers = new Set(watchers);
    this.#history = context.history;
    this.#limits = context.limits;
    this.#group = new WatcherGroup(context.hashSeed);
    this.#keys = watchedKeys(watchers);
    for (const same of Map.groupBy(watchers, requestOf).values()) {
      const response = new SharedResponse();
      response.watchers.push(...same);
      this.responses.set(same[0] as Watcher, response);
      this.#group.add(same[0] as Watcher);
    }
  }

  get isRead(): boolean {
    return this.#sub === undefined;
  }

  read(): void {
    const { revision } = this;
    const { sliceEventsMax, sliceBytesMin, stepBytesMax, stepWorkMax } = this.#limits;
    const { events, nextSub } = this.#history.eventsFrom({
      from: revision,
      fromSub: this.#sub ?? 0,
      to: revision,
      keys: this.#keys,
      eventsMax: sliceEventsMax,
      rowsMax: sliceEventsMax,
      bytesMax: sliceBytesMin,
    });
    this.#sub = nextSub === 0 ? undefined : nextSub;
    const spent = { bytes: 0, fields: 0 };
    for (const event of events) {
      if (spent.bytes >= stepBytesMax || spent.fields >= stepWorkMax) {
        this.#sub = event.sub;
        break;
      }
      this.#add(event, spent);
    }
    if (this.#group.size === 0) this.#sub = undefined;
    if (this.isRead) for (const response of this.responses.values()) response.endPage();
  }

  #add(event: StoredEvent, spent: { bytes: number; fields: number }): void {
    const outgoing = new OutgoingEvent(event, this.#history);
    this.#found.length = 0;
    this.#group.collect(event.key, this.#found);
    for (const watchers of this.#found) {
      for (const watcher of watchers) {
        if (!watcher.wants(event.kind)) continue;
        const response = this.responses.get(watcher) as SharedResponse;
        const field = outgoing.field(watcher.options.withPrevious);
        response.add(field);
        spent.bytes += field.length;
        spent.fields++;
        this.#bytes += field.length;
        const { revisionBytesMax } = this.#limits;
        if (this.#bytes <= revisionBytesMax) continue;
        this.#bytes -= response.bytes;
        response.drop(response.bytes > revisionBytesMax ? "tooLarge" : "postponed");
        this.#group.delete(watcher);
      }
    }
  }
}

/** Equal for watchers that get the same events. */
function requestOf({ options }: Watcher): string {
  const { range, withPrevious, withoutPuts, withoutDeletes } = options;
  const flags = [range.single, withPrevious, withoutPuts, withoutDeletes, range.start.length];
  return `${flags}/${binaryString(range.start)}${range.end ? binaryString(range.end) : ""}`;
}
