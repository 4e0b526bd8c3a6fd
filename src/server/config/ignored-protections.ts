// SPDX-License-Identifier: Apache-2.0
//
// etcd ignores unknown keys, and everything beside `--config-file`. For most options that is harmless, and
// gets a warning. But a top-level `client-cert-auth: true` would admit every client, so a protection that
// was asked for and is not in force prevents the start.

import { isSecure } from "../../base/cluster-urls/index.ts";
import type { Environment } from "../../base/flag-input.ts";
import { editDistance, nearestWord } from "../../base/nearest-word.ts";
import type { ConfigFile } from "./config-file.ts";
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
  const last = (key.split(".").at(-1) ?? "").replace(/^etcd_/, "").replaceAll("_", "-");
  const named = flagTable.filter(
    ({ name }) => name === last || (last.includes("-") && name.endsWith(`-${last}`)),
  );
  // Both ports have most of these options.
  const ofPort = named.find(({ name }) => name.startsWith("peer-") === /peer[-_]/.test(key));
  const nearest = (ofPort ?? named[0])?.yaml ?? nearestWord(key, KEYS);
  return nearest === undefined ? undefined : flagTable.find(({ yaml }) => yaml === nearest);
}

/**
 * Why a member with the settings of a configuration file must not start.
 * @param beside the options of the command line and the environment
 */
export function ignoredProtections(
  settings: Settings,
  { unknownInUse, replacedInUse }: Pick<ConfigFile, "unknownInUse" | "replacedInUse">,
  beside: ReadonlyMap<string, FlagValue>,
): string[] {
  const misplaced = unknownInUse.flatMap((key) => {
    const row = optionMeantBy(key);
    if (row === undefined || !isMissing(row, settings)) return [];
    return `the unknown key ${key} would leave its protection off: write it as ${row.yaml}, or remove it`;
  });
  const ignored = flagTable.flatMap((row) => {
    const value = beside.get(row.name);
    if (value === undefined || !isOn(row, value) || !isMissing(row, settings)) return [];
    return `--${row.name} and ${row.env} are ignored beside --config-file, which would leave this protection off: move it to the file as ${row.yaml}, or remove it`;
  });
  const replaced = flagTable
    .filter((row) => replacedInUse.includes(row.yaml ?? "") && isMissing(row, settings))
    .map(
      ({ yaml }) =>
        `${yaml} is in a section that a later one of the same name replaces, which would leave this protection off: merge the sections`,
    );
  return [...misplaced, ...replaced, ...ignored];
}

/** The listeners that use each set of TLS options, by the prefix of their flags. */
const LISTENERS = {
  "": ["listen-client-urls", "listen-client-http-urls", "listen-metrics-urls"],
  "peer-": ["listen-peer-urls"],
} as const;
const LOOPBACK = /^(?:localhost|127\.[\d.]+|::1)$/;

function urlsOf(settings: Settings, prefix: keyof typeof LISTENERS) {
  return LISTENERS[prefix].flatMap((name) => settings.urls(name));
}

/**
 * Why a port would admit callers although its options ask for certificates.
 * @param blank the options whose key has no value, or whose variable is empty
 * @param isFile whether the options come from a file, beside which flags have no effect
 */
export function uncheckedCertificates(
  settings: Settings,
  blank: readonly string[],
  isFile: boolean,
): string[] {
  const spelt = (name: string): string =>
    isFile ? (flagTable.find((row) => row.name === name)?.yaml ?? name) : `--${name}`;
  return (["", "peer-"] as const).flatMap((prefix) => {
    const [auth, ca] = [`${prefix}client-cert-auth`, `${prefix}trusted-ca-file`];
    const urls = urlsOf(settings, prefix);
    if (!urls.some(isSecure)) {
      // A single member often has the options of a cluster, and the default URLs.
      const isOpen = urls.some(
        ({ socketPath, hostname }) => socketPath === undefined && !LOOPBACK.test(hostname),
      );
      if (!settings.bool(auth) || !isOpen) return [];
      return `${spelt(auth)} has no effect without TLS, so every caller would be admitted: use https in ${spelt(LISTENERS[prefix][0])}, or remove the option`;
    }
    if (settings.text(ca) !== "") return [];
    const isCaBlank = blank.includes(ca) || settings.isSet(ca);
    if (settings.bool(auth)) {
      const names = ["cn", "hostname"].flatMap((kind) =>
        settings.list(`${prefix || "client-"}cert-allowed-${kind}`),
      );
      if (!isCaBlank || names.join("") !== "") return [];
      return `${spelt(ca)} is blank, so ${spelt(auth)} would admit a certificate of any public CA: name your CA's file, or remove the blank option to trust the system's CAs`;
    }
    // etcd's sample file and Bitnami's image have a blank CA, but turn the check off explicitly.
    if (settings.isSet(auth) || settings.bool(`${prefix}auto-tls`)) return [];
    // A blank boolean alone is no sign of a mistake: NixOS' module writes `false` that way.
    if (!isCaBlank) return [];
    return `${spelt(ca)} is blank, so callers would need no certificate: name your CA's file in ${spelt(ca)}, or set ${spelt(auth)} to false`;
  });
}

/** Stricter than a hint: scripts have variables such as `ETCD_CLIENT_CA_FILE` and `ETCD_BACKUP_S3`. */
function isSlipFor(name: string, { env }: FlagRow): boolean {
  const letters = (text: string): string => [...text.replaceAll("_", "")].sort().join("");
  // One letter makes another word of a short one, as in `ETCD_BACKUP_TZ`.
  const isTypo = !/_.{1,3}$/.test(env) && editDistance(name, env) <= 1;
  return `${name}_FILE` === env || letters(name) === letters(env) || isTypo;
}

/** Whether there is something that this option would protect. */
function wouldApply({ name }: FlagRow, settings: Settings): boolean {
  if (/^(?:backup-|archive)/.test(name)) return settings.text("backup-dir") !== "";
  if (!/cert|-ca-|-crl-/.test(name)) return true;
  return urlsOf(settings, name.startsWith("peer-") ? "peer-" : "").some(isSecure);
}

/** Why a member must not start with these variables, of which no flag has the name. */
export function misspeltProtections(settings: Settings, environment: Environment): string[] {
  return Object.entries(environment).flatMap(([name, text = ""]) => {
    if (!name.startsWith("ETCD_") || /^(?:false|no|0|)$/i.test(text)) return [];
    if (flagTable.some(({ env }) => env === name)) return [];
    const [row, other] = flagTable.filter((each) => isSlipFor(name, each));
    if (row === undefined || other !== undefined) return [];
    if (!isMissing(row, settings) || !wouldApply(row, settings)) return [];
    return `the unknown variable ${name} would leave its protection off: write it as ${row.env}, or remove it`;
  });
}
