// SPDX-License-Identifier: Apache-2.0

import { parseMemberUrls } from "../../base/cluster-urls/index.ts";
import { systemErrorText } from "../../base/system-error.ts";
import {
  type ConfigYaml,
  type Json,
  type JsonObject,
  parseConfigYaml,
  YamlRefusal,
} from "./config-yaml.ts";
import type { FlagRow } from "./flag-row.ts";
import { flagTable } from "./flag-table.ts";
import { type FlagValue, parseFlagValue } from "./flag-value.ts";

export interface ConfigFile {
  readonly values: ReadonlyMap<string, FlagValue>;
  /** The top-level keys as written: etcd warns about deprecated ones by them. */
  readonly keys: readonly string[];
  /** Dotted paths of unknown keys. */
  readonly unknown: readonly string[];
  /** The unknown keys, also within unknown sections, whose value is neither blank nor false. */
  readonly unknownInUse: readonly string[];
  /** The keys with such a value in a section that a later one of the same name replaces. */
  readonly replacedInUse: readonly string[];
  /** Dotted paths of known keys without a value. */
  readonly blank: readonly string[];
  /** Keys that occur more than once in one section; the last one counts. */
  readonly repeated: readonly string[];
  /** Errors, in the order in which etcd finds them. */
  readonly refusals: readonly FileRefusal[];
}

export interface FileRefusal {
  /** A bad URL: etcd prints the text by itself and ends with exit code 1. */
  readonly isUrl: boolean;
  readonly error: string;
}

const goTypes: ReadonlyMap<string, string> = new Map([
  ["bool", "bool"],
  ["int", "int"],
  ["int64", "int64"],
  ["uint", "uint"],
  ["uint32", "uint32"],
  ["uint64", "uint64"],
  ["duration", "time.Duration"],
]);

/** Fields that etcd keeps as lists in the file; everything else is a plain value. */
const listKeys: ReadonlySet<string> = new Set([
  "log-outputs",
  "cipher-suites",
  "rate-limits",
  "prefix-quotas",
  "quota-exempt-prefixes",
]);
/** Fields of etcd's second, file-only structure; it shows in the error texts. */
const fileOnlyKeys: ReadonlySet<string> = new Set([
  "listen-peer-urls",
  "listen-client-urls",
  "listen-client-http-urls",
  "initial-advertise-peer-urls",
  "advertise-client-urls",
  "cors",
  "host-whitelist",
  "feature-gates",
]);
/** What etcd calls the Go structure behind the keys of a section; the longest path counts. */
const sectionTypes: readonly (readonly [path: string, type: string])[] = [
  ["discovery-config.client.secure.", "SecureConfig.Config"],
  ["discovery-config.client.auth.", "AuthConfig.Config"],
  ["discovery-config.client.", "ConfigSpec.Config"],
  ["discovery-config.", "DiscoveryConfig.Config"],
  ["socket-options.", "SocketOpts.Config"],
  ["client-transport-security.", "securityConfig.configJSON"],
  ["peer-transport-security.", "securityConfig.configJSON"],
];

/** The order in which etcd reads URLs, after all other keys. */
const urlNames: readonly string[] = [
  "listen-peer-urls",
  "listen-client-urls",
  "listen-client-http-urls",
  "initial-advertise-peer-urls",
  "advertise-client-urls",
];

class UrlRefusal extends Error {
  readonly place: number;
  constructor(name: string, message: string) {
    super(message);
    this.place = urlNames.indexOf(name);
  }
}

/** Reads a whole file; throws the error of `node:fs` when it cannot. */
export type ReadFile = (path: string) => string | Uint8Array;

/** The file's contents, or an error if it cannot be read. */
export function openConfigFile(
  path: string,
  readFile: ReadFile,
  removed: readonly FlagRow[] = [],
): ConfigFile {
  try {
    return readConfigFile(readFile(path), removed);
  } catch (error) {
    // A directory can be opened; it is reading it that fails.
    const text = systemErrorText(error);
    const step = text === "is a directory" ? "read" : "open";
    const refusals = [{ isUrl: false, error: `${step} ${path}: ${text}` }];
    return {
      values: new Map(),
      keys: [],
      unknown: [],
      unknownInUse: [],
      replacedInUse: [],
      blank: [],
      repeated: [],
      refusals,
    };
  }
}

