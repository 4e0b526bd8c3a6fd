// SPDX-License-Identifier: Apache-2.0
//
// A `Lock` or `Campaign` puts a key into a queue and waits. If the call fails, its key must go, or it
// blocks the queue for as long as the lease lasts. But a client that repeats the call with the same
// lease, at any member, gets the same key: a late delete would take away a lock that it then holds.
// So the key is deleted before the error is returned, or at the moment when the caller leaves, and
// never afterwards while it is first in its queue.

import {
  Compare_CompareResult as CompareResult,
  KVService,
  type TxnRequest,
} from "../../../api/gen/etcdserverpb.ts";
import type { Init } from "../../../api/message-codec.ts";
import { GrpcCode } from "../../../api/rpc-errors.ts";
import {
  createdAt,
  joinQueue,
  type Participant,
  queueKey,
  queueRange,
} from "../../../concurrency/key-queue.ts";
import { CallFailure, GIVEN_UP } from "./call-failure.ts";
import type { CallerKeys } from "./caller-keys.ts";
import type { Cleanup } from "./for-caller.ts";

/** Each attempt can take the request timeout, and delays the error by as much. */
const DELETE_ATTEMPTS_MAX = 3;
const DELETE_PAUSE_MS = 500;

export interface Place {
  readonly name: Uint8Array;
  readonly lease: bigint;
  readonly value?: Uint8Array;
}

/** Joins the queue and runs `wait`. If either fails, the key is deleted. */
export async function inQueue<T>(
  keys: CallerKeys,
  cleanup: Cleanup,
  { name, lease, value }: Place,
  wait: (joined: Participant) => Promise<T>,
): Promise<T> {
  const key = queueKey(name, lease);
  // Linearizable: a member that lags would take the key of a lock that the caller holds for a new one.
  const earlier = await keys.ask(KVService.range, { key, countOnly: true });
  let joined: Participant;
  try {
    joined = await joinQueue(keys.uninterrupted(), name, lease, value);
  } catch (error) {
    // The put may have been committed.
    if (isUnavailable(error) && earlier.count === 0 && !keys.isGivenUp)
      await commit(keys, cleanup, { success: [{ requestDeleteRange: { key } }] }, 1);
    throw error;
  }
  const { revision } = joined;
  const deleteOwn = {
    compare: [createdAt(key, revision)],
    success: [{ requestDeleteRange: { key } }],
  };
  if (keys.isGivenUp) {
    const noneBefore = {
      ...createdAt(key, revision - 1),
      ...queueRange(name),
      result: CompareResult.GREATER,
    };
    await commit(keys, cleanup, { compare: [noneBefore], failure: [{ requestTxn: deleteOwn }] });
    throw GIVEN_UP;
  }
  try {
    return await wait(joined);
  } catch (error) {
    await commit(keys, cleanup, deleteOwn);
    throw error;
  }
}

/** Repeats only while the caller waits: until then it cannot have made its next call. */
async function commit(
  keys: CallerKeys,
  cleanup: Cleanup,
  txn: Init<TxnRequest>,
  attemptsMax = DELETE_ATTEMPTS_MAX,
): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    try {
      await cleanup.keys.ask(KVService.txn, txn);
      return;
    } catch (error) {
      if (!(error instanceof CallFailure)) throw error;
      const isTransient = isUnavailable(error) || error.code === GrpcCode.resourceExhausted;
      if (!isTransient || attempt >= attemptsMax) return;
    }
    if (!keys.isGivenUp) await cleanup.pause(DELETE_PAUSE_MS);
    if (keys.isGivenUp) return;
  }
}

function isUnavailable(error: unknown): boolean {
  return error instanceof CallFailure && error.code === GrpcCode.unavailable;
}
