// SPDX-License-Identifier: Apache-2.0

const BARS = " ▁▂▃▄▅▆▇█";
const STEPS = BARS.length - 1;

/**
 * Bars for the last values, the newest on the right, as rows from top to bottom. The highest bar
 * has the full height; a zero has a base line, to distinguish it from a missing value.
 */
export function chart(
  values: readonly (number | undefined)[],
  width: number,
  height: number,
): string[] {
  const last = values.slice(-width);
  const most = Math.max(0, ...last.map((value) => value ?? 0));
  const levels = last.map((value) => {
    if (value === undefined) return 0;
    return most === 0 ? 1 : 1 + Math.round((value / most) * (height * STEPS - 1));
  });
  return Array.from({ length: height }, (_, index) => {
    const floor = (height - 1 - index) * STEPS;
    const bars = levels.map((level) => BARS[Math.min(Math.max(level - floor, 0), STEPS)]);
    return bars.join("").padStart(width);
  });
}
