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

/** Says that a time can mean each revision of a range. */
export function absenceText(target: Target, lowest: number, latest: number, flag = "--to"): string {
  return (
    `the member that recorded the times was stopped, paused or behind at ${targetText(target)}, so that ` +
    `time lies between revision ${lowest} and revision ${latest}; set ${flag} to a revision instead. ` +
    `To list them, run etcdx ctl history --prefix with --since ${lowest} --until ${latest}`
  );
}
