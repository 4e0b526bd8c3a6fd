// SPDX-License-Identifier: Apache-2.0

import type { ServerCommand } from "../../test/support/harness/server-command.ts";
import type { Figure } from "../report.ts";

export interface ScenarioContext {
  readonly command: ServerCommand;
  /** The size of the workloads' data set; scenarios use multiples of it. */
  readonly keys: number;
  /** Scenarios run for multiples of this time. */
  readonly seconds: number;
  readonly isSmoke: boolean;
  /** Empty, and removed after `cleanup`. */
  readonly directory: string;
  readonly cleanup: AsyncDisposableStack;
  /** Aborted by SIGINT and SIGTERM. */
  readonly signal: AbortSignal;
}

/** A situation that a workload cannot show. Each round starts its own servers. */
export interface Scenario {
  readonly name: string;
  readonly text: string;
  /** About how long one round takes on two idle cores. */
  readonly seconds: number;
  /** How often it is measured, unless `--starts` is given; once by default. */
  readonly starts?: number;
  /** It runs only on request, and is not published. */
  readonly isOptional?: boolean;
  /** It measures something that etcd lacks. */
  readonly needsEtcdx?: boolean;
  round(context: ScenarioContext): Promise<readonly Figure[]>;
}
