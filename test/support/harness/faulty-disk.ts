// SPDX-License-Identifier: Apache-2.0

import {
  type CommitOptions,
  type Disk,
  DiskError,
  type DiskFile,
  type OpenMode,
} from "../../../src/base/contracts/disk.ts";
import { ForwardingDisk, ForwardingFile } from "../../../src/base/forwarding-disk.ts";

/** All operations of this kind on matching paths fail, from the `after`-th on. */
export interface Fault {
  readonly operation: "write" | "datasync";
  readonly pathPart: string;
  readonly after: number;
  /** The operating system's code, such as EIO or ENOSPC. */
  readonly code: string;
}

interface Undo {
  readonly position: number;
  readonly before: Uint8Array;
}

/**
 * A real disk with injected faults. A failed sync loses everything written since the last
 * successful one, as on kernels that drop the pages: whatever was acknowledged without a sync is
 * gone.
 */
export class FaultyDisk extends ForwardingDisk {
  readonly #fault: Fault;
  #count = 0;

  constructor(disk: Disk, fault: Fault) {
    super(disk);
    this.#fault = fault;
  }

  override open(path: string, mode: OpenMode, permissions?: number): DiskFile {
    return new FaultyFile(super.open(path, mode, permissions), (operation) =>
      this.#check(operation, path),
    );
  }

  #check(operation: Fault["operation"], path: string): void {
    const fault = this.#fault;
    if (operation !== fault.operation || !path.includes(fault.pathPart)) return;
    if (++this.#count <= fault.after) return;
    const cause = Object.assign(new Error(`${fault.code}: injected`), { code: fault.code });
    throw new DiskError(operation, path, cause);
  }
}

class FaultyFile extends ForwardingFile {
  readonly #check: (operation: Fault["operation"]) => void;
  #unsynced: Undo[] = [];

  constructor(file: DiskFile, check: (operation: Fault["operation"]) => void) {
    super(file);
    this.#check = check;
  }

  override write(bytes: Uint8Array, position: number): void {
    this.#check("write");
    this.#unsynced.push({ position, before: this.file.read(position, bytes.length).slice() });
    this.file.write(bytes, position);
  }

  override async datasync(): Promise<void> {
    this.#failOrGoOn();
    const covered = this.#unsynced.length;
    await this.file.datasync();
    this.#unsynced = this.#unsynced.slice(covered);
  }

  override async commit(
    bytes: Uint8Array,
    position: number,
    { zeros, isDurable }: CommitOptions,
  ): Promise<number> {
    this.write(bytes, position);
    if (zeros > 0) this.write(new Uint8Array(zeros), position + bytes.length);
    if (isDurable) await this.datasync();
    return 0;
  }

  override datasyncNow(): void {
    this.#failOrGoOn();
    this.file.datasyncNow();
    this.#unsynced = [];
  }

  #failOrGoOn(): void {
    try {
      this.#check("datasync");
    } catch (error) {
      for (const { position, before } of this.#unsynced.splice(0).reverse()) {
        this.file.write(before, position);
      }
      throw error;
    }
  }
}
