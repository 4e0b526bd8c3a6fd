// SPDX-License-Identifier: Apache-2.0

import { basename, dirname, join } from "node:path";
import { type Disk, DiskError } from "../base/contracts/disk.ts";
import { makeDurableDirectory } from "../base/durable-directory.ts";
import { DIRECTORY_MODE } from "../base/file-modes.ts";
import { OperatingError } from "../base/operating-error.ts";
import { FileLock, LockHeldError } from "../platform/file-lock.ts";

const SUFFIX = ".unfinished";
/** In the temporary name: suffixes of parts that were already renamed. */
const GIVEN = "given";
/** The part that identifies a data directory: it is renamed last. */
const MEMBER = "member";

/**
 * A directory that is built under another name and renamed when it is complete: beside the target,
 * or inside it if that is an existing empty directory. Then the target stays, with its owner, its
 * mode and any file system mounted there. Leftovers of a killed process are removed by the next one
 * that builds the same target; two at once exclude each other.
 */
export class UnfinishedDirectory {
  /** The empty directory to build in. */
  readonly path: string;
  readonly #disk: Disk;
  readonly #target: string;
  readonly #frame: string;
  readonly #lock: FileLock;

  private constructor(disk: Disk, target: string, frame: string, lock: FileLock) {
    this.#disk = disk;
    this.#target = target;
    this.#frame = frame;
    this.#lock = lock;
    this.path = join(frame, basename(target));
  }

  /** `target` is absolute; it is absent or an empty directory, except for `leftIn`. */
  static async open(disk: Disk, target: string): Promise<UnfinishedDirectory> {
    const frame = disk.stat(target) === undefined ? `${target}${SUFFIX}` : join(target, SUFFIX);
    makeDurableDirectory(disk, frame, DIRECTORY_MODE);
    const beside = new UnfinishedDirectory(disk, target, frame, await lock(frame));
    for (const name of disk.list(join(frame, GIVEN))) disk.removeTree(join(target, name));
    disk.removeTree(join(frame, GIVEN));
    disk.removeTree(beside.path);
    disk.makeDirectory(beside.path, DIRECTORY_MODE);
    return beside;
  }

  get #isInside(): boolean {
    return dirname(this.#frame) === this.#target;
  }

  /** Renames the directory, or its parts, to the final names, durably. */
  place(): void {
    this.#disk.syncDirectory(this.path);
    if (this.#isInside) {
      this.#placeParts();
      return;
    }
    try {
      this.#disk.rename(this.path, this.#target);
    } catch (cause) {
      if (!(cause instanceof DiskError) || cause.code !== "ENOTDIR") throw cause;
      const text = `${this.#target} is a dangling symbolic link; remove it, or create its target`;
      throw new OperatingError(text, { cause });
    }
    this.#disk.syncDirectory(dirname(this.#target));
  }

  #placeParts(): void {
    const disk = this.#disk;
    const given: string[] = [];
    const give = (name: string): void => {
      disk.syncDirectory(join(this.path, name));
      disk.rename(join(this.path, name), join(this.#target, name));
      given.push(name);
      disk.syncDirectory(this.#target);
    };
    try {
      const others = disk.list(this.path).filter((name) => name !== MEMBER);
      for (const name of others)
        makeDurableDirectory(disk, join(this.#frame, GIVEN, name), DIRECTORY_MODE);
      for (const name of [...others, MEMBER]) give(name);
    } catch (cause) {
      for (const name of given) disk.rename(join(this.#target, name), join(this.path, name));
      throw cause;
    }
  }

  /** Undoes the renaming, for a directory that is useless without another one. */
  takeBack(): void {
    this.#disk.rename(this.#target, this.path);
  }

  /** Removes everything that is still under the temporary name. */
  async close(): Promise<void> {
    try {
      this.#disk.removeTree(this.path);
    } finally {
      await this.#lock.release();
    }
    this.#disk.removeTree(this.#frame);
  }
}

/** Leftovers of a killed process that was building inside the directory. */
export function leftIn(disk: Disk, target: string): ReadonlySet<string> {
  return new Set([SUFFIX, ...disk.list(join(target, SUFFIX, GIVEN))]);
}

async function lock(frame: string): Promise<FileLock> {
  try {
    return await FileLock.acquire(frame);
  } catch (cause) {
    if (!(cause instanceof LockHeldError)) throw cause;
    const text = `${frame} is in use by ${cause.holder}, which is writing to the same directory`;
    throw new OperatingError(`${text}; wait for that process, or stop it`, { cause });
  }
}
