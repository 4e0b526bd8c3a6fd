// SPDX-License-Identifier: Apache-2.0

import { expect, onTestFinished, test } from "vitest";
import { FakeServer } from "../../../test/integration/commands/fake-server.ts";
import {
  WatchCreateRequest,
  type WatchResponse,
  WatchService,
} from "../../api/gen/etcdserverpb.ts";
import { Client } from "../../client/index.ts";
import { callerWith } from "./caller.ts";
import { CallerWatches } from "./caller-watches.ts";
import type { ClusterLink } from "./cluster-link.ts";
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

test.each([
  [0n, 7n],
  [300n, 0n],
  [5n, -1n],
])(
  "the cluster's watch ID %s is replaced with the client's %s, and nothing else",
  (own, watchId) => {
    const written: Uint8Array[] = [];
    const { receiver } = receiverFrom(0);
    const client = { ...receiver.client, write: (bytes: Uint8Array) => written.push(bytes) > 0 };
    const response = { ...answer(9, 8, 9), watchId: own };
    feedFrom(0, { client, watchId, next: 0 }).deliver(response, responses.encode(response));
    expect(written.map((bytes) => responses.decode(bytes))).toEqual([{ ...response, watchId }]);
    expect(written[0]).toHaveLength(responses.encode({ ...response, watchId }).length);
  },
);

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

test("a watch canceled by a compaction is canceled at the member, which keeps its ID until then", async () => {
  const server = await FakeServer.start();
  onTestFinished(() => server.stop());
  const client = new Client({ endpoints: [server.endpoint] });
  onTestFinished(() => client.close());
  const link = { acquire: () => ({ client, release: () => {} }) } as unknown as ClusterLink;
  const watches = new CallerWatches({ link, caller: callerWith({}), onIdle: () => {} });
  const [lasting, compacted] = [receiverFrom(0), receiverFrom(0)];
  onTestFinished(() => watches.remove(lasting.receiver));
  server.answer(WatchService.watch, { watchId: 1n, created: true });
  watches.add(lasting.receiver, WatchCreateRequest.create({}));
  await expect.poll(() => lasting.seen).toHaveLength(1);
  const end = { watchId: 2n, created: false, canceled: true, compactRevision: 9 };
  server.stream(WatchService.watch, { watchId: 2n, created: true }, end);
  watches.add(compacted.receiver, WatchCreateRequest.create({ startRevision: 1 }));
  const canceled = () =>
    server.recorded.flatMap(({ request }) => requests.decode(request).cancelRequest?.watchId ?? []);
  await expect.poll(canceled).toEqual([2n]);
});
