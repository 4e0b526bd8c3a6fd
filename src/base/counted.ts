// SPDX-License-Identifier: Apache-2.0

/** `1 key`, `2 keys`. */
export function counted(count: number, word: string): string {
  return `${count} ${word}${count === 1 ? "" : "s"}`;
}
