// SPDX-License-Identifier: Apache-2.0

import type { Disk, DiskFile } from "../base/contracts/disk.ts";
import { FILE_MODE } from "../base/file-modes.ts";
import { invariant } from "../base/invariant.ts";
import type { ByteSink, ByteSource } from "../core/bolt/index.ts";
import { letOthersIn } from "../platform/thread-priority.ts";

/** A file without a name, which is written in any order and read once from its start. */
export class TemporaryFile implements ByteSink {
  readonly path: string;
  readonly #file: DiskFile;
  #position = 0;

  constructor(disk: Disk, path: string) {
    this.path = path;
    this.#file = disk.open(path, "create", FILE_MODE);
    disk.removeFile(path);
  }

  write(bytes: Uint8Array, position: number): void {
    this.#file.write(bytes, position);
    letOthersIn();
  }

  /** For reading at any position. */
  get source(): ByteSource {
    return this.#file;
  }

  /** It need not survive a crash. */
  datasyncNow(): void {}

  /** Fills `target` with the next bytes. */
  read(target: Uint8Array): void {
    const count = this.#file.readInto(target, this.#position);
    invariant(
      count === target.length,
      () => `${this.path} should have ${target.length} bytes at ${this.#position}`,
    );
    this.#position += count;
  }
}
