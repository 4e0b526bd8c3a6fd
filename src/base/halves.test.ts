// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { fromHalves } from "./halves.ts";

test.each([
  0n,
  1n,
  2n ** 31n - 1n,
  2n ** 31n,
  2n ** 32n - 1n,
  2n ** 32n,
  2n ** 53n - 1n,
  -1n,
  -(2n ** 40n),
])("%d is made of its halves", (value) => {
  const [high, low] = [Number(value >> 32n), Number(BigInt.asUintN(32, value))];
  expect(fromHalves(high, low)).toBe(Number(value));
});
