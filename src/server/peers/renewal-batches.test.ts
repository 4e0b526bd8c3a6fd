// SPDX-License-Identifier: Apache-2.0

import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { SimClock } from "../../../test/support/harness/sim-clock.ts";
import { rpcErrors } from "../../api/rpc-errors.ts";
import type { Timers } from "../../base/contracts/timers.ts";
import { systemTimers } from "../../platform/system-timers.ts";
import type { LeaseRenewals } from "../grpc/index.ts";
import { respondError } from "../http/index.ts";
import { LEASES_PATH, LeaderClient, UNBATCHED_MS } from "./leader-client.ts";
import { type LeaseRouteOptions, leaseRoutes } from "./lease-routes.ts";
import { PeerClient } from "./peer-request.ts";
import {
  BATCH_RENEWALS_MAX,
  type BatchTtls,
  decodeTtls,
  encodeTtls,
  LEASES_BATCH_PATH,
  RenewalBatches,
} from "./renewal-batches.ts";

type Renew = LeaseRenewals["renew"];

const ttlOf = (id: bigint): number => Number(BigInt.asUintN(8, id));
const renewsAll: Renew = (id, waiter) => waiter.renewed(ttlOf(id));
const answers = (...ttls: number[]) => ttls.map((answer) => ({ kind: "answer", answer }));

/** A leader's routes, and the paths that it was asked for. */
async function startLeader(renew: Renew, takesBatches = true) {
  const routes = new Map(leaseRoutes({ renewals: { renew } } as LeaseRouteOptions));
  if (!takesBatches) routes.delete(LEASES_BATCH_PATH);
  const asked: string[] = [];
  const server = createServer((request, response) => {
    const path = request.url ?? "";
    asked.push(path);
    const route = routes.get(path);
    if (route === undefined) respondError(response, 404, "404 page not found");
    else void route(request, response, new URLSearchParams());
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  return { asked, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
}

function follower(leaderUrl: () => string, clock = new SimClock()) {
  const client = new LeaderClient({
    client: new PeerClient(),
    leaderUrls: () => [leaderUrl()],
    whenLed: async () => {},
    timeoutMs: 60_000,
    timers: systemTimers,
    clock,
  });
  return (...ids: bigint[]) => Promise.all(ids.map((id) => client.renew(id)));
}

test("concurrent renewals share one request, and each gets its own TTL", async () => {
  const { url, asked } = await startLeader(renewsAll);
  const renewed = await follower(() => url)(7n, 256n, -1n, 7n, 2n ** 63n - 2n);
  expect(renewed).toEqual(answers(7, 0, 255, 7, 254));
  expect(asked).toEqual([LEASES_BATCH_PATH]);
});

test("renewals beyond the limit of a batch form another", async () => {
  const { url, asked } = await startLeader(renewsAll);
  const ids = Array.from({ length: BATCH_RENEWALS_MAX + 1 }, (_, at) => BigInt(at));
  expect(await follower(() => url)(...ids)).toEqual(answers(...ids.map(ttlOf)));
  expect(asked).toEqual([LEASES_BATCH_PATH, LEASES_BATCH_PATH]);
});

test("a renewal that waits for a revoke does not delay the others", async () => {
  const revoked = Promise.withResolvers<void>();
  const { url, asked } = await startLeader((id, waiter) => {
    if (id === 1n) void revoked.promise.then(() => waiter.isOver || waiter.renewed(0));
    else renewsAll(id, waiter);
  });
  const renew = follower(() => url);
  const expired = renew(1n);
  expect(await renew(2n, 3n)).toEqual(answers(2, 3));
  revoked.resolve();
  expect(await expired).toEqual(answers(0));
  expect(asked).toEqual([LEASES_BATCH_PATH, LEASES_PATH]);
});

test("what a former leader rejects is renewed at the next", async () => {
  const next = await startLeader(renewsAll);
  let url = "";
  const former = await startLeader((_, waiter) => {
    url = next.url;
    waiter.failed(rpcErrors.noLeader);
  });
  url = former.url;
  expect(await follower(() => url)(4n, 5n)).toEqual(answers(4, 5));
});

test("a leader without batches gets etcd's requests, and is asked again later", async () => {
  const { url, asked } = await startLeader(renewsAll, false);
  const clock = new SimClock();
  const renew = follower(() => url, clock);
  expect(await renew(7n, 256n)).toEqual(answers(7, 0));
  expect(await renew(8n)).toEqual(answers(8));
  expect(asked.splice(0)).toEqual([LEASES_BATCH_PATH, LEASES_PATH, LEASES_PATH, LEASES_PATH]);
  clock.advance(UNBATCHED_MS);
  expect(await renew(9n)).toEqual(answers(9));
  expect(asked).toEqual([LEASES_BATCH_PATH, LEASES_PATH]);
});

test.each([0, 9, 8 * (BATCH_RENEWALS_MAX + 1)])(
  "a batch of %i bytes renews nothing",
  async (size) => {
    const renewed: bigint[] = [];
    const { url } = await startLeader((id) => void renewed.push(id));
    const request = { url, path: LEASES_BATCH_PATH, method: "POST", timeoutMs: 60_000 } as const;
    const { status } = await new PeerClient().ask({ ...request, body: Buffer.alloc(size) });
    expect({ status, renewed }).toEqual({ status: 400, renewed: [] });
  },
);

test("a response about other leases is not used", () => {
  const body = encodeTtls([1n, 2n], [5, undefined]);
  expect(decodeTtls([1n, 2n], body)).toEqual([5, undefined]);
  expect(decodeTtls([1n, 3n], body)).toBeUndefined();
  expect(decodeTtls([1n], body)).toBeUndefined();
});

test("renewals wait for the previous response or a timer, and never share that response", async () => {
  const due = new Set<() => void>();
  const soon: Timers["soon"] = (run) => {
    due.add(run);
    return () => void due.delete(run);
  };
  const fire = (): void => {
    for (const run of [...due]) if (due.delete(run)) run();
  };
  const sent: (readonly bigint[])[] = [];
  const respond: ((ttls: BatchTtls) => void)[] = [];
  const timers: Timers = { ...systemTimers, soon, after: (_, run) => soon(run) };
  const batches = new RenewalBatches(timers, (ids) => {
    sent.push(ids);
    return new Promise((resolve) => void respond.push(resolve));
  });
  const first = batches.renew(1n);
  fire();
  const later = Promise.all([batches.renew(1n), batches.renew(2n)]);
  expect(sent).toEqual([[1n]]);
  respond[0]?.([10]);
  expect(await first).toBe(10);
  expect(sent).toEqual([[1n], [1n, 2n]]);

  void batches.renew(3n);
  fire();
  expect(sent.at(-1)).toEqual([3n]);
  respond[1]?.([11, 12]);
  expect(await later).toEqual([11, 12]);
});
