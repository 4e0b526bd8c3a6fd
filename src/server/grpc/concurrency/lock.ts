// SPDX-License-Identifier: Apache-2.0

import { KVService } from "../../../api/gen/etcdserverpb.ts";
import { type LockRequest, type LockResponse, LockService } from "../../../api/gen/v3lockpb.ts";
import { untilFirst } from "../../../api/key-queue.ts";
import type { UnaryMethods } from "../service.ts";
import type { CallerKeys } from "./caller-keys.ts";
import { type Cleanup, type Coordination, forCaller, refusal } from "./for-caller.ts";
import { inQueue } from "./queue-place.ts";

/** `v3lockpb.Lock`. */
export function lockMethods(needs: Coordination): UnaryMethods {
  return new Map([
    forCaller(needs, LockService.lock, lock),
    forCaller(needs, LockService.unlock, async (keys, { key }) => {
      const { header } = await keys.ask(KVService.deleteRange, { key });
      return { header };
    }),
  ]);
}

async function lock(
  keys: CallerKeys,
  { name, lease: given }: LockRequest,
  cleanup: Cleanup,
): Promise<LockResponse> {
  const lease = await keys.leaseOr(given);
  return inQueue(keys, cleanup, { name, lease }, async ({ key, revision, isFirst, header }) => {
    if (isFirst) return { header, key };
    await untilFirst(keys, name, revision);
    const mine = await keys.ask(KVService.range, { key });
    if (mine.kvs[0]?.createRevision !== revision) throw refusal("mutex: session is expired");
    return { header: mine.header, key };
  });
}
