// SPDX-License-Identifier: Apache-2.0
//
// A log with users written by genuine etcd 3.7.4, and the resulting database.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { hashOfReplay } from "./replayed-log.ts";

const recorded = join(import.meta.dirname, "../../support/fixtures/etcd-3.7.4-users");

test("a log of etcd with users leaves the same rows and hash here", async () => {
  const { hash } = JSON.parse(readFileSync(join(recorded, "expected.json"), "utf8"));
  expect(await hashOfReplay(recorded)).toBe(hash);
});
