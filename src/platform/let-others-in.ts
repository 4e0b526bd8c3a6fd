// SPDX-License-Identifier: Apache-2.0

import { blockFor } from "../base/wait-while.ts";

const REST_MS = 0.05;

/**
 * Pauses briefly, so that waiting threads get the processor. A lower priority is no alternative:
 * systemd's `SystemCallFilter=~@resources` kills a process that sets one. Not for the main thread.
 */
export function letOthersIn(): void {
  blockFor(REST_MS);
}
