// SPDX-License-Identifier: Apache-2.0

import { variableOf } from "../../base/flag-input.ts";

/** How an option is parsed; the names follow Go's `flag` package and etcd's own types. */
export type FlagType =
  | "string"
  | "bool"
  | "int"
  | "int64"
  | "uint"
  | "uint32"
  | "uint64"
  | "duration"
  | "urls"
  | "urls-or-any"
  | "strings"
  | "string-set"
  | "one-of"
  | "many-of"
  | "feature-gates"
  | "ignored";

export type FlagGroup =
  | "member"
  | "clustering"
  | "security"
  | "auth"
  | "logging"
  | "metrics"
  | "metrics/profiling"
  | "tracing"
  | "features"
  | "unsafe"
  | "other"
  | "ignored";

/**
 * Whether the option does something: `full` means every valid value is honoured, `no-meaning` that
 * it tunes a part of etcd which is not here, so that it is taken and the log says so once.
 */
export type FlagSupport = "full" | "no-meaning";

/** One option of the server. The same row drives the flag, the variable and the YAML key. */
export interface FlagRow {
  readonly name: string;
  readonly type: FlagType;
  /** The default, as text. */
  readonly defaultText: string;
  /** The default under the name `etcd`, if it is another. */
  readonly etcdDefault: string | undefined;
  /** Whether etcd lacks it: the name `etcd` takes it too, but its help stays etcd's. */
  readonly isOwn: boolean;
  readonly group: FlagGroup;
  readonly help: string;
  /** The environment variable. */
  readonly env: string;
  /** Dotted path in the configuration file; undefined where the file has no such key. */
  readonly yaml: string | undefined;
  /** The accepted words of `one-of` and `many-of`. */
  readonly values: readonly string[];
  readonly support: FlagSupport;
}

export interface FlagRowOptions {
  readonly etcdDefault?: string;
  readonly isOwn?: boolean;
  readonly yaml?: string | null;
  readonly values?: readonly string[];
  readonly support?: FlagSupport;
}

/** Builds a row; the YAML key is the flag's name unless told otherwise (`null` for none). */
export function row(
  name: string,
  type: FlagType,
  defaultText: string,
  group: FlagGroup,
  help: string,
  options: FlagRowOptions = {},
): FlagRow {
  return {
    name,
    type,
    defaultText,
    etcdDefault: options.etcdDefault,
    isOwn: options.isOwn === true,
    group,
    help,
    env: variableOf("ETCD_", name),
    yaml: options.yaml === undefined ? name : (options.yaml ?? undefined),
    values: options.values ?? [],
    support: options.support ?? "full",
  };
}
