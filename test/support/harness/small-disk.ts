// SPDX-License-Identifier: Apache-2.0

import { execFile, execFileSync } from "node:child_process";
import { existsSync, mkdirSync, renameSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { statfs } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { promisify } from "node:util";

const run = promisify(execFile);
const BYTES = 1024 ** 3;
const WORK_MS = 5;
/** The journal is committed by syncs alone, not by a timer while the image is being copied. */
const MOUNT_OPTIONS = "loop,commit=3600";

/**
 * `fsfreeze` acts on the file system that holds a path, which after an unmount is the machine's own. So
 * this requires a mount point, and enters it first, which prevents an unmount after the check.
 */
const ON_MOUNT_POINT = `cd "$2" || exit
  [ "$(stat -c %d .)" != "$(stat -c %d ..)" ] || { echo "$2 is not mounted" >&2; exit 1; }
  exec fsfreeze "$1" .`;

/** The program and arguments that freeze or thaw a `SmallDisk`. Never call `fsfreeze` directly. */
export function freezeCommand(flag: "--freeze" | "--unfreeze", path: string): [string, string[]] {
  return ["sh", ["-c", ON_MOUNT_POINT, "sh", flag, path]];
}

export const mayMount = process.getuid?.() === 0 && existsSync("/dev/loop-control");

/**
 * A file system in a file, for one member: it can stand still and fill like any disk, whatever program
 * writes to it. Needs root and loop devices.
 */
export class SmallDisk {
  readonly path: string;
  readonly #image: string;

  private constructor(path: string) {
    this.path = path;
    this.#image = `${path}.image`;
  }

  /** @throws if this machine does not allow it */
  static async mount(path: string, bytes = BYTES): Promise<SmallDisk> {
    const disk = new SmallDisk(path);
    mkdirSync(path, { recursive: true });
    writeFileSync(disk.#image, "");
    truncateSync(disk.#image, bytes);
    try {
      // Without a reserve for root, full means full.
      await run("mkfs.ext4", ["-q", "-m", "0", "-T", "default", disk.#image]);
      await run("mount", ["-o", MOUNT_OPTIONS, disk.#image, path]);
    } catch (error) {
      rmSync(disk.#image);
      throw error;
    }
    return disk;
  }

  /** @throws if the disk is not mounted, as in a test that goes on after its timeout and cleanup */
  freeze(): void {
    execFileSync(...freezeCommand("--freeze", this.path), { stdio: "pipe" });
  }

  thaw(): void {
    execFileSync(...freezeCommand("--unfreeze", this.path), { stdio: "pipe" });
  }

  async standStill(forMs: number): Promise<void> {
    await run(...freezeCommand("--freeze", this.path));
    try {
      await delay(forMs);
    } finally {
      await run(...freezeCommand("--unfreeze", this.path));
    }
  }

  /** Stands still again and again, so that every write takes up to `stallMs`. */
  async beSlow(forMs: number, stallMs: number): Promise<void> {
    for (const endMs = performance.now() + forMs; performance.now() < endMs; await delay(WORK_MS)) {
      await this.standStill(stallMs);
    }
  }

  /**
   * Discards what was not synced: that is only in the page cache, so a copy of the image lacks it. The
   * member must have been killed.
   */
  async cutPower(): Promise<void> {
    const copy = `${this.#image}.synced`;
    await run("cp", ["--sparse=always", this.#image, copy]);
    // The backup process of a killed member may not have exited yet. It keeps the discarded image.
    await run("umount", ["--lazy", this.path]);
    renameSync(copy, this.#image);
    await run("mount", ["-o", MOUNT_OPTIONS, this.#image, this.path]);
  }

  get #ballast(): string {
    return join(this.path, "ballast");
  }

  async freeBytes(): Promise<number> {
    const { bavail, bsize } = await statfs(this.path);
    return bavail * bsize;
  }

  /** Leaves no room, or about this much. */
  async fill(roomBytes = 0): Promise<void> {
    const bytes = (await this.freeBytes()) - roomBytes;
    await run("fallocate", ["--length", `${bytes}`, this.#ballast]).catch(() => {
      // The file's own administration needs some of it.
    });
  }

  free(): void {
    if (existsSync(this.#ballast)) rmSync(this.#ballast);
  }

  async unmount(): Promise<void> {
    await run(...freezeCommand("--unfreeze", this.path)).catch(() => {
      // It is frozen only if a test has timed out, and could not be thawed after the unmount.
    });
    await run("umount", [this.path]);
    rmSync(this.#image);
  }
}
