// SPDX-License-Identifier: Apache-2.0

import type { KeyRange } from "../../base/key-range.ts";
import type { KeyEvent } from "../read/key-event.ts";
import type { ClusterHistory } from "./cluster-history.ts";
import type { RevisionTimes } from "./revision-times.ts";

/** A version of a key. */
export interface KeyVersion {
  readonly key: Uint8Array;
  readonly revision: number;
  /** 0 for a deletion. */
  readonly version: number;
  /** When it came, in milliseconds since 1970; 0 if that is not known. */
  readonly timeMs: number;
  /** Whether the version may have been written long before its recorded time. */
  readonly isLate: boolean;
  readonly value: Uint8Array | undefined;
}

export function versionOf(event: KeyEvent, timeMs = event.timeMs ?? 0): KeyVersion {
  const { kv, isDeleted, isLate = false } = event;
  const { key, modRevision: revision, version } = kv;
  return { key, revision, version, timeMs, isLate, value: isDeleted ? undefined : kv.value };
}

/** The events as versions, with the times that `times` knows. */
export async function withTimes(events: readonly KeyEvent[], times: RevisionTimes) {
  const timesMs = await times.of(events.map(({ kv }) => kv.modRevision));
  return events.map((event, at) => versionOf(event, timesMs[at]));
}

/** The changes after a revision. For a single key, its state at that revision comes first. */
export async function* versionsAfter(
  history: ClusterHistory,
  range: KeyRange,
  revision: number,
  times: RevisionTimes,
): AsyncGenerator<KeyVersion> {
  const { kv } = range.rangeEnd?.length
    ? { kv: undefined }
    : await history.read(range.key, revision);
  if (kv !== undefined) yield* await withTimes([{ kv, isDeleted: false }], times);
  for await (const events of history.changes(range, revision))
    yield* await withTimes(events, times);
}
