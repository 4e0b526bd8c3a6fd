// SPDX-License-Identifier: Apache-2.0
//
// Files and directories get their names only when they are complete and durable.

import { randomBytes } from "node:crypto";
import fs from "node:fs";
import { basename, dirname, join } from "node:path";
import { DIRECTORY_MODE, FILE_MODE } from "../../base/file-modes.ts";
import { syncPath } from "../../base/sync-path.ts";
import { systemErrorText } from "../../base/system-error.ts";
import { makeDirectories } from "../../platform/make-directories.ts";

/** Texts by file name. */
export type Files = Readonly<Record<string, string>>;

export function replaceFile(path: string, text: string): void {
  place(path, (temporary) => writeNew(temporary, text));
}

/** Fails if the directory exists and is not empty. */
export function createDirectory(path: string, files: Files): void {
  place(path, (temporary) => {
    fs.mkdirSync(temporary, DIRECTORY_MODE);
    for (const [name, text] of Object.entries(files)) writeNew(join(temporary, name), text);
    syncPath(temporary);
  });
}

function writeNew(path: string, text: string): void {
  fs.writeFileSync(path, text, { flag: "wx", mode: FILE_MODE, flush: true });
}

function place(path: string, write: (temporary: string) => void): void {
  const parent = dirname(path);
  const temporary = join(parent, `.${basename(path)}.${randomBytes(4).toString("hex")}.part`);
  try {
    makeDirectories(parent, DIRECTORY_MODE);
    try {
      write(temporary);
      fs.renameSync(temporary, path);
    } finally {
      fs.rmSync(temporary, { recursive: true, force: true });
    }
    syncPath(parent);
  } catch (cause) {
    throw new Error(`cannot write ${path}: ${systemErrorText(cause)}`, { cause });
  }
}
