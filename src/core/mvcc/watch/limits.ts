// SPDX-License-Identifier: Apache-2.0

/** Limits of the watch engine. Each comment says what happens when the limit is reached. */
export interface WatchLimits {
  /** The memory of all watchers of all streams. Further creates are refused with "too-many-watchers". */
  readonly watcherBytesMax: number;
  /**
   * Responses that one call of `notify` sends. Watchers that would get more are left to the sliced
   * catch-up, so that a big batch with many watchers cannot block the loop.
   */
  readonly notifyResponsesMax: number;
  /** Bytes of events that one call of `notify` sends; the rest is left to the catch-up too. */
  readonly notifyBytesMax: number;
  /** Events of one revision that `notify` collects for one watcher; likewise. */
  readonly notifyEventsMax: number;
  /** Watchers that one catch-up step serves; the others wait for their turn. */
  readonly stepWatchersMax: number;
  /** Waiting watchers that one step checks to find those it can serve together. */
  readonly stepScanMax: number;
  /** Events times watchers of one step: the more watchers, the shorter their common slice. */
  readonly stepWorkMax: number;
  /**
   * Bytes of events that one step sends, over all watchers; the remaining watchers wait for the
   * next step.
   */
  readonly stepBytesMax: number;
  /** Events of one slice of history, so also of one catch-up response; etcd has the same 1000. */
  readonly sliceEventsMax: number;
  /** Minimum length of the slice, however many watchers share it. */
  readonly sliceEventsMin: number;
  /** Rows of history that one slice visits, wanted or not. */
  readonly sliceRowsMax: number;
  /** Bytes of one slice of history, with previous pairs, when few watchers share it. */
  readonly sliceBytesMax: number;
  /** Bytes of one slice of history, with previous pairs, when many watchers share it. */
  readonly sliceBytesMin: number;
  /** Bytes of encoded events in a response of several revisions; the rest follows in the next. */
  readonly responseBytesMax: number;
  /** Bytes of encoded events of one revision; a watcher that would get more is cancelled. */
  readonly revisionBytesMax: number;
}

export const DEFAULT_WATCH_LIMITS: WatchLimits = {
  watcherBytesMax: 256 * 1024 * 1024,
  notifyResponsesMax: 20_000,
  notifyBytesMax: 16 * 1024 * 1024,
  notifyEventsMax: 10_000,
  stepWatchersMax: 512,
  stepScanMax: 4096,
  stepWorkMax: 65_536,
  stepBytesMax: 4 * 1024 * 1024,
  sliceEventsMax: 1000,
  sliceEventsMin: 64,
  sliceRowsMax: 4096,
  sliceBytesMax: 16 * 1024 * 1024,
  sliceBytesMin: 1024 * 1024,
  // gRPC clients accept 4 MiB by default, including the header.
  responseBytesMax: 4 * 1024 * 1024 - 1024,
  revisionBytesMax: 2 * 1024 * 1024 * 1024 - 1024,
};

/**
 * A stream gets another watcher only if this share of its own watchers' memory stays free, so that a
 * client that leaks watchers leaves some for the others. One stream can use eight ninths of the limit.
 */
export const STREAM_LEAVES_FREE = 1 / 8;
