// SPDX-License-Identifier: Apache-2.0
//
// The long calls of clients. Each verifies its result, and fails at the client's deadline if it hangs.

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import { KVService, MaintenanceService, WatchService } from "../../../src/api/gen/etcdserverpb.ts";
import type { KeyValue } from "../../../src/api/gen/mvccpb.ts";
import type { GrpcClient } from "../../support/harness/grpc-client.ts";
import { ALL_KEYS, checkPair, checkState, KEYS_PER_BLOCK } from "./data.ts";

const HASH_BYTES = 32;
/** A slow reader keeps its stream open across the snapshot. */
const CHUNK_PAUSE_MS = 20;
const WATCH_MS_MAX = 60_000;

/** What the cluster has done so far. */
export interface Known {
  revision: number;
  compactRevision: number;
  /** Of any member, by compaction and revision. */
  readonly hashes: Map<string, number>;
}

export type Job = (client: GrpcClient, known: Known) => Promise<void>;

export const hash: Job = async (client, { hashes }) => {
  const found = await client.unary(MaintenanceService.hashKV, {});
  const range = `${found.compactRevision}-${found.hashRevision}`;
  assert.equal(found.hash, hashes.get(range) ?? found.hash, `the hash of ${range}`);
  hashes.set(range, found.hash);
};

const defragmentation: Job = async (client) => {
  await client.unary(MaintenanceService.defragment, {});
};

const download: Job = async (client) => {
  const chunks: Uint8Array[] = [];
  for await (const { blob } of client.serverStream(MaintenanceService.snapshot, {}))
    chunks.push(blob);
  const file = Buffer.concat(chunks);
  const sha256 = createHash("sha256").update(file.subarray(0, -HASH_BYTES)).digest();
  assert(sha256.equals(file.subarray(-HASH_BYTES)), "a download does not match its hash");
};

export const list: Job = async (client) => {
  const { kvs, header } = await client.unary(KVService.range, { ...ALL_KEYS, serializable: true });
  checkState(kvs, header?.revision ?? 0);
};

const oldList: Job = async (client, { compactRevision: revision }) => {
  const request = { ...ALL_KEYS, serializable: true, revision };
  checkState((await client.unary(KVService.range, request)).kvs, revision);
};

const streamedList: Job = async (client) => {
  const pairs: KeyValue[] = [];
  let revision = 0;
  const stream = client.serverStream(KVService.rangeStream, { ...ALL_KEYS, serializable: true });
  for await (const { rangeResponse } of stream) {
    pairs.push(...rangeResponse.kvs);
    revision = rangeResponse.header?.revision ?? revision;
    await delay(CHUNK_PAUSE_MS);
  }
  checkState(pairs, revision);
};

/** Ends only when the snapshot has brought the cluster's revision, or a later compaction. */
const laggingWatch: Job = async (client, { revision, compactRevision }) => {
  const stream = client.bidi(WatchService.watch);
  const deadline = setTimeout(() => stream.destroy(new Error("a watch hangs")), WATCH_MS_MAX);
  const first = compactRevision + 1;
  let events = 0;
  try {
    stream.write({ createRequest: { ...ALL_KEYS, startRevision: first } });
    for await (const response of stream.iterator({ destroyOnReturn: false })) {
      if (response.canceled) return assert(response.compactRevision > first);
      for (const { kv } of response.events)
        checkPair(kv, first + Math.floor(events / KEYS_PER_BLOCK), events++ % KEYS_PER_BLOCK);
      if (first + events / KEYS_PER_BLOCK > revision) return;
    }
    assert.fail("a watch has ended early");
  } finally {
    clearTimeout(deadline);
    stream.on("error", () => {}).cancel();
  }
};

export const JOBS = { hash, defragmentation, download, list, oldList, streamedList, laggingWatch };
