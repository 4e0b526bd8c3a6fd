// SPDX-License-Identifier: Apache-2.0
//
// One writer rewrites blocks of keys in turn, so the state at each revision follows from its number.

import assert from "node:assert/strict";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import type { KeyValue } from "../../../src/api/gen/mvccpb.ts";
import type { GrpcClient } from "../../support/harness/grpc-client.ts";

export const BLOCKS = 50;
export const KEYS_PER_BLOCK = 100;
const VALUE_BYTES = 300;
export const ALL_KEYS = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };

const numbered = (number: number): string => String(number).padStart(4, "0");
const keyOf = (block: number, at: number): string => `${numbered(block)}/${numbered(at)}`;
const valueAt = (revision: number): Buffer => Buffer.alloc(VALUE_BYTES, `${revision} `);

export async function writeRevision(client: GrpcClient, revision: number): Promise<void> {
  const success = Array.from({ length: KEYS_PER_BLOCK }, (_, at) => ({
    requestPut: { key: Buffer.from(keyOf(revision % BLOCKS, at)), value: valueAt(revision) },
  }));
  const { header } = await client.unary(KVService.txn, { success });
  assert.equal(header?.revision, revision);
}

export function checkPair(pair: KeyValue | undefined, revision: number, at: number): void {
  assert(pair !== undefined);
  assert.equal(Buffer.from(pair.key).toString(), keyOf(revision % BLOCKS, at));
  assert.equal(pair.modRevision, revision);
  assert(valueAt(revision).equals(pair.value), `a wrong value at revision ${revision}`);
}

/** Every block must have been written by this revision. */
export function checkState(pairs: readonly KeyValue[], revision: number): void {
  assert.equal(pairs.length, BLOCKS * KEYS_PER_BLOCK, `the keys at revision ${revision}`);
  for (const [at, pair] of pairs.entries()) {
    const block = Math.floor(at / KEYS_PER_BLOCK);
    checkPair(pair, revision - ((revision - block) % BLOCKS), at % KEYS_PER_BLOCK);
  }
}
