// SPDX-License-Identifier: Apache-2.0

import { setImmediate as nextTurn } from "node:timers/promises";
import type { Disk } from "../../base/contracts/disk.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { type RestoreOutcome, verifyingSteps } from "../../core/etcd-db/index.ts";
import { createSha256 } from "../../platform/sha256.ts";

export const MISSING_HASH = "snapshot missing hash but --skip-hash-check=false";

/**
 * Refuses a snapshot whose hash is missing or wrong. Yields to the loop every few milliseconds, and
 * ends early, without a result, when it is aborted.
 */
export async function checkHash(disk: Disk, snapshot: string, signal: AbortSignal): Promise<void> {
  using file = disk.open(snapshot, "read");
  const steps = verifyingSteps(file, createSha256);
  for (;;) {
    const step = steps.next();
    if (step.done === true) {
      if (step.value.kind !== "good") checkOutcome(step.value);
      return;
    }
    await nextTurn();
    if (signal.aborted) return;
  }
}

/** Throws etcdutl's error for a snapshot that was not restored. */
export function checkOutcome(outcome: RestoreOutcome): void {
  if (outcome.kind === "restored") return;
  if (outcome.kind === "missing") {
    throw new OperatingError(MISSING_HASH);
  }
  const list = (bytes: Uint8Array): string => `[${bytes.join(" ")}]`;
  const { expected, actual } = outcome;
  throw new OperatingError(`expected sha256 ${list(expected)}, got ${list(actual)}`);
}
