// SPDX-License-Identifier: Apache-2.0

// A process that takes one lock again and again, and reports each critical section to its parent.

import { setTimeout as pause } from "node:timers/promises";
import { Etcd, EtcdError, type Hold, LeaseLostError } from "../../../src/library/client.ts";

/** Times are of the machine's monotonic clock, which all processes share. */
export interface Section {
  readonly token: number;
  readonly enteredMs: number;
  /** The latest time at which the signal said that the lock was held; 0 for never. */
  heldMs: number;
  leftMs: number;
  outcome: "completed" | "lost";
}

const TTL = 3;
const CHECKS = 5;
const CHECK_PAUSE_MS = 10;

const [endpoints = "", transport, kind] = process.argv.slice(2);
const etcd = new Etcd(endpoints, { transport: transport === "builtin" ? "builtin" : "grpc-js" });
const nowMs = (): number => Number(process.hrtime.bigint()) / 1e6;
let shouldFreeze = false;
let section: Section | undefined;

async function work({ token, signal }: Hold): Promise<void> {
  const own: Section = { token, enteredMs: nowMs(), heldMs: 0, leftMs: 0, outcome: "completed" };
  section = own;
  await etcd.put("holder", token, { timeoutMs: 1000 }).catch(() => {});
  for (let count = 0; count < CHECKS; count++) {
    await pause(CHECK_PAUSE_MS);
    if (shouldFreeze && count === CHECKS - 1 && !signal.aborted) {
      shouldFreeze = false;
      await new Promise((sent) => process.send?.("freezing", sent));
      // After SIGCONT the work ends without another iteration of the event loop.
      process.kill(process.pid, "SIGSTOP");
    }
    const beforeMs = nowMs();
    if (!signal.aborted) own.heldMs = beforeMs;
  }
  own.leftMs = nowMs();
}

process.on("message", () => {
  shouldFreeze = true;
});
process.on("disconnect", () => process.exit());

for (;;) {
  // Locks and elections of one name are one queue.
  const running =
    kind === "election"
      ? etcd.election("job").campaign("me", work, { ttl: TTL })
      : etcd.lock("job", work, { ttl: TTL });
  await running.catch((error: unknown) => {
    if (!(error instanceof EtcdError)) throw error;
    if (section !== undefined && error instanceof LeaseLostError) section.outcome = "lost";
  });
  if (section !== undefined) process.send?.(section);
  section = undefined;
}
