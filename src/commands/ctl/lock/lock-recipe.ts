// SPDX-License-Identifier: Apache-2.0

import { KVService, type ResponseHeader } from "../../../api/gen/etcdserverpb.ts";
import { joinQueue, untilFirst } from "../../../api/key-queue.ts";
import { ClientKeys } from "../../../cli/recipes/client-keys.ts";
import { revokingIfStopped } from "../../../cli/recipes/lease-session.ts";
import type { Client } from "../../../client/index.ts";

/** An acquired lock: its key, and the header of the final answer. */
export interface HeldLock {
  readonly key: Uint8Array;
  readonly header: ResponseHeader | undefined;
}

/** While waiting for a lock, the process's own key was deleted. */
export class LockSessionExpired extends Error {
  override readonly name = "LockSessionExpired";

  constructor() {
    super("mutex: session is expired");
  }
}

/**
 * Waits for the lock. If that fails or is stopped, its key is deleted.
 * @throws {RpcError | LockSessionExpired}
 */
export async function acquireLock(
  client: Client,
  lease: bigint,
  name: Uint8Array,
  signal: AbortSignal,
): Promise<HeldLock> {
  const keys = new ClientKeys(client, signal);
  const joined = await revokingIfStopped(client, lease, signal, joinQueue(keys, name, lease));
  const { key, revision, isFirst, header } = joined;
  if (isFirst) return { key, header };
  try {
    await untilFirst(keys, name, revision);
    const present = await keys.ask(KVService.range, { key });
    if (present.kvs.length === 0) throw new LockSessionExpired();
    return { key, header: present.header };
  } catch (error) {
    if (!(error instanceof LockSessionExpired)) await releaseLock(client, key);
    throw error;
  }
}

/** Returns whether the key still existed. */
export async function releaseLock(client: Client, key: Uint8Array): Promise<boolean> {
  return (await client.call(KVService.deleteRange, { key }, { repeatable: true })).deleted > 0;
}
