// SPDX-License-Identifier: Apache-2.0

import type { Store } from "./store.ts";

const waitMs = 10_000;

/** Resolves when `count` keys start with this prefix, which must end with a slash. */
export async function untilKeys(store: Store, prefix: string, count: number): Promise<void> {
  const rangeEnd = prefix.replace(/\/$/, "0");
  const untilMs = performance.now() + waitMs;
  for (;;) {
    const found = (await store.range(prefix, { rangeEnd, countOnly: true })).count;
    if (found === count) return;
    if (performance.now() > untilMs) throw new Error(`${found} keys, not ${count}, at ${prefix}`);
  }
}
