// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { writeZeros } from "./zero-blocks.ts";

test("zeros cover exactly their range, in small writes", () => {
  const writes: string[] = [];
  writeZeros({ write: (bytes, at) => writes.push(`${at}+${bytes.length}`) }, 100, 20_000);
  expect(writes).toEqual(["100+8192", "8292+8192", "16484+3516"]);
});
