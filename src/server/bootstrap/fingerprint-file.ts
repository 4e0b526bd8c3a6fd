// SPDX-License-Identifier: Apache-2.0
//
// `member/origin` is one line: the cluster ID, the member ID, and the fingerprint or `-`. It also names the
// cluster of a store whose WAL is gone.

import { join } from "node:path";
import type { Disk } from "../../base/contracts/disk.ts";
import { readSmallFile, writeSmallFile } from "../../base/small-file.ts";
import type { Identity } from "../../member/index.ts";
import type { DataPaths } from "./data-dir.ts";

const LINE = /^([0-9a-f]+) ([0-9a-f]+) (?:([0-9a-f.]+)|-)\n$/;

export interface FingerprintFile {
  readonly identity: Identity;
  readonly initialFingerprint: string | undefined;
}

export function readFingerprintFile(disk: Disk, paths: DataPaths): FingerprintFile | undefined {
  const path = join(paths.member, "origin");
  const parts = disk.stat(path) && LINE.exec(readSmallFile(disk, path));
  if (!parts) return undefined;
  const [, cluster, member, initialFingerprint] = parts;
  return {
    identity: { clusterId: BigInt(`0x${cluster}`), memberId: BigInt(`0x${member}`) },
    initialFingerprint,
  };
}

export function writeFingerprintFile(
  disk: Disk,
  paths: DataPaths,
  { identity, initialFingerprint = "-" }: FingerprintFile,
): void {
  const line = `${identity.clusterId.toString(16)} ${identity.memberId.toString(16)} ${initialFingerprint}\n`;
  writeSmallFile(disk, join(paths.member, "origin"), line);
}

/** Before a new WAL is created: the file describes the old one. */
export function removeFingerprintFile(disk: Disk, paths: DataPaths): void {
  const path = join(paths.member, "origin");
  if (disk.stat(path) === undefined) return;
  disk.removeFile(path);
  disk.syncDirectory(paths.member);
}
