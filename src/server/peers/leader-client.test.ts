// SPDX-License-Identifier: Apache-2.0

import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { rpcErrors } from "../../api/rpc-errors.ts";
import type { LeaseRenewals } from "../grpc/index.ts";
import { LEASES_PATH, LeaderClient } from "./leader-client.ts";
import { type LeaseRouteOptions, leaseRoutes } from "./lease-routes.ts";
import { PeerClient } from "./peer-request.ts";

const answers = (...ttls: number[]) => ttls.map((answer) => ({ kind: "answer", answer }));

/** The URL of a leader's route for single renewals. */
async function startLeader(renew: LeaseRenewals["renew"]): Promise<string> {
  const route = leaseRoutes({ renewals: { renew } } as LeaseRouteOptions).get(LEASES_PATH);
  const server = createServer((request, response) => {
    void route?.(request, response, new URLSearchParams());
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Its batches decide only the lease 1, and get no response for the lease 2. */
function follower(
  leaderUrl: () => string | string[],
  leaderSignal = () => new AbortController().signal,
) {
  const renew = async (id: bigint, overdue: () => void): Promise<number | undefined> => {
    if (id === 2n) await new Promise(overdue);
    return id === 1n ? 100 : undefined;
  };
  const client = new LeaderClient({
    client: new PeerClient(),
    leaderUrls: () => [leaderUrl()].flat(),
    whenLed: async () => {},
    timeoutMs: 60_000,
    leaderSignal,
    batches: { renew },
  });
  return (...ids: bigint[]) => Promise.all(ids.map((id) => client.renew(id)));
}

test("only what a batch leaves undecided is sent with etcd's request", async () => {
  const url = await startLeader((id, waiter) => waiter.renewed(Number(id % 256n)));
  expect(await follower(() => url)(1n, 7n, 256n)).toEqual(answers(100, 7, 0));
});

test("a renewal whose batch is overdue is also sent with etcd's request", async () => {
  const url = await startLeader((_, waiter) => waiter.renewed(22));
  expect(await follower(() => url)(2n)).toEqual(answers(22));
});

test.each([
  ["timed out", rpcErrors.timeout],
  [undefined, rpcErrors.noLeader],
] as const)("without a leader, the batch's result %j decides the error", async (result, error) => {
  const client = new LeaderClient({
    client: new PeerClient(),
    leaderUrls: () => [],
    whenLed: async () => {},
    timeoutMs: 0,
    leaderSignal: () => new AbortController().signal,
    batches: { renew: async () => result },
  });
  expect(await client.renew(4n)).toEqual({ kind: "refused", error });
});

test("a renewal that waits at a silent leader goes to its successor", async () => {
  const next = await startLeader((id, waiter) => waiter.renewed(Number(id)));
  let leadership = new AbortController();
  let url = await startLeader(() => {
    url = next;
    leadership.abort();
    leadership = new AbortController();
  });
  const renew = follower(
    () => url,
    () => leadership.signal,
  );
  expect(await renew(4n)).toEqual(answers(4));
});

test("what a former leader rejects is renewed at the next", async () => {
  const next = await startLeader((id, waiter) => waiter.renewed(Number(id)));
  let url = await startLeader((_, waiter) => {
    url = next;
    waiter.failed(rpcErrors.noLeader);
  });
  expect(await follower(() => url)(4n, 5n)).toEqual(answers(4, 5));
});

test("a forwarded call begins with the URL that worked", async () => {
  let attempts = 0;
  const broken = createServer().on("connection", (socket) => {
    attempts++;
    socket.destroy();
  });
  await once(broken.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void broken.close());
  const first = `http://127.0.0.1:${(broken.address() as AddressInfo).port}`;
  const second = await startLeader((id, waiter) => waiter.renewed(Number(id)));
  const renew = follower(() => [first, second]);
  expect([...(await renew(4n)), ...(await renew(5n)), attempts]).toEqual([...answers(4, 5), 1]);
});
