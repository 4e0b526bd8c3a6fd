// SPDX-License-Identifier: Apache-2.0

import { once } from "node:events";
import { connect } from "node:http2";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { GrpcClient } from "../../../test/support/harness/grpc-client.ts";
import { tempDir } from "../../../test/support/harness/temp-dir.ts";
import { KVService } from "../../api/gen/etcdserverpb.ts";
import { loadServerConfig, type ServerConfig } from "../config/index.ts";
import { startEtcd } from "./index.ts";

const dataDirOf = (folder: string): string => join(folder, "data");

function configOf(folder: string, ...flags: string[]): ServerConfig {
  const places = ["listen-client-urls", "advertise-client-urls", "listen-peer-urls"];
  const urls = places.map((name) => `--${name}=http://127.0.0.1:0`);
  const given = [...urls, `--data-dir=${dataDirOf(folder)}`, ...flags];
  const loaded = loadServerConfig(given, {}, () => "");
  if (loaded.kind !== "run") throw new Error(loaded.stderr);
  return loaded.config;
}

async function streamsAllowed(url: string): Promise<number | undefined> {
  const session = connect(url);
  await once(session, "remoteSettings");
  const { maxConcurrentStreams } = session.remoteSettings;
  session.destroy();
  return maxConcurrentStreams;
}

test("limits and compaction follow another configuration while the member runs", async () => {
  const folder = tempDir();
  const compacted = Promise.withResolvers<void>();
  const log = (_: string, __: string, message: string): void => {
    if (message === "completed auto compaction") compacted.resolve();
  };
  const etcd = await startEtcd(configOf(folder), { enabled: () => true, log });
  onTestFinished(() => etcd.stop());
  const [url = ""] = etcd.clientUrls;
  const client = new GrpcClient(url.replace("http://", ""));
  onTestFinished(() => client.close());
  const put = (key: string) => ({ requestPut: { key: Buffer.from(key) } });
  const write = () => client.unary(KVService.txn, { success: [put("a"), put("b")] });
  await write();

  const changes = ["--max-txn-ops=1", "--max-concurrent-streams=7"];
  etcd.reconfigure(configOf(folder, ...changes, "--auto-compaction-retention=100ms"));
  await expect(write()).rejects.toThrow("too many operations in txn request");
  expect(await streamsAllowed(url)).toBe(7);
  await client.unary(KVService.put, { key: Buffer.from("a") });
  await compacted.promise;
  const past = { key: Buffer.from("a"), revision: 1 };
  await expect(client.unary(KVService.range, past)).rejects.toThrow("has been compacted");
});
