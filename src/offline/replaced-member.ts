// SPDX-License-Identifier: Apache-2.0
//
// Exchanges the data of a stopped member. Only `member` moves, since the data directory may be a mount point, and
// may hold the backups. The new data is built in it too, so that the exchange is a few renames.

import { lchownSync, readdirSync, realpathSync, statSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import type { Disk } from "../base/contracts/disk.ts";
import { makeDurableDirectory } from "../base/durable-directory.ts";
import { DIRECTORY_MODE } from "../base/file-modes.ts";
import { OperatingError } from "../base/operating-error.ts";
import { indexRevisionOf, readStore } from "../core/backend/index.ts";
import { type Member, storedMembers } from "../core/membership/index.ts";
import { BEFORE_RESTORE, type DataPaths } from "../member/index.ts";
import { lockMemberDirectory } from "../platform/data-directory-lock.ts";
import { type FileLock, LockHeldError } from "../platform/file-lock.ts";
import { nearestExisting } from "../platform/writable.ts";
import { snapshotRevision } from "../recovery/files/index.ts";

const STAGING = "restoring";

/** A directory that is exchanged: where it is, where its successor is built, and where it goes. */
interface Part {
  readonly path: string;
  readonly staged: string;
  readonly aside: string;
}

export class ReplacedMember implements AsyncDisposable {
  /** The flags for the restore. */
  readonly staging: { readonly dataDir: string; readonly walDir: string };
  readonly #disk: Disk;
  readonly #paths: DataPaths;
  /** `member` is the first. */
  readonly #parts: readonly Part[];
  readonly #owner: { readonly uid: number; readonly gid: number };
  #lock: FileLock | undefined;

  /**
   * Keeps the member from starting. Rejects with an `OperatingError` if it runs, or if its data cannot be exchanged.
   * @param label tells this restore's old data from that of others
   */
  static async lock(disk: Disk, paths: DataPaths, label: string): Promise<ReplacedMember> {
    const member = new ReplacedMember(disk, paths, label);
    await member.#takeLock();
    return member;
  }

  private constructor(disk: Disk, paths: DataPaths, label: string) {
    this.#disk = disk;
    this.#paths = paths;
    const dataDir = join(paths.data, STAGING);
    const aside = `${BEFORE_RESTORE}${label}`;
    const member = {
      path: paths.member,
      staged: join(dataDir, "member"),
      aside: join(paths.data, aside, "member"),
    };
    const isInside = paths.wal.startsWith(`${paths.member}/`);
    const wal = isInside || !disk.stat(paths.wal) ? paths.wal : realpathSync(paths.wal);
    const walDir = isInside ? join(dataDir, relative(paths.data, wal)) : `${wal}.${STAGING}`;
    this.staging = { dataDir, walDir };
    this.#parts = isInside
      ? [member]
      : [member, { path: wal, staged: walDir, aside: `${wal}.${aside}` }];
    this.#owner = statSync(nearestExisting(paths.member));
    const uid = process.getuid?.() ?? 0;
    if (uid !== 0 && uid !== this.#owner.uid)
      throw new OperatingError(
        `${nearestExisting(paths.member)} belongs to user ${this.#owner.uid}: run this as that user, or as root`,
      );
    for (const { path } of this.#existing) {
      if (statSync(path).dev === statSync(dirname(path)).dev) continue;
      throw new OperatingError(
        `${path} is a file system of its own, and cannot be moved aside: use etcdx util snapshot restore with new directories`,
      );
    }
  }

  get #existing(): Part[] {
    return this.#parts.filter(({ path }) => this.#disk.stat(path) !== undefined);
  }

  /** Where the old directories go. */
  get moves(): readonly Pick<Part, "path" | "aside">[] {
    return this.#existing;
  }

  /** What the old store still shows. It may be corrupt, or of etcd. */
  remains(): { readonly revision: number; readonly members: readonly Member[] } {
    const { storeFile, goDatabase } = this.#paths;
    try {
      const isOfEtcd = this.#disk.stat(storeFile) === undefined;
      using file = this.#disk.open(isOfEtcd ? goDatabase : storeFile, "read");
      if (isOfEtcd) return { revision: snapshotRevision(file), members: [] };
      const store = readStore(file);
      const members = storedMembers({
        forEach: (table, visit) => store.each(table, (key, row) => void visit(key, row)),
      });
      return { revision: indexRevisionOf(store), members };
    } catch {
      return { revision: 0, members: [] };
    }
  }

  /** Removes what an interrupted restore has left, and creates missing parents for the member's user. */
  prepare(): void {
    for (const path of Object.values(this.staging)) this.#disk.removeTree(path);
    for (const { path } of this.#parts) this.#makeDirectory(dirname(path));
  }

  /**
   * Puts the staged data in place. `member` leaves first and arrives last, so that a crash never leaves a store
   * beside the WAL of another history. A failure moves everything back.
   */
  async exchange(): Promise<void> {
    const disk = this.#disk;
    // A member that had no directory may have started meanwhile.
    if (this.#lock === undefined) await this.#takeLock();
    for (const { staged } of this.#parts) {
      const names = readdirSync(staged, { recursive: true, encoding: "utf8" });
      for (const name of ["", ...names]) this.#giveToOwner(join(staged, name));
    }
    const renames = [
      ...this.#existing.map(({ path, aside }) => [path, aside] as const),
      ...this.#parts.toReversed().map(({ staged, path }) => [staged, path] as const),
    ];
    for (const { aside } of this.#existing) this.#makeDirectory(dirname(aside));
    // The lock is in the directory that moves.
    await this.#release();
    const done: (typeof renames)[number][] = [];
    try {
      for (const [from, to] of renames) {
        disk.rename(from, to);
        done.unshift([from, to]);
        for (const path of [to, from]) disk.syncDirectory(dirname(path));
      }
    } catch (cause) {
      for (const [from, to] of done) disk.rename(to, from);
      throw cause;
    }
    disk.removeTree(this.staging.dataDir);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#release();
  }

  async #release(): Promise<void> {
    await this.#lock?.release();
    this.#lock = undefined;
  }

  async #takeLock(): Promise<void> {
    const { member: memberDirectory, wal: walDirectory, data } = this.#paths;
    if (this.#disk.stat(memberDirectory) === undefined) return;
    try {
      this.#lock = await lockMemberDirectory({ memberDirectory, walDirectory });
    } catch (cause) {
      if (!(cause instanceof LockHeldError)) throw cause;
      const text = `${data} is in use by ${cause.holder}: stop all members first, as with systemctl stop etcdx`;
      throw new OperatingError(text, { cause });
    }
  }

  #makeDirectory(path: string): void {
    const existing = nearestExisting(path);
    makeDurableDirectory(this.#disk, path, DIRECTORY_MODE);
    for (let made = path; made !== existing; made = dirname(made)) this.#giveToOwner(made);
  }

  #giveToOwner(path: string): void {
    if (process.getuid?.() === 0) lchownSync(path, this.#owner.uid, this.#owner.gid);
  }
}
