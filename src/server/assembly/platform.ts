// SPDX-License-Identifier: Apache-2.0

import type { Clock, CpuTimes } from "../../base/contracts/clock.ts";
import type { Disk } from "../../base/contracts/disk.ts";
import type { Random } from "../../base/contracts/random.ts";
import type { Timers } from "../../base/contracts/timers.ts";
import type { WalOptions } from "../../core/wal/index.ts";
import type { Load } from "../jobs/index.ts";

/** The interfaces to the machine; tests replace them. */
export interface Platform {
  readonly disk: Disk;
  readonly clock: Clock;
  /** Of the thread that calls it. */
  readonly cpuTimes: () => CpuTimes;
  readonly timers: Timers;
  readonly random: Random;
  /** Told when the load changes. Only the owner of the process may tune V8 for it. */
  readonly onLoad?: (load: Load) => void;
  /** Sizes of the log, which tests make small. */
  readonly wal?: WalOptions;
}
