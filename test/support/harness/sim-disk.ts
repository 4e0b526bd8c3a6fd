// SPDX-License-Identifier: Apache-2.0
//
// A disk in memory with the worst permitted behaviour of a real one. Writes go to a cache; `crash`
// loses unsynced data by sector, any subset in any order, and also creations, renames and removals
// whose directory was not synced. If a sync was made to fail, its data is lost for good, as on
// Linux, so that retrying cannot help.

import {
  type CommitOptions,
  type Disk,
  DiskError,
  type DiskFile,
  type DiskStat,
  type OpenMode,
} from "../../../src/base/contracts/disk.ts";
import { invariant } from "../../../src/base/invariant.ts";
import { SeededRandom } from "./seeded-random.ts";
import { SimInode } from "./sim-inode.ts";

export type SimOperation =
  | "open"
  | "read"
  | "write"
  | "fill"
  | "truncate"
  | "datasync"
  | "rename"
  | "remove"
  | "sync-directory"
  | "list";

/** Makes one operation fail. */
export interface SimFault {
  readonly operation: SimOperation;
  /** Only paths with this ending; by default any path. */
  readonly pathEnd?: string;
  /** How many matching operations succeed first; by default 0. */
  readonly after?: number;
  readonly code: "ENOSPC" | "EIO";
}

interface PendingFault extends SimFault {
  left: number;
}

/** A change of directory entries: names mapped to a file, or to undefined if removed. */
type EntryChange = ReadonlyMap<string, SimInode | undefined>;

const ROOT = "/";
const PAGE_BYTES = 4096;

function parentOf(path: string): string {
  return path.slice(0, path.lastIndexOf("/")) || ROOT;
}

export class SimDisk implements Disk {
  /** Directories are durable at once; their entries are not. */
  readonly #directories = new Set<string>([ROOT]);
  #entries = new Map<string, SimInode>();
  #durableEntries = new Map<string, SimInode>();
  readonly #changes = new Map<string, EntryChange[]>();
  /** Renamed directories, by the change that has to become durable for each. */
  readonly #renamed = new Map<EntryChange, { readonly from: string; readonly to: string }>();
  readonly #faults: PendingFault[] = [];
  #heldSyncs: (() => void)[] | undefined;
  #life = 0;
  #changesLeft = Number.POSITIVE_INFINITY;
  /** Runs background work; by default in a later microtask. */
  aside: (run: () => void) => void = queueMicrotask;
  /** Whether a sync takes longer than any caller waits on the spot. */
  isSlow: () => boolean = () => false;
  /** Called before each change; prevents it by throwing. */
  beforeChange: () => void = () => {};
  /** Number of operations so far, for tests that count them. */
  readonly counts: Record<SimOperation, number> = {
    open: 0,
    read: 0,
    write: 0,
    fill: 0,
    truncate: 0,
    datasync: 0,
    rename: 0,
    remove: 0,
    "sync-directory": 0,
    list: 0,
  };

  /** Makes the next matching operation fail. */
  fail(fault: SimFault): void {
    this.#faults.push({ ...fault, left: fault.after ?? 0 });
  }

  /** Removes all faults. */
  forgetFaults(): void {
    this.#faults.length = 0;
  }

  /**
   * Cuts the power after this many more changes: later operations fail without effect until `crash`
   * determines what survived.
   */
  cutPowerAfter(changes: number): void {
    this.#changesLeft = changes;
  }

  /** Whether an operation has failed for lack of power. */
  get isDark(): boolean {
    return this.#changesLeft < 0;
  }

  /** Delays asynchronous syncs until `releaseSyncs`. */
  holdSyncs(): void {
    this.#heldSyncs ??= [];
  }

  get heldSyncCount(): number {
    return this.#heldSyncs?.length ?? 0;
  }

  /** Performs the delayed syncs in order and stops delaying. */
  releaseSyncs(): void {
    const held = this.#heldSyncs ?? [];
    this.#heldSyncs = undefined;
    for (const release of held) release();
  }

