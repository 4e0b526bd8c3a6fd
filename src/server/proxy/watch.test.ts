// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { type WatchResponse, WatchService } from "../../api/gen/etcdserverpb.ts";
import { Feed, type Receiver, type WatchClient } from "./watch-feed.ts";

const { request: requests, response: responses } = WatchService.watch;

/** A client that records the revisions of its events. */
function receiverFrom(next: number): { receiver: Receiver; seen: string[] } {
  const seen: string[] = [];
  const client: WatchClient = {
    write: (message) => {
      const { events, header } = responses.decode(message);
      const revisions = events.map(({ kv }) => kv?.modRevision);
      seen.push(events.length === 0 ? `progress ${header?.revision}` : revisions.join());
      return true;
    },
    untilRoom: async () => {},
    ended: () => {},
    fail: () => {},
  };
  return { receiver: { client, watchId: 1n, next }, seen };
}

function answer(revision: number, ...events: readonly number[]): WatchResponse {
  const pairs = events.map((modRevision) => ({ kv: { modRevision } }));
  return responses.decode(responses.encode({ header: { revision }, events: pairs }));
}

function feedFrom(startRevision: number, receiver: Receiver): Feed {
  const { createRequest } = requests.decode(requests.encode({ createRequest: { startRevision } }));
  if (createRequest === undefined) throw new Error("no request");
  return new Feed(1n, createRequest, receiver);
}

test("a watch that joins another one gets what is new to it, once", () => {
  const { receiver, seen } = receiverFrom(12);
  const feed = feedFrom(9, receiver);
  for (const each of [answer(10), answer(11, 10, 11), answer(12, 11, 12), answer(13, 13)]) {
    feed.deliver(each);
  }
  feed.deliver(answer(14));
  expect(seen).toEqual(["12", "13", "progress 14"]);
});

test("a feed serves those who are as far as it is, but not amid a split answer", () => {
  const [early, late] = [
    feedFrom(5, receiverFrom(0).receiver),
    feedFrom(8, receiverFrom(0).receiver),
  ];
  expect(early.canServe(late)).toBe(false);
  early.isCreated = true;
  expect([early.canServe(late), late.canServe(early)]).toEqual([true, false]);
  early.advance({ ...answer(20, 6), fragment: true });
  expect([early.next, early.canServe(late)]).toEqual([5, false]);
  // The store is at 20, but the watch has only reached 7.
  early.advance(answer(20, 6, 7));
  expect([early.next, early.canServe(late)]).toEqual([8, true]);
  early.advance(answer(20));
  expect([early.next, early.canServe(late)]).toEqual([21, false]);
});
