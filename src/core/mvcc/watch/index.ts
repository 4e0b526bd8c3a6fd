// SPDX-License-Identifier: Apache-2.0

/**
 * The watch engine decides which watcher gets which event, in which response, and what happens to
 * slow watchers. Synchronous and deterministic; it opens no socket and owns no timer.
 *
 * How it is driven:
 * - after each apply batch the loop calls `notify` with the batch's events;
 * - while `hasWork()` the shell calls `step()` once per event-loop iteration: each call reads one bounded slice of
 *   history for the watchers that lag;
 * - a stream's sink takes responses and reports when it is full; the shell calls `resume` when it
 *   has drained, and `tickProgress` when a stream's progress interval is over.
 *
 * A watcher is in one of these states:
 *
 *     synced ──(its stream is full, or the batch is too big)──▶ victim or unsynced
 *     victim ──(stream has space)──▶ unsynced ──(read up to the hub's revision)──▶ synced
 *     unsynced ──(position compacted)──▶ closed, with a cancel that carries compact_revision
 *
 * Invariants:
 * - A watcher gets every event of its range from its start on, once and in order of revision, or a
 *   cancel. A lagging watcher holds a position, never events: it reads the missing events from the
 *   store.
 * - The events of one revision for one watcher are in one response. A response of several revisions
 *   stays under 4 MiB. A revision that is too large for one step is read in several
 *   (`large-revision.ts`); a watcher whose response exceeds `revisionBytesMax` is cancelled.
 * - The engine buffers nothing but one such revision: responses wait in the sinks, each of which has
 *   its own limit and may refuse a response for lack of memory. A full sink stops only its own stream.
 * - Live responses carry the revision of their events in the header, catch-up responses the hub's
 *   revision at the time. Progress is reported only for events already sent.
 * - An event is encoded once (once more with the previous pair) and shared by all watchers.
 * - Watchers of few keys find their history through the key index; others share a scan.
 * - An event finds its watchers by hash or interval tree, without visiting others.
 *
 * Not here: response headers, fragments and permissions (`server/grpc/watch`), the store
 * (`HistorySource`, implemented by the MVCC store), scheduling (`server/replica/watch-fanout`).
 */
export type { StoredEvent } from "../event.ts";
export { DEFAULT_WATCH_LIMITS } from "./limits.ts";
export { WatchHub, type WatchRefusal } from "./watch-hub.ts";
export type {
  HubStream,
  WatchDelivery,
  WatchRange,
  WatchSink,
} from "./watcher.ts";
