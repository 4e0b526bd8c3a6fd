// SPDX-License-Identifier: Apache-2.0

import { mkdirSync, renameSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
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

test("a read that hangs for good does not prevent later ones", async () => {
  const { path, files, reported, later } = rig();
  const link = (target: string): void => {
    symlinkSync(target, `${path}.link`);
    renameSync(`${path}.link`, path);
  };
  hangingFile(`${path}.hung`);
  link(`${path}.hung`);
  const hung = files.poll();
  const now = vi.spyOn(performance, "now").mockReturnValue(performance.now() + 60_000);
  onTestFinished(() => now.mockRestore());
  void files.poll();
  now.mockRestore();
  await hung;
  expect([files.current, reported]).toEqual(["old", ["reading"]]);
  writeFileSync(`${path}.new`, "newer");
  link(`${path}.new`);
  await expect.poll(later).toBe("newer");
});
