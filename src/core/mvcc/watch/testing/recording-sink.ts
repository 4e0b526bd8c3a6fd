// SPDX-License-Identifier: Apache-2.0

import { WatchResponse } from "../../../../api/gen/etcdserverpb.ts";
import type { Event } from "../../../../api/gen/mvccpb.ts";
import type { WatchDelivery, WatchSink } from "../index.ts";

/** A sink that keeps its responses and has room for a given number. */
export class RecordingSink implements WatchSink {
  readonly deliveries: WatchDelivery[] = [];
  /** Responses it holds before it reports that it is full. */
  readonly heldMax: number;
  /** There is no reader: responses stay held. */
  stalled = false;
  held = 0;
  heldPeak = 0;

  constructor(heldMax = 1) {
    this.heldMax = heldMax;
  }

  deliver(delivery: WatchDelivery): boolean {
    this.deliveries.push(delivery);
    if (!this.stalled) return true;
    this.held++;
    this.heldPeak = Math.max(this.heldPeak, this.held);
    return this.held < this.heldMax;
  }

  /** Everything delivered since the last call. */
  take(): WatchDelivery[] {
    return this.deliveries.splice(0);
  }
}

/** The events of a response, decoded from its fields. */
export function eventsOf(delivery: WatchDelivery): Event[] {
  return WatchResponse.decode(Buffer.concat(delivery.events)).events;
}
