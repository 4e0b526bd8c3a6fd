// SPDX-License-Identifier: Apache-2.0
//
// Marker files in a member's directory.

import { join } from "node:path";
import type { Disk } from "../../base/contracts/disk.ts";
import { readSmallFile, writeSmallFile } from "../../base/small-file.ts";
import type { LocalData } from "../../core/startup/index.ts";
import { DataDirError, type DataPaths } from "./data-dir.ts";

/**
 * - `lost-entries`: it has lost entries that it had acknowledged. The cluster would accept it again
 *   after a change of its leader, but a vote before that could elect a leader without those entries.
 * - `rejoining`: it gives up its place in the cluster for another one.
 * - `corrupt`: it has found corruption in its store. This prevents no start by itself.
 * - `forced`: its last start had `--force-new-cluster`. This prevents only another start with that flag.
 */
export type MarkerFile = "lost-entries" | "rejoining" | "corrupt" | "forced";

export function markerPath({ member }: DataPaths, name: MarkerFile): string {
  return join(member, name);
}

export function hasMarker(disk: Disk, paths: DataPaths, name: MarkerFile): boolean {
  return disk.stat(markerPath(paths, name)) !== undefined;
}

/** Durable when this returns. */
export function writeMarker(disk: Disk, paths: DataPaths, name: MarkerFile, reason: string): void {
  if (hasMarker(disk, paths, name)) return;
  writeSmallFile(disk, markerPath(paths, name), `${reason}\n`);
}

export function markerText(disk: Disk, paths: DataPaths, name: MarkerFile): string | undefined {
  const path = markerPath(paths, name);
  return disk.stat(path) && readSmallFile(disk, path).trim();
}

export function rejectIfLostEntries(disk: Disk, paths: DataPaths): void {
  const text = markerText(disk, paths, "lost-entries");
  if (text !== undefined) throw new DataDirError(text);
}

export function rejectIfRejoining(disk: Disk, paths: DataPaths): void {
  const marker = rejoinMarker(disk, paths);
  if (marker === undefined) return;
  const cluster =
    marker.clusterId === undefined ? "its cluster" : `cluster ${marker.clusterId.toString(16)}`;
  throw new DataDirError(
    `this member was about to rejoin ${cluster} under a new ID: start it with --rejoin, or empty ` +
      `${paths.member} and add the member`,
  );
}

/** A stored format, which is a sentence because releases up to 0.4.0 print the file. Never change it. */
const REJOIN_MARKER = {
  format: (clusterId: bigint): string =>
    `this member was about to rejoin cluster ${clusterId.toString(16)} under a new ID: start it with --rejoin\n`,
  pattern: /^this member was about to rejoin cluster ([0-9a-f]+) /,
};

export function writeRejoinMarker(disk: Disk, paths: DataPaths, clusterId: bigint): void {
  if (rejoinMarker(disk, paths)?.clusterId === clusterId) return;
  writeSmallFile(disk, markerPath(paths, "rejoining"), REJOIN_MARKER.format(clusterId));
}

export function rejoinMarker(disk: Disk, paths: DataPaths): LocalData["marker"] {
  const text = markerText(disk, paths, "rejoining");
  if (text === undefined) return undefined;
  const id = REJOIN_MARKER.pattern.exec(text)?.[1];
  return { clusterId: id === undefined ? undefined : BigInt(`0x${id}`) };
}

/** Durable when this returns. */
export function removeMarker(disk: Disk, paths: DataPaths, name: MarkerFile): void {
  if (!hasMarker(disk, paths, name)) return;
  disk.removeFile(markerPath(paths, name));
  disk.syncDirectory(paths.member);
}
