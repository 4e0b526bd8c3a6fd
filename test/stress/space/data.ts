// SPDX-License-Identifier: Apache-2.0
// The keys and values of the runs on space. Pair `n` is the same for every server.

import { hash, randomBytes } from "node:crypto";
import { KVService, LeaseService } from "../../../src/api/gen/etcdserverpb.ts";
import { revisionDataBytes } from "../../../src/base/space.ts";
import type { GrpcClient } from "../../support/harness/grpc-client.ts";

interface Kind {
  readonly prefix: string;
  readonly valueBytes: number;
  readonly isLeased?: boolean;
}

const plain = (valueBytes: number): Kind => ({ prefix: "/app/", valueBytes });
const EVENT = { prefix: "/registry/events/default/", valueBytes: 600, isLeased: true };
const POD = { prefix: "/registry/pods/default/", valueBytes: 4000 };
const NODE_LEASE = { prefix: "/registry/leases/kube-node-lease/", valueBytes: 450 };

/** The pairs take these kinds in turn. */
export const DATA_SETS = {
  tiny: [plain(64)],
  small: [plain(500)],
  medium: [plain(2100), plain(3000), plain(4200)],
  large: [plain(20_000)],
  kubernetes: [...Array<Kind>(14).fill(EVENT), ...Array<Kind>(5).fill(POD), NODE_LEASE],
  "long-keys": [{ prefix: `/${"k".repeat(400)}/`, valueBytes: 16, isLeased: true }],
} satisfies Record<string, readonly Kind[]>;
export type DataSetName = keyof typeof DATA_SETS;

const HASH_CHARACTERS = 16;
/** Of an encoded pair, besides its key and value. */
const FIELD_BYTES = 20;
const LEASE = 1n;
const TXN_PUTS_MAX = 100;
const TXN_BYTES_MAX = 200_000;
const DEADLINE = { deadlineMs: 60_000 };
const noise = randomBytes(20_000);

/** Writes a fixed set of keys, in the random order of their names, and then overwrites random ones. */
export class DataSet {
  /** What one pair counts against the quota, on average. */
  readonly pairBytes: number;
  readonly #kinds: readonly Kind[];
  #keys: number;
  #next = 0;

  /** The current values of all keys take `liveBytes`. */
  constructor(name: DataSetName, liveBytes: number) {
    this.#kinds = DATA_SETS[name];
    const bytesOf = ({ prefix, valueBytes }: Kind): number =>
      revisionDataBytes(prefix.length + HASH_CHARACTERS + valueBytes + FIELD_BYTES);
    this.pairBytes = this.#kinds.reduce((sum, kind) => sum + bytesOf(kind), 0) / this.#kinds.length;
    this.#keys = Math.floor(liveBytes / this.pairBytes);
  }

  async grantLease(client: GrpcClient): Promise<void> {
    await client.unary(LeaseService.leaseGrant, { ID: LEASE, TTL: 86_400 });
  }

  /** Sends one transaction, and returns what it counts against the quota. */
  async write(client: GrpcClient): Promise<number> {
    const length = Math.min(TXN_PUTS_MAX, Math.ceil(TXN_BYTES_MAX / this.pairBytes));
    const keys = new Set(Array.from({ length }, () => this.#keyOf(this.#next++)));
    const success = [...keys].map((n) => this.#put(n));
    try {
      await client.unary(KVService.txn, { success }, DEADLINE);
    } catch (error) {
      this.#next -= length;
      throw error;
    }
    return keys.size * this.pairBytes;
  }

  /** Deletes this share of the keys that were written, and leaves them out from now on. */
  async shrink(client: GrpcClient, share: number): Promise<void> {
    const written = Math.min(this.#keys, this.#next);
    this.#keys = Math.floor((1 - share) * written);
    for (let first = this.#keys; first < written; first += TXN_PUTS_MAX) {
      const success = Array.from({ length: Math.min(TXN_PUTS_MAX, written - first) }, (_, at) => ({
        requestDeleteRange: { key: this.#put(first + at).requestPut.key },
      }));
      await client.unary(KVService.txn, { success }, DEADLINE);
    }
  }

  /** Overwrites in the order of the first writes would let a compaction free whole pages, which is the best case. */
  #keyOf(write: number): number {
    return write < this.#keys
      ? write
      : hash("md5", `${write}`, "buffer").readUInt32BE() % this.#keys;
  }

  #put(n: number) {
    const { prefix, valueBytes, isLeased } = this.#kinds[n % this.#kinds.length] as Kind;
    const key = Buffer.from(prefix + hash("md5", String(n)).slice(0, HASH_CHARACTERS));
    const lease = isLeased === true ? LEASE : 0n;
    return { requestPut: { key, value: noise.subarray(0, valueBytes), lease } };
  }
}
