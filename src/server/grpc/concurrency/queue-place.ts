// SPDX-License-Identifier: Apache-2.0
//
// A `Lock` or `Campaign` puts a key into a queue and waits. The key of a failed call blocks the queue
// for as long as its lease lasts. But all calls with one lease share that key, so a client may have
// repeated the call at another member, and hold the lock by now. Each call therefore writes the key
// when it joins, and the key's version shows whether another call has joined. In doubt the key stays.

import {
  Compare_CompareResult as CompareResult,
  Compare_CompareTarget as CompareTarget,
  KVService,
} from "../../../api/gen/etcdserverpb.ts";
import {
  createdAt,
  joinQueue,
  type Participant,
  queueKey,
  queueRange,
} from "../../../api/key-queue.ts";
import { CallFailure } from "./call-failure.ts";
import type { CallerKeys } from "./caller-keys.ts";

export interface Place {
  readonly name: Uint8Array;
  readonly lease: bigint;
  /** Without it, a key that exists keeps its value. */
  readonly value?: Uint8Array;
}

/** Joins the queue and runs `wait`. If `wait` fails, `cleanup` tries once to delete the key. */
export async function inQueue<T>(
  keys: Pick<CallerKeys, "ask" | "isGivenUp" | "uninterrupted">,
  cleanup: Pick<CallerKeys, "ask">,
  { name, lease, value }: Place,
  wait: (joined: Participant) => Promise<T>,
): Promise<T> {
  const key = queueKey(name, lease);
  // A member that lags fails this linearizable read, and so puts no key that it could not wait with.
  await keys.ask(KVService.range, { key, countOnly: true });
  const content = value === undefined ? { ignoreValue: true, ignoreLease: true } : { value, lease };
  const rewrite = { requestPut: { key, ...content } };
  const joined = await joinQueue(keys.uninterrupted(), name, lease, value, [rewrite]);
  const { revision, version } = joined;
  // A caller that left during the put may have turned to an etcd member, which does not write the key.
  const isOnlyCall = version === 1 && !keys.isGivenUp;
  try {
    return await wait(joined);
  } catch (error) {
    const deleteUnchanged = {
      compare: [createdAt(key, revision), { key, target: CompareTarget.VERSION, version }],
      success: [{ requestDeleteRange: { key } }],
    };
    const isFirst = {
      ...createdAt(key, revision - 1),
      ...queueRange(name),
      result: CompareResult.GREATER,
    };
    // An earlier call may have returned the lock, unless the key still waits behind another.
    const unlessFirst = { compare: [isFirst], failure: [{ requestTxn: deleteUnchanged }] };
    await cleanup
      .ask(KVService.txn, isOnlyCall ? deleteUnchanged : unlessFirst)
      .catch((failure) => {
        if (!(failure instanceof CallFailure)) throw failure;
      });
    throw error;
  }
}
