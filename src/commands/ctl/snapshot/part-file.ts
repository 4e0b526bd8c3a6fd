// SPDX-License-Identifier: Apache-2.0

import fs from "node:fs";
import { dirname } from "node:path";
import { UNSYNCED_BYTES_MAX } from "../../../base/contracts/disk.ts";
import { FILE_MODE } from "../../../base/file-modes.ts";
import { syncPath } from "../../../base/sync-path.ts";
import { errorCode, systemErrorText } from "../../../base/system-error.ts";
import { CommandFailure, ExitCode } from "../../../cli/failures/exit-code.ts";

/** A snapshot is a database, whose size is a multiple of this, and a hash. */
const SIZE_UNIT = 512;
const HASH_BYTES = 32;

/** A file for an incoming snapshot, which gets its name when it is complete and durable. */
export class PartFile {
  readonly path: string;
  readonly #target: string;
  readonly #descriptor: number;
  #isOpen = true;
  #isPlaced = false;
  #syncedBytes = 0;
  sizeBytes = 0;

  private constructor(target: string, path: string, descriptor: number) {
    this.#target = target;
    this.path = path;
    this.#descriptor = descriptor;
  }

  static create(target: string): PartFile {
    const path = `${target}.part`;
    try {
      return new PartFile(target, path, fs.openSync(path, "w", FILE_MODE));
    } catch (error) {
      throw failed(`could not open ${path} (open ${path}: ${reason(error)})`, error);
    }
  }

  append(bytes: Uint8Array): void {
    try {
      for (let done = 0; done < bytes.length;) {
        done += fs.writeSync(this.#descriptor, bytes, done, bytes.length - done);
      }
    } catch (error) {
      throw failed(`write ${this.path}: ${reason(error)}`, error);
    }
    this.sizeBytes += bytes.length;
    // The file is often on the disk of a member.
    if (this.sizeBytes - this.#syncedBytes >= UNSYNCED_BYTES_MAX) this.#sync();
  }

  #sync(): void {
    try {
      fs.fsyncSync(this.#descriptor);
    } catch (error) {
      throw failed(`could not fsync ${this.path} (${reason(error)})`, error);
    }
    this.#syncedBytes = this.sizeBytes;
  }

  /** Syncs the file, and refuses it if its size shows that the hash is missing. */
  finish(): void {
    this.#sync();
    if (this.sizeBytes % SIZE_UNIT !== HASH_BYTES) {
      throw failed(`sha256 checksum not found [bytes: ${this.sizeBytes}]`);
    }
    this.#close();
  }

  place(): void {
    const [path, target] = [this.path, this.#target];
    try {
      fs.renameSync(path, target);
    } catch (error) {
      const text = `rename ${path} ${target}: ${reason(error)}`;
      throw failed(`could not rename ${path} to ${target} (${text})`, error);
    }
    this.#isPlaced = true;
    syncPath(dirname(target));
  }

  /** Removes an incomplete file. */
  discard(): void {
    this.#close();
    if (!this.#isPlaced) fs.rmSync(this.path, { force: true });
  }

  #close(): void {
    if (this.#isOpen) fs.closeSync(this.#descriptor);
    this.#isOpen = false;
  }
}

function reason(error: unknown): string {
  // A directory with the target's name counts as an existing file, as for a rename.
  const isDirectory = ["EISDIR", "EBUSY"].includes(errorCode(error) ?? "");
  return isDirectory ? "file exists" : systemErrorText(error);
}

function failed(message: string, cause?: unknown): CommandFailure {
  return new CommandFailure(ExitCode.interrupted, message, { cause });
}
