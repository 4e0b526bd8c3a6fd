// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { routes } from "../../../src/server/json-gateway/routes.ts";

const folder = join(import.meta.dirname, "../../../openapi");
const files = readdirSync(folder).map((name) => readFileSync(join(folder, name), "utf8"));

test("each route of the gateway is described once, under a name of its own", () => {
  const paths = files.flatMap((text) => Object.entries(JSON.parse(text).paths));
  expect(paths.map(([path]) => path).sort()).toEqual([...routes.keys()].sort());
  const names = paths.map(
    ([, item]) => (item as { post: { operationId: string } }).post.operationId,
  );
  expect(new Set(names).size).toBe(names.length);
  expect(names).toContain("Lease_LeaseRevoke2");
});

test("whatever a description refers to is in the same file", () => {
  for (const text of files) {
    const definitions = Object.keys(JSON.parse(text).definitions);
    const referred = [...text.matchAll(/"#\/definitions\/(\w+)"/g)].map(([, name]) => name);
    expect([...new Set(referred)].sort()).toEqual(definitions.sort());
  }
});
