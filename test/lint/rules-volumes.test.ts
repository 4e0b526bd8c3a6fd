// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { checkVolumes } from "./rules-volumes.ts";
import { parse } from "./syntax.ts";

const rules = { childOnly: ["src/server/a/child.ts"], allowed: { "src/server/a/data.ts": "data" } };

test.each([
  ["main.ts", 'import { statSync } from "node:fs";', 1],
  ["main.ts", 'await import("node:fs/promises");', 1],
  ["main.ts", 'import { NodeDisk } from "../../platform/node-disk.ts";', 1],
  ["data.ts", 'export { Child } from "./child.ts";', 1],
  ["main.ts", 'import type { Child } from "./child.ts";', 0],
  ["data.ts", 'import { statSync } from "node:fs";', 0],
  ["child.ts", 'import { statSync } from "node:fs";', 0],
])("%s with %s has %i violations", (name, text, count) => {
  expect(checkVolumes([parse({ path: `src/server/a/${name}`, text })], rules)).toHaveLength(count);
});
