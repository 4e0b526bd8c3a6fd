// SPDX-License-Identifier: Apache-2.0
//
// etcd ignores unknown keys, and everything beside `--config-file`. For most options that is harmless, and
// gets a warning. But a top-level `client-cert-auth: true` would admit every client, so a protection that
// was asked for and is not in force prevents the start.

import { nearestWord } from "../../base/nearest-word.ts";
import type { FlagRow } from "./flag-row.ts";
import { flagTable } from "./flag-table.ts";
import { defaultFlagValue, type FlagValue, formatFlagValue } from "./flag-value.ts";
import type { Settings } from "./settings.ts";

/** Each with the options that protect in its place: a port with a CA demands certificates too. */
const PROTECTIONS: Readonly<Record<string, readonly string[]>> = {
  "client-cert-auth": ["trusted-ca-file"],
  "trusted-ca-file": [],
  "client-crl-file": [],
  "client-cert-allowed-cn": [],
  "client-cert-allowed-hostname": [],
  "peer-client-cert-auth": ["peer-trusted-ca-file"],
  "peer-trusted-ca-file": [],
  "peer-crl-file": [],
  "peer-cert-allowed-cn": [],
  "peer-cert-allowed-hostname": [],
  "host-whitelist": [],
  "backup-dir": [],
  "backup-to": [],
  "backup-recipients": [],
  archive: [],
  "audit-log": [],
};
const KEYS = flagTable.flatMap(({ yaml }) => yaml ?? []);

function isOn(row: FlagRow, value: FlagValue): boolean {
  const text = formatFlagValue(value);
  const isEmpty = value.kind === "list" ? value.items.join("") === "" : text === "";
  return !isEmpty && text !== formatFlagValue(defaultFlagValue(row));
}

function isMissing({ name }: FlagRow, settings: Settings): boolean {
  const others = PROTECTIONS[name];
  if (others === undefined) return false;
  const rows = flagTable.filter((row) => row.name === name || others.includes(row.name));
  return !rows.some((row) => isOn(row, settings.value(row.name)));
}

/** The option that an unknown key names by its flag or by the end of it, or misspells. */
function optionMeantBy(key: string): FlagRow | undefined {
  const last = key.split(".").at(-1) ?? "";
  const named = flagTable.filter(
    ({ name }) => name === last || (last.includes("-") && name.endsWith(`-${last}`)),
  );
  // Both ports have most of these options.
  const ofPort = named.find(({ name }) => name.startsWith("peer-") === key.includes("peer-"));
  const nearest = (ofPort ?? named[0])?.yaml ?? nearestWord(key, KEYS);
  return nearest === undefined ? undefined : flagTable.find(({ yaml }) => yaml === nearest);
}

/**
 * Why a member with the settings of a configuration file must not start.
 * @param unknownKeys the file's unknown keys that have a value other than false
 * @param beside the options of the command line and the environment
 */
export function ignoredProtections(
  settings: Settings,
  unknownKeys: readonly string[],
  beside: ReadonlyMap<string, FlagValue>,
): string[] {
  const misplaced = unknownKeys.flatMap((key) => {
    const row = optionMeantBy(key);
    if (row === undefined || !isMissing(row, settings)) return [];
    return `the unknown key ${key} would leave its protection off: write it as ${row.yaml}, or remove it`;
  });
  const ignored = flagTable.flatMap((row) => {
    const value = beside.get(row.name);
    if (value === undefined || !isOn(row, value) || !isMissing(row, settings)) return [];
    return `--${row.name} and ${row.env} are ignored beside --config-file, which would leave this protection off: move it to the file as ${row.yaml}, or remove it`;
  });
  return [...misplaced, ...ignored];
}
