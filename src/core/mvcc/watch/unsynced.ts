// SPDX-License-Identifier: Apache-2.0

import { invariant } from "../../../base/invariant.ts";
import type { StoredEvent } from "../event.ts";
import { type HistorySource, OutgoingEvent } from "./event.ts";
import type { WatchLimits } from "./limits.ts";
import type { Watcher } from "./watcher.ts";
import { WatcherGroup, type WatcherSet } from "./watcher-group.ts";
import type { WatcherStates } from "./watcher-states.ts";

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
    if (this.#bytesLeft >= 0 || this.#earlier === 0) return;
    this.fields.length = this.#earlier;
    this.cutAt = this.#revision;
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
    const chosen = this.#choose(revision);
    const leader = chosen[0];
    if (leader === undefined) return;
    const from = leader.nextRevision;
    const slice = this.#history.eventsFrom(
      from,
      revision,
      this.#share(chosen.length, "Events"),
      Math.min(this.#share(chosen.length, "Bytes"), this.#responseBytesMax(leader)),
    );
    const next = slice.nextRevision;
    invariant(next > from && next <= revision + 1, "a slice of history gets on");
    const responses = this.#gather(chosen, slice.events);
    let bytes = 0;
    for (const watcher of chosen) {
      // Watchers that are left out keep their place, and so come first in the next step.
      if (bytes >= this.#limits.stepBytesMax) break;
      const response = responses.get(watcher);
      bytes += this.#serve(watcher, response?.fields, response?.cutAt ?? next, revision);
    }
  }

  /** Watchers for one slice; the first has the lowest position. */
  #choose(revision: number): Watcher[] {
    const { stepScanMax, stepWatchersMax } = this.#limits;
    const chosen: Watcher[] = [];
    let scanned = 0;
    let from: number | undefined;
    for (const watcher of this.#states.unsynced) {
      if (scanned++ >= stepScanMax || chosen.length >= stepWatchersMax) break;
      if (!this.#admit(watcher, revision)) continue;
      from ??= watcher.nextRevision;
      if (watcher.nextRevision >= from) chosen.push(watcher);
    }
    return chosen;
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
    this.#states.close(watcher);
    stream.forget(watcher);
    stream.compactedIds.add(watcher.id);
    stream.deliver({
      watchId: watcher.id,
      revision: 0,
      compactRevision,
      fragment: false,
      events: [],
    });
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
  #responseBytesMax({ options }: Watcher): number {
    return options.fragment ? Number.POSITIVE_INFINITY : this.#limits.responseBytesMax;
  }

  #gather(
    chosen: readonly Watcher[],
    events: readonly StoredEvent[],
  ): Map<Watcher, CatchUpResponse> {
    const responses = new Map<Watcher, CatchUpResponse>();
    const group = new WatcherGroup(this.#states.hashSeed);
    for (const watcher of chosen) group.add(watcher);
    const found: WatcherSet[] = [];
    for (const event of events) {
      found.length = 0;
      group.collect(event.key, found);
      if (found.length === 0) continue;
      const outgoing = new OutgoingEvent(event, this.#history);
      for (const watchers of found) {
        for (const watcher of watchers) {
          if (event.main < watcher.nextRevision || !watcher.wants(event.kind)) continue;
          let response = responses.get(watcher);
          if (response === undefined) {
            response = new CatchUpResponse(this.#responseBytesMax(watcher));
            responses.set(watcher, response);
          }
          response.add(outgoing, watcher.options.withPrevious);
        }
      }
    }
    return responses;
  }

  /** Returns the bytes of events that the watcher was sent. */
  #serve(
    watcher: Watcher,
    pending: readonly Uint8Array[] | undefined,
    next: number,
    revision: number,
  ): number {
    const { stream } = watcher;
    // A sink may have closed the stream meanwhile, or the slice ended before this position.
    if (watcher.state !== "unsynced" || watcher.nextRevision >= next) return 0;
    if (pending !== undefined && !stream.ready) {
      this.#states.toVictim(watcher);
      return 0;
    }
    watcher.nextRevision = next;
    if (next > revision) this.#states.toSynced(watcher);
    else this.#states.toUnsynced(watcher);
    if (pending === undefined) return 0;
    this.responsesSentCount++;
    this.#eventsSentCount += pending.length;
    stream.deliverEvents(watcher, revision, pending);
    let bytes = 0;
    for (const { length } of pending) bytes += length;
    return bytes;
  }
}
