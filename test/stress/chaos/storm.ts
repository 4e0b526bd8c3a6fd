// SPDX-License-Identifier: Apache-2.0
//
// A crowd of clients that connect, log in, ask, watch and hang up, until this process is killed. Its
// input says where to.

import { text } from "node:stream/consumers";
import { Etcd, type EtcdOptions } from "../../../src/library/client.ts";

export interface Storm {
  readonly endpoints: readonly string[];
  readonly options: EtcdOptions;
  readonly clients: number;
}

const CALLS = 10;

const { endpoints, options, clients }: Storm = JSON.parse(await text(process.stdin));

async function come(name: number): Promise<void> {
  for (let time = 0; ; time++) {
    const etcd = new Etcd(endpoints[(name + time) % endpoints.length], options);
    try {
      etcd.watch({ prefix: "storm/" });
      for (let call = 0; call < CALLS; call++) {
        await etcd.put(`storm/${name}`, `${time}/${call}`);
        await etcd.getAll({ prefix: "storm/" });
      }
    } catch {
      // Members are allowed to refuse a crowd.
    }
    etcd.close();
  }
}

await Promise.all(Array.from({ length: clients }, (_, name) => come(name)));
