// SPDX-License-Identifier: Apache-2.0

import assert from "node:assert/strict";
import { Etcd } from "etcdx/client";
import { startEtcd } from "etcdx/embed";

const server = await startEtcd();
const config = { timeoutMs: 60_000, name: "shop", namespace: "", ssl: false };
const etcd = new Etcd(server, config);

const lease = await etcd.lease(60);
const shared = { lease, prefix: "a/", timeout: 5000 };
const keys = ["a/1", "a/2"];
for (const key of keys) await etcd.put(key, key, shared);
assert.equal(await etcd.count(shared, shared), 2);
assert.equal((await etcd.get("a/1", "utf8")).text, "a/1");

const entries = await Promise.all(keys.map(etcd.get.bind(etcd)));
assert.deepEqual(
  entries.map(({ text }) => text),
  keys,
);
assert.deepEqual(await Promise.all(keys.map(etcd.delete.bind(etcd))), [true, true]);

etcd.close();
await server.stop();
