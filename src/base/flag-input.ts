// SPDX-License-Identifier: Apache-2.0
//
// What the server and the commands read alike, since etcd's programs do: the values of flags, and the
// environment variables that stand for flags. Their command lines have different syntaxes.

import { parseGoDuration } from "./go-duration.ts";
import { type IntegerFormat, parseGoBoolean, parseGoInteger, strconvError } from "./go-number.ts";

const INTEGER_FORMATS = {
  int: { signed: true, bits: 64 },
  int64: { signed: true, bits: 64 },
  uint: { signed: false, bits: 64 },
  uint64: { signed: false, bits: 64 },
  uint32: { signed: false, bits: 32 },
} as const satisfies Record<string, IntegerFormat>;

export type ScalarType = keyof typeof INTEGER_FORMATS | "bool" | "duration";

/** Durations are nanoseconds. `error` is the text of Go's parser for the type. */
export type ParsedScalar =
  | { readonly ok: true; readonly value: boolean | bigint }
  | { readonly ok: false; readonly error: string; readonly isOutOfRange?: boolean };

export function parseScalar(type: ScalarType, text: string): ParsedScalar {
  if (type === "bool") return parseGoBoolean(text);
  if (type === "duration") return parseGoDuration(text);
  const format = INTEGER_FORMATS[type];
  const parsed = parseGoInteger(text, format);
  if (parsed.ok) return parsed;
  const error = strconvError(format.signed ? "ParseInt" : "ParseUint", text, parsed.reason);
  return { ok: false, error, isOutOfRange: parsed.reason === "range" };
}

/** Environment variables, as in `process.env`. */
export type Environment = Readonly<Record<string, string | undefined>>;

// The doubled closing bracket is etcd's (pkg/flags/flag.go, v3.7.4).
export const SHADOWED_VARIABLE =
  "conflicting environment variable is shadowed by corresponding command-line flag " +
  "(either unset environment variable or disable flag))";

export function variableOf(prefix: string, flag: string): string {
  return prefix + flag.toUpperCase().replaceAll("-", "_");
}

/**
 * `used`: it sets its flag. `shadowed`: its flag was given, which counts even if the variable is empty.
 * `empty`: it has no effect, and etcd reports it as unknown. `unknown`: no flag has its name.
 */
export type FlagVariable = { readonly name: string; readonly text: string } & (
  | { readonly state: "used" | "shadowed" | "empty"; readonly flag: string }
  | { readonly state: "unknown" }
);

/** The variables with this prefix, in the order of the environment. */
export function flagVariables(
  environment: Environment,
  prefix: string,
  flags: readonly string[],
  isGiven: (flag: string) => boolean,
): FlagVariable[] {
  return Object.entries(environment).flatMap(([name, text]): FlagVariable[] => {
    if (text === undefined || !name.startsWith(prefix)) return [];
    const flag = flags.find((each) => variableOf(prefix, each) === name);
    if (flag === undefined) return [{ name, text, state: "unknown" }];
    const state = isGiven(flag) ? "shadowed" : text === "" ? "empty" : "used";
    return [{ name, text, state, flag }];
  });
}
