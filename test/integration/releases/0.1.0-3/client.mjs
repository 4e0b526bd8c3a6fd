// SPDX-License-Identifier: Apache-2.0

import assert from "node:assert/strict";
import { CompactedError, Etcd, EtcdError, FullError, LostError } from "etcdx/client";
import { startCluster, startEtcd } from "etcdx/embed";

for (const type of [CompactedError, FullError, LostError])
  assert.ok(type.prototype instanceof EtcdError);

const server = await startEtcd();
const etcd = new Etcd(server);
await etcd.put("app/name", "shop");
await etcd.put("app/colours", ["red", "green"]);
assert.deepEqual((await etcd.get("app/colours")).json(), ["red", "green"]);
assert.equal(await etcd.get("app/nothing"), undefined);
const all = await etcd.getAll({ prefix: "app/" });
assert.deepEqual(
  all.map(({ key }) => key),
  ["app/colours", "app/name"],
);
assert.deepEqual([await etcd.count(), await etcd.deleteAll({ prefix: "app/c" })], [2, 1]);
etcd.close();
await server.stop();

const cluster = await startCluster(3);
const leader = await cluster.leader();
await leader.cutOff();
await leader.bringBack();
await cluster.stop();
