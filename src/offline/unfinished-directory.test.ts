// SPDX-License-Identifier: Apache-2.0

import { lstatSync, mkdirSync, readdirSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { tempDir } from "../../test/support/harness/temp-dir.ts";
import { OperatingError } from "../base/operating-error.ts";
import { NodeDisk } from "../platform/node-disk.ts";
import { isEmptyOrAbsent } from "./restore.ts";
import { UnfinishedDirectory } from "./unfinished-directory.ts";

const disk = new NodeDisk();

test("who builds a directory that somebody else builds is told so, and does not disturb", async () => {
  const folder = tempDir();
  const target = join(folder, "made");
  const first = await UnfinishedDirectory.open(disk, target);
  writeFileSync(join(first.path, "half"), "");
  const second = UnfinishedDirectory.open(disk, target);
  await expect(second).rejects.toThrow(
    new OperatingError(
      `${target}.unfinished is in use by process ${process.pid}, which is writing to the ` +
        "same directory; wait for that process, or stop it",
    ),
  );
  expect(readdirSync(first.path)).toEqual(["half"]);
  first.place();
  await first.close();
  expect(readdirSync(folder)).toEqual(["made"]);
});

test("what cannot be cleared away can be built again", async () => {
  class Stuck extends NodeDisk {
    isStuck = false;
    override removeTree(path: string): void {
      if (this.isStuck) throw new Error("stuck");
      super.removeTree(path);
    }
  }
  const stuck = new Stuck();
  const target = join(tempDir(), "made");
  const first = await UnfinishedDirectory.open(stuck, target);
  stuck.isStuck = true;
  await expect(first.close()).rejects.toThrow("stuck");
  const second = await UnfinishedDirectory.open(disk, target);
  expect(readdirSync(second.path)).toEqual([]);
  await second.close();
});

test("a directory that is there is built in and stays what it is, a link to it too", async () => {
  const folder = tempDir();
  const target = join(folder, "there");
  const link = join(folder, "link");
  mkdirSync(target, { mode: 0o750 });
  symlinkSync(target, link);
  const before = statSync(target);
  const building = await UnfinishedDirectory.open(disk, link);
  mkdirSync(join(building.path, "member"));
  expect(isEmptyOrAbsent(disk, target)).toBe(true);
  // The parent directory may not be writable.
  expect(readdirSync(folder)).toEqual(["link", "there"]);
  await expect(UnfinishedDirectory.open(disk, link)).rejects.toThrow(
    "which is writing to the same directory",
  );
  building.place();
  await building.close();
  expect(readdirSync(folder)).toEqual(["link", "there"]);
  expect(readdirSync(target)).toEqual(["member"]);
  const { ino, mode } = statSync(target);
  expect([ino, mode]).toEqual([before.ino, before.mode]);
  expect(lstatSync(link).isSymbolicLink()).toBe(true);
  expect(isEmptyOrAbsent(disk, target)).toBe(false);
});

test("a link that leads nowhere is named", async () => {
  const link = join(tempDir(), "link");
  symlinkSync("nowhere", link);
  const building = await UnfinishedDirectory.open(disk, link);
  expect(() => building.place()).toThrow(`${link} is a dangling symbolic link; remove it`);
  await building.close();
});
