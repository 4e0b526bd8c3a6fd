// SPDX-License-Identifier: Apache-2.0

import {
  AuthService,
  KVService,
  LeaseService,
  MaintenanceService,
  type WatchCreateRequest,
} from "../../../src/api/gen/etcdserverpb.ts";
import type { Init, MethodDescriptor } from "../../../src/api/message-codec.ts";
import { EMPTY_BYTES } from "../../../src/base/bytes.ts";
import type { SeededRandom } from "../../support/harness/seeded-random.ts";

export interface RandomCall {
  readonly method: MethodDescriptor<object, object>;
  readonly request: object;
}

/** The end of a range that has none. */
const ZERO = Uint8Array.of(0);
const LEASES = 6;
/** Leases never expire meanwhile: the servers' clocks differ. */
const TTL_SECONDS = 3000;
const VALUES = 6;
const LARGE_VALUE_BYTES = 5000;
const PREFIXES = ["a", "b", "a/", "ab", "", "\xff", "z\0"];
/** Genuine etcd orders equal pairs at random when there are more. */
const SORTED_KEYS_MAX = 12;

/** Requests about a few keys and leases, most of them valid, in all combinations of their fields. */
export class RandomRequests {
  /** The store's revision, to be kept up to date by the caller. */
  revision = 1;
  readonly #random: SeededRandom;
  readonly #keys: readonly Uint8Array[];

  constructor(random: SeededRandom, keyCount: number) {
    this.#random = random;
    this.#keys = Array.from({ length: keyCount }, (_, at) =>
      Buffer.from(this.#one(PREFIXES) + at.toString(36), "latin1"),
    );
  }

