// SPDX-License-Identifier: Apache-2.0
//
// Finds locks of other programs. etcd locks its WAL segments (open file description locks) and its
// database (flock); Linux lists both kinds. Node can take one only through `node:ffi`.

import fs from "node:fs";
import { foreignFunctions } from "./c-library.ts";
import { deviceNumbers } from "./device-numbers.ts";

const LOCK_TABLE = "/proc/locks";
/**
 * Linux's O_PATH: needs no permission to read, and closing such a descriptor releases no record lock of
 * this process.
 */
const OPEN_PATH = 0o10000000;
const LOCK_KINDS = new Set(["FLOCK", "OFDLCK", "POSIX"]);

export interface ForeignLock {
  readonly path: string;
  /** The holder, if known, such as `process 123 (etcd)`. */
  readonly holder: string;
}

interface LockRow {
  readonly pid: number;
  /** `major:minor:inode`, the device in hex, as in the table. */
  readonly file: string;
}

function parseTable(table: string): LockRow[] {
  return table.split("\n").flatMap((line) => {
    // "1: OFDLCK ADVISORY  WRITE -1 fe:00:9978522 0 EOF"; a blocked request has "->" second.
    const words = line.split(/\s+/);
    const [, kind, , access, pid, file] = words;
    if (kind === undefined || access !== "WRITE" || pid === undefined || file === undefined)
      return [];
    return LOCK_KINDS.has(kind) ? [{ pid: Number(pid), file }] : [];
  });
}

function readOrEmpty(path: string): string {
  try {
    return fs.readFileSync(path, "utf8").trim();
  } catch {
    // Not Linux, no permission, or a process that has just ended: the result is unknown.
    return "";
  }
}

/**
 * The device of the file system, as `/proc/locks` has it. On btrfs, and on overlays over several file
 * systems, `stat` reports another one: a number of the subvolume or the layer.
 */
export function mountedDevice(descriptorInfo: string, mounts: string): string | undefined {
  const mount = /^mnt_id:\s*(\d+)$/m.exec(descriptorInfo)?.[1];
  // "36 35 0:41 / /var/lib/etcd rw,noatime - btrfs /dev/sda1 rw"
  const row = mounts.split("\n").find((line) => line.startsWith(`${mount} `));
  const [major, minor] = row?.split(" ")[2]?.split(":").map(BigInt) ?? [];
  return major === undefined || minor === undefined ? undefined : deviceText(major, minor);
}

function deviceText(major: bigint, minor: bigint): string {
  return [major, minor].map((value) => value.toString(16).padStart(2, "0")).join(":");
}

/** For a file system whose mount is not listed, such as the root of a `chroot`. */
function statedDevice(device: bigint): string {
  return deviceText(...deviceNumbers(device));
}

function fileKey(path: string): string | undefined {
  if (!fs.existsSync(path)) return undefined;
  const descriptor = fs.openSync(path, OPEN_PATH);
  try {
    const { dev, ino } = fs.fstatSync(descriptor, { bigint: true });
    const info = readOrEmpty(`/proc/self/fdinfo/${descriptor}`);
    const device = mountedDevice(info, readOrEmpty("/proc/self/mountinfo")) ?? statedDevice(dev);
    return `${device}:${ino}`;
  } finally {
    fs.closeSync(descriptor);
  }
}

function linksTo(directory: string, path: string): boolean {
  try {
    return fs.readdirSync(directory).some((name) => {
      try {
        return fs.readlinkSync(`${directory}/${name}`) === path;
      } catch {
        // The descriptor was closed meanwhile.
        return false;
      }
    });
  } catch {
    // A process of another user, or one that has ended.
    return false;
  }
}

/** The table has no process for open file description locks: find one that has the file open. */
function findOpener(path: string): number | undefined {
  const real = fs.realpathSync(path);
  const pids = fs.readdirSync("/proc").filter((name) => /^\d+$/.test(name));
  const found = pids.find((pid) => Number(pid) !== process.pid && linksTo(`/proc/${pid}/fd`, real));
  return found === undefined ? undefined : Number(found);
}

function describeHolder(pid: number | undefined): string {
  if (pid === undefined || pid <= 0) return "a process of another user or container";
  const name = readOrEmpty(`/proc/${pid}/comm`);
  return name === "" ? `process ${pid}` : `process ${pid} (${name})`;
}

/**
 * The first of `paths` on which another process holds a write lock. Undefined if there is none, and
 * on systems without this information.
 */
export function findForeignLock(paths: readonly string[]): ForeignLock | undefined {
  const rows = parseTable(readOrEmpty(LOCK_TABLE)).filter((row) => row.pid !== process.pid);
  if (rows.length === 0) return undefined;
  for (const path of paths) {
    const key = fileKey(path);
    const row = rows.find(({ file }) => file === key);
    if (row === undefined) continue;
    return { path, holder: describeHolder(row.pid > 0 ? row.pid : findOpener(path)) };
  }
  return undefined;
}

/** Whether `findForeignLock` can find anything on this system. */
export function canFindForeignLocks(): boolean {
  return fs.existsSync(LOCK_TABLE);
}

const F_OFD_SETLK = 37;
/** `struct flock` on 64-bit Linux: `F_WRLCK`, then zeros for the whole file. */
const WRITE_LOCK = Uint16Array.from({ length: 16 }, (_, at) => (at === 0 ? 1 : 0));
let fcntl: ((descriptor: number, command: number, lock: Uint16Array) => unknown) | undefined;

/**
 * Takes etcd's kind of lock on a file, until the descriptor is closed. Does nothing without `node:ffi`, or
 * if the file system has no such locks: the lock of the data directory still excludes etcdx there.
 */
export function lockAsEtcd(descriptor: number): void {
  if (process.platform !== "linux" || !process.arch.endsWith("64")) return;
  const definition = { arguments: ["int32", "int32", "buffer"], return: "int32" } as const;
  fcntl ??= foreignFunctions()?.dlopen(null, { fcntl: definition }).functions.fcntl;
  fcntl?.(descriptor, F_OFD_SETLK, WRITE_LOCK);
}
