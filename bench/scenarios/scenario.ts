// SPDX-License-Identifier: Apache-2.0

import type { ServerCommand } from "../../test/support/harness/server-command.ts";

/** One measured value of one round. */
export interface Figure {
  /** Ends with the unit. */
  readonly row: string;
  readonly value: number;
  /** If etcdx exceeds it, the benchmark fails. */
  readonly limit?: number;
}

export interface ScenarioContext {
  readonly command: ServerCommand;
  /** The size of the workloads' data set; scenarios use multiples of it. */
  readonly keys: number;
  /** The length of a workload's round; scenarios use multiples of it. */
  readonly seconds: number;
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
  /** It measures something that etcd lacks. */
  readonly needsEtcdx?: boolean;
  round(context: ScenarioContext): Promise<readonly Figure[]>;
}
