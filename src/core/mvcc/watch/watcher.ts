// SPDX-License-Identifier: Apache-2.0

import type { Interval } from "../../../base/interval-tree.ts";

/** One response for one watcher, without the parts that only the server knows. */
export interface WatchDelivery {
  /** -1 if it is for all watchers of the stream. */
  readonly watchId: bigint;
  /** For the header; 0 (absent) in a cancel for compaction, as etcd sends it. */
  readonly revision: number;
  /** Above 0: the watcher is cancelled, because its history is compacted up to here. */
  readonly compactRevision: number;
  /** With a cancel: its cause is not a compaction, but a revision with more bytes than this. */
  readonly exceededBytes?: number;
  /** The watcher is cancelled, because the store cannot read one of its events. */
  readonly readError?: Error;
  /** The watcher accepts a response in fragments. */
  readonly fragment: boolean;
  /**
   * Encoded `events` fields of the response, in order; empty for progress and cancel. In a large
   * revision, a part holds several. The bytes never change.
   */
  readonly events: readonly Uint8Array[];
}

/** The destination of a stream's responses. */
export interface WatchSink {
  /**
   * Takes the response in any case and returns whether there is room for another. After `false` the
   * engine sends nothing until `WatchHub.resume`.
   */
  deliver(delivery: WatchDelivery): boolean;
  /** The size of a response for which there is memory now; any by default. */
  readonly roomBytes?: number;
  /** A response did not fit: the engine sends nothing until `WatchHub.resume`. */
  awaitRoom?(bytes: number): void;
}

/**
 * - `synced`: has everything up to the hub's revision; gets new events at once.
 * - `unsynced`: reads history from `nextRevision` on, in its turn.
 * - `victim`: lags behind `nextRevision` while its stream has no room; holds no events.
 * - `closed`: cancelled; gets nothing any more.
 */
export type WatcherState = "synced" | "unsynced" | "victim" | "closed";

/** A watched range: one key (`single`), or the half-open interval. */
export interface WatchRange extends Interval {
  readonly single: boolean;
}

export interface WatcherOptions {
  readonly range: WatchRange;
  /** 0 for "from now on". */
  readonly startRevision: number;
  readonly withoutPuts: boolean;
  readonly withoutDeletes: boolean;
  readonly withPrevious: boolean;
  readonly fragment: boolean;
  readonly progressNotify: boolean;
}

/** One watcher of one stream. Only the modules of this folder write its fields. */
export class Watcher {
  readonly id: bigint;
  readonly stream: HubStream;
  readonly options: WatcherOptions;
  state: WatcherState = "closed";
  /**
   * The first revision that this watcher has not been sent. For a synced watcher it is only a lower
   * bound: it has everything up to the hub's revision.
   */
  nextRevision: number;
  /** Fields collected for the current response; `undefined` between responses. */
  pending: Uint8Array[] | undefined;
  /** Until it is synced, it reads all rows of history: the key index has turned out to be slower. */
  scans = false;
  /** A periodic progress response is due, because no event was sent since the last one. */
  progressDue = true;

  constructor(id: bigint, stream: HubStream, options: WatcherOptions, nextRevision: number) {
    this.id = id;
    this.stream = stream;
    this.options = options;
    this.nextRevision = nextRevision;
  }

  /** Whether the filters let an event of this kind pass. */
  wants(kind: "put" | "delete"): boolean {
    return !(kind === "put" ? this.options.withoutPuts : this.options.withoutDeletes);
  }
}

/** The watchers that share one sink. Only the modules of this folder write its fields. */
export class HubStream {
  readonly sink: WatchSink;
  readonly watchers: Map<bigint, Watcher> = new Map();
  /**
   * Ids of watchers that were cancelled by a compaction and not yet by the client. As in etcd 3.7
   * they stay in use, and the client's cancel is confirmed: clients wait for that answer.
   */
  readonly compactedIds: Set<bigint> = new Set();
  /** Victims in the order in which they fell behind. */
  readonly victims: Set<Watcher> = new Set();
  /** The sink has room. */
  ready = true;
  closed = false;
  /** Watchers that are not synced. */
  laggingCount = 0;
  /** The memory of its watchers, and of the IDs that cancelled ones still use. */
  bytes = 0;
  /** The next automatic id to try. */
  nextId = 0n;
  /** A progress request came while there was no room; one answer is owed for any number. */
  progressOwed = false;

  constructor(sink: WatchSink) {
    this.sink = sink;
  }

  hasId(id: bigint): boolean {
    return this.watchers.has(id) || this.compactedIds.has(id);
  }

  /** Returns an unused id. */
  takeId(): bigint {
    while (this.hasId(this.nextId)) this.nextId++;
    return this.nextId++;
  }

  /** Passes a response to the sink. The stream must have room. */
  deliver(delivery: WatchDelivery): void {
    // The sink may close the stream during the call; then its answer no longer matters.
    const room = this.sink.deliver(delivery);
    if (!this.closed) this.ready = room;
  }

  /** Whether the sink takes a response of this size now; if not, the stream waits for `resume`. */
  takes(bytes: number): boolean {
    if (this.ready && bytes > (this.sink.roomBytes ?? bytes)) {
      this.ready = false;
      this.sink.awaitRoom?.(bytes);
    }
    return this.ready;
  }

  /** Passes events for one watcher to the sink. The stream must have room. */
  deliverEvents(watcher: Watcher, revision: number, events: readonly Uint8Array[]): void {
    watcher.progressDue = false;
    const { fragment } = watcher.options;
    this.deliver({ watchId: watcher.id, revision, compactRevision: 0, fragment, events });
  }
}
