// SPDX-License-Identifier: Apache-2.0
//
// LMDB's package must not end the process when it cannot open a store: versions before 3.5.9 did.

import { spawnSync } from "node:child_process";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { tempDir } from "../../../../test/support/harness/temp-dir.ts";
import { openLmdbBackend } from "../index.ts";

test("a store whose files cannot be opened is an error", async () => {
  for (const file of ["data.mdb", "lock.mdb"]) {
    const store = tempDir();
    mkdirSync(join(store, file));
    const cause = new RegExp(`^open the backend in ${store}: (Is a directory|EISDIR)`);
    await expect(openLmdbBackend(store)).rejects.toThrow(cause);
  }
});

/** Opens a store, and then again with two files left to open. */
const FEW_FILES = `
  import { openSync, closeSync } from "node:fs";
  import { LmdbEnvironment } from "${new URL("./environment.ts", import.meta.url)}";
  const [store] = process.argv.slice(1);
  await new LmdbEnvironment(store).close();
  const opened = [];
  try {
    for (;;) opened.push(openSync("/dev/null"));
  } catch {}
  for (const file of opened.slice(-2)) closeSync(file);
  try {
    new LmdbEnvironment(store);
  } catch (error) {
    console.log(error.message);
  }`;

test("a process with too many open files stays alive, and hears why", () => {
  const store = tempDir();
  const limited = 'ulimit -n 200; exec "$0" "$@"';
  const words = [process.execPath, "--input-type=module", "--eval", FEW_FILES, store];
  const { stdout, signal } = spawnSync("sh", ["-c", limited, ...words], { encoding: "utf8" });
  expect(signal).toBeNull();
  expect(stdout).toContain("Too many open files");
});
