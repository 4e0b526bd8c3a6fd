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
