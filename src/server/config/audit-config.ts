// SPDX-License-Identifier: Apache-2.0

import { resolve } from "node:path";
import { parseByteSize } from "./byte-size.ts";
import { auditFlags } from "./flags-audit.ts";
import type { Settings } from "./settings.ts";

const FILE_BYTES_MIN = 1024 * 1024;

export interface AuditConfig {
  readonly path: string;
  /** An empty prefix matches all keys. */
  readonly readPrefixes: readonly string[];
  readonly onFailure: "drop" | "reject";
  readonly fileBytesMax: number;
  /** Rotated files that are kept. */
  readonly filesMax: number;
}

/** Undefined without `--audit-log`. */
export function readAudit(settings: Settings): AuditConfig | undefined {
  const path = settings.text("audit-log");
  if (path === "") return undefined;
  return {
    path: resolve(path),
    readPrefixes: settings
      .list("audit-log-read-prefixes")
      .map((text) => text.trim())
      .filter((text) => text !== "")
      .map((text) => (text === "*" ? "" : text)),
    onFailure: settings.text("audit-log-on-failure") === "reject" ? "reject" : "drop",
    fileBytesMax: parseByteSize(settings.text("audit-log-max-size")) ?? 0,
    filesMax: Number(settings.integer("audit-log-max-files")) || Number.POSITIVE_INFINITY,
  };
}

export function auditProblem(settings: Settings): string | undefined {
  const audit = readAudit(settings);
  if (audit === undefined) {
    const stray = auditFlags.slice(1).find(({ name }) => settings.isSet(name));
    return stray && `--${stray.name} needs --audit-log`;
  }
  const got = (name: string): string => `(got ${JSON.stringify(settings.text(name))})`;
  if (settings.text("audit-log-on-failure") !== audit.onFailure) {
    return `--audit-log-on-failure must be drop or reject ${got("audit-log-on-failure")}`;
  }
  if (audit.fileBytesMax >= FILE_BYTES_MIN) return undefined;
  return `--audit-log-max-size must be a size of 1MiB or more ${got("audit-log-max-size")}`;
}

/** The read prefixes that were probably meant as patterns. */
export function wildcardPrefixes(settings: Settings): string[] {
  return readAudit(settings)?.readPrefixes.filter((prefix) => prefix.includes("*")) ?? [];
}