/**
 * Reads etcd's configuration file, YAML or JSON: keys match whatever their case, unknown ones are
 * passed over, durations of etcd's options are whole nanoseconds, the last of several equal keys wins.
 */
function readConfigFile(text: string | Uint8Array, removed: readonly FlagRow[]): ConfigFile {
  const reading = new Reading(removed);
  let yaml: ConfigYaml = { root: null, repeated: [] };
  reading.attempt(() => {
    yaml = parseConfigYaml(text);
    if (yaml.root === null) return;
    if (!isObject(yaml.root)) {
      throw mismatch(`${describe(yaml.root)} into Go value of type embed.configYAML`);
    }
    readSection(yaml.root, "", reading);
  });
  const { values, unknown, unknownInUse, blank, refusals } = reading;
  const keys = isObject(yaml.root) ? Object.keys(yaml.root) : [];
  const { repeated, replaced = [] } = yaml;
  const replacedInUse = replaced.flatMap(([key, section]) => keysInUse(key, section));
  return { values, keys, unknown, unknownInUse, replacedInUse, blank, repeated, refusals };
}

/** The values and errors found so far. */
class Reading {
  readonly values = new Map<string, FlagValue>();
  readonly unknown: string[] = [];
  readonly unknownInUse: string[] = [];
  readonly blank: string[] = [];
  readonly #refusals: string[] = [];
  readonly #urls: UrlRefusal[] = [];
  /** Options of earlier versions that are accepted too. */
  readonly removed: readonly FlagRow[];

  constructor(removed: readonly FlagRow[]) {
    this.removed = removed;
  }

  /** Records an error and continues with the next key. */
  attempt(step: () => void): void {
    try {
      step();
    } catch (error) {
      if (error instanceof UrlRefusal) this.#urls.push(error);
      else if (error instanceof YamlRefusal) this.#refusals.push(error.message);
      else throw error;
    }
  }

  get refusals(): FileRefusal[] {
    const urls = this.#urls.toSorted((a, b) => a.place - b.place);
    return [
      ...this.#refusals.map((error) => ({ isUrl: false, error })),
      ...urls.map(({ message }) => ({ isUrl: true, error: message })),
    ];
  }
}

function mismatch(text: string): YamlRefusal {
  return new YamlRefusal(
    `error unmarshaling JSON: while decoding JSON: json: cannot unmarshal ${text}`,
  );
}