  next(): RandomCall {
    return this.#pick<RandomCall>([
      [25, () => call(KVService.range, this.#range())],
      [25, () => call(KVService.put, this.#put())],
      [8, () => call(KVService.deleteRange, this.#delete())],
      [25, () => call(KVService.txn, this.#txn(2))],
      [4, () => call(LeaseService.leaseGrant, { ID: this.#leaseId(), TTL: TTL_SECONDS })],
      [2, () => call(LeaseService.leaseRevoke, { ID: this.#leaseId() })],
      [2, () => call(LeaseService.leaseTimeToLive, { ID: this.#leaseId(), keys: true })],
      [1, () => call(LeaseService.leaseLeases, {})],
      [2, () => call(MaintenanceService.hashKV, { revision: this.#oldRevision() })],
    ]);
  }

  compaction(): RandomCall {
    return call(KVService.compact, { revision: this.#near(40), physical: true });
  }

  watch(watchId: bigint): Init<WatchCreateRequest> {
    return {
      watchId,
      key: this.#key(),
      rangeEnd: this.#end(),
      startRevision: this.#random.chance(50) ? 0 : Math.max(0, this.#near(30)),
      filters: this.#one([[], [], [0], [1]]),
      prevKv: this.#random.chance(40),
      fragment: this.#random.chance(20),
    };
  }

  /** A change of what roles may do, and of who has them; `users` and `roles` exist. */
  rightsChange(users: readonly string[], roles: readonly string[]): RandomCall {
    const [user, role] = [this.#one(users), this.#one(roles)];
    const range = { key: this.#key(), rangeEnd: this.#end() };
    const perm = { ...range, permType: this.#random.intBelow(3) };
    return this.#pick<RandomCall>([
      [2, () => call(AuthService.roleGrantPermission, { name: role, perm })],
      [1, () => call(AuthService.roleRevokePermission, { role, ...range })],
      [1, () => call(AuthService.userGrantRole, { user, role })],
      [1, () => call(AuthService.userRevokeRole, { name: user, role })],
    ]);
  }

  #range() {
    const mayBeBad = this.#random.chance(3);
    return {
      key: this.#key(),
      rangeEnd: this.#end(),
      limit: this.#random.chance(70) ? 0 : this.#random.intBelow(5),
      revision: this.#oldRevision(),
      sortOrder: this.#random.intBelow(mayBeBad ? 5 : 3),
      sortTarget: this.#keys.length > SORTED_KEYS_MAX ? 0 : this.#random.intBelow(mayBeBad ? 7 : 5),
      serializable: this.#random.chance(30),
      keysOnly: this.#random.chance(20),
      countOnly: this.#random.chance(20),
      minModRevision: this.#bound(),
      maxModRevision: this.#bound(),
      minCreateRevision: this.#bound(),
      maxCreateRevision: this.#bound(),
    };
  }

  #put({ isAlone = true } = {}) {
    // In a transaction that deleted the key before, these two end genuine etcd.
    const ignoreValue = isAlone && this.#random.chance(8);
    const ignoreLease = isAlone && this.#random.chance(8);
    const isBad = this.#random.chance(10);
    return {
      key: this.#key(),
      value: ignoreValue && !isBad ? EMPTY_BYTES : this.#value(),
      lease: (ignoreLease && !isBad) || this.#random.chance(70) ? 0n : this.#leaseId(),
      prevKv: this.#random.chance(30),
      ignoreValue,
      ignoreLease,
    };
  }

  #delete({ isAlone = true } = {}) {
    const rangeEnd = this.#end();
    // Genuine etcd overlooks that a put of the same transaction is in such a range; a compaction to
    // its revision then loses the key, and the next read ends the member.
    const isOpen = rangeEnd.length === 1 && rangeEnd[0] === 0;
    return {
      key: this.#key(),
      rangeEnd: isOpen && !isAlone ? EMPTY_BYTES : rangeEnd,
      prevKv: this.#random.chance(50),
    };
  }

  #txn(depth: number): object {
    return {
      compare: this.#some(2, () => this.#compare()),
      success: this.#some(3, () => this.#operation(depth)),
      failure: this.#some(3, () => this.#operation(depth)),
    };
  }

  #operation(depth: number): object {
    return this.#pick<object>([
      [30, () => ({ requestRange: this.#range() })],
      [30, () => ({ requestPut: this.#put({ isAlone: false }) })],
      [30, () => ({ requestDeleteRange: this.#delete({ isAlone: false }) })],
      [1, () => ({})],
      [depth === 0 ? 0 : 15, () => ({ requestTxn: this.#txn(depth - 1) })],
    ]);
  }

  #compare(): object {
    const values = [
      { version: this.#random.intBelow(4) },
      { createRevision: this.#random.chance(40) ? 0 : this.#near(20) },
      { modRevision: this.#random.chance(40) ? 0 : this.#near(20) },
      { value: this.#value() },
      { lease: this.#random.chance(70) ? 0n : this.#leaseId() },
    ];
    const target = this.#random.intBelow(values.length);
    return {
      target,
      result: this.#random.intBelow(4),
      key: this.#key(),
      rangeEnd: this.#random.chance(70) ? EMPTY_BYTES : this.#end(),
      ...(this.#random.chance(95) ? values[target] : this.#one(values)),
    };
  }

  #key(): Uint8Array {
    return this.#pick<Uint8Array>([
      [94, () => this.#one(this.#keys)],
      [3, () => EMPTY_BYTES],
      [3, () => ZERO],
    ]);
  }

  #end(): Uint8Array {
    return this.#pick<Uint8Array>([
      [40, () => EMPTY_BYTES],
      [20, () => ZERO],
      [40, () => this.#key()],
    ]);
  }

  #value(): Uint8Array {
    const isLarge = this.#random.chance(5);
    const text = String(this.#random.intBelow(VALUES));
    return Buffer.from(isLarge ? text.repeat(this.#random.intBelow(LARGE_VALUE_BYTES)) : text);
  }

  #leaseId(): bigint {
    return BigInt(1 + this.#random.intBelow(LEASES));
  }

  /** The current revision or one of these before it; seldom one that does not exist yet. */
  #near(distance: number): number {
    return this.revision + 3 - this.#random.intBelow(distance);
  }

  #oldRevision(): number {
    return this.#pick([
      [60, () => 0],
      [25, () => this.#near(12)],
      [10, () => this.#near(60)],
      [5, () => this.#random.intBelow(this.revision + 1) - 1],
    ]);
  }

  #bound(): number {
    return this.#random.chance(85) ? 0 : Math.max(0, this.#near(20));
  }

  /** One of these, all equally likely. */
  #one<T>(choices: readonly T[]): T {
    return choices[this.#random.intBelow(choices.length)] as T;
  }

  /** Makes one of these, by weight. */
  #pick<T>(choices: readonly (readonly [weight: number, make: () => T])[]): T {
    let left = this.#random.intBelow(choices.reduce((sum, [weight]) => sum + weight, 0));
    const chosen = choices.find(([weight]) => {
      left -= weight;
      return left < 0;
    });
    return (chosen as (typeof choices)[number])[1]();
  }

  #some<T>(countMax: number, make: () => T): T[] {
    return Array.from({ length: this.#random.intBelow(countMax + 1) }, make);
  }
}

export function call<Q, R>(method: MethodDescriptor<Q, R>, request: Init<Q>): RandomCall {
  return { method: method as unknown as RandomCall["method"], request: request as object };
}
