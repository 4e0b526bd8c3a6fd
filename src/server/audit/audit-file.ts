// SPDX-License-Identifier: Apache-2.0

import { closeSync, openSync, statSync } from "node:fs";
import { type FileHandle, open, readdir, readFile, rename, rm, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { FILE_MODE } from "../../base/file-modes.ts";
import { syncPathAsync } from "../../base/sync-path.ts";
import { systemErrorText } from "../../base/system-error.ts";
import { lastNumberName, rotatedName, rotatedNumbers } from "../../core/audit/index.ts";
import type { AuditConfig } from "../config/index.ts";

const NEWLINE = Buffer.from("\n");

export type AuditFileConfig = Pick<AuditConfig, "path" | "fileBytesMax" | "filesMax">;

/** The file of the audit log and its rotated files. One `append` runs at a time. */
export class AuditFile {
  readonly #config: AuditFileConfig;
  readonly #undeleted: (reason: string) => void;

  constructor(config: AuditFileConfig, undeleted: (reason: string) => void) {
    this.#config = config;
    this.#undeleted = undeleted;
  }

  /** Throws if the file cannot be opened. */
  check(): void {
    const { path } = this.#config;
    try {
      if (statSync(path, { throwIfNoEntry: false })?.isFile() === false) {
        throw new Error("it is not a regular file");
      }
      closeSync(openSync(path, "a+", FILE_MODE));
    } catch (error) {
      throw new Error(
        `cannot open --audit-log ${path}: ${systemErrorText(error)}; name a file in an existing ` +
          "directory that the member may write to",
      );
    }
  }

  /** Resolves when the lines are durable. After a failure, the same lines may be appended again. */
  async append(lines: Uint8Array): Promise<void> {
    const file = await open(this.#config.path, "a+", FILE_MODE);
    if (await this.#appendIfRoom(file, lines).finally(() => file.close())) return;
    await this.#rotate();
    await this.append(lines);
  }

  async #appendIfRoom(file: FileHandle, lines: Uint8Array): Promise<boolean> {
    const { path, fileBytesMax } = this.#config;
    const { size } = await file.stat();
    if (size > 0 && size + lines.length > fileBytesMax) return false;
    try {
      if (await endsInsideLine(file, size)) await file.appendFile(NEWLINE);
      await file.appendFile(lines);
      await file.datasync();
      if (size === 0) await syncPathAsync(dirname(path));
    } catch (error) {
      // If this fails too, the retry repeats some lines, which is better than losing them.
      await file.truncate(size).catch(() => {});
      throw error;
    }
    return true;
  }

  async #rotate(): Promise<void> {
    const { path, filesMax } = this.#config;
    const rotated = rotatedNumbers(basename(path), await readdir(dirname(path)));
    const note = join(dirname(path), lastNumberName(basename(path)));
    const noted = Number(await readFile(note, "utf8").catch(() => "")) || 0;
    const number = Math.max(rotated.at(-1)?.number ?? 0, noted) + 1;
    await rename(path, rotatedName(path, number));
    for (const { name } of rotated.slice(0, Math.max(rotated.length + 1 - filesMax, 0))) {
      await rm(join(dirname(path), name), { force: true }).catch((error: unknown) =>
        this.#undeleted(systemErrorText(error)),
      );
    }
    // A full disk must not prevent the rotation that frees it.
    await writeFile(note, `${number}\n`, { mode: FILE_MODE }).catch(() => {});
  }
}

async function endsInsideLine(file: FileHandle, size: number): Promise<boolean> {
  if (size === 0) return false;
  const { buffer } = await file.read(Buffer.alloc(1), 0, 1, size - 1);
  return !buffer.equals(NEWLINE);
}
