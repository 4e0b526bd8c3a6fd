// SPDX-License-Identifier: Apache-2.0

import type { CommitOptions, Disk, DiskFile, DiskStat, OpenMode } from "./contracts/disk.ts";

/** A disk that forwards every call to another one. Subclasses override some of them. */
export class ForwardingDisk implements Disk {
  protected readonly disk: Disk;

  constructor(disk: Disk) {
    this.disk = disk;
  }

  open(path: string, mode: OpenMode, permissions?: number): DiskFile {
    return this.disk.open(path, mode, permissions);
  }
  stat(path: string): DiskStat | undefined {
    return this.disk.stat(path);
  }
  list(path: string): string[] {
    return this.disk.list(path);
  }
  makeDirectory(path: string, permissions: number): void {
    this.disk.makeDirectory(path, permissions);
  }
  rename(from: string, to: string): void {
    this.disk.rename(from, to);
  }
  removeFile(path: string): void {
    this.disk.removeFile(path);
  }
  removeFileAsync(path: string): Promise<void> {
    return this.disk.removeFileAsync(path);
  }
  removeTree(path: string): void {
    this.disk.removeTree(path);
  }
  syncDirectory(path: string): void {
    this.disk.syncDirectory(path);
  }
  syncDirectoryAsync(path: string): Promise<void> {
    return this.disk.syncDirectoryAsync(path);
  }
}

/** An open file that forwards every call to another one. Subclasses override some of them. */
export class ForwardingFile implements DiskFile {
  protected readonly file: DiskFile;

  constructor(file: DiskFile) {
    this.file = file;
  }

  get path(): string {
    return this.file.path;
  }
  read(position: number, length: number): Uint8Array {
    return this.file.read(position, length);
  }
  readInto(target: Uint8Array, position: number): number {
    return this.file.readInto(target, position);
  }
  write(bytes: Uint8Array, position: number): void {
    this.file.write(bytes, position);
  }
  datasync(): Promise<void> {
    return this.file.datasync();
  }
  datasyncNow(): void {
    this.file.datasyncNow();
  }
  commit(bytes: Uint8Array, position: number, options: CommitOptions): number | Promise<number> {
    const { receipt } = options;
    if (!(receipt?.file instanceof ForwardingFile))
      return this.file.commit(bytes, position, options);
    const inner = { file: receipt.file.file, bytes: receipt.bytes };
    return this.file.commit(bytes, position, { ...options, receipt: inner });
  }
  truncate(size: number): void {
    this.file.truncate(size);
  }
  writeAsync(bytes: Uint8Array, position: number): Promise<void> {
    return this.file.writeAsync(bytes, position);
  }
  fillZeros(position: number, length: number): Promise<void> {
    return this.file.fillZeros(position, length);
  }
  size(): number {
    return this.file.size();
  }
  close(): void {
    this.file.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }
}
