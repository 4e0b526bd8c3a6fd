// SPDX-License-Identifier: Apache-2.0

import { bytesIn } from "../../../base/bytes.ts";
import { invariant } from "../../../base/invariant.ts";
import { isUnreadable } from "../../backend/index.ts";
import type { HistorySlice } from "../history.ts";
import { type HistorySource, OutgoingEvent } from "./event.ts";
import { LargeRevision } from "./large-revision.ts";
import type { WatchLimits } from "./limits.ts";
import { watchedKeys } from "./watch-range.ts";
import type { Watcher } from "./watcher.ts";
import { WatcherGroup, type WatcherSet } from "./watcher-group.ts";
import type { WatcherStates } from "./watcher-states.ts";

/** A scan passes this many rows in the time that the index needs to find one event. */
const ROWS_PER_INDEXED_EVENT = 8;
/**
 * One scan in this many serves the watcher whose turn it is. The others serve the one that lags most,
 * so that it reaches the others and they share the rest.
 */
const TURN_STEPS = 4;

/** The error if the read has failed at a corrupt or unreadable page. */
function errorOf(read: () => void): Error | undefined {
  try {
    return void read();
  } catch (error) {
    if (isUnreadable(error)) return error;
    throw error;
  }
}

/** One watcher's events of a slice: whole revisions within a size limit, and at least one. */
class CatchUpResponse {
  readonly fields: Uint8Array[] = [];
  /** The first revision that did not fit. */
  cutAt: number | undefined;
  #bytesLeft: number;
  #revision = 0;
  /** The number of fields before that revision. */
  #earlier = 0;

  constructor(bytesMax: number) {
    this.#bytesLeft = bytesMax;
  }

