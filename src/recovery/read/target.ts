// SPDX-License-Identifier: Apache-2.0

import type { Target } from "../../core/archive/index.ts";

export type { Target };

export function targetText(target: Target): string {
  if (target.kind === "latest") return "the end of the archive";
  return target.kind === "time"
    ? new Date(target.unixMs).toISOString()
    : `revision ${target.revision}`;
}

export function pointText({ revision, unixMs }: { revision: number; unixMs: number }): string {
  return `revision ${revision} (${new Date(unixMs).toISOString()})`;
}

/** The warning for a time at which the cluster had a revision in this range; none if that is one revision. */
export function absenceWarnings(
  target: Target,
  revision: number,
  latestRevision: number,
  flag = "--to",
): string[] {
  if (latestRevision <= revision) return [];
  return [
    `the member that recorded the times was stopped, paused or behind at ${targetText(target)}, so that ` +
      `time lies between revision ${revision} and revision ${latestRevision}. This command uses revision ` +
      `${revision}, which may lack writes; to use a later one, set ${flag} to that revision`,
  ];
}
