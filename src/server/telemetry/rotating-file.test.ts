// SPDX-License-Identifier: Apache-2.0

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { tempDir } from "../../../test/support/harness/temp-dir.ts";
import { RotatingFile } from "./rotating-file.ts";

const rotation = { maxSizeMib: 1, maxAgeDays: 0, maxBackups: 0, localTime: false, compress: false };
const line = (letter: string): string => `${letter.repeat(600_000)}\n`;
const startMs = Date.UTC(2030, 0, 2, 3, 4, 5, 6);

test("a full log is put aside under its time, and only so many are kept", async () => {
  const directory = tempDir();
  let nowMs = startMs;
  const limits = { ...rotation, maxBackups: 2, compress: true };
  const file = new RotatingFile(join(directory, "etcd.log"), limits, () => nowMs);
  for (const letter of "abcd") {
    file.write(line(letter));
    nowMs += 1000;
  }
  await file.settled();
  file.close();
  const names = readdirSync(directory).sort();
  expect(names).toEqual([
    "etcd-2030-01-02T03-04-07.006.log.gz",
    "etcd-2030-01-02T03-04-08.006.log.gz",
    "etcd.log",
  ]);
  expect(readFileSync(join(directory, "etcd.log"), "utf8")).toBe(line("d"));
  const older = gunzipSync(readFileSync(join(directory, names[0] ?? "")));
  expect(older.toString()).toBe(line("b"));
});

test("old files go by their age, and a log goes on where it ended", async () => {
  const directory = tempDir();
  const path = join(directory, "etcd.log");
  let nowMs = startMs;
  const limits = { ...rotation, maxAgeDays: 1 };
  for (const letter of "abc") {
    const file = new RotatingFile(path, limits, () => nowMs);
    file.write(line(letter));
    await file.settled();
    file.close();
    nowMs += 36 * 60 * 60 * 1000;
  }
  expect(readdirSync(directory).sort()).toEqual(["etcd-2030-01-05T03-04-05.006.log", "etcd.log"]);
});