  /**
   * Simulates a power failure: the seed determines which unsynced changes survive. Closes all
   * files.
   */
  crash(options: { readonly seed: number }): void {
    const random = new SeededRandom(options.seed);
    const keepPercent = [0, 10, 50, 90, 100][random.intBelow(5)] ?? 50;
    for (const changes of this.#changes.values()) {
      for (const change of changes) if (random.chance(keepPercent)) this.#makeDurable(change);
    }
    this.#changes.clear();
    for (const { from, to } of [...this.#renamed.values()].reverse()) this.#moveNames(to, from);
    this.#renamed.clear();
    this.#life++;
    this.#heldSyncs = undefined;
    this.#faults.length = 0;
    this.#changesLeft = Number.POSITIVE_INFINITY;
    this.#entries = new Map(this.#durableEntries);
    for (const inode of new Set(this.#entries.values())) inode.crash(random, keepPercent);
  }

  /** Simulates a crash of the process only: the cache survives, all files are closed. */
  killProcess(): void {
    this.#life++;
    this.#heldSyncs = undefined;
  }

  open(path: string, mode: OpenMode): DiskFile {
    this.step("open", path);
    if (!this.#directories.has(parentOf(path))) throw missing("open", path);
    let inode = this.#entries.get(path);
    if (mode === "create-exclusive" && inode !== undefined) throw simError("open", path, "EEXIST");
    if (mode === "create" || mode === "create-exclusive") {
      if (inode === undefined) {
        inode = new SimInode();
        this.#change(parentOf(path), new Map([[path, inode]]));
      } else inode.truncate(0);
    }
    if (inode === undefined) throw missing("open", path);
    return new SimFile(this, inode, path, mode !== "read");
  }

  stat(path: string): DiskStat | undefined {
    if (this.#directories.has(path)) return { size: 0, isDirectory: true, mode: 0o700 };
    const inode = this.#entries.get(path);
    return inode && { size: inode.size, isDirectory: false, mode: 0o600 };
  }

  list(path: string): string[] {
    this.step("list", path);
    const children = [...this.#entries.keys(), ...this.#directories].filter(
      (child) => child !== ROOT && parentOf(child) === path,
    );
    return children.map((child) => child.slice(child.lastIndexOf("/") + 1)).sort();
  }

  makeDirectory(path: string, _permissions = 0o700): void {
    this.#refuseInTheDark("mkdir", path);
    for (let at = path; at !== ROOT; at = parentOf(at)) this.#directories.add(at);
  }

  rename(from: string, to: string): void {
    this.step("rename", from);
    if (this.#directories.has(from)) {
      this.#renameDirectory(from, to);
      return;
    }
    const inode = this.#entries.get(from);
    if (inode === undefined) throw missing("rename", from);
    const change = new Map<string, SimInode | undefined>([[from, undefined]]);
    this.#change(parentOf(to), change.set(to, inode));
  }

  /** All entries move with the directory; after a crash either all or none have the new name. */
  #renameDirectory(from: string, to: string): void {
    if (this.list(to).length > 0) throw simError("rename", from, "ENOTEMPTY");
    const moved = new Map<string, SimInode | undefined>();
    for (const [path, inode] of this.#entries) {
      if (!path.startsWith(`${from}/`)) continue;
      moved.set(path, undefined);
      // Entries not synced in the old directory are not durable in the new one either.
      moved.set(to + path.slice(from.length), inode);
    }
    this.#moveNames(from, to);
    invariant((this.#changes.get(from)?.length ?? 0) === 0, `sync ${from} before renaming it`);
    this.#renamed.set(moved, { from, to });
    this.#change(parentOf(to), moved);
  }

  #moveNames(from: string, to: string): void {
    for (const directory of [...this.#directories]) {
      if (directory !== from && !directory.startsWith(`${from}/`)) continue;
      this.#directories.delete(directory);
      this.#directories.add(to + directory.slice(from.length));
    }
  }

  removeFile(path: string): void {
    this.step("remove", path);
    if (!this.#entries.has(path)) throw missing("unlink", path);
    this.#change(parentOf(path), new Map([[path, undefined]]));
  }

  removeFileAsync(path: string): Promise<void> {
    return this.runAside(() => this.removeFile(path));
  }

  removeTree(path: string): void {
    this.#refuseInTheDark("remove", path);
    for (const child of [...this.#entries.keys()]) {
      if (child === path || child.startsWith(`${path}/`)) this.removeFile(child);
    }
    for (const directory of [...this.#directories]) {
      if (directory === path || directory.startsWith(`${path}/`)) {
        this.#directories.delete(directory);
        this.#changes.delete(directory);
      }
    }
  }

  syncDirectory(path: string): void {
    this.step("sync-directory", path);
    for (const change of this.#changes.get(path) ?? []) this.#makeDurable(change);
    this.#changes.delete(path);
  }

  syncDirectoryAsync(path: string): Promise<void> {
    return this.runAside(() => this.syncDirectory(path));
  }

  /** The whole content of a file as programs see it now. */
  readFile(path: string): Uint8Array {
    const inode = this.#entries.get(path);
    if (inode === undefined) throw missing("read", path);
    return inode.read(0, inode.size);
  }

  /** Creates a durable file without counting operations. */
  placeFile(path: string, bytes: Uint8Array): void {
    this.makeDirectory(parentOf(path));
    const inode = new SimInode();
    inode.write(bytes, 0);
    inode.sync(inode.mark());
    this.#entries.set(path, inode);
    this.#durableEntries.set(path, inode);
  }

  /** Creating and removing directories does not count as an operation, but needs power. */
  #refuseInTheDark(operation: string, path: string): void {
    if (this.isDark) throw simError(operation, path, "EIO");
  }

  /** Counts the operation and throws if a fault is due. */
  step(operation: SimOperation, path: string): void {
    this.counts[operation]++;
    if (operation !== "read" && operation !== "list") {
      this.beforeChange();
      if (--this.#changesLeft < 0) throw simError(operation, path, "EIO");
    }
    const at = this.#faults.findIndex(
      (fault) => fault.operation === operation && path.endsWith(fault.pathEnd ?? ""),
    );
    const fault = this.#faults[at];
    if (fault === undefined || fault.left-- > 0) return;
    this.#faults.splice(at, 1);
    throw simError(operation, path, fault.code);
  }

  get life(): number {
    return this.#life;
  }

  /** Runs `action` in a later microtask, or when the test releases it; never after a crash. */
  runAside(action: () => void): Promise<void> {
    const life = this.#life;
    return new Promise((resolve, reject) => {
      const run = () => {
        if (life !== this.#life) return;
        try {
          action();
          resolve();
        } catch (error) {
          reject(error instanceof Error ? error : new Error(String(error)));
        }
      };
      if (this.#heldSyncs === undefined) this.aside(run);
      else this.#heldSyncs.push(run);
    });
  }

  #change(directory: string, change: EntryChange): void {
    const changes = this.#changes.get(directory) ?? [];
    changes.push(change);
    this.#changes.set(directory, changes);
    applyChange(this.#entries, change);
  }

  #makeDurable(change: EntryChange): void {
    this.#renamed.delete(change);
    applyChange(this.#durableEntries, change);
  }
}

function applyChange(entries: Map<string, SimInode>, change: EntryChange): void {
  for (const [path, inode] of change) {
    if (inode === undefined) entries.delete(path);
    else entries.set(path, inode);
  }
}

function simError(operation: string, path: string, code: string): DiskError {
  return new DiskError(operation, path, Object.assign(new Error(`${code}: simulated`), { code }));
}

function missing(operation: string, path: string): DiskError {
  return simError(operation, path, "ENOENT");
}

class SimFile implements DiskFile {
  readonly path: string;
  readonly #disk: SimDisk;
  readonly #inode: SimInode;
  readonly #isWritable: boolean;
  readonly #life: number;
  #isClosed = false;

  constructor(disk: SimDisk, inode: SimInode, path: string, isWritable: boolean) {
    this.#disk = disk;
    this.#inode = inode;
    this.path = path;
    this.#isWritable = isWritable;
    this.#life = disk.life;
  }

  #use(forWriting: boolean): SimInode {
    invariant(!this.#isClosed, `use of a closed file: ${this.path}`);
    invariant(!this.#isDead, `use of a file from before the crash: ${this.path}`);
    invariant(!forWriting || this.#isWritable, `write to a file open for reading: ${this.path}`);
    return this.#inode;
  }

  read(position: number, length: number): Uint8Array {
    const inode = this.#use(false);
    this.#disk.step("read", this.path);
    return inode.read(position, length);
  }

  readInto(target: Uint8Array, position: number): number {
    const bytes = this.read(position, target.length);
    target.set(bytes);
    return bytes.length;
  }

  /**
   * Copies the bytes: the caller may reuse its buffer. A failing write stores about half of them:
   * whole pages of the file, as the kernel does.
   */
  write(bytes: Uint8Array, position: number): void {
    const inode = this.#use(true);
    try {
      this.#disk.step("write", this.path);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      const half = position + (bytes.length >>> 1);
      const pageEnd = half - (half % PAGE_BYTES);
      inode.write(bytes.subarray(0, Math.max(0, pageEnd - position)), position);
      throw error;
    }
    inode.write(bytes, position);
  }

  /** Background work of a dead process has no result: the promise never settles. */
  get #isDead(): boolean {
    return this.#life !== this.#disk.life;
  }

  datasync(): Promise<void> {
    if (this.#isDead) return new Promise(() => {});
    const inode = this.#use(false);
    const mark = inode.mark();
    return this.#disk.runAside(() => this.#sync(inode, mark));
  }

  datasyncNow(): void {
    const inode = this.#use(false);
    this.#sync(inode, inode.mark());
  }

  commit(bytes: Uint8Array, position: number, options: CommitOptions): number | Promise<number> {
    const { zeros, isDurable, patienceMs, receipt } = options;
    this.write(bytes, position);
    if (zeros > 0) this.#use(true).write(new Uint8Array(zeros), position + bytes.length);
    if (!isDurable) return 0;
    const synced = (): number => {
      receipt?.file.write(receipt.bytes, 0);
      return 0;
    };
    if (patienceMs === 0 || this.#disk.isSlow()) return this.datasync().then(synced);
    this.datasyncNow();
    return synced();
  }

  #sync(inode: SimInode, mark: number): void {
    try {
      this.#disk.step("datasync", this.path);
    } catch (error) {
      // After a power cut nothing is certainly lost: the disk may have stored what it had begun to
      // write.
      if (error instanceof DiskError && !this.#disk.isDark) inode.loseUnsynced();
      throw error;
    }
    inode.sync(mark);
  }

  truncate(size: number): void {
    const inode = this.#use(true);
    this.#disk.step("truncate", this.path);
    inode.truncate(size);
  }

  async writeAsync(bytes: Uint8Array, position: number): Promise<void> {
    this.write(bytes, position);
  }

  fillZeros(position: number, length: number): Promise<void> {
    if (this.#isDead) return new Promise(() => {});
    const inode = this.#use(true);
    return this.#disk.runAside(() => {
      this.#disk.step("fill", this.path);
      inode.write(new Uint8Array(length), position);
    });
  }

  size(): number {
    return this.#use(false).size;
  }

  close(): void {
    if (!this.#isDead) this.#use(false);
    this.#isClosed = true;
  }

  [Symbol.dispose](): void {
    this.close();
  }
}
