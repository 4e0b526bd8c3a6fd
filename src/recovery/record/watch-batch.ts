// SPDX-License-Identifier: Apache-2.0
//
// Splits a response of a watch into revisions. A decoded event takes about ten times the memory of its
// bytes, so the events of a large revision, such as a mass delete, are decoded each time they are read.

import { WatchResponse } from "../../api/gen/etcdserverpb.ts";
import { Event } from "../../api/gen/mvccpb.ts";
import { WireReader } from "../../base/wire-reader.ts";
import { DECODED_EVENTS_MAX } from "./limits.ts";

/** The field `events` of a `WatchResponse`. */
const EVENT_TAG = (11 << 3) | 2;

export interface Revision {
  readonly number: number;
  readonly events: Iterable<Event>;
}

/** The response without its events, and its revisions in ascending order. */
export function splitResponse(bytes: Uint8Array): { rest: WatchResponse; revisions: Revision[] } {
  const others: Uint8Array[] = [];
  const spans: { number: number; start: number; end: number; kept: Event[] }[] = [];
  for (const reader = new WireReader(bytes); reader.position < reader.end;) {
    const start = reader.position;
    const tag = reader.tag();
    if (tag !== EVENT_TAG) {
      reader.skip(tag);
      others.push(bytes.subarray(start, reader.position));
      continue;
    }
    const event = Event.decode(reader.bytes());
    const number = event.kv?.modRevision ?? 0;
    let span = spans.at(-1);
    if (span?.number !== number) {
      span = { number, start, end: start, kept: [] };
      spans.push(span);
    }
    span.end = reader.position;
    if (span.kept.length < DECODED_EVENTS_MAX) span.kept.push(event);
  }
  const revisions = spans.map(({ number, start, end, kept }) => ({
    number,
    events:
      kept.length < DECODED_EVENTS_MAX
        ? kept
        : { [Symbol.iterator]: () => eventsIn(bytes.subarray(start, end)) },
  }));
  return { rest: WatchResponse.decode(Buffer.concat(others)), revisions };
}

function* eventsIn(bytes: Uint8Array): Generator<Event> {
  for (const reader = new WireReader(bytes); reader.position < reader.end;) {
    const tag = reader.tag();
    if (tag === EVENT_TAG) yield Event.decode(reader.bytes());
    else reader.skip(tag);
  }
}

/** The IDs of the leases that these events attach. */
export function leasesOf(events: Iterable<Event>): Set<bigint> {
  const leases = new Set<bigint>();
  for (const { kv } of events) if (kv?.lease) leases.add(kv.lease);
  return leases;
}
