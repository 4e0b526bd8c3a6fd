// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { tempDir } from "../../../../test/support/harness/temp-dir.ts";
import { IS_LITTLE_ENDIAN } from "../../../base/byte-order.ts";
import { openLmdbBackend } from "../lmdb/index.ts";
import { DATA_FILE, PAGE_BYTES, PAGE_TRANSACTION } from "./format.ts";
import { livePages } from "./leaves.ts";
import { looseValue } from "./loose-leaves.ts";
import { TreePage } from "./tree-page.ts";

const KEY = "the key of a large value";
const VALUE = Buffer.alloc(3 * PAGE_BYTES, "v");

/** Each case gives the position of a number in the value's pages, and what a later write has put there. */
test.each<[string, (first: number) => readonly [number, number] | undefined]>([
  ["intact", () => undefined],
  ["reused for a later value of the same size", () => [PAGE_TRANSACTION, 1000]],
  ["reused from the second page on", (first) => [PAGE_BYTES, first + 1]],
  ["reused from the last page on", (first) => [3 * PAGE_BYTES, first + 3]],
])(
  "a loose leaf has its large value only while the pages are its own: %s",
  async (_name, reuse) => {
    const store = tempDir();
    const backend = await openLmdbBackend(store);
    backend.put("auth", Buffer.from(KEY), VALUE);
    await backend.commit();
    await backend.close();
    const bytes = readFileSync(join(store, DATA_FILE));
    const source = livePages({
      size: () => bytes.length,
      readInto: (target, position) => bytes.copy(target, 0, position),
    });
    const leaf = new TreePage(source).load(Math.floor(bytes.indexOf(KEY) / PAGE_BYTES), 1);
    const first = leaf.overflow(0)?.first ?? 0;
    const written = reuse(first);
    const view = new DataView(bytes.buffer, bytes.byteOffset + first * PAGE_BYTES);
    if (written) view.setBigUint64(written[0], BigInt(written[1]), IS_LITTLE_ENDIAN);
    const value = looseValue(leaf, 0);
    expect(value && VALUE.equals(value)).toBe(written ? undefined : true);
  },
);
