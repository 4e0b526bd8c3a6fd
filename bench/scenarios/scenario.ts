// SPDX-License-Identifier: Apache-2.0

import type { ServerCommand } from "../../test/support/harness/server-command.ts";

/** One measured value of one round. */
export interface Figure {
  readonly row: string;
  readonly value: number;
  readonly unit: "ms" | "MB" | "/s" | "µs" | "×" | "";
  /** Whether a larger value is the better one. */
  readonly wants: "more" | "less";
}

/** The size of a scenario; a smoke run only checks the harness. */
export interface Size {
  readonly keys: number;
  readonly watchers: number;
  readonly leases: number;
  /**
   * In seconds; long enough to grant all leases and attach their keys before the first one expires.
   */
  readonly leaseTtl: number;
  readonly seconds: number;
  /** Parent of the data directories. */
  readonly parentDir: string;
}

/** A server in the scenario's state, ready to be measured. */
export interface Bout {
  /** Measures once. Must leave the state equivalent for the next round. */
  round(): Promise<readonly Figure[]>;
  dispose(): Promise<void>;
}

/** A situation beyond a burst of equal requests. */
export interface Scenario {
  readonly name: string;
  /** The target of each row, as a ratio to etcd or to our own server, for the table. */
  readonly asked: Readonly<Record<string, string>>;
  open(command: ServerCommand, size: Size): Promise<Bout>;
}
