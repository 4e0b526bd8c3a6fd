// SPDX-License-Identifier: Apache-2.0
// @module-tag clients
// Our gRPC proxy beside genuine etcd's, with the same leasing prefix.

import { afterAll, beforeAll, expect, test } from "vitest";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { putRequest } from "../../integration/conformance/subjects/requests.ts";
import { MemberCalls, Store } from "../../integration/conformance/subjects/store.ts";
import { describeCases } from "../../integration/conformance/subjects/subject.ts";
import { ownServer } from "../../integration/members/members.ts";
import { ProxyProcess } from "../../support/harness/proxy-process.ts";
import { genuineCommand, type ServerCommand } from "../../support/harness/server-command.ts";
import { loadSharedKeys } from "../../support/harness/shared-keys-load.ts";

/** A proxy's lease lives for a minute; the call needs more. */
const EXPIRY_MS_MAX = 100_000;

interface Proxy {
  readonly process: ProxyProcess;
  readonly calls: readonly MemberCalls[];
}

describeCases("proxies of both kinds that own keys", () => {
  const proxies: Proxy[] = [];
  let store: Store | undefined;

  beforeAll(async () => {
    const genuine = genuineCommand();
    if (genuine === undefined) throw new Error("npm run interop:build has not built etcd");
    store = await Store.open();
    const { server } = store;
    const start = async (command: ServerCommand): Promise<Proxy> => {
      const args = ["--experimental-leasing-prefix=leases/", "--namespace=n/"];
      const process = await ProxyProcess.start(command, server.endpoint, args);
      return { process, calls: [1, 2].map(() => new MemberCalls(process.endpoint)) };
    };
    proxies.push(...(await Promise.all([ownServer(), genuine, ownServer()].map(start))));
  });
  afterAll(async () => {
    for (const { process, calls } of proxies) {
      for (const { client } of calls) client.close();
      await process.close();
    }
    await store?.close();
  });

  const clientsOf = (at: number): readonly MemberCalls[] => proxies[at]?.calls ?? [];
  const clientOf = (at: number): MemberCalls => {
    const [client] = clientsOf(at);
    if (client === undefined) throw new Error("the proxies did not start");
    return client;
  };

  // Genuine etcd's proxy writes every value twice, which no order of calls explains.
  test.each([1, 2, 3])("what ours write is current everywhere, load %s", async (seed) => {
    const clients = [0, 1, 2].flatMap((at) =>
      clientsOf(at).map((calls) => ({ calls, writes: at !== 1 })),
    );
    await loadSharedKeys(clients, 300, seed * 100);
  });

  test("each gives up its keys for the others' writes", async () => {
    const [own, genuine] = [clientOf(0), clientOf(1)];
    for (let round = 0; round < 20; round++) {
      const key = `key ${round}`;
      await own.range(key);
      await genuine.put(key, "1");
      expect(await own.get(key)).toMatchObject({ value: "1" });
      await genuine.range(`other ${key}`);
      await own.put(`other ${key}`, "2");
      expect(await genuine.get(`other ${key}`)).toMatchObject({ value: "2" });
      await own.range(key);
      expect((await genuine.del("key", { rangeEnd: "kez" })).deleted).toBe(1);
      expect(await own.get(key)).toBeUndefined();
    }
  });

  test("a proxy that stood still does not show what has changed since", async () => {
    const [first, other] = [clientOf(0), clientOf(2)];
    await first.put("a", "1");
    await first.range("a");
    proxies[0]?.process.signal("SIGSTOP");
    try {
      const options = { deadlineMs: EXPIRY_MS_MAX };
      await other.client.unary(KVService.put, putRequest("a", "2"), options);
    } finally {
      proxies[0]?.process.signal("SIGCONT");
    }
    expect(await first.get("a")).toMatchObject({ value: "2" });
  });
});