  add(outgoing: OutgoingEvent, withPrevious: boolean): void {
    if (this.cutAt !== undefined) return;
    if (outgoing.event.main !== this.#revision) {
      this.#revision = outgoing.event.main;
      this.#earlier = this.fields.length;
    }
    const field = outgoing.field(withPrevious);
    this.fields.push(field);
    this.#bytesLeft -= field.length;
    if (this.#bytesLeft < 0 && this.#earlier > 0) this.cutBefore(this.#revision);
  }

  /** Removes the events of this revision, which is not below any that was added. */
  cutBefore(revision: number): void {
    if (this.cutAt !== undefined || this.#revision !== revision) return;
    this.fields.length = this.#earlier;
    this.cutAt = revision;
  }
}

/**
 * Brings unsynced watchers up to date from history, one bounded slice per step. The slice starts at
 * the position of the first watcher in the queue; others that need the same revisions share the
 * reading and the encoding. A watcher that still lags afterwards goes to the end of the queue, so
 * that none starves.
 */
export class CatchUp {
  readonly #states: WatcherStates;
  readonly #history: HistorySource;
  readonly #limits: WatchLimits;
  /** Responses with events; one that is split counts once. */
  responsesSentCount = 0;
  #eventsSentCount = 0;
  #scans = 0;
  /** At most one at a time; other watchers that need one wait. */
  #large: LargeRevision | undefined;

  constructor(states: WatcherStates, history: HistorySource, limits: WatchLimits) {
    this.#states = states;
    this.#history = history;
    this.#limits = limits;
  }

  /** Events sent so far, counted once per watcher. */
  get eventsSentCount(): number {
    return this.#eventsSentCount;
  }

  /** Sends one slice of the history up to and including the given revision. */
  step(revision: number): void {
    if (this.#large !== undefined) this.#stepLarge(this.#large, revision);
    const chosen = this.#choose(revision);
    const leader = chosen[0];
    if (leader === undefined) return;
    // Alone, the first watcher may not need the corrupt page. The others get their turn.
    const readError =
      errorOf(() => this.#sendSlice(leader, chosen, revision)) &&
      errorOf(() => this.#sendSlice(leader, [leader], revision));
    if (readError !== undefined) this.#states.cancel(leader, { compactRevision: 0, readError });
  }

  #sendSlice(leader: Watcher, chosen: readonly Watcher[], revision: number): void {
    const from = leader.nextRevision;
    const slice = this.#read(leader, chosen, revision);
    if (slice === undefined) return;
    const { responses, next } = this.#gather(chosen, slice);
    invariant(next >= from && next <= revision + 1, "a slice of history is within its bounds");
    if (next === from) return this.#beginLarge(from, chosen);
    let bytes = 0;
    for (const watcher of chosen) {
      // Watchers that are left out keep their place, and so come first in the next step.
      if (bytes >= this.#limits.stepBytesMax) break;
      const { fields = [], cutAt = next } = responses.get(watcher) ?? {};
      bytes += this.#serve(watcher, fields, fields.length, cutAt, revision);
    }
  }

  /** Undefined if the watchers have to be chosen again, because some cannot use the index. */
  #read(leader: Watcher, chosen: readonly Watcher[], to: number): HistorySlice | undefined {
    const from = leader.nextRevision;
    const query = {
      from,
      to,
      keys: watchedKeys(chosen),
      rowsMax: this.#limits.sliceRowsMax,
      eventsMax: this.#share(chosen.length, "Events"),
      bytesMax: Math.min(this.#share(chosen.length, "Bytes"), this.#responseBytesMax(leader)),
    };
    const history = this.#history;
    if (leader.scans || history.eventsByKey === undefined) return history.eventsFrom(query);
    const eventsMax = this.#share(Math.ceil(chosen.length / query.keys.spans.length), "Events");
    const slice = history.eventsByKey({ ...query, eventsMax });
    const ranges = chosen.filter(({ options }) => !options.range.single);
    const isDense =
      slice && slice.events.length * ROWS_PER_INDEXED_EVENT > slice.nextRevision - from;
    if (slice === undefined || isDense) {
      for (const watcher of !slice && ranges.length > 0 ? ranges : chosen) watcher.scans = true;
    }
    return slice;
  }

  /** Whether a large revision is in progress, even if its watchers have left. */
  get holdsRevision(): boolean {
    return this.#large !== undefined;
  }

  #beginLarge(revision: number, chosen: readonly Watcher[]): void {
    const watchers = chosen.filter(({ nextRevision }) => nextRevision === revision);
    const { hashSeed } = this.#states;
    const context = { history: this.#history, limits: this.#limits, hashSeed };
    this.#large ??= new LargeRevision(revision, watchers, context);
    for (const watcher of watchers) this.#states.toUnsynced(watcher);
  }

  /** Reads a slice of the revision, or sends some of its responses. */
  #stepLarge(large: LargeRevision, revision: number): void {
    const { watchers } = large;
    for (const watcher of watchers) if (watcher.state === "closed") watchers.delete(watcher);
    if (watchers.size === 0 || large.revision < this.#history.compactRevision) {
      this.#large = undefined;
      return;
    }
    if (!large.isRead) {
      const readError = errorOf(() => large.read());
      if (readError === undefined) return;
      for (const watcher of watchers)
        this.#states.cancel(watcher, { compactRevision: 0, readError });
      this.#large = undefined;
      return;
    }
    const next = large.revision + 1;
    let bytes = 0;
    for (const { watchers: same, state, pages, eventCount } of large.responses.values()) {
      for (const watcher of same) {
        if (bytes >= this.#limits.stepBytesMax) return;
        if (!watchers.delete(watcher) || watcher.state !== "unsynced") continue;
        if (state === "wanted") bytes += this.#serve(watcher, pages, eventCount, next, revision);
        else if (state === "tooLarge" && watcher.stream.ready) {
          const exceededBytes = this.#limits.revisionBytesMax;
          this.#states.cancel(watcher, { compactRevision: next, exceededBytes });
        }
      }
    }
    this.#large = undefined;
  }

  /** Watchers for one slice, which all read in the same way; the first has the lowest position. */
  #choose(revision: number): Watcher[] {
    const { stepScanMax, stepWatchersMax } = this.#limits;
    const waiting: Watcher[] = [];
    let scanned = 0;
    for (const watcher of this.#states.unsynced) {
      if (scanned++ >= stepScanMax) break;
      if (this.#large?.watchers.has(watcher) || !this.#admit(watcher, revision)) continue;
      if (watcher.scans === (waiting[0] ?? watcher).scans) waiting.push(watcher);
      if (waiting.length >= stepWatchersMax) break;
    }
    let [leader] = waiting;
    if (leader === undefined) return [];
    if (leader.scans && ++this.#scans % TURN_STEPS !== 0) {
      for (const other of waiting) if (other.nextRevision < leader.nextRevision) leader = other;
    }
    const { nextRevision: from } = leader;
    return [leader, ...waiting.filter((each) => each !== leader && each.nextRevision >= from)];
  }

  /** Handles watchers that no slice can serve: changes their state or cancels them. */
  #admit(watcher: Watcher, revision: number): boolean {
    const { stream } = watcher;
    if (!stream.ready) {
      this.#states.toVictim(watcher);
      return false;
    }
    if (watcher.nextRevision > revision) {
      this.#states.toSynced(watcher);
      return false;
    }
    const compactRevision = this.#oldestFor(watcher);
    if (watcher.nextRevision >= compactRevision) return true;
    this.#states.cancel(watcher, { compactRevision });
    return false;
  }

  /** The oldest revision from which a watcher could continue; never one that a restore skipped. */
  #oldestFor({ nextRevision, options }: Watcher): number {
    const { compactRevision } = this.#history;
    // Only a start at a skipped revision shows that the client has seen another history.
    const mayPass = nextRevision !== options.startRevision && nextRevision >= compactRevision;
    if (mayPass) return compactRevision;
    return this.#history.bumpAfter?.(Math.max(nextRevision, compactRevision)) ?? compactRevision;
  }

  /** The more watchers share a slice, the shorter it is: the work of a step stays bounded. */
  #share(watchers: number, unit: "Events" | "Bytes"): number {
    const limits = this.#limits;
    if (unit === "Events") {
      const share = Math.floor(limits.stepWorkMax / watchers);
      return Math.min(limits.sliceEventsMax, Math.max(limits.sliceEventsMin, share));
    }
    return Math.max(limits.sliceBytesMin, Math.floor(limits.sliceBytesMax / watchers));
  }

  /** Fragments keep the messages small, so such a watcher gets one response, as from etcd. */
  #responseBytesMax({ options, stream }: Watcher): number {
    const { roomBytes = Number.POSITIVE_INFINITY } = stream.sink;
    return options.fragment ? roomBytes : Math.min(this.#limits.responseBytesMax, roomBytes);
  }

  /** The responses for the whole revisions of a slice, as far as they fit; `next` follows them. */
  #gather(
    chosen: readonly Watcher[],
    { events, nextRevision }: HistorySlice,
  ): { responses: Map<Watcher, CatchUpResponse>; next: number } {
    const responses = new Map<Watcher, CatchUpResponse>();
    const group = new WatcherGroup(this.#states.hashSeed);
    if (events.length > 0) for (const watcher of chosen) group.add(watcher);
    const found: WatcherSet[] = [];
    const { sliceBytesMax, stepWorkMax } = this.#limits;
    let bytes = 0;
    let work = 0;
    for (const event of events) {
      if (event.main === nextRevision) break;
      // Previous pairs, and the rest of a revision, were not counted when the slice was read.
      if (bytes > sliceBytesMax || work > 2 * stepWorkMax) {
        for (const response of responses.values()) response.cutBefore(event.main);
        return { responses, next: event.main };
      }
      found.length = 0;
      group.collect(event.key, found);
      const outgoing = new OutgoingEvent(event, this.#history);
      for (const watchers of found) {
        work += watchers.size;
        for (const watcher of watchers) {
          if (event.main < watcher.nextRevision || !watcher.wants(event.kind)) continue;
          this.#responseOf(watcher, responses).add(outgoing, watcher.options.withPrevious);
        }
      }
      bytes += outgoing.encodedBytes;
    }
    return { responses, next: nextRevision };
  }

  #responseOf(watcher: Watcher, responses: Map<Watcher, CatchUpResponse>): CatchUpResponse {
    let response = responses.get(watcher);
    if (response === undefined) {
      response = new CatchUpResponse(this.#responseBytesMax(watcher));
      responses.set(watcher, response);
    }
    return response;
  }

  /** Sends a watcher its events before `next`, and returns their bytes. */
  #serve(
    watcher: Watcher,
    fields: readonly Uint8Array[],
    eventCount: number,
    next: number,
    revision: number,
  ): number {
    const { stream } = watcher;
    // A sink may have closed the stream meanwhile, or the slice ended before this position.
    if (watcher.state !== "unsynced" || watcher.nextRevision >= next) return 0;
    const bytes = bytesIn(fields);
    if (eventCount > 0 && !stream.takes(bytes)) {
      this.#states.toVictim(watcher);
      return 0;
    }
    watcher.nextRevision = next;
    if (next > revision) this.#states.toSynced(watcher);
    else this.#states.toUnsynced(watcher);
    if (eventCount === 0) return 0;
    this.responsesSentCount++;
    this.#eventsSentCount += eventCount;
    stream.deliverEvents(watcher, revision, fields);
    return bytes;
  }
}
