// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import type { PrefixHistory } from "../../../recovery/undo/prefix-history.ts";
import type { Step } from "../../../recovery/undo/undo-plan.ts";
import { isOnlyPuts } from "./undo-advice.ts";

test.each([
  ["/registry/configmaps/shop/a", true],
  ["/registry/leases/kube-system/a", false],
])("whether a put of %s shows that later deletes are unrelated", (name, expected) => {
  const keys = new Map([[name, { revision: 5, isSelected: true }]]);
  const history = { changes: { untilRevision: 5, keys } } as unknown as PrefixHistory;
  expect(isOnlyPuts(history, [{ name, mistakeRevision: 5 } as Step])).toBe(expected);
});
