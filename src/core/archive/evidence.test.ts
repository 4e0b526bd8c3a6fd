// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { conflictAmong, contradicts } from "./index.ts";

const ENTRY = { term: 2, fingerprint: 7 };

test.each([
  [{ term: 2, fingerprint: 7 }, ENTRY, false],
  [{ term: 2, fingerprint: 8 }, ENTRY, true],
  [{ term: 3, fingerprint: 7 }, ENTRY, true],
  [{ fingerprint: 8 }, ENTRY, true],
  [{ term: 3 }, ENTRY, true],
  [{ term: 2 }, ENTRY, false],
  [{ term: 3, fingerprint: 8 }, undefined, false],
])("a file that ends with %j contradicts the entry %j: %s", (end, entry, expected) => {
  expect(contradicts({ revision: 1, ...end }, entry)).toBe(expected);
});

test.each([
  [{ index: 12, revision: 7, term: 3, fingerprint: 8 }, false],
  [{ index: 10, revision: 5, term: 2, fingerprint: 7 }, false],
  [{ index: 12, revision: 0 }, false],
  [{ index: 12, revision: 8 }, true],
  [{ index: 12, revision: 4 }, true],
  [{ index: 12, revision: 5, term: 1 }, true],
  [{ index: 10, revision: 5, term: 3 }, true],
  [{ index: 10, revision: 5, fingerprint: 8 }, true],
])("%j conflicts with revision 5 at entry 10: %s", (end, expected) => {
  expect(conflictAmong([{ index: 10, revision: 5, ...ENTRY }, end]) !== undefined).toBe(expected);
});
