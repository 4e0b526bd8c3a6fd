// SPDX-License-Identifier: Apache-2.0

import type { Disk } from "../../base/contracts/disk.ts";
import { nanosecondsToMs } from "../../base/go-duration.ts";
import type { OpenDatabase } from "../../offline/index.ts";
import { readIdentities } from "../../recovery/read/identities.ts";
import type { Call } from "../command.ts";
import { UsageFailure } from "../failures/usage-failure.ts";

/** How the command opens the given file. */
export function databaseOptions({ values, program }: Call, path: string, disk: Disk): OpenDatabase {
  const lockWaitMs = nanosecondsToMs(values.bigint("timeout"));
  const identities = program.isExact ? undefined : readIdentities(values.ownText("identity"));
  return { disk, path, lockWaitMs, identities };
}

/** The positional words, if there are exactly this many. */
export function inCompatMode(call: Call, count: number): readonly string[] {
  const { positional } = call;
  if (positional.length === count) return positional;
  throw new UsageFailure(`accepts ${count} arg(s), received ${positional.length}`);
}
