// SPDX-License-Identifier: Apache-2.0

import { openSync, readSync } from "node:fs";
import type { CpuTimes } from "../base/contracts/clock.ts";

const STATISTICS = "/proc/thread-self/schedstat";
const NONE: CpuTimes = { ranMs: 0, waitedMs: 0 };
const buffer = Buffer.alloc(128);
/** It stays open, since opening it at each tick would add to the CPU time of an idle member. */
let file: number | "absent" | undefined;

function openStatistics(): number | "absent" {
  try {
    return openSync(STATISTICS, "r");
  } catch {
    // A sandbox may deny the file, and a member must run there too.
    return "absent";
  }
}

/** The times of this thread. They stay 0 where the system does not report them, as outside Linux. */
export function threadCpuTimes(): CpuTimes {
  file ??= openStatistics();
  if (file === "absent") return NONE;
  const [ran, waited] = buffer
    .toString("latin1", 0, readSync(file, buffer, { position: 0 }))
    .split(" ");
  return { ranMs: Number(ran) / 1e6, waitedMs: Number(waited) / 1e6 };
}
