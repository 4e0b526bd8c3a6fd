// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { decodeBytes } from "../../../base/byte-text.ts";
import { authLog } from "./auth-log.ts";

test.each([
  ["in UTF-8", "josé", []],
  [
    "in Latin-1",
    decodeBytes(Buffer.from("josé", "latin1")),
    ["added a user or role whose name is not UTF-8"],
  ],
])("the warnings for a new role with a name %s", (_, name, expected) => {
  const warnings: string[] = [];
  const changed = authLog({
    enabled: () => true,
    log: (level, _caller, text) => level === "warn" && warnings.push(text),
  });
  changed({ kind: "authRoleAdd", message: { name } }, { by: "root", rolesBefore: [], roles: [] });
  expect(warnings).toEqual(expected);
});
