// SPDX-License-Identifier: Apache-2.0

import { KVService } from "../../../api/gen/etcdserverpb.ts";
import type { KeyValue } from "../../../api/gen/mvccpb.ts";
import { GrpcCode } from "../../../api/rpc-errors.ts";
import { binaryString } from "../../../base/binary-string.ts";
import { equalBytes } from "../../../base/bytes.ts";
import { type CallOptions, type Client, RpcError } from "../../../client/index.ts";
import { hasExpired, isLeaseNotFound, isLockKey } from "../../../recovery/undo/restore-key.ts";
import type { DumpedKey } from "./dump-lines.ts";

/** Maximum size of a transaction, well below the servers' default limit. */
const BATCH_BYTES = 1 << 20;

/**
 * What happens to a key. `permanent`: it is written without the lease that it had, in the dump or in
 * the cluster. `skipped`: it is not written, because its lease has expired. `lock`: nor is it,
 * because it would revive a lock.
 */
export type LoadOutcome = "written" | "unchanged" | "permanent" | "skipped" | "lock";

export interface LoaderOptions {
  readonly client: Client;
  readonly keysMax: number;
  readonly isDryRun: boolean;
  readonly dropsExpiredLeases: boolean;
  readonly includesLocks: boolean;
  readonly callOptions: () => CallOptions;
  /** Called for each key once its transaction has succeeded. */
  readonly done: (key: Uint8Array, outcome: LoadOutcome) => void;
}

interface Step extends DumpedKey {
  readonly outcome: LoadOutcome;
}

/** Writes dumped keys in transactions, each with its lease, unless they are already as dumped. */
export class Loader {
  readonly #options: LoaderOptions;
  #batch = new Map<string, DumpedKey>();
  #bytes = 0;

  constructor(options: LoaderOptions) {
    this.#options = options;
  }

  async add(dumped: DumpedKey): Promise<void> {
    const name = binaryString(dumped.key);
    const bytes = dumped.key.length + dumped.value.length;
    const isFull = this.#batch.size >= this.#options.keysMax || this.#bytes + bytes > BATCH_BYTES;
    // A transaction may write a key only once.
    if (isFull || this.#batch.has(name)) await this.flush();
    this.#batch.set(name, dumped);
    this.#bytes += bytes;
  }

  async flush(): Promise<void> {
    const batch = [...this.#batch.values()];
    if (batch.length === 0) return;
    this.#batch = new Map();
    this.#bytes = 0;
    // Each repetition is due to another lease that expired between the check and the write.
    for (let attempt = 0; ; attempt++) {
      const steps = await this.#plan(batch);
      try {
        await this.#write(steps);
      } catch (error) {
        if (isLeaseNotFound(error) && attempt < batch.length) continue;
        throw error;
      }
      for (const { key, outcome } of steps) this.#options.done(key, outcome);
      return;
    }
  }

  async #plan(batch: readonly DumpedKey[]): Promise<Step[]> {
    const { client, callOptions, dropsExpiredLeases, includesLocks } = this.#options;
    const stored = await this.#read(batch);
    const expired = new Set<bigint>();
    const check = async (lease: bigint): Promise<void> => {
      if (await hasExpired(client, lease, callOptions())) expired.add(lease);
    };
    await Promise.all([...new Set(batch.map(({ lease }) => lease))].map(check));
    return batch.map((dumped, at): Step => {
      const now = stored[at];
      const isExpired = expired.has(dumped.lease);
      const lease = isExpired ? 0n : dumped.lease;
      const isSame = now !== undefined && equalBytes(now.value, dumped.value);
      if (isSame && (lease === 0n || lease === now.lease))
        return { ...dumped, outcome: "unchanged" };
      if (now === undefined && !includesLocks && isLockKey(dumped.key, dumped.lease))
        return { ...dumped, outcome: "lock" };
      if (isExpired && !dropsExpiredLeases) return { ...dumped, outcome: "skipped" };
      // A key that has a newer lease by now, like a renewed registration, keeps that one.
      if (isExpired && now?.lease) return { ...dumped, lease: now.lease, outcome: "written" };
      const losesLease = lease === 0n && (isExpired || Boolean(now?.lease));
      return { ...dumped, lease, outcome: losesLease ? "permanent" : "written" };
    });
  }

  /** The stored versions, by position; none for a user who may only write. */
  async #read(batch: readonly DumpedKey[]): Promise<readonly (KeyValue | undefined)[]> {
    const { client, callOptions } = this.#options;
    const success = batch.map(({ key }) => ({ requestRange: { key } }));
    try {
      const options = { ...callOptions(), repeatable: true };
      const { responses } = await client.call(KVService.txn, { success }, options);
      return responses.map(({ responseRange }) => responseRange?.kvs[0]);
    } catch (error) {
      if (error instanceof RpcError && error.code === GrpcCode.permissionDenied) return [];
      throw error;
    }
  }

  async #write(steps: readonly Step[]): Promise<void> {
    const { client, callOptions, isDryRun } = this.#options;
    const success = steps
      .filter(({ outcome }) => outcome === "written" || outcome === "permanent")
      .map(({ key, value, lease }) => ({ requestPut: { key, value, lease } }));
    if (success.length > 0 && !isDryRun)
      await client.call(KVService.txn, { success }, callOptions());
  }
}
