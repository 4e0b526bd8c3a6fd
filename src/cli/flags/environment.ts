// SPDX-License-Identifier: Apache-2.0

import {
  type Environment,
  flagVariables,
  SHADOWED_VARIABLE,
  variableOf,
} from "../../base/flag-input.ts";
import { CommandFailure, ExitCode } from "../failures/exit-code.ts";
import { type LogFields, logLine } from "../terminal/log-line.ts";
import type { Terminal } from "../terminal/terminal.ts";
import type { FlagValues } from "./flag.ts";

const PREFIX = "ETCDCTL_";

export interface EnvironmentSource {
  readonly values: FlagValues;
  /** The flags that environment variables can set. */
  readonly names: readonly string[];
  readonly environment: Environment;
  readonly terminal: Terminal;
  /** Variables that the command reads itself. */
  readonly claimed: readonly string[];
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
  const overridden = source.isExact ? [] : overriddenLogin(values);
  const isGiven = (flag: string): boolean => values.changed(flag) || overridden.includes(flag);
  for (const variable of flagVariables(environment, PREFIX, source.names, isGiven)) {
    const { name, text, state } = variable;
    if (variable.state === "used") {
      if (!values.assign(variable.flag, text).ok) values.clear(variable.flag);
      continue;
    }
    if (source.claimed.includes(name) && text !== "") continue;
    if (state !== "shadowed") {
      const line = source.isExact
        ? logLine("warn", unknownFields(name))
        : unknownWarning(name, state === "empty");
      terminal.error(line);
    } else if (source.isExact) {
      terminal.error(logLine("fatal", conflictFields(name)));
      throw new CommandFailure(ExitCode.error, "");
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
  return variableOf(PREFIX, flag);
}

function conflictFields(variable: string): LogFields {
  return [
    ["caller", "flags/flag.go:86"],
    ["msg", SHADOWED_VARIABLE],
    ["environment-variable", variable],
  ];
}

/** etcdctl adds the value, which may be a password. */
function unknownFields(variable: string): LogFields {
  return [
    ["caller", "flags/flag.go:94"],
    ["msg", "unrecognized environment variable"],
    ["environment-variable", variable],
  ];
}
