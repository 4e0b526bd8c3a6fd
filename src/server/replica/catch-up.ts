// SPDX-License-Identifier: Apache-2.0

import { NONE } from "../../core/raft/index.ts";
import type { ServerConfig } from "../config/index.ts";
import type { ReplicaLoop } from "./loop.ts";

/**
 * Resolves with true once the member has applied all writes that were acknowledged before the call.
 * Without a leader it gives up after an election timeout, and otherwise when the read times out.
 */
export async function catchUp(
  loop: Pick<ReplicaLoop, "read" | "until" | "status">,
  timeouts: Pick<ServerConfig, "electionTimeoutMs" | "requestTimeoutMs">,
): Promise<boolean> {
  let isServed: boolean | undefined;
  const end = (outcome: boolean): void => {
    isServed = outcome;
  };
  loop.read({ serve: () => end(true), unserved: () => end(false) });
  const hasEnded = (): boolean => isServed !== undefined;
  await loop.until(hasEnded, timeouts.electionTimeoutMs);
  await loop.until(() => hasEnded() || loop.status().leader === NONE, timeouts.requestTimeoutMs);
  return isServed === true;
}
