// SPDX-License-Identifier: Apache-2.0

import { KVService, type WatchCreateRequest } from "../../api/gen/etcdserverpb.ts";
import type { Init } from "../../api/message-codec.ts";
import type { CallOptions, Client } from "../../client/index.ts";
import { compactedMeanwhile, watchPast } from "./past.ts";
import { RevisionTimes } from "./revision-times.ts";

/** A version of a key. */
export interface KeyVersion {
  readonly key: Uint8Array;
  readonly revision: number;
  /** 0 for a deletion. */
  readonly version: number;
  /** When it came, in milliseconds since 1970; 0 if that is not known. */
  readonly timeMs: number;
  readonly value: Uint8Array | undefined;
}

/** The state at the oldest revision, then every later change, with the times that `times` knows. */
export async function* keyVersions(
  client: Client,
  key: Uint8Array,
  oldest: number,
  options: CallOptions,
  times = new RevisionTimes([]),
): AsyncGenerator<KeyVersion> {
  const request = { key, revision: oldest };
  const { kvs } = await client.call(KVService.range, request, { ...options, repeatable: true });
  for (const { modRevision, version, value } of kvs) {
    const [timeMs = 0] = await times.of([modRevision]);
    yield { key, revision: modRevision, version, value, timeMs };
  }
  yield* changesAfter(client, { key }, oldest, options, times);
}

/** The changes of a key or a range of keys after a revision, with the times that `times` knows. */
export async function* changesAfter(
  client: Client,
  range: Init<Pick<WatchCreateRequest, "key" | "rangeEnd">>,
  revision: number,
  options: CallOptions,
  times: RevisionTimes,
): AsyncGenerator<KeyVersion> {
  const createRequest = { ...range, startRevision: revision + 1 };
  for await (const { events, compactRevision } of watchPast(client, createRequest, options)) {
    if (compactRevision !== 0) throw compactedMeanwhile(compactRevision);
    const timesMs = await times.of(events.map(({ kv }) => kv?.modRevision ?? 0));
    for (const [at, { type, kv }] of events.entries()) {
      if (kv === undefined) continue;
      const { key, modRevision, version } = kv;
      const value = type === 1 ? undefined : kv.value;
      yield { key, revision: modRevision, version, value, timeMs: timesMs[at] ?? 0 };
    }
  }
}
