// SPDX-License-Identifier: Apache-2.0
//
// The present pairs of the cluster. Keys are binary strings.

import { KVService } from "../../api/gen/etcdserverpb.ts";
import type { KeyValue } from "../../api/gen/mvccpb.ts";
import { rpcErrors } from "../../api/rpc-errors.ts";
import { binaryString, bytesOf } from "../../base/binary-string.ts";
import { decodeBytes } from "../../base/byte-text.ts";
import { copyBytes } from "../../base/bytes.ts";
import { prefixRange } from "../../base/key-range.ts";
import { isRpcError } from "../../client/index.ts";
import { clusterSource } from "../history/cluster-source.ts";
import { type Cluster, callOptions } from "./undo-request.ts";

/** Reads in flight. */
const READERS = 16;

/** The result lacks the keys that do not exist. */
export async function readKeys(
  cluster: Cluster,
  names: Iterable<string>,
): Promise<Map<string, KeyValue>> {
  const [queue, pairs] = [[...names].values(), new Map<string, KeyValue>()];
  const reader = async (): Promise<void> => {
    for (const name of queue) {
      const options = { ...callOptions(cluster), repeatable: true, isOptional: true };
      const {
        kvs: [kv],
      } = await cluster.client.call(KVService.range, { key: bytesOf(name) }, options);
      if (kv !== undefined) pairs.set(name, { ...kv, value: copyBytes(kv.value) });
    }
  };
  await Promise.all(Array.from({ length: READERS }, reader));
  return pairs;
}

export async function list({ client, patienceMs }: Cluster, prefix: string, namesOnly: boolean) {
  const range = prefixRange(decodeBytes(bytesOf(prefix)));
  const source = await clusterSource({ client, patienceMs, range, revision: 0 });
  const pairs: [string, Uint8Array][] = [];
  for await (const kvs of source.pieces(range, namesOnly))
    for (const { key, value } of kvs) pairs.push([binaryString(key), copyBytes(value)]);
  return pairs;
}

/** Undefined if the user may not read what the work needs. */
export function unlessDenied<T>(work: Promise<T>): Promise<T | undefined> {
  return work.catch((error: unknown) => {
    if (isRpcError(error, rpcErrors.permissionDenied)) return undefined;
    throw error;
  });
}
