// SPDX-License-Identifier: Apache-2.0

import { existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import type { DiskFile, OpenMode } from "../../../src/base/contracts/disk.ts";
import { HalfRealDisk } from "./half-real-disk.ts";

const isStore = (path: string): boolean => path.endsWith("data.mdb");

/**
 * A simulated disk on which a member can open its store. LMDB uses the real file; the simulated one
 * contains only what was renamed or written through the disk, and replaces the real one after a
 * crash. So a crash loses everything that LMDB committed to an open store.
 */
export class StoreDisk extends HalfRealDisk {
  readonly #stores = new Set<string>();

  override placeFile(path: string, bytes: Uint8Array): void {
    super.placeFile(path, bytes);
    if (isStore(path)) this.#becomeReal(path);
  }

  override open(path: string, mode: OpenMode): DiskFile {
    const file = super.open(path, mode);
    if (mode === "read" || !isStore(path)) return file;
    const close = file.close.bind(file);
    file.close = () => {
      close();
      if (!this.isDark) this.#becomeReal(path);
    };
    return file;
  }

  override rename(from: string, to: string): void {
    // The renamed file keeps what LMDB has written so far.
    if (isStore(from) && this.stat(from) === undefined) super.open(from, "write").close();
    super.rename(from, to);
    if (existsSync(from)) renameSync(from, to);
    if (isStore(to)) this.#stores.add(to);
  }

  override crash(options: { readonly seed: number }): void {
    super.crash(options);
    for (const path of this.#stores) this.#becomeReal(path);
  }

  #becomeReal(path: string): void {
    this.#stores.add(path);
    if (this.stat(path) !== undefined) {
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, this.readFile(path));
    } else if (existsSync(path)) rmSync(path);
  }
}
