// SPDX-License-Identifier: Apache-2.0

import { mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { tempDir } from "../../test/support/harness/temp-dir.ts";
import { RenewedFiles } from "./renewed-files.ts";

test("files that are out of reach for a moment keep their content, and are read again", () => {
  const folder = join(tempDir(), "volume");
  const path = join(folder, "key");
  mkdirSync(folder);
  writeFileSync(path, "old");
  let nowMs = 0;
  const told: string[] = [];
  const files = new RenewedFiles({
    paths: [path],
    read: () => readFileSync(path, "utf8"),
    lookMs: 1000,
    nowMs: () => nowMs,
    renewed: (content) => told.push(content),
    failed: (error) => told.push(error.slice(0, 7)),
  });
  const later = (): string => {
    nowMs += 1000;
    return files.current;
  };
  // A file in its place makes the folder unreadable for root as well: ENOTDIR.
  renameSync(folder, `${folder}.away`);
  writeFileSync(folder, "");
  expect([later(), later()]).toEqual(["old", "old"]);
  renameSync(folder, `${folder}.file`);
  renameSync(`${folder}.away`, folder);
  expect(later()).toBe("old");
  writeFileSync(path, "newer");
  expect([files.current, later()]).toEqual(["old", "newer"]);
  expect(told).toEqual(["ENOTDIR", "old", "newer"]);
});
