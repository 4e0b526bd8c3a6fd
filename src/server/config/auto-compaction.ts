// SPDX-License-Identifier: Apache-2.0

import { parseGoDuration } from "../../base/go-duration.ts";
import type { Parsed } from "../../base/go-number.ts";
import type { AutoCompactionConfig } from "./server-config.ts";
import type { Settings } from "./settings.ts";

const HOUR_NS = 3_600_000_000_000n;
const NS_PER_MS = 1_000_000n;
const WHOLE = /^\+?[0-9]+$/;

export type AutoCompactionResult =
  | { readonly ok: true; readonly config: AutoCompactionConfig }
  | { readonly ok: false; readonly error: string };

/**
 * Reads `--auto-compaction-retention` under its mode: a whole number means hours or revisions,
 * anything else is a Go duration (which in mode revision counts its nanoseconds, as in etcd).
 */
export function readAutoCompaction(settings: Settings): AutoCompactionResult {
  // Templates may pass an empty value, which means the default.
  const text = settings.text("auto-compaction-retention") || "0";
  const isPeriodic = settings.text("auto-compaction-mode") === "periodic";
  const isWhole = WHOLE.test(text);
  const parsed: Parsed<bigint> = isWhole
    ? { ok: true, value: BigInt(text.replace("+", "")) * (isPeriodic ? HOUR_NS : 1n) }
    : parseGoDuration(text);
  if (!parsed.ok) return { ok: false, error: `error parsing CompactionRetention: ${parsed.error}` };
  const { value } = parsed;
  if (value < 0n) {
    // etcd takes it and then compacts without pause.
    const error = `etcdx: --auto-compaction-retention ${text} is negative; use 0 to disable it`;
    return { ok: false, error };
  }
  if (value === 0n) return { ok: true, config: { mode: "off" } };
  const config: AutoCompactionConfig = isPeriodic
    ? { mode: "periodic", periodMs: Math.max(1, Number(value / NS_PER_MS)) }
    : { mode: "revision", retention: Number(value) };
  return { ok: true, config };
}

/** The warning for a duration in mode revision, with which a member practically never compacts. */
export function retentionDoubt(settings: Settings): string | undefined {
  const text = settings.text("auto-compaction-retention");
  if (settings.text("auto-compaction-mode") !== "revision" || WHOLE.test(text)) return undefined;
  const read = readAutoCompaction(settings);
  if (!read.ok || read.config.mode !== "revision") return undefined;
  return `--auto-compaction-retention=${text} keeps ${read.config.retention} revisions; give a number of revisions, or set --auto-compaction-mode=periodic`;
}
