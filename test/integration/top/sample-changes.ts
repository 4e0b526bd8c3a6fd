// SPDX-License-Identifier: Apache-2.0

import { WatchResponse } from "../../../src/api/gen/etcdserverpb.ts";
import { Event_EventType, KeyValue } from "../../../src/api/gen/mvccpb.ts";

const CHANGES = 62;
const GAP_MS = 1700;
const FIRST_REVISION = 12_845_490;
const FIRST_ORDER = 48_213;
/** What becomes of an order; then its key is deleted. */
const STATES = ["placed", "paid", "packed", "shipped"];

/** The orders of a shop, as a watch tells them. `tick` gets the time of each change. */
export async function* sampleChanges(
  endMs: number,
  tick: (atMs: number) => void,
): AsyncGenerator<WatchResponse> {
  for (let at = 0; at < CHANGES; at++) {
    tick(endMs - (CHANGES - at) * GAP_MS);
    const step = at % (STATES.length + 1);
    const order = FIRST_ORDER + Math.floor(at / (STATES.length + 1)) - step;
    const status = STATES[step];
    const pieces = 1 + (order % 4);
    const value = {
      status,
      total: `${pieces * 17}.90 EUR`,
      customer: { id: order * 7, country: "DE", isNew: order % 3 === 0 },
      items: [{ article: `A-${order % 900}`, pieces, price: 17.9 }],
      payment: step === 0 ? null : { method: "card", reference: `p-${order * 31}` },
    };
    const kv = KeyValue.create({
      key: Buffer.from(`shop/orders/${order}`),
      value: Buffer.from(JSON.stringify(value)),
      version: step + 1,
      modRevision: FIRST_REVISION + at,
    });
    const type = status === undefined ? Event_EventType.DELETE : Event_EventType.PUT;
    yield WatchResponse.create({ events: [{ type, kv, prevKv: undefined }] });
  }
  tick(endMs);
}
