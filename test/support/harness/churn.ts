// SPDX-License-Identifier: Apache-2.0

import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { Client } from "../../../src/client/index.ts";

const WRITERS = 64;

export interface Churn {
  readonly prefix: string;
  readonly puts: number;
  readonly keys: number;
  readonly valueBytes: number;
}

/** Overwrites some keys in turn, each time in a revision of its own. Returns the last revision. */
export async function churn(endpoint: string, { prefix, puts, keys, valueBytes }: Churn) {
  const client = new Client({ endpoints: [endpoint] });
  let [next, revision] = [0, 0];
  const writer = async (): Promise<void> => {
    for (let at = next++; at < puts; at = next++) {
      const request = { key: `${prefix}${at % keys}`, value: `${at}`.padEnd(valueBytes, "v") };
      const { header } = await client.call(KVService.put, request);
      revision = Math.max(revision, header?.revision ?? 0);
    }
  };
  await Promise.all(Array.from({ length: WRITERS }, writer)).finally(() => client.close());
  return revision;
}
