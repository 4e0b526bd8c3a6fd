// SPDX-License-Identifier: Apache-2.0

import assert from "node:assert/strict";
import { Client, GrpcCode, KVService, RpcError } from "etcdx/client";
import { startEtcd } from "etcdx/embed";

const { CLIENT_1, PEER_1 } = process.env;
const urls = [
  `--listen-client-urls=${CLIENT_1}`,
  `--advertise-client-urls=${CLIENT_1}`,
  `--listen-peer-urls=${PEER_1}`,
];
const etcd = await startEtcd(["--data-dir=data", "--log-level=error", ...urls]);
const client = new Client({ endpoints: [...etcd.clientUrls] });
const key = Buffer.from("greeting");
await client.call(KVService.put, { key, value: Buffer.from("hello") });
const { kvs, header } = await client.call(KVService.range, { key });
assert.deepEqual([Buffer.from(kvs[0].value).toString(), header.revision], ["hello", 2]);
await assert.rejects(
  client.call(KVService.range, { key, revision: 9 }),
  (error) => error instanceof RpcError && error.code === GrpcCode.outOfRange,
);
client.close();
await etcd.stop();
