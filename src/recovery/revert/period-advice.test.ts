// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import type { Period } from "../undo/read-period.ts";
import type { Step } from "../undo/step.ts";
import { isOnlyPuts } from "./period-advice.ts";

test.each([
  ["/registry/configmaps/shop/a", true],
  ["/registry/leases/kube-system/a", false],
])("whether a put of %s shows that later deletes are unrelated", (name, expected) => {
  const keys = new Map([[name, { firstRevision: 5, isSelected: true }]]);
  const history = { changes: { untilRevision: 5, keys } } as unknown as Period;
  expect(isOnlyPuts(history, [{ name, mistakeRevision: 5 } as Step])).toBe(expected);
});
