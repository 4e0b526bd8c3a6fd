// SPDX-License-Identifier: Apache-2.0
//
// A client file is a JSON object whose keys are the names of connection flags.

import { dirname, resolve } from "node:path";
import { isBucketUrl } from "../../base/bucket-url.ts";
import { errorText } from "../../base/error-text.ts";
import { goQuote } from "../../base/go-quote.ts";
import { badArguments } from "../failures/exit-code.ts";
import { readJsonObject } from "../json-file.ts";
import { type Flag, type FlagValues, textFlag } from "./flag.ts";

export const CLIENT_CONFIG = "client-config";
export const clientConfigFlag: Flag = textFlag(
  "JSON file with endpoints and certificates, as written by etcdx init",
);

export const CONTEXT = "context";
export const contextFlag: Flag = textFlag("saved connection to use; see etcdx ctl context");

/** Values of flags as on a command line, by the flags' names. */
export type Settings = ReadonlyMap<string, string>;

/** Relative to the file, so that its directory can be moved. */
export const PATHS: readonly string[] = ["cacert", "cert", "key"];
export const LOGIN: readonly string[] = ["user", "password"];
export const TIMEOUTS: readonly string[] = ["dial-timeout", "command-timeout"];
export const SWITCHES: readonly string[] = [
  "insecure-transport",
  "insecure-discovery",
  "insecure-skip-tls-verify",
];
/** Where the cluster's backups are, the file with their private key, and its audit logs. These are no flags of a connection. */
export const BACKUP_KEYS = ["backups", "identity", "audit-log"] as const;
export const KEYS: readonly string[] = [
  "endpoints",
  ...PATHS,
  ...LOGIN,
  ...TIMEOUTS,
  "discovery-srv",
  "discovery-srv-name",
  ...SWITCHES,
];

/**
 * Sets the flags that have no value yet.
 * @param path the file of the settings, for the error
 * @throws {CommandFailure} for a value that its flag does not accept
 */
export function applySettings(values: FlagValues, settings: Settings, path: string): void {
  // The file's password belongs to the file's user.
  const overridden = values.changed("user") ? LOGIN : [];
  for (const [name, text] of settings) {
    if (isOfBackups(name)) values.saved.set(name, text);
    if (isOfBackups(name) || values.changed(name) || overridden.includes(name)) continue;
    const parsed = values.assign(name, text);
    if (!parsed.ok) throw badArguments(`${path}: ${name}: ${parsed.error}`);
  }
}

/**
 * The settings of a client file, with absolute paths.
 * @param namedBy what has named the file, for the error
 * @throws {CommandFailure} if the file is unusable
 */
export function readSettings(path: string, namedBy = `--${CLIENT_CONFIG}`): Settings {
  let settings: Readonly<Record<string, unknown>>;
  try {
    settings = readJsonObject(path);
  } catch (error) {
    throw badArguments(`${namedBy}: ${errorText(error)}`);
  }
  return settingsIn(path, settings);
}

/** @throws {CommandFailure} unless this is the content of a client file */
export function settingsIn(path: string, content: Readonly<Record<string, unknown>>): Settings {
  return new Map(Object.entries(content).map(([name, to]) => [name, textOf(path, name, to)]));
}

function textOf(path: string, name: string, value: unknown): string {
  if (!KEYS.includes(name) && !isOfBackups(name)) {
    const keys = [...KEYS, ...BACKUP_KEYS].join(", ");
    throw badArguments(`${path}: unknown key ${goQuote(name)}; the keys are ${keys}`);
  }
  if (SWITCHES.includes(name)) {
    if (typeof value === "boolean") return String(value);
    throw badArguments(`${path}: ${name} must be true or false`);
  }
  const items: unknown[] = name === "endpoints" && Array.isArray(value) ? value : [value];
  if (items.length === 0 || !items.every((item) => typeof item === "string" && item !== "")) {
    const kind = name === "endpoints" ? "a list of addresses" : "a string";
    throw badArguments(`${path}: ${name} must be ${kind}, and not empty`);
  }
  const isPath = PATHS.includes(name) || (isOfBackups(name) && !isBucketUrl(items.join()));
  return isPath ? resolve(dirname(path), items.join()) : items.join();
}

/** The content of a client file with these settings. */
export function settingsObject(settings: Settings): Record<string, string | string[] | boolean> {
  const memberOf = (name: string, text: string) => {
    if (name === "endpoints") return text.split(",").flatMap((endpoint) => endpoint.trim() || []);
    return SWITCHES.includes(name) ? text === "true" : text;
  };
  return Object.fromEntries([...settings].map(([name, text]) => [name, memberOf(name, text)]));
}

function isOfBackups(name: string): boolean {
  return BACKUP_KEYS.some((key) => key === name);
}