function isObject(value: Json): value is JsonObject {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

const rowsByKey: ReadonlyMap<string, FlagRow> = new Map(
  flagTable.flatMap((row) => (row.yaml === undefined ? [] : [[row.yaml, row] as const])),
);
const sections: ReadonlySet<string> = new Set(
  [...rowsByKey.keys()].flatMap((key) => {
    const words = key.split(".");
    return words.slice(0, -1).map((_, index) => words.slice(0, index + 1).join("."));
  }),
);

function readSection(object: JsonObject, path: string, reading: Reading): void {
  // etcd turns the file into JSON with sorted keys before it reads any of them.
  for (const key of Object.keys(object).sort()) {
    const value = object[key] ?? null;
    const full = (path === "" ? key : `${path}.${key}`).toLowerCase();
    const row = rowsByKey.get(full) ?? reading.removed.find(({ yaml }) => yaml === full);
    if (row === undefined && !sections.has(full)) {
      reading.unknown.push(full);
      reading.unknownInUse.push(...keysInUse(full, value));
    } else if (value === null) reading.blank.push(full);
    else if (row === undefined) reading.attempt(() => readInner(full, value, reading));
    else reading.attempt(() => setValue(row, full, value, reading.values));
  }
}

function keysInUse(path: string, value: Json): string[] {
  if (value === "false") return [];
  if (!isObject(value)) return (Array.isArray(value) ? value.length > 0 : value) ? [path] : [];
  return Object.entries(value).flatMap(([key, inner]) =>
    keysInUse(`${path}.${key}`.toLowerCase(), inner ?? null),
  );
}

function readInner(path: string, value: Json, reading: Reading): void {
  if (isObject(value)) {
    readSection(value, path, reading);
    return;
  }
  const type = path.endsWith("transport-security") ? "embed.securityConfig" : "struct";
  const owner = path.endsWith("transport-security") ? "configYAML.configJSON" : "configYAML.Config";
  if (path === "peer-transport-security" && typeof value === "object") {
    throw new YamlRefusal("invalid peer-transport-security");
  }
  throw mismatch(`${describe(value)} into Go struct field ${owner}.${path} of type ${type}`);
}

function describe(value: Json): string {
  if (Array.isArray(value)) return "array";
  if (typeof value === "bigint") return "number";
  return typeof value === "boolean" ? "bool" : typeof value;
}

function setValue(row: FlagRow, path: string, value: Json, values: Map<string, FlagValue>): void {
  const list =
    listKeys.has(path) ||
    (row.isOwn === true && row.type === "strings" && Array.isArray(value)) ||
    path.endsWith(".allowed-cn") ||
    path.endsWith(".allowed-hostname") ||
    path.endsWith(".endpoints");
  const section = sectionTypes.find(([prefix]) => path.startsWith(prefix))?.[1];
  const owner = section ?? (fileOnlyKeys.has(path) ? "configYAML.configJSON" : "configYAML.Config");
  const fail = (what: string, type: string): YamlRefusal =>
    row.isOwn
      ? new YamlRefusal(`${path}: expected ${expectedText(row, list)}, found ${what}`)
      : mismatch(`${what} into Go struct field ${owner}.${path} of type ${type}`);
  if (list) {
    if (!Array.isArray(value)) throw fail(describe(value), "[]string");
    const items: string[] = [];
    for (const item of value) {
      if (typeof item !== "string") throw fail(describe(item), "string");
      items.push(item);
    }
    values.set(row.name, { kind: "list", items });
    return;
  }
  const goType = goTypes.get(row.type);
  if (goType === "bool") {
    if (typeof value !== "boolean") throw fail(describe(value), "bool");
    values.set(row.name, { kind: "bool", bool: value });
  } else if (row.type === "duration" && row.isOwn === true && typeof value === "string") {
    const parsed = parseFlagValue(row, value);
    if (!parsed.ok) throw new YamlRefusal(`${path}: ${parsed.error}; write a duration such as 30m`);
    values.set(row.name, parsed.value);
  } else if (goType !== undefined) {
    values.set(row.name, readNumber(row, value, goType, fail));
  } else if (row.isOwn && (typeof value === "number" || typeof value === "bigint")) {
    // YAML reads an unquoted version, or a size in bytes, as a number.
    readText(row, String(value), values);
  } else {
    if (typeof value !== "string") throw fail(describe(value), "string");
    readText(row, value, values);
  }
}

/** etcd has no error for the keys that it lacks, so they get plain words instead of Go's. */
function expectedText({ type }: FlagRow, isList: boolean): string {
  if (isList) return "a list with one line of text for each item, such as - name=value";
  if (type === "bool") return "true or false";
  if (type === "duration") return "a duration such as 30m";
  return goTypes.has(type) ? "a whole number" : "text";
}

function readNumber(
  row: FlagRow,
  value: Json,
  goType: string,
  fail: (what: string, type: string) => YamlRefusal,
): FlagValue {
  if (typeof value !== "number" && typeof value !== "bigint") throw fail(describe(value), goType);
  const whole = typeof value === "bigint" || Number.isInteger(value);
  const integer = whole ? BigInt(value) : 0n;
  if (row.type === "duration") {
    if (!whole || BigInt.asIntN(64, integer) !== integer) throw fail(`number ${value}`, goType);
    return { kind: "duration", nanoseconds: integer };
  }
  const parsed = whole ? parseFlagValue(row, integer.toString()) : undefined;
  if (parsed === undefined || !parsed.ok) throw fail(`number ${value}`, goType);
  return parsed.value;
}

function readText(row: FlagRow, text: string, values: Map<string, FlagValue>): void {
  if (row.type === "urls") {
    // The file's empty text means: as if the key were not there.
    if (text === "") return;
    const parsed = parseMemberUrls(text.split(","));
    if (!parsed.ok) {
      // A slip of etcd that scripts may look for: this key is reported under another name.
      const name = row.name === "advertise-client-urls" ? "advertise-peer-urls" : row.name;
      throw new UrlRefusal(row.name, `unexpected error setting up ${name}: ${parsed.error}`);
    }
    values.set(row.name, { kind: "urls", urls: parsed.urls });
    return;
  }
  if (row.type === "one-of") {
    values.set(row.name, { kind: "text", text });
    return;
  }
  if (text === "" && (row.type === "urls-or-any" || row.type === "string-set")) return;
  const parsed = parseFlagValue(row, text);
  if (!parsed.ok) throw new YamlRefusal(parsed.error);
  values.set(row.name, parsed.value);
}
