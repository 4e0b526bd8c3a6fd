// SPDX-License-Identifier: Apache-2.0

import type { Disk } from "../../base/contracts/disk.ts";
import { nanosecondsToMs } from "../../base/go-duration.ts";
import { OfflineError, type OpenDatabase } from "../../offline/index.ts";
import type { Call } from "../command.ts";
import { CommandFailure, ExitCode } from "../failures/exit-code.ts";
import { UsageFailure } from "../failures/usage-failure.ts";

/** How the command opens the given file. */
export function databaseOptions({ values }: Call, path: string, disk: Disk): OpenDatabase {
  const lockWaitMs = nanosecondsToMs(values.bigint("timeout"));
  return { disk, path, lockWaitMs };
}

/** Waits for offline work; an expected error ends the command. */
export async function offline<T>(work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (cause) {
    if (!(cause instanceof OfflineError)) throw cause;
    throw new CommandFailure(ExitCode.error, cause.message, { cause });
  }
}

/** Does synchronous offline work; an expected error ends the command. */
export function offlineNow<T>(work: () => T): T {
  try {
    return work();
  } catch (cause) {
    if (!(cause instanceof OfflineError)) throw cause;
    throw new CommandFailure(ExitCode.error, cause.message, { cause });
  }
}

/** The positional words, if there are exactly this many. */
export function inCompatMode(call: Call, count: number): readonly string[] {
  const { positional } = call;
  if (positional.length === count) return positional;
  throw new UsageFailure(`accepts ${count} arg(s), received ${positional.length}`);
}
