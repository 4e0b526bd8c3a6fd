// SPDX-License-Identifier: Apache-2.0

import { goQuote } from "../../base/go-quote.ts";
import { nearestWord } from "../../base/nearest-word.ts";
import type { ConfigLine } from "./config-line.ts";
import type { FlagRow } from "./flag-row.ts";
import { flagTable } from "./flag-table.ts";
import { type FlagValue, parseFlagValue } from "./flag-value.ts";
import { removedFlags, successorOf } from "./removed-flags.ts";

/** Environment variables, as in `process.env`. */
export type Environment = Readonly<Record<string, string | undefined>>;

export interface EnvironmentResult {
  readonly values: ReadonlyMap<string, FlagValue>;
  readonly lines: readonly ConfigLine[];
  /** Values that do not parse; etcd reports the last one. */
  readonly refusals: readonly string[];
  /** Variables for flags that were also given: the process ends with the first line at once. */
  readonly conflicts: readonly ConfigLine[];
}

const CALLER = "config/environment.ts";
const variables = flagTable.map(({ env }) => env.slice("ETCD_".length));

/**
 * Reads the `ETCD_` variables for every flag that was not given. Empty ones count as unset, ones
 * that no flag knows are warned about, ones that a given flag shadows are fatal, even when empty.
 */
export function readEnvironment(
  environment: Environment,
  given: ReadonlyMap<string, FlagValue>,
  removed: readonly FlagRow[] = [],
): EnvironmentResult {
  const lines: ConfigLine[] = [];
  const values = new Map<string, FlagValue>();
  const used = new Set<string>();
  const refusals: string[] = [];
  const version = environment["ETCD_VERSION"] ?? "";
  if (version !== "") {
    const fields = { key: "ETCD_VERSION", value: version };
    lines.push(line("warn", "cannot set special environment variable", fields));
  }
  // etcd visits its flags by name, and reports the last failure.
  for (const row of [...flagTable, ...removed].sort((a, b) => (a.name < b.name ? -1 : 1))) {
    const text = row.env === "ETCD_VERSION" ? "" : (environment[row.env] ?? "");
    if (text === "" || given.has(row.name)) continue;
    used.add(row.env);
    const parsed = parseFlagValue(row, text);
    if (!parsed.ok) {
      refusals.push(`invalid value ${goQuote(text)} for ${row.env}: ${parsed.error}`);
      continue;
    }
    values.set(row.name, parsed.value);
    const fields = { "variable-name": row.env, "variable-value": text };
    lines.push(line("info", "recognized and used environment variable", fields));
  }
  const conflicts = checkOthers(environment, given, used, lines);
  return { values, lines, refusals, conflicts };
}

/** Warns about variables without a flag; answers lines for those that a flag shadows. */
function checkOthers(
  environment: Environment,
  given: ReadonlyMap<string, FlagValue>,
  used: ReadonlySet<string>,
  lines: ConfigLine[],
): ConfigLine[] {
  const conflicts: ConfigLine[] = [];
  const shadowed = new Set(
    [...flagTable, ...removedFlags].filter((row) => given.has(row.name)).map((row) => row.env),
  );
  for (const [name, value] of Object.entries(environment)) {
    if (value === undefined || used.has(name)) continue;
    if (name === "ETCD_VERSION" && value !== "") continue;
    if (shadowed.has(name)) {
      const message =
        "conflicting environment variable is shadowed by corresponding command-line flag (either unset environment variable or disable flag))";
      conflicts.push(line("fatal", message, { "environment-variable": name }));
    } else if (name.startsWith("ETCD_")) {
      const nearest = nearestWord(name.slice("ETCD_".length), variables);
      const fields = {
        "environment-variable": `${name}=${value}`,
        "did-you-mean": successorOf(name) ?? (nearest && `ETCD_${nearest}`),
      };
      lines.push(line("warn", "unrecognized environment variable", fields));
    }
  }
  return conflicts;
}

function line(
  level: ConfigLine["level"],
  message: string,
  fields: ConfigLine["fields"],
): ConfigLine {
  return { level, caller: CALLER, message, fields, early: true };
}
