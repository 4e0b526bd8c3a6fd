// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { WatchResponse } from "../../api/gen/etcdserverpb.ts";
import { DECODED_EVENTS_MAX } from "./limits.ts";
import { splitResponse } from "./watch-batch.ts";

test("small and large revisions have their events, however often they are read", () => {
  const sizes = [1, DECODED_EVENTS_MAX - 1, DECODED_EVENTS_MAX, 3 * DECODED_EVENTS_MAX, 2];
  const events = sizes.flatMap((length, at) =>
    Array.from({ length }, (_, sub) => ({ kv: { key: `k${sub}`, modRevision: at + 5 } })),
  );
  const bytes = WatchResponse.encode({ header: { revision: 9 }, watchId: 3n, events });
  const { rest, revisions } = splitResponse(bytes);
  const whole = WatchResponse.decode(bytes);
  expect(rest).toEqual({ ...whole, events: [] });
  const read = () => revisions.map(({ number, events }) => [number, [...events]]);
  const expected = [...Map.groupBy(whole.events, ({ kv }) => kv?.modRevision)];
  expect([read(), read()]).toEqual([expected, expected]);
});
