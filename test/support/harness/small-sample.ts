// SPDX-License-Identifier: Apache-2.0
//
// The slowest unit tests take smaller samples in `npm test` and `npm run test:changed`. The gate, and a
// direct run of Vitest, take the full ones.

import { isThorough } from "./thorough.ts";

export const isSmallSample =
  !isThorough &&
  process.env["FULL_SAMPLES"] !== "1" &&
  ["test", "test:changed"].includes(process.env["npm_lifecycle_event"] ?? "");

/** In a small sample every `step`-th case, starting with the first; otherwise all. */
export function smallSampleOf<T>(all: readonly T[], step: number): readonly T[] {
  return isSmallSample ? all.filter((_, at) => at % step === 0) : all;
}
