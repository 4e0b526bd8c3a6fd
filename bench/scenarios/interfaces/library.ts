// SPDX-License-Identifier: Apache-2.0

import { Etcd3 } from "etcd3";
import { Etcd } from "../../../src/library/client.ts";
import { isEtcdx } from "../../servers.ts";
import { millisOf } from "../members.ts";
import type { Scenario } from "../scenario.ts";
import { filledMember, keyOf, PREFIX, repeat, requireCount, valueAt } from "./data.ts";

const CALLERS = 32;

interface Library {
  has(key: string): Promise<boolean>;
  put(key: string, value: Buffer): Promise<unknown>;
  list(): Promise<number>;
  close(): void;
}

function own(url: string): Library {
  const etcd = new Etcd(url);
  return {
    has: async (key) => (await etcd.get(key)) !== undefined,
    put: (key, value) => etcd.put(key, value),
    list: async () => (await etcd.getAll({ prefix: PREFIX })).length,
    close: () => etcd.close(),
  };
}

function etcd3(url: string): Library {
  const etcd = new Etcd3({ hosts: url, grpcOptions: { "grpc.max_receive_message_length": -1 } });
  return {
    has: async (key) => (await etcd.get(key).buffer()) !== null,
    put: (key, value) => etcd.put(key).value(value).exec(),
    list: async () => (await etcd.getAll().prefix(PREFIX).exec()).kvs.length,
    close: () => etcd.close(),
  };
}

export const library: Scenario = {
  name: "library",
  text: "Our Node library at etcdx, and the package `etcd3` at etcd, each with 100,000 keys.",
  seconds: 10,
  starts: 3,
  async round(context) {
    const { keys, command, cleanup } = context;
    const { server } = await filledMember(context);
    const client = cleanup.adopt((isEtcdx(command) ? own : etcd3)(server.url), (it) => it.close());
    const get = async (at: number) => requireCount("keys", Number(await client.has(keyOf(at))), 1);
    const put = (at: number) => client.put(keyOf(at), valueAt(at));
    const list = async () => requireCount("listed keys", await client.list(), keys);
    return [
      { row: "10,000 gets, ms", value: await millisOf(() => repeat(keys / 10, CALLERS, get)) },
      { row: "5,000 puts, ms", value: await millisOf(() => repeat(keys / 20, CALLERS, put)) },
      { row: "a list of all keys, ms", value: await millisOf(list) },
    ];
  },
};
