// SPDX-License-Identifier: Apache-2.0

import type { Disk } from "../base/contracts/disk.ts";
import { decodeMember, type Member } from "../core/membership/index.ts";
import { dataPaths } from "../member/index.ts";
import { checkStore, DataDirError } from "../server/bootstrap/index.ts";

/**
 * Throws if the cluster knows this pod by another scheme. The server would become ready, since it still
 * reaches its peers, but once all pods had the new scheme, none would reach another.
 */
export function checkScheme(disk: Disk, dataDir: string, peerUrl: string): void {
  const members = storedMembers(disk, dataDir);
  const urls = members.flatMap(({ peerUrls }) => peerUrls);
  const withoutScheme = (url: string): string => url.replace(/^\w+:/, "");
  const stored = urls.find((url) => withoutScheme(url) === withoutScheme(peerUrl));
  if (members.length < 2 || stored === undefined || urls.includes(peerUrl)) return;
  throw new Error(
    `the other members connect to ${stored}, but this pod would listen on ${peerUrl}. TLS cannot be ` +
      "turned on or off: revert the tls values, and restore a backup into a new release",
  );
}

function storedMembers(disk: Disk, dataDir: string): Member[] {
  const members: Member[] = [];
  try {
    checkStore(disk, dataPaths(dataDir, undefined))?.forEach("members", (_, row) => {
      members.push(decodeMember(new TextDecoder().decode(row)));
    });
  } catch (error) {
    // The server reports or repairs a store that cannot be read.
    if (!(error instanceof DataDirError)) throw error;
  }
  return members;
}
