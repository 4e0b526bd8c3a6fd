// SPDX-License-Identifier: Apache-2.0

import assert from "node:assert/strict";
import { Etcd } from "etcdx/client";
import { startEtcd } from "etcdx/embed";

const server = await startEtcd();
const config = { endpoints: server.clientUrls, timeoutMs: 60_000, name: "shop" };
const etcd = new Etcd(config.endpoints, config);
await etcd.put("a/1", "x");
await etcd.put("a/2", "y");

for (const options of [{ timeoutMs: null }, { timeoutMs: "60000" }, { password: "unused" }]) {
  const other = new Etcd(server, options);
  assert.equal((await other.get("a/1")).text, "x");
  other.close();
}

await etcd.lock("job", (lock) => etcd.put("b", 1, lock));
assert.equal((await etcd.get("b")).text, "1");

const range = { prefix: "a/", limit: 9 };
assert.deepEqual([(await etcd.getAll(range)).length, await etcd.count(range)], [2, 2]);
assert.equal((await etcd.getAll({ prefix: "a/", limit: "1" })).length, 1);
const past = { prefix: "a/", revision: (await etcd.get("a/1")).revision };
assert.equal((await etcd.getAll(past, past)).length, 1);

const lease = await etcd.lease("60");
const options = { lease, timeoutMs: 60_000 };
await etcd.put("leased", 1, options);
assert.deepEqual([lease.ttl, (await etcd.get("leased", options)).lease], [60, lease.id]);
await lease.release();
assert.equal(await etcd.lock("job", () => "done", { ttl: "60" }), "done");

await etcd.put("job", { state: "failed", error: new Error("lost") });
assert.deepEqual((await etcd.get("job")).json(), { state: "failed", error: {} });

etcd.close();
await server.stop();
