// SPDX-License-Identifier: Apache-2.0

import { randomUUID } from "node:crypto";
import type { Disk } from "../../base/contracts/disk.ts";
import { formatId, type Member } from "../../core/membership/index.ts";
import type { BuildHooks } from "../build/build-in-worker.ts";
import { OfflineError } from "../errors.ts";
import {
  checkTargets,
  REVISIONS_AHEAD,
  type RestoreRequest,
  restoredMembers,
  restoreSnapshot,
} from "../restore.ts";
import type { Remains } from "./inspect-data-dir.ts";

/**
 * The remains that know most, as raft compares logs: by the last term, then by the last index. So
 * it has whatever was committed and is in any of them.
 */
export function mostKnowing(all: readonly Remains[]): Remains {
  refuseStrangers(all);
  const usable = all.filter(({ source }) => source !== undefined);
  const [best] = usable.toSorted((a, b) => b.term - a.term || b.index - a.index);
  if (best !== undefined) return best;
  const problems = all.flatMap((remains) => remains.problems).join("; ");
  throw new OfflineError(
    `none of the directories can be recovered: ${problems}; use a copy of one, or restore a backup`,
  );
}

function refuseStrangers(all: readonly Remains[]): void {
  const known = all.filter(({ identity }) => identity !== undefined);
  const [first] = known;
  const stranger = known.find(({ identity }) => identity?.cluster !== first?.identity?.cluster);
  if (first === undefined || stranger === undefined) return;
  const [one, other] = [first, stranger].map(
    ({ dataDir, identity }) => `${dataDir} (${formatId(identity?.cluster ?? 0n)})`,
  );
  throw new OfflineError(`${one} and ${other} are of different clusters; name those of one`);
}

export function votersOf({ members }: Remains): readonly Member[] {
  return members.filter(({ isLearner }) => !isLearner);
}

/**
 * How many of the voters have left a whole directory. If each majority has one of them, no committed
 * entry is missing: one of them has it, and the best remains know no less.
 */
export function wholeVoters(best: Remains, all: readonly Remains[]): number {
  const whole = new Set(
    all.flatMap(({ isWhole, identity }) => (isWhole && identity?.member) || []),
  );
  return votersOf(best).filter(({ id }) => whole.has(id)).length;
}

export interface RecoverRequest {
  /** The directory to create. */
  readonly dataDir: string;
  readonly name: string;
  /** Comma-separated. */
  readonly peerUrls: string;
}

/**
 * Makes a new cluster of one member from what is left. It has an ID of its own, so that members of
 * the old cluster cannot take part. The old directory is only read.
 */
export async function recover(
  disk: Disk,
  { source, store, paths, dataDir, identity, index }: Remains,
  request: RecoverRequest,
  hooks: BuildHooks,
): Promise<void> {
  const { name, peerUrls } = request;
  const restore: RestoreRequest = {
    ...(source === "log" ? { snapshot: dataDir, member: paths } : { snapshot: store ?? dataDir }),
    dataDir: request.dataDir,
    walDir: "",
    format: "etcdx",
    name,
    initialCluster: peerUrls
      .split(",")
      .map((url) => `${name}=${url}`)
      .join(),
    token: `recovered-${formatId(identity?.cluster ?? 0n)}-${index}`,
    advertisePeerUrls: peerUrls,
    skipsHashCheck: true,
    bumpRevision: REVISIONS_AHEAD,
    keepsHistory: true,
    // Two recoveries of one directory become different histories.
    salt: randomUUID(),
  };
  checkTargets(disk, restore);
  await restoreSnapshot(disk, restore, await restoredMembers(restore), hooks);
}
