// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { hintFor } from "./hints.ts";

test.each([
  ["initial-corrupt-check", "--feature-gates=InitialCorruptCheck=true"],
  ["watch-progress-notify-interval", "--watch-progress-notify-interval"],
  ["something-else-entirely", undefined],
])("the hint for --experimental-%s names its successor", (name, hint) => {
  expect(hintFor(`flag provided but not defined: -experimental-${name}`)).toBe(hint);
});
