// SPDX-License-Identifier: Apache-2.0

import fs from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test, vi } from "vitest";
import { tempDir } from "../../../../test/support/harness/temp-dir.ts";
import { createLmdbStore, openLmdbBackend, StoreSpaceError } from "../index.ts";
import { writeFailure } from "./space.ts";

const PAGE_BYTES = 4096;

afterEach(() => void vi.restoreAllMocks());

/** From now on every disk has this much free space. */
function leave(bytes: number): void {
  const real = fs.statfsSync("/");
  vi.spyOn(fs, "statfsSync").mockReturnValue(
    Object.assign(real, { bavail: bytes / PAGE_BYTES, bsize: PAGE_BYTES }),
  );
}

test("a store is not begun where there is no room for it, and nothing is made", async () => {
  const directory = join(tempDir(), "store");
  leave(PAGE_BYTES);
  const text =
    `no space left on device for the store in ${directory}: opening it needs 278528 bytes, ` +
    "but only 4096 are available; free some disk space and try again";
  await expect(createLmdbStore(directory)).rejects.toThrow(new StoreSpaceError(text));
  await expect(openLmdbBackend(directory)).rejects.toThrow(new StoreSpaceError(text));
  expect(fs.existsSync(directory)).toBe(false);
});

test("a file system that reports no size, like ramfs, is not full", async () => {
  leave(0);
  fs.statfsSync("/").blocks = 0;
  await (await openLmdbBackend(join(tempDir(), "store"))).close();
});

test("a store that is there is opened on a full disk, unless its lock file has to be made", async () => {
  const directory = tempDir();
  const backend = await openLmdbBackend(directory);
  backend.put("meta", Buffer.from("a"), Buffer.from("b"));
  await backend.commit();
  await backend.close();
  leave(0);
  const again = await openLmdbBackend(directory);
  expect(again.committedRows("meta")).toBe(1);
  await again.close();
  fs.rmSync(join(directory, "lock.mdb"));
  const opening = openLmdbBackend(directory);
  await expect(opening).rejects.toThrow("opening it needs 16384 bytes, but only 0 are available");
});

test("rows that could not be written are told with file, cause and what to do", () => {
  const directory = tempDir();
  const cause = new Error("Input/output error");
  const file = join(directory, "data.mdb");
  const fix = "check the disk (space, hardware, mount) and restart the member: it continues";
  const broken = writeFailure(directory, cause);
  expect(broken.message).toBe(`write ${file}: Input/output error; ${fix} from its WAL`);
  expect(broken.cause).toBe(cause);
  leave(4096);
  expect(writeFailure(directory, cause).message).toContain(
    `write ${file}: no space left on device (4096 bytes are free, Input/output error); ${fix}`,
  );
  vi.spyOn(fs, "statfsSync").mockImplementation(() => {
    throw new Error("EIO: i/o error, statfs");
  });
  expect(writeFailure(directory, cause)).toMatchObject({ message: broken.message, cause });
});
