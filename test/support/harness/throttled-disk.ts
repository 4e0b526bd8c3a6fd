// SPDX-License-Identifier: Apache-2.0
// A file system whose write IOPS and bandwidth are limited, like those of a cloud volume: ext4 on a
// loop device, and a cgroup for the processes that use it. Needs root.

import {
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmdirSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { basename, join } from "node:path";
import { createCgroup, run } from "./system.ts";

/** The file is sparse. */
const DISK_BYTES = 16 * 1024 ** 3;
const BYTES_PER_SECOND = 125_000_000;
const SECTOR_BYTES = 512;

export interface ThrottledDisk {
  readonly directory: string;
  /** Limits the writes of these processes, which must exit before the disk is removed. */
  limit(pids: readonly number[], iops: number): void;
  /** What the device has received so far, the file system's journal included. */
  writtenBytes(): number;
}

/** Throws if this machine does not allow it. `cleanup` removes whatever was created. */
export function createThrottledDisk(parent: string, cleanup: AsyncDisposableStack): ThrottledDisk {
  const home = mkdtempSync(join(parent, "etcdx-disk-"));
  cleanup.defer(() => rmdirSync(home));
  const cgroup = createCgroup("blkio", basename(home), cleanup);

  const [image, directory] = [join(home, "image"), join(home, "mount")];
  writeFileSync(image, "");
  cleanup.defer(() => rmSync(image));
  truncateSync(image, DISK_BYTES);
  const device = run("losetup", "--find", "--show", "--direct-io=on", image);
  cleanup.defer(() => void run("losetup", "--detach", device));
  // Lazy initialization would write in the background of the measurement.
  run("mkfs.ext4", "-q", "-N", "4096", "-E", "lazy_itable_init=0,lazy_journal_init=1", device);
  mkdirSync(directory);
  cleanup.defer(() => rmdirSync(directory));
  run("mount", device, directory);
  cleanup.defer(() => void run("umount", directory));

  const attribute = (name: string): string =>
    readFileSync(join("/sys/block", basename(device), name), "latin1").trim();
  const set = (name: string, value: string): void =>
    cgroup.write(name, `${attribute("dev")} ${value}`);
  return {
    directory,
    limit: (pids, iops) => {
      // What was written without a limit must not wait for one.
      run("sync", "--file-system", directory);
      if (cgroup.isV1) {
        set("blkio.throttle.write_iops_device", `${iops}`);
        set("blkio.throttle.write_bps_device", `${BYTES_PER_SECOND}`);
      } else set("io.max", `wiops=${iops} wbps=${BYTES_PER_SECOND}`);
      for (const pid of pids) cgroup.write("cgroup.procs", pid);
    },
    writtenBytes: () => Number(attribute("stat").split(/\s+/)[6]) * SECTOR_BYTES,
  };
}
