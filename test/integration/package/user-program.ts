// SPDX-License-Identifier: Apache-2.0

import { execFile } from "node:child_process";
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { tempDir } from "../../support/harness/temp-dir.ts";

export const root = join(import.meta.dirname, "../../..");

/** A directory with these files, in which `etcdx` is the built checkout. */
export function userProject(files: Readonly<Record<string, string>>): string {
  const directory = tempDir();
  mkdirSync(join(directory, "node_modules"));
  symlinkSync(root, join(directory, "node_modules/etcdx"));
  symlinkSync(
    join(root, "node_modules/@opentelemetry"),
    join(directory, "node_modules/@opentelemetry"),
  );
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text);
  return directory;
}

export function runNode(cwd: string, ...words: string[]) {
  return promisify(execFile)(process.execPath, words, { cwd, timeout: 100_000 });
}
