// SPDX-License-Identifier: Apache-2.0
// One connection with enough requests that its member is busy after a second without responses, and
// would then slow it down. The requests are cheap, since all members share the CPUs.

import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import type { GrpcClient } from "../../../test/support/harness/grpc-client.ts";
import { REQUEST_MS } from "./driver.ts";

const ROUND_MS = 50;
const GETS_PER_ROUND = 4;
const SLOW_MS = 500;
const key = Buffer.from("heavy");
/** A member counts the longer branch of a transaction, also if it runs the other. */
const TXN = {
  success: [{ requestPut: { key } }],
  failure: Array.from({ length: 128 }, () => ({ requestRange: { key } })),
};
/** Together they exceed the bytes that a busy member reads from a connection. */
const GET = { key: Buffer.alloc(16_000, "h") };

/**
 * Starts the load. The result ends it, and returns for how long its gets were slow or failed; undefined
 * if the load was never served.
 */
export function startHeavyLoad(client: GrpcClient): () => Promise<number | undefined> {
  const options = { deadlineMs: REQUEST_MS };
  const rounds: Promise<boolean>[] = [];
  let writes = 0;
  const isSlow = async (): Promise<boolean> => {
    const beganMs = performance.now();
    client.unary(KVService.txn, TXN, options).then(
      () => writes++,
      () => {},
    );
    const get = () => client.unary(KVService.range, GET, options);
    await Promise.all(Array.from({ length: GETS_PER_ROUND }, get));
    return performance.now() - beganMs > SLOW_MS;
  };
  const timer = setInterval(() => rounds.push(isSlow().catch(() => true)), ROUND_MS).unref();
  return async () => {
    clearInterval(timer);
    const slow = (await Promise.all(rounds)).filter(Boolean).length;
    return writes === 0 || slow === rounds.length ? undefined : ROUND_MS * slow;
  };
}
