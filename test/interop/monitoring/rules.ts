// SPDX-License-Identifier: Apache-2.0

import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";

export const ROOT: string = join(import.meta.dirname, "../../..");
export const RULES_FILE: string = join(ROOT, "deploy/prometheus-alerts.yml");

export interface Rule {
  readonly alert: string;
  readonly expr: string;
  readonly for?: string;
  readonly annotations: Readonly<Record<string, string>>;
}

export const rules: readonly Rule[] = parse(readFileSync(RULES_FILE, "utf8")).groups[0].rules;

export function hasPrometheus(): boolean {
  return ["prometheus", "promtool"].every((name) => spawnSync(name, ["--version"]).status === 0);
}
