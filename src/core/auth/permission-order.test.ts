// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { Permission, Permission_Type } from "../../api/gen/authpb.ts";
import { withSortedIn } from "./permission-order.ts";
import { keepsWiderPermission } from "./roles.ts";

const byLetter = (a: string, b: string): number => a.charCodeAt(0) - b.charCodeAt(0);

test.each([2, 3, 7, 26])("items with %i different keys stay sorted and complete", (keys) => {
  let sorted: string[] = [];
  for (let count = 0; count < 60; count++) {
    const added = `${String.fromCharCode(97 + ((count * count + count * 6) % keys))}${count}`;
    const stable = [...sorted, added].sort(byLetter);
    sorted = withSortedIn(sorted, added, byLetter);
    expect(sorted.map(([key]) => key)).toEqual(stable.map(([key]) => key));
    expect(sorted.toSorted()).toEqual(stable.toSorted());
    if (sorted.length <= 12 || sorted.length >= 50) expect(sorted).toEqual(stable);
  }
});

const { READ, READWRITE } = Permission_Type;
const on = (rangeEnd: string, permType: Permission_Type) =>
  Permission.create({ key: Buffer.from("/a"), rangeEnd: Buffer.from(rangeEnd), permType });

test.each([
  ["replaces the first permission of its key", [on("/b", READWRITE), on("", READ)], READ, false],
  ["narrows a later one", [on("", READ), on("/b", READWRITE)], READ, true],
  ["repeats a later one", [on("", READ), on("/b", READ)], READ, false],
  ["widens a later one", [on("", READ), on("/b", READ)], READWRITE, false],
] as const)("a grant that %s", (_, permissions, type, keepsWider) => {
  expect(keepsWiderPermission(permissions, on("/b", type))).toBe(keepsWider);
});
