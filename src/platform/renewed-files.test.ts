// SPDX-License-Identifier: Apache-2.0

import { mkdirSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { hangingFile } from "../../test/support/harness/hanging-file.ts";
import { tempDir } from "../../test/support/harness/temp-dir.ts";
import { RenewedFiles } from "./renewed-files.ts";

function rig() {
  const folder = join(tempDir(), "volume");
  const path = join(folder, "key");
  mkdirSync(folder);
  writeFileSync(path, "old");
  const reported: string[] = [];
  const files = new RenewedFiles({
    paths: [path],
    parse: (read) => String(read(path)),
    renewed: (content) => reported.push(content),
    failed: (error) => reported.push(error.slice(0, 7)),
  });
  const later = async (): Promise<string> => {
    // The first poll may have begun before the change.
    await files.poll();
    await files.poll();
    return files.current;
  };
  return { folder, path, files, reported, later };
}

test("files that are out of reach for a moment keep their content, and are read again", async () => {
  const { folder, path, reported, later } = rig();
  // A file in its place makes the folder unreadable for root as well: ENOTDIR.
  renameSync(folder, `${folder}.away`);
  writeFileSync(folder, "");
  expect([await later(), await later()]).toEqual(["old", "old"]);
  renameSync(folder, `${folder}.file`);
  renameSync(`${folder}.away`, folder);
  expect(await later()).toBe("old");
  writeFileSync(path, "newer");
  expect(await later()).toBe("newer");
  expect(reported).toEqual(["ENOTDIR", "old", "newer"]);
});

test("a file that hangs keeps its content, and delays no other directory", async () => {
  const [hung, other] = [rig(), rig()];
  hangingFile(hung.path);
  void hung.files.poll();
  writeFileSync(other.path, "newer");
  expect([await other.later(), hung.files.current]).toEqual(["newer", "old"]);
});
