// SPDX-License-Identifier: Apache-2.0

import { withoutCredentials } from "../../base/bucket-url.ts";
import { joinUrls } from "../../base/cluster-urls/index.ts";
import { formatGoDuration } from "../../base/go-duration.ts";
import { InvariantError } from "../../base/invariant.ts";
import { SECRET_FLAGS } from "../../base/secret-flags.ts";
import { parseCommandLine } from "./command-line.ts";
import type { ReadFile } from "./config-file.ts";
import type { ConfigLine } from "./config-line.ts";
import { type Environment, readEnvironment } from "./environment.ts";
import {
  type Evaluated,
  type EvaluationContext,
  evaluate,
  type Problem,
  WITHOUT_MEANING,
} from "./evaluate.ts";
import type { FlagRow } from "./flag-row.ts";
import { flagTable } from "./flag-table.ts";
import { type FlagValue, formatFlagValue } from "./flag-value.ts";
import { hintFor } from "./hints.ts";
import { removedFlags, removedFlagsOf } from "./removed-flags.ts";
import type { ServerConfig } from "./server-config.ts";
import { Settings } from "./settings.ts";
import { wordRefusal } from "./validate.ts";

/** An option with its effective value. */
export interface ConfigRow {
  readonly name: string;
  readonly value: string;
  /** Who has set it: `flag`, a variable's name, the file's path, or `default`. */
  readonly source: string;
}

/** The result of `--check-config`. */
export interface ConfigReport {
  readonly rows: readonly ConfigRow[];
  readonly warnings: readonly string[];
  /** Each reason why the server would not start. */
  readonly problems: readonly string[];
  /** Undefined if there are problems. */
  readonly config: ServerConfig | undefined;
}

/** Options that exist only on the command line and configure nothing. */
const askers: ReadonlySet<string> = new Set(["check-config", "version", "config-file"]);

/** Whether `--check-config` or its variable is set. */
export function isConfigQuestion(argv: readonly string[], environment: Environment): boolean {
  const line = parseCommandLine(argv, removedFlags);
  if (line.kind === "help") return false;
  const { values } = readEnvironment(environment, line.values);
  return new Settings(new Map([...values, ...line.values])).bool("check-config");
}

/** Evaluates flags, variables and file as a start does, but continues after a problem. */
export function checkConfig(
  argv: readonly string[],
  environment: Environment,
  readFile: ReadFile,
  context: EvaluationContext,
): ConfigReport {
  const line = parseCommandLine(argv, removedFlagsOf(context.programName));
  if (line.kind === "help") throw new InvariantError("a call for help has no configuration");
  const problems: string[] = [...line.refusals];
  const [word] = line.rest;
  if (word !== undefined) problems.push(wordRefusal(word));
  const warnings: string[] = [];
  const findings = evaluate(line, environment, readFile, context);
  let found = findings.next();
  for (; found.done !== true; found = findings.next()) {
    const { value } = found;
    if (value.kind === "problem") problems.push(problemText(value));
    else if (value.kind === "line" && isWarning(value.line)) warnings.push(lineText(value.line));
  }
  const { file, config } = found.value;
  const ignored = [...line.values.keys()].filter((name) => !askers.has(name));
  if (file !== "" && ignored.length > 0) {
    warnings.push(`flags are ignored when a configuration file is used: ${ignored.join(", ")}`);
  }
  return {
    rows: rowsOf(found.value),
    warnings,
    problems: problems.map(withHint),
    config: problems.length === 0 ? config : undefined,
  };
}

/** For a start, options without effect are no more than a note. */
function isWarning({ level, message }: ConfigLine): boolean {
  return level === "warn" || message === WITHOUT_MEANING;
}

/** etcd names the wrong key in this error; only the log of a start keeps that. */
function problemText({ error, ending }: Problem): string {
  return ending === "badUrl" ? error.replace(" advertise-peer-", " advertise-client-") : error;
}

function withHint(problem: string): string {
  const hint = hintFor(problem);
  return hint === undefined ? problem : `${problem} (did you mean ${hint}?)`;
}

/** The name of a field is left out if its value is a list. */
function lineText({ message, fields }: ConfigLine): string {
  const told = Object.entries(fields).filter(([, value]) => value !== undefined);
  return told.reduce(
    (text, [name, value]) =>
      Array.isArray(value) ? `${text}: ${value.join(", ")}` : `${text}, ${name}: ${value}`,
    message,
  );
}

function rowsOf({ settings, values, source, config }: Evaluated): ConfigRow[] {
  const derived: Readonly<Record<string, string | undefined>> =
    (config && {
      "data-dir": config.dataDir,
      "initial-cluster": config.initialCluster,
      "initial-advertise-peer-urls": joinUrls(config.advertisePeerUrls),
      "advertise-client-urls": joinUrls(config.advertiseClientUrls),
    }) ||
    {};
  return flagTable
    .filter(({ name, type }) => type !== "ignored" && !askers.has(name))
    .map((row) => {
      const text = derived[row.name] ?? valueText(row, settings.value(row.name));
      return {
        name: row.name,
        value: text,
        source: values.has(row.name) ? source(row) : "default",
      };
    });
}

function valueText({ name }: FlagRow, value: FlagValue): string {
  const text =
    value.kind === "duration" ? formatGoDuration(value.nanoseconds) : formatFlagValue(value);
  if (name === "backup-to") return withoutCredentials(text);
  return SECRET_FLAGS.includes(name) && text !== "" ? "(not shown)" : text;
}
