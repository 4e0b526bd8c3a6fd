// SPDX-License-Identifier: Apache-2.0

import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync } from "node:fs";
import { expect, test } from "vitest";
import { orLeftOut } from "../../test/support/harness/left-out.ts";
import { tempDir } from "../../test/support/harness/temp-dir.ts";
import { mountedDevice } from "./foreign-lock.ts";

/** As on a machine with btrfs, where `stat` says 00:2a for the files of this mount. */
const MOUNTS = `22 1 254:0 / / rw,relatime shared:1 - ext4 /dev/vda rw
229 22 0:41 /@data /var/lib/etcd rw,noatime shared:90 - btrfs /dev/vdb rw,subvol=/@data
2291 22 8:17 / /var/lib/etcd/member/wal rw - xfs /dev/sdb1 rw`;

test("the device of a file is that of its mount, as the table of locks has it", () => {
  const info = (mount: number) => `pos:\t0\nflags:\t012000000\nmnt_id:\t${mount}\nino:\t257\n`;
  const devices = [229, 22, 2291].map((mount) => mountedDevice(info(mount), MOUNTS));
  expect(devices).toEqual(["00:29", "fe:00", "08:11"]);
  expect(mountedDevice(info(9), MOUNTS)).toBeUndefined();
  expect(mountedDevice("", MOUNTS)).toBeUndefined();
});

const inNamespace = ["--map-root-user", "--mount"];
const mayMount = spawnSync("unshare", [...inNamespace, "mount", "-t", "tmpfs", "t", "/mnt"]);
const isPossible = mayMount.status === 0 && existsSync("/usr/bin/flock");
test.runIf(orLeftOut(isPossible, "there is no flock, or no mounting in a namespace"))(
  "a lock is found on an overlay over two file systems, where stat has another device",
  () => {
    const folder = tempDir();
    for (const name of ["lower", "upper", "seen"]) mkdirSync(`${folder}/${name}`);
    const module = new URL("./foreign-lock.ts", import.meta.url).href;
    const find = `
      const { findForeignLock } = await import(${JSON.stringify(module)});
      console.log(findForeignLock(["seen/db"])?.path);`;
    const script = `set -e
      mount -t tmpfs lower lower
      mount -t tmpfs upper upper
      mkdir upper/files upper/work
      mount -t overlay -o lowerdir=lower,upperdir=upper/files,workdir=upper/work,xino=off seen seen
      flock seen/db "$0" --input-type=module --eval "$1"`;
    const words = [...inNamespace, "sh", "-c", script, process.execPath, find];
    const { stdout, stderr } = spawnSync("unshare", words, { cwd: folder, encoding: "utf8" });
    expect(stderr).toBe("");
    expect(stdout).toBe("seen/db\n");
  },
);
