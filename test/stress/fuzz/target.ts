// SPDX-License-Identifier: Apache-2.0

import type { SeededRandom } from "../../support/harness/seeded-random.ts";

/** Code that handles untrusted bytes. */
export interface FuzzTarget {
  readonly name: string;
  /** Generates one input; the same random numbers give the same input. */
  input(random: SeededRandom): Uint8Array;
  /** Processes the input; throws if the result is not allowed. */
  check(input: Uint8Array): Promise<void> | void;
  /** Waits for all pending work. */
  finish(): Promise<void>;
  /** The memory of the tested process in bytes, if it is another one. */
  memory?(): Promise<number>;
}

/** Creates a target; `close` releases its resources. */
export type FuzzTargetFactory = () => Promise<{ target: FuzzTarget; close(): Promise<void> }>;
