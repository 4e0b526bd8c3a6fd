// SPDX-License-Identifier: Apache-2.0

import {
  Compare_CompareResult,
  Compare_CompareTarget,
  KVService,
  LeaseService,
} from "../../../src/api/gen/etcdserverpb.ts";
import type { Init, MethodDescriptor } from "../../../src/api/message-codec.ts";
import { grpcFrame } from "../../support/harness/grpc-frame.ts";
import type { SeededRandom } from "../../support/harness/seeded-random.ts";
import type { UnaryCall } from "../../support/harness/unary-connection.ts";

/** One call of the load. */
export interface LoadCall extends UnaryCall {
  /** Called once; an error does not count as an answer. */
  readonly ended: (isAnswered: boolean) => void;
}

export const keyCount = 10_000;
const valueBytes = 256;
const listedKeys = 50;
/** The maximum number of leases; beyond it the oldest is revoked. */
const leasesMax = 2_000;
const longTtlSeconds = 3_600;
/** The percentage of leases that are left to expire. */
const percentShort = 20;
const shortTtlSeconds = 5;

/** How many of 1,000 calls are of each kind. */
const mix = {
  put: 400,
  range: 270,
  list: 30,
  txn: 120,
  delete: 80,
  lease: 100,
} as const;

/** Mixed sizes: of 100 values, so many are at most so large. The mean is 4 kB. */
const mixedSizes = [
  { share: 70, bytesMax: 512 },
  { share: 20, bytesMax: 4096 },
  { share: 9, bytesMax: 32 * 1024 },
  { share: 1, bytesMax: 384 * 1024 },
] as const;

const encoder = new TextEncoder();

export function keyAt(index: number): Uint8Array {
  return encoder.encode(`soak/${String(index).padStart(8, "0")}`);
}

/**
 * The mixed load, call by call. A lease is granted, then gets a key, and is revoked when there are
 * too many, so that only a faulty server refuses calls; the only exception is a key for a short
 * lease that has already expired.
 */
export class Workload {
  readonly #random: SeededRandom;
  readonly #hasMixedSizes: boolean;
  readonly #bytes = new Uint8Array(mixedSizes[3].bytesMax).fill(0x76);
  /** Follow-up calls, which are made first. */
  readonly #due: LoadCall[] = [];
  readonly #alive: bigint[] = [];
  #lastLease = 0n;
  refused = 0;

  constructor(random: SeededRandom, hasMixedSizes = false) {
    this.#random = random;
    this.#hasMixedSizes = hasMixedSizes;
  }

  #nextValue(): Uint8Array {
    if (!this.#hasMixedSizes) return this.#bytes.subarray(0, valueBytes);
    let dice = this.#random.intBelow(100);
    for (const { share, bytesMax } of mixedSizes) {
      if (dice < share) return this.#bytes.subarray(0, this.#random.intBelow(bytesMax));
      dice -= share;
    }
    throw new Error("the shares of the sizes do not add up to 100");
  }

  /** A lease to renew, if there is one. */
  someLease(): bigint | undefined {
    return this.#alive[this.#random.intBelow(Math.max(1, this.#alive.length))];
  }

  next(): LoadCall {
    const due = this.#due.pop();
    if (due !== undefined) return due;
    let dice = this.#random.intBelow(1000);
    for (const [kind, share] of Object.entries(mix)) {
      if (dice < share) return this.#callOf(kind);
      dice -= share;
    }
    return this.put(this.#key());
  }

  put(key: Uint8Array): LoadCall {
    return this.#call(KVService.put, { key, value: this.#nextValue() });
  }

  #callOf(kind: string): LoadCall {
    switch (kind) {
      case "range":
        return this.#call(KVService.range, {
          key: this.#key(),
          serializable: this.#random.chance(50),
        });
      case "list":
        return this.#list();
      case "txn":
        return this.#txn();
      case "delete":
        return this.#call(KVService.deleteRange, { key: this.#key() });
      case "lease":
        return this.#lease();
      default:
        return this.put(this.#key());
    }
  }

  #key(): Uint8Array {
    return keyAt(this.#random.intBelow(keyCount));
  }

  #list(): LoadCall {
    const first = this.#random.intBelow(keyCount);
    return this.#call(KVService.range, {
      key: keyAt(first),
      rangeEnd: keyAt(first + listedKeys),
      serializable: true,
    });
  }

  #txn(): LoadCall {
    const key = this.#key();
    return this.#call(KVService.txn, {
      compare: [
        {
          key,
          target: Compare_CompareTarget.VERSION,
          result: Compare_CompareResult.GREATER,
          version: 0,
        },
      ],
      success: [
        { requestPut: { key, value: this.#nextValue() } },
        { requestRange: { key: this.#key() } },
      ],
      failure: [{ requestPut: { key: this.#key(), value: this.#nextValue() } }],
    });
  }

  #lease(): LoadCall {
    const oldest = this.#alive.length > leasesMax ? this.#alive.shift() : undefined;
    if (oldest !== undefined) return this.#call(LeaseService.leaseRevoke, { ID: oldest });
    this.#lastLease += 1n;
    const ID = this.#lastLease;
    const isShort = this.#random.chance(percentShort);
    const TTL = isShort ? shortTtlSeconds : longTtlSeconds;
    return this.#call(LeaseService.leaseGrant, { ID, TTL }, () => {
      this.#due.push(this.#attach(ID, isShort));
    });
  }

  #attach(lease: bigint, isShort: boolean): LoadCall {
    const request = { key: this.#key(), value: this.#nextValue(), lease };
    const method = KVService.put;
    const message = grpcFrame(method.request.encode(request));
    const ended = (isAnswered: boolean): void => {
      if (isShort) return;
      if (isAnswered) this.#alive.push(lease);
      else this.refused += 1;
    };
    return { path: method.path, message, ended };
  }

  #call<Q, R>(
    method: MethodDescriptor<Q, R>,
    request: Init<Q>,
    answered: () => void = () => {},
  ): LoadCall {
    const ended = (isAnswered: boolean): void => {
      if (isAnswered) answered();
      else this.refused += 1;
    };
    return { path: method.path, message: grpcFrame(method.request.encode(request)), ended };
  }
}
