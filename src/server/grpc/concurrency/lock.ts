// SPDX-License-Identifier: Apache-2.0

import { KVService } from "../../../api/gen/etcdserverpb.ts";
import { type LockRequest, type LockResponse, LockService } from "../../../api/gen/v3lockpb.ts";
import { joinQueue, untilFirst } from "../../../concurrency/key-queue.ts";
import type { LocalCalls } from "../../h2/index.ts";
import type { UnaryMethods } from "../service.ts";
import type { CallerKeys } from "./caller-keys.ts";
import { forCaller, refusal } from "./for-caller.ts";

/** `v3lockpb.Lock`. */
export function lockMethods(calls: LocalCalls): UnaryMethods {
  return new Map([
    forCaller(calls, LockService.lock, lock),
    forCaller(calls, LockService.unlock, async (keys, { key }) => {
      const { header } = await keys.ask(KVService.deleteRange, { key });
      return { header };
    }),
  ]);
}

async function lock(
  keys: CallerKeys,
  { name, lease: given }: LockRequest,
  afterwards: () => CallerKeys,
): Promise<LockResponse> {
  const lease = await keys.leaseOr(given);
  // A call must not end while it is unknown whether it has created a key that has to be deleted.
  const { key, revision, isFirst, header } = await joinQueue(afterwards(), name, lease);
  if (isFirst) return { header, key };
  try {
    await untilFirst(keys, name, revision);
    const mine = await keys.ask(KVService.range, { key });
    if (mine.kvs.length === 0) throw refusal("mutex: session is expired");
    return { header: mine.header, key };
  } catch (error) {
    await afterwards().ask(KVService.deleteRange, { key });
    throw error;
  }
}
