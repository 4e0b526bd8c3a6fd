// SPDX-License-Identifier: Apache-2.0

import { Etcd3 } from "etcd3";
import { Etcd } from "../../src/library/client.ts";
import type { Figure } from "../report.ts";
import { startMember } from "./members.ts";
import type { Scenario } from "./scenario.ts";

const CONCURRENCY = 50;
const KEYS_SHARE = 1 / 20;

async function microsPerCall(call: () => PromiseLike<unknown>, calls: number): Promise<number> {
  const before = process.cpuUsage();
  let left = calls;
  const caller = async (): Promise<void> => {
    while (left-- > 0) await call();
  };
  await Promise.all(Array.from({ length: CONCURRENCY }, caller));
  const { user, system } = process.cpuUsage(before);
  return (user + system) / calls;
}

export const nodeClient: Scenario = {
  name: "node-client",
  text: "The client's CPU time per get, with 50 concurrent callers: this checkout's library on both transports, and the package `etcd3`.",
  needsEtcdx: true,
  seconds: 10,
  isOptional: true,
  async round(context) {
    const { cleanup, keys } = context;
    const { endpoint } = (await startMember(context)).server;
    const library = (transport: "grpc-js" | "builtin") => {
      const etcd = new Etcd(endpoint, { transport });
      cleanup.defer(() => etcd.close());
      return () => etcd.get("key");
    };
    const other = new Etcd3({ hosts: endpoint });
    cleanup.defer(() => other.close());
    await other.put("key").value("value");
    const gets = {
      "transport `grpc-js`": library("grpc-js"),
      "transport `builtin`": library("builtin"),
      "`etcd3`": () => other.get("key").string(),
    };
    const figures: Figure[] = [];
    for (const [name, get] of Object.entries(gets)) {
      // The first pass warms up.
      await microsPerCall(get, keys * KEYS_SHARE);
      figures.push({ row: `${name}, µs`, value: await microsPerCall(get, keys * KEYS_SHARE) });
    }
    return figures;
  },
};
