// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { FakeServer } from "../../test/integration/commands/fake-server.ts";
import { transports } from "../../test/support/harness/transports.ts";
import { KVService, LeaseService } from "../api/gen/etcdserverpb.ts";
import { rpcErrors } from "../api/rpc-errors.ts";
import { Client } from "./client.ts";
import { keepAliveOnce, leaseKeepAlives } from "./lease-keep-alive.ts";

describe.each(transports)("on $transport", ({ on }) => {
  let server: FakeServer;
  let client: Client;

  beforeEach(async () => {
    server = await FakeServer.start();
    client = new Client({ ...on, endpoints: [server.endpoint] });
  });

  afterEach(() => {
    client.close();
    server.stop();
  });

  test("a lease is taken for gone when its time is over and the server does not answer", async () => {
    server.answer(LeaseService.leaseKeepAlive, { ID: 7n, TTL: 1 });
    const answers = leaseKeepAlives(client, 7n);
    expect((await answers.next()).value).toMatchObject({ ID: 7n });
    server.fallSilent();
    expect(await answers.next()).toEqual({ done: true, value: undefined });
  });

  test("a lease outlasts a time without a leader", async () => {
    const { code, message: details } = rpcErrors.noLeader;
    const answer = { ID: 7n, TTL: 30 };
    server.answer(
      LeaseService.leaseKeepAlive,
      answer,
      { code, details },
      { code, details },
      answer,
    );
    const answers = leaseKeepAlives(client, 7n);
    expect((await answers.next()).value).toMatchObject(answer);
    // The next renewal is due after a third of the TTL.
    const now = performance.now.bind(performance);
    const later = vi.spyOn(performance, "now").mockImplementation(() => now() + 10_000);
    onTestFinished(() => later.mockRestore());
    expect((await answers.next()).value).toMatchObject(answer);
    await answers.return(undefined);
    expect(server.take()).toHaveLength(4);
  });

  test("a lease of more time than a timer takes is not renewed without pause", async () => {
    server.answer(LeaseService.leaseKeepAlive, { ID: 7n, TTL: 9_000_000_000 });
    server.answer(KVService.range, {});
    const answers = leaseKeepAlives(client, 7n);
    await answers.next();
    void answers.next();
    // A timer that was cut short ends after a millisecond: these calls take longer.
    for (let call = 0; call < 20; call++) await client.call(KVService.range, {});
    const { path } = LeaseService.leaseKeepAlive;
    expect(server.take().filter((recorded) => recorded.path === path)).toHaveLength(1);
  });

  test("a single renewal asks again where the member does not know a new token yet", async () => {
    const { code, message: details } = rpcErrors.invalidAuthToken;
    server.answer(LeaseService.leaseKeepAlive, { code, details }, { ID: 7n, TTL: 2 });
    expect(await keepAliveOnce(client, 7n)).toMatchObject({ ID: 7n, TTL: 2 });
  });
});
