// SPDX-License-Identifier: Apache-2.0

import { withoutCredentials } from "../../base/bucket-url.ts";
import {
  type Environment,
  type FlagVariable,
  flagVariables,
  SHADOWED_VARIABLE,
} from "../../base/flag-input.ts";
import { goQuote } from "../../base/go-quote.ts";
import { nearestWord } from "../../base/nearest-word.ts";
import { HIDDEN, SECRET_FLAGS } from "../../base/secret-flags.ts";
import type { ConfigLine } from "./config-line.ts";
import type { FlagRow } from "./flag-row.ts";
import { flagTable } from "./flag-table.ts";
import { type FlagValue, parseFlagValue } from "./flag-value.ts";
import { removedFlags, successorOf } from "./removed-flags.ts";

export type { Environment };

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
  const refusals: string[] = [];
  const version = environment["ETCD_VERSION"] ?? "";
  if (version !== "") {
    const fields = { key: "ETCD_VERSION", value: version };
    lines.push(line("warn", "cannot set special environment variable", fields));
  }
  const rows = [...flagTable, ...removed, ...removedFlags.filter(({ name }) => given.has(name))];
  const names = rows.map(({ name }) => name);
  const found = flagVariables(environment, "ETCD_", names, (name) => given.has(name)).filter(
    ({ name, text }) => name !== "ETCD_VERSION" || text === "",
  );
  // etcd visits its flags by name, and reports the last failure.
  for (const row of rows.sort((a, b) => (a.name < b.name ? -1 : 1))) {
    const text = found.find(({ name, state }) => name === row.env && state === "used")?.text;
    if (text === undefined) continue;
    const parsed = parseFlagValue(row, text);
    if (!parsed.ok) {
      refusals.push(`invalid value ${goQuote(text)} for ${row.env}: ${parsed.error}`);
      continue;
    }
    values.set(row.name, parsed.value);
    const shown = row.name === "backup-to" ? withoutCredentials(text) : text;
    const fields = {
      "variable-name": row.env,
      "variable-value": SECRET_FLAGS.includes(row.name) ? HIDDEN : shown,
    };
    lines.push(line("info", "recognized and used environment variable", fields));
  }
  lines.push(...found.filter(({ state }) => state === "unknown" || state === "empty").map(warning));
  const conflicts = found
    .filter(({ state }) => state === "shadowed")
    .map(({ name }) => line("fatal", SHADOWED_VARIABLE, { "environment-variable": name }));
  return { values, lines, refusals, conflicts };
}

/** etcd adds the value, which may be a password that is meant for an entrypoint script. */
function warning({ name }: FlagVariable): ConfigLine {
  const nearest = nearestWord(name.slice("ETCD_".length), variables);
  return line("warn", "unrecognized environment variable", {
    "environment-variable": name,
    "did-you-mean": successorOf(name) ?? (nearest && `ETCD_${nearest}`),
  });
}

function line(
  level: ConfigLine["level"],
  message: string,
  fields: ConfigLine["fields"],
): ConfigLine {
  return { level, caller: CALLER, message, fields, early: true };
}
