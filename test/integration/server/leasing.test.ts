// SPDX-License-Identifier: Apache-2.0
// @module-tag clients

import { expect, onTestFinished, test } from "vitest";
import { AuthService, LeaseService } from "../../../src/api/gen/etcdserverpb.ts";
import { rpcErrors } from "../../../src/api/rpc-errors.ts";
import { startProxy } from "../../../src/server/proxy/testing/start-proxy.ts";
import { SeededRandom } from "../../support/harness/seeded-random.ts";
import { loadSharedKeys } from "../../support/harness/shared-keys-load.ts";
import { slowLine } from "../../support/harness/slow-line.ts";
import { isThorough } from "../../support/harness/thorough.ts";
import { keysOf, op } from "../conformance/subjects/requests.ts";
import { MemberCalls, Store, sharedStore } from "../conformance/subjects/store.ts";
import { describeCases } from "../conformance/subjects/subject.ts";
import { ownServer } from "../members/members.ts";

const leasingPrefix = "leases/";

async function ownedKeys(store: MemberCalls): Promise<readonly string[]> {
  const { kvs } = await store.range(leasingPrefix, { rangeEnd: "leases0" });
  return keysOf({ kvs }).map((key) => key.slice(leasingPrefix.length));
}

/** A client of a new proxy, once that can own keys. */
async function leasingProxy(
  store: MemberCalls,
  endpoint: string,
): Promise<MemberCalls & { endpoint: string }> {
  const proxy = await startProxy([endpoint], { leasingPrefix });
  const address = `127.0.0.1:${proxy.port}`;
  const calls = Object.assign(new MemberCalls(address), { endpoint: address });
  onTestFinished(() => calls.client.close());
  const isReady = async (): Promise<boolean> => {
    await calls.range(address);
    return (await ownedKeys(store)).includes(address);
  };
  await expect.poll(isReady).toBe(true);
  return calls;
}

describeCases("proxies that own keys", () => {
  const store = sharedStore();
  const proxyOf = (): ReturnType<typeof leasingProxy> =>
    leasingProxy(store(), store().server.endpoint);

  test.each(isThorough ? [1, 2, 3, 4, 5] : [1])("reads are current, load %s", async (seed) => {
    const member = store().server.endpoint;
    const ports = [1, 2].map((at) =>
      slowLine(member, { msMax: 3, lostPercent: 2 }, new SeededRandom(seed + at)),
    );
    const lines = (await Promise.all(ports)).map(({ port }) => `127.0.0.1:${port}`);
    const proxies = await Promise.all(lines.map((line) => leasingProxy(store(), line)));
    const others = proxies.map(({ endpoint }) => new MemberCalls(endpoint));
    const clients = [...proxies, ...others].map((calls) => ({ calls, writes: true }));
    await loadSharedKeys(
      [...clients, { calls: store(), writes: false }],
      isThorough ? 300 : 60,
      seed * 100,
    );
    for (const { client } of others) client.close();
  });

  test("an owned key is read while the cluster is away, with its last write", async () => {
    const line = await slowLine(
      store().server.endpoint,
      { msMax: 0, lostPercent: 0 },
      new SeededRandom(1),
    );
    const client = await leasingProxy(store(), `127.0.0.1:${line.port}`);
    await client.range("a");
    await client.put("a", "1");
    const written = await client.get("a");
    await line.close();
    expect(written).toMatchObject({ value: "1", version: 1 });
    expect(await client.get("a")).toEqual(written);
    expect((await client.range("a", { countOnly: true })).count).toBe(1);
  });

  test("a delete of a range waits for all owners", async () => {
    const [one, other] = await Promise.all([proxyOf(), proxyOf()]);
    await store().putAll("a1", "a2", "a3");
    for (const key of ["a1", "a2"]) await one.range(key);
    await other.range("a3");
    expect(await ownedKeys(store())).toEqual(expect.arrayContaining(["a1", "a2", "a3"]));
    expect((await one.del("a", { rangeEnd: "b" })).deleted).toBe(3);
    for (const client of [one, other]) expect(await client.get("a3")).toBeUndefined();
  });

  test("a transaction of 127 operations takes back the keys that it writes", async () => {
    const [one, other] = await Promise.all([proxyOf(), proxyOf()]);
    await one.range("t1");
    await other.range("t2");
    const success = Array.from({ length: 127 }, (_, at) => op.put(`t${at}`, "new"));
    expect((await one.txn({ success })).responses).toHaveLength(127);
    for (const client of [one, other]) {
      for (const key of ["t1", "t2"]) expect(await client.get(key)).toMatchObject({ value: "new" });
    }
  });

  test("a write that passes no proxy is seen a little later", async () => {
    const client = await proxyOf();
    await client.range("a");
    await store().put("a", "2");
    await expect.poll(async () => (await client.get("a"))?.value).toBe("2");
  });

  test("a proxy whose lease is gone gets another one", async () => {
    const client = await proxyOf();
    const { leaseLeases, leaseRevoke } = LeaseService;
    const { leases } = await store().client.unary(leaseLeases, {});
    for (const { ID } of leases) await store().client.unary(leaseRevoke, { ID });
    const owned = async (): Promise<readonly string[]> => {
      await client.get("a");
      return ownedKeys(store());
    };
    await expect.poll(owned).toContain("a");
  });
});

test("with authentication on, the cluster judges every read", async () => {
  const store = await Store.open({ command: ownServer() });
  onTestFinished(() => store.close());
  const client = await leasingProxy(store, store.server.endpoint);
  const { userAdd, roleAdd, userGrantRole, authEnable } = AuthService;
  await store.client.unary(userAdd, { name: "root", password: "r" });
  await store.client.unary(roleAdd, { name: "root" });
  await store.client.unary(userGrantRole, { user: "root", role: "root" });
  await store.client.unary(authEnable, {});
  const refusal = (): Promise<string> =>
    client.range(client.endpoint).then(
      () => "",
      (error: Error) => error.message,
    );
  await expect.poll(refusal).toContain(rpcErrors.userEmpty.message);
});
