// SPDX-License-Identifier: Apache-2.0

/**
 * A size in powers of a thousand: one decimal below ten, none from there on,
 * where halves go to the even number, as in Go.
 */
export function siBytes(bytes: number): string {
  if (bytes < 10) return `${bytes} B`;
  const units = ["B", "kB", "MB", "GB", "TB", "PB"];
  let unit = 0;
  let size = bytes;
  while (size >= 1000 && unit < units.length - 1) {
    size /= 1000;
    unit++;
  }
  const rounded = Math.floor(size * 10 + 0.5) / 10;
  if (rounded < 10) return `${rounded.toFixed(1)} ${units[unit]}`;
  const isHalf = rounded % 1 === 0.5;
  return `${isHalf ? 2 * Math.round(rounded / 2) : Math.round(rounded)} ${units[unit]}`;
}
