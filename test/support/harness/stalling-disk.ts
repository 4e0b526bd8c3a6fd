// SPDX-License-Identifier: Apache-2.0

import type { CommitOptions, Disk, DiskFile, OpenMode } from "../../../src/base/contracts/disk.ts";
import { ForwardingDisk, ForwardingFile } from "../../../src/base/forwarding-disk.ts";

/** A disk that can stand still: commits to matching files do not end until it goes on. */
export class StallingDisk extends ForwardingDisk {
  readonly #pathPart: string;
  #stall: PromiseWithResolvers<void> | undefined;

  constructor(disk: Disk, pathPart: string) {
    super(disk);
    this.#pathPart = pathPart;
  }

  /** Makes the disk stand still or go on; returns whether it stands still. */
  toggle(): boolean {
    this.#stall?.resolve();
    this.#stall = this.#stall === undefined ? Promise.withResolvers() : undefined;
    return this.#stall !== undefined;
  }

  override open(path: string, mode: OpenMode, permissions?: number): DiskFile {
    const file = super.open(path, mode, permissions);
    if (!path.includes(this.#pathPart)) return file;
    return new StallingFile(file, () => this.#stall?.promise);
  }
}

class StallingFile extends ForwardingFile {
  readonly #stalled: () => Promise<void> | undefined;

  constructor(file: DiskFile, stalled: () => Promise<void> | undefined) {
    super(file);
    this.#stalled = stalled;
  }

  override commit(
    bytes: Uint8Array,
    position: number,
    options: CommitOptions,
  ): number | Promise<number> {
    const stalled = this.#stalled();
    if (stalled === undefined) return super.commit(bytes, position, options);
    const copy = Uint8Array.from(bytes);
    return stalled.then(() => super.commit(copy, position, options));
  }
}
