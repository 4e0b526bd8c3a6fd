// SPDX-License-Identifier: Apache-2.0

import { CommandFailure, ExitCode } from "../failures/exit-code.ts";
import { type LogFields, logLine } from "../terminal/log-line.ts";
import type { Terminal } from "../terminal/terminal.ts";
import type { FlagValues } from "./flag.ts";

const PREFIX = "ETCDCTL_";

export interface EnvironmentSource {
  readonly values: FlagValues;
  /** The flags that environment variables can set. */
  readonly names: readonly string[];
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly terminal: Terminal;
  /** Variables that the command reads itself. */
  readonly claimed: readonly string[];
  /** Whether to print sentences instead of etcdctl's log lines. */
  readonly isPersonHelped: boolean;
  /** Whether a flag and its variable exclude each other, as in etcdctl. */
  readonly isExact: boolean;
}

/**
 * Sets flags from `ETCDCTL_*` variables, unless they were given on the command line. An invalid
 * value leaves a flag at its zero value, as in Go's flag library; a variable without a flag causes
 * a warning. Under etcdctl's name, a variable for a flag that was also given ends the program.
 * @throws {CommandFailure} on a conflict; without a text if it was already printed
 */
export function applyEnvironment(source: EnvironmentSource): void {
  const { values, environment, terminal } = source;
  const taken = new Map<string, boolean>();
  const overridden = source.isExact ? [] : overriddenLogin(values);
  for (const name of source.names) {
    const variable = variableName(name);
    const given = values.changed(name) || overridden.includes(name);
    const text = environment[variable] ?? "";
    // An empty variable counts as unknown, unless the flag was given.
    if (given || text !== "") taken.set(variable, given);
    if (!given && text !== "" && !values.assign(name, text).ok) values.clear(name);
  }
  for (const [variable, value] of Object.entries(environment)) {
    if (!variable.startsWith(PREFIX)) continue;
    if (source.claimed.includes(variable) && value !== "") continue;
    const conflict = taken.get(variable);
    if (conflict === true && source.isExact) {
      terminal.error(logLine("fatal", conflictFields(variable)));
      throw new CommandFailure(ExitCode.error, "");
    }
    if (conflict === undefined) {
      const isKnown = source.names.some((name) => variableName(name) === variable);
      const line = source.isPersonHelped
        ? unknownWarning(variable, isKnown)
        : logLine("warn", unknownFields(variable, value ?? ""));
      terminal.error(line);
    }
  }
}

/** Flags whose variables belong to another login than the one on the command line. */
function overriddenLogin(values: FlagValues): readonly string[] {
  if (!values.changed("user")) return [];
  return ["auth-jwt-token", ...(values.text("user").includes(":") ? ["password"] : [])];
}

function unknownWarning(variable: string, isKnown: boolean): string {
  return isKnown
    ? `Warning: ${variable} is empty, and has no effect\n`
    : `Warning: ${variable} is no variable of this command\n`;
}

export function variableName(flag: string): string {
  return PREFIX + flag.toUpperCase().replaceAll("-", "_");
}

// The doubled closing bracket is etcd's (pkg/flags/flag.go, v3.7.4).
const CONFLICT_TEXT =
  "conflicting environment variable is shadowed by corresponding command-line flag " +
  "(either unset environment variable or disable flag))";

function conflictFields(variable: string): LogFields {
  return [
    ["caller", "flags/flag.go:86"],
    ["msg", CONFLICT_TEXT],
    ["environment-variable", variable],
  ];
}

function unknownFields(variable: string, value: string): LogFields {
  return [
    ["caller", "flags/flag.go:94"],
    ["msg", "unrecognized environment variable"],
    ["environment-variable", `${variable}=${value}`],
  ];
}
