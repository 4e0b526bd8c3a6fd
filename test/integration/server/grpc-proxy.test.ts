// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough

import { expect, onTestFinished, test } from "vitest";
import { ClusterService, KVService, LeaseService } from "../../../src/api/gen/etcdserverpb.ts";
import { ElectionService } from "../../../src/api/gen/v3electionpb.ts";
import { LockService } from "../../../src/api/gen/v3lockpb.ts";
import { ProxyProcess } from "../../support/harness/proxy-process.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { everything, text } from "../conformance/subjects/requests.ts";
import { MemberCalls, Store } from "../conformance/subjects/store.ts";
import { WatchStream } from "../conformance/subjects/watch-stream.ts";
import { ownServer } from "../members/members.ts";

async function proxyTo(member: string, ...args: readonly string[]): Promise<MemberCalls> {
  const proxy = await ProxyProcess.start(ownServer(), member, args);
  const calls = new MemberCalls(proxy.endpoint);
  onTestFinished(async () => {
    calls.client.close();
    await proxy.close();
  });
  return calls;
}

test("a watch goes on when the cluster is back", async () => {
  const command = ownServer();
  const first = await Store.open({ command });
  const calls = await proxyTo(first.server.endpoint);
  const watch = new WatchStream(calls.client);
  await watch.create("\0", everything);
  await calls.put("a", "1");
  expect(await watch.events(1)).toHaveLength(1);
  await first.server.kill("SIGKILL");
  const { dataDir, ports } = first.server;
  const again = await ServerProcess.start(command, { dataDir, ports, ownsDataDir: true });
  const direct = new MemberCalls(again.endpoint);
  onTestFinished(async () => {
    direct.client.close();
    first.client.close();
    await again.dispose();
  });
  await direct.putAll("b", "c");
  const events = await watch.events(2);
  expect(events.map((event) => event.split("@")[0])).toEqual(["PUT b=b", "PUT c=c"]);
});

test("proxies find each other by their keys", async () => {
  const store = await Store.open({ command: ownServer() });
  onTestFinished(() => store.close());
  const flags = ["--resolver-prefix=proxies", "--resolver-ttl=60", "--namespace=n/"];
  const one = await proxyTo(store.server.endpoint, ...flags);
  await proxyTo(store.server.endpoint, ...flags);
  const urls = async (): Promise<string[]> => {
    const { members } = await one.client.unary(ClusterService.memberList, {});
    return members.flatMap(({ clientURLs }) => clientURLs);
  };
  await expect.poll(urls).toHaveLength(2);
  const { kvs } = await store.range("\0", everything);
  expect(kvs.map(({ key }) => text(key))).toEqual(
    (await urls()).map((url) => `n/proxies/${url}`).sort(),
  );
});

test("locks and elections stay within the namespace", async () => {
  const store = await Store.open({ command: ownServer() });
  onTestFinished(() => store.close());
  const [own, other] = await Promise.all(
    ["a/", "b/"].map((name) => proxyTo(store.server.endpoint, `--namespace=${name}`)),
  );
  if (own === undefined || other === undefined) throw new Error("no proxies");
  const { ID: lease } = await own.client.unary(LeaseService.leaseGrant, { TTL: 600 });
  const name = "primary";
  const { leader } = await own.client.unary(ElectionService.campaign, { name, lease, value: "1" });
  await own.client.unary(ElectionService.proclaim, { leader, value: "2" });
  const { kv } = await own.client.unary(ElectionService.leader, { name });
  expect([kv?.key, kv?.value].map((bytes) => Buffer.from(bytes ?? []).toString())).toEqual([
    `primary/${lease.toString(16)}`,
    "2",
  ]);
  await expect(other.client.unary(ElectionService.leader, { name })).rejects.toThrow("no leader");
  await own.client.unary(ElectionService.resign, { leader });

  const truncated = { ...LockService.lock.request, encode: () => Uint8Array.of(10, 99) };
  await expect(other.client.unary({ ...LockService.lock, request: truncated }, {})).rejects.toThrow(
    "error unmarshalling request",
  );

  const { key } = await other.client.unary(LockService.lock, { name, lease });
  const count = async ({ client }: MemberCalls) =>
    (await client.unary(KVService.range, { key })).count;
  expect([await count(own), await count(other)]).toEqual([0, 1]);
  await other.client.unary(LockService.unlock, { key });
  expect(await count(other)).toBe(0);
});
