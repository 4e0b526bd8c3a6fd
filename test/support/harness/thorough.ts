// SPDX-License-Identifier: Apache-2.0

/** Whether tests try every combination, as some CI jobs do, or only a sample. */
export const isThorough = process.env["THOROUGH"] === "1";

/** Every `step`-th of a list, starting with the first; all in thorough runs. */
export function sampleOf<T>(all: readonly T[], step: number): readonly T[] {
  return isThorough ? all : all.filter((_, at) => at % step === 0);
}
