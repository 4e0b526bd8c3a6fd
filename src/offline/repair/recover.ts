// SPDX-License-Identifier: Apache-2.0

import type { Disk } from "../../base/contracts/disk.ts";
import { formatId } from "../../core/membership/index.ts";
import type { BuildHooks, buildInWorker } from "../build/build-in-worker.ts";
import {
  checkTargets,
  REVISIONS_AHEAD,
  type RestoreRequest,
  restoredMembers,
  restoreSnapshot,
} from "../restore.ts";
import type { Repair } from "./choose-repair.ts";

export interface RecoverRequest {
  /** The directory to create. */
  readonly dataDir: string;
  readonly name: string;
  /** Comma-separated. */
  readonly peerUrls: string;
}

/**
 * Makes a new cluster of one member from what is left. It has an ID of its own, so that members of
 * the old cluster cannot take part. The old directories are only read.
 */
export async function recover(
  disk: Disk,
  { plan, source }: Repair,
  request: RecoverRequest,
  hooks: BuildHooks,
  build?: typeof buildInWorker,
): Promise<void> {
  const { name, peerUrls } = request;
  const restore: RestoreRequest = {
    snapshot: source.dataDir,
    plan,
    dataDir: request.dataDir,
    walDir: "",
    format: "etcdx",
    name,
    initialCluster: peerUrls
      .split(",")
      .map((url) => `${name}=${url}`)
      .join(),
    token: `recovered-${formatId(source.identity?.cluster ?? 0n)}-${plan.end.index}`,
    advertisePeerUrls: peerUrls,
    skipsHashCheck: true,
    bumpRevision: REVISIONS_AHEAD,
    keepsHistory: true,
    history: { kind: "new", seenRevision: 0 },
  };
  checkTargets(disk, restore);
  await restoreSnapshot(disk, restore, await restoredMembers(restore), hooks, build);
}
