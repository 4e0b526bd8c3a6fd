// SPDX-License-Identifier: Apache-2.0
//
// The only place that calls `Atomics.wait`. A return from it proves nothing: the notification may
// be a late one for a change that the thread has already seen.

/** A waiting thread reads the word at least this often, so a lost notification only delays it. */
export const RECHECK_MS = 1000;

/** Blocks while `words[index]` is `value`; false if it still is after `timeoutMs`. */
export function waitWhile(
  words: Int32Array,
  index: number,
  value: number,
  timeoutMs = Number.POSITIVE_INFINITY,
): boolean {
  const deadlineMs = performance.now() + timeoutMs;
  while (Atomics.load(words, index) === value) {
    const leftMs = deadlineMs - performance.now();
    if (leftMs <= 0) return false;
    Atomics.wait(words, index, value, Math.min(leftMs, RECHECK_MS));
  }
  return true;
}

/** Blocks the calling thread for this long. */
export function blockFor(durationMs: number): void {
  waitWhile(new Int32Array(new SharedArrayBuffer(4)), 0, 0, durationMs);
}
