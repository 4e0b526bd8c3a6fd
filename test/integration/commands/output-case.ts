// SPDX-License-Identifier: Apache-2.0

import type { FakeServer } from "./fake-server.ts";

/** A command line and the server's answers, which together determine the output to the byte. */
export interface OutputCase {
  readonly name: string;
  readonly words: readonly string[];
  readonly stdin?: string;
  /** The flags that it runs with, one run each; every format by default. */
  readonly variants?: readonly string[];
  prepare(server: FakeServer): void;
}
