// SPDX-License-Identifier: Apache-2.0

import {
  closeSync,
  fstatSync,
  openSync,
  readdirSync,
  renameSync,
  unlinkSync,
  writeSync,
} from "node:fs";
import { readFile, unlink, writeFile } from "node:fs/promises";
import { basename, dirname, extname, join } from "node:path";
import { promisify } from "node:util";
import { gzip } from "node:zlib";
import { FILE_MODE } from "../../base/file-modes.ts";

const MIB = 1024 * 1024;
const DAY_MS = 24 * 60 * 60 * 1000;
const SIZE_MIB_DEFAULT = 100;

export interface LogRotation {
  /** The file is rotated before it exceeds this size; 0 means 100. */
  readonly maxSizeMib: number;
  /** Rotated files are deleted after this many days; 0 keeps them. */
  readonly maxAgeDays: number;
  /** Maximum number of rotated files; the oldest are deleted. 0 keeps all. */
  readonly maxBackups: number;
  /** Names carry local time instead of UTC. */
  readonly localTime: boolean;
  readonly compress: boolean;
}

/** A log file that is rotated when it is full, with etcd's names for rotated files. */
export class RotatingFile {
  readonly #path: string;
  readonly #rotation: LogRotation;
  readonly #unixMs: () => number;
  #descriptor: number;
  #size: number;
  #tidying: Promise<void> = Promise.resolve();

  constructor(path: string, rotation: LogRotation, unixMs: () => number = Date.now) {
    this.#path = path;
    this.#rotation = rotation;
    this.#unixMs = unixMs;
    this.#descriptor = openSync(path, "a", FILE_MODE);
    this.#size = fstatSync(this.#descriptor).size;
  }

  write(line: string): void {
    const bytes = Buffer.from(line, "utf8");
    const sizeMax = (this.#rotation.maxSizeMib || SIZE_MIB_DEFAULT) * MIB;
    if (this.#size > 0 && this.#size + bytes.length > sizeMax) this.#rotate();
    for (let written = 0; written < bytes.length;) {
      written += writeSync(this.#descriptor, bytes, written);
    }
    this.#size += bytes.length;
  }

  close(): void {
    closeSync(this.#descriptor);
  }

  /** Resolves when old files are compressed and deleted. */
  settled(): Promise<void> {
    return this.#tidying;
  }

  #rotate(): void {
    const aside = join(dirname(this.#path), `${this.#prefix}${this.#time()}${extname(this.#path)}`);
    renameSync(this.#path, aside);
    const old = this.#descriptor;
    try {
      this.#descriptor = openSync(this.#path, "a", FILE_MODE);
    } catch (error) {
      // As without a free descriptor: the old file goes on. A closed one's number may soon be that
      // of another file.
      renameSync(aside, this.#path);
      throw error;
    }
    closeSync(old);
    this.#size = 0;
    // After a failure here, the next rotation retries.
    this.#tidying = this.#tidying.then(() => this.#tidy(aside)).catch(() => {});
  }

  /** The prefix of rotated files' names. */
  get #prefix(): string {
    return `${basename(this.#path, extname(this.#path))}-`;
  }

  #time(): string {
    const nowMs = this.#unixMs();
    const offsetMs = this.#rotation.localTime ? new Date(nowMs).getTimezoneOffset() * 60_000 : 0;
    return new Date(nowMs - offsetMs).toISOString().slice(0, -1).replaceAll(":", "-");
  }

  async #tidy(newest: string): Promise<void> {
    const { maxAgeDays, maxBackups, compress } = this.#rotation;
    if (compress) {
      await writeFile(`${newest}.gz`, await promisify(gzip)(await readFile(newest)), {
        mode: FILE_MODE,
      });
      await unlink(newest);
    }
    const directory = dirname(this.#path);
    const time = /-(\d{4}-\d\d-\d\dT\d\d-\d\d-\d\d\.\d{3})\b/;
    const asides = readdirSync(directory)
      .filter((name) => name.startsWith(this.#prefix) && time.test(name))
      .sort()
      .reverse();
    const oldest = this.#unixMs() - maxAgeDays * DAY_MS;
    for (const [at, name] of asides.entries()) {
      const [, text = ""] = time.exec(name) ?? [];
      const madeMs = Date.parse(`${text.replace(/T(\d\d)-(\d\d)-/, "T$1:$2:")}Z`);
      const isTooMany = maxBackups > 0 && at >= maxBackups;
      if (isTooMany || (maxAgeDays > 0 && madeMs < oldest)) unlinkSync(join(directory, name));
    }
  }
}
