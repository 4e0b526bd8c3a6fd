// SPDX-License-Identifier: Apache-2.0

import { statSync } from "node:fs";
import type { BackupInfo } from "../../../recovery/read/backups.ts";

const UNITS = [
  ["d", 86_400],
  ["h", 3600],
  ["m", 60],
] as const;

/** Such as `3h ago`. */
export function ageText(unixMs: number, nowMs = Date.now()): string {
  const seconds = Math.floor(Math.abs(nowMs - unixMs) / 1000);
  const [unit, size] = UNITS.find(([, each]) => seconds >= 2 * each) ?? ["s", 1];
  return `${Math.floor(seconds / size)}${unit} ${unixMs > nowMs + 1000 ? "in the future" : "ago"}`;
}

export function utcText(unixMs: number): string {
  return `${new Date(unixMs).toISOString().slice(0, 19)}Z`;
}

/** Which snapshot a restore uses. The time comes from its name, or else from the file system. */
export function sourceText({ path, unixMs, revision, record }: BackupInfo): string {
  const ms = unixMs ?? statSync(path, { throwIfNoEntry: false })?.mtimeMs;
  const facts = [
    ms !== undefined &&
      `${unixMs === undefined ? "modified" : "saved"} ${utcText(ms)} (${ageText(ms)})`,
    revision !== undefined && `revision ${revision}`,
    record !== undefined && `cluster ${record.clusterId.toString(16)}`,
  ];
  return [`Snapshot ${path}`, ...facts.filter(Boolean)].join(", ");
}
