// SPDX-License-Identifier: Apache-2.0

import { readFileSync } from "node:fs";
import { isIP } from "node:net";
import { join } from "node:path";
import type { Call } from "../../cli/command.ts";
import { badArguments } from "../../cli/failures/exit-code.ts";
import type { Member } from "../../core/membership/index.ts";
import {
  checkConfig,
  isConfigQuestion,
  isHelpRequest,
  isLoopback,
  isSecure,
  type MemberUrl,
  type ServerConfig,
} from "../../server/config/index.ts";
import { serverFlags } from "./server-flags.ts";
import type { Setup } from "./setup-file.ts";

type Options = Readonly<Record<string, string>>;

export const AUTO_TLS =
  "if the voters use --peer-auto-tls, end this command with -- --peer-auto-tls instead";
/** With any of these, the operator decides which certificates the client port accepts. */
const RESTRICTIONS = ["trusted-ca-file", "client-cert-allowed-hostname", "client-crl-file"];

export interface ServerLine {
  readonly argv: readonly string[];
  readonly config: ServerConfig;
}

/** The command line of the server: the user's flags and variables, then the cluster's settings, then defaults. */
export function serverLine(
  call: Call,
  url: MemberUrl,
  { settings = [], clientPolicy }: Partial<Setup> = {},
  members: readonly Pick<Member, "id" | "peerUrls">[] = [],
): ServerLine {
  const check = (argv: readonly string[]) =>
    checkConfig(argv, call.environment, readFileSync, { programName: "etcdx" });
  const words = givenWords(call);
  const rows = check(words).rows.filter(({ source }) => source !== "default");
  const given: Options = Object.fromEntries(rows.map(({ name, value }) => [name, value]));
  const others = members
    .filter(({ peerUrls }) => !peerUrls.includes(url.text))
    .flatMap(({ id, peerUrls }) => peerUrls.map((each) => `${id.toString(16)}=${each}`));
  const dataDir = call.values.text("data-dir");
  const name = given["name"] ?? "observer";
  if (/^$|[,=]/.test(name))
    throw badArguments('--name is empty, or has "," or "=": choose another');
  const fixed = {
    observer: "true",
    "data-dir": dataDir,
    "initial-advertise-peer-urls": url.text,
    "initial-cluster": [`${name}=${url.text}`, ...others].join(),
    "initial-cluster-state": "existing",
  };
  const clash = rows.find((row) => row.name in fixed || row.name.startsWith("discovery"));
  if (clash !== undefined)
    throw badArguments(
      `observe decides --${clash.name} itself: remove the ${clash.source === "flag" ? "flag" : `variable ${clash.source}`}`,
    );
  const ports = portOptions(url, given);
  const hosts = clientPolicy?.allowedHosts;
  const appliesHosts =
    hosts !== undefined && "trusted-ca-file" in ports && !given["trusted-ca-file"];
  const options = {
    ...fixed,
    name,
    archive: "true",
    "backup-dir": join(dataDir, "backups"),
    ...ports,
    ...(appliesHosts && { "client-cert-allowed-hostname": hosts }),
    ...Object.fromEntries(settings.map(({ name, value }) => [name, value])),
  };
  const added = Object.entries(options).filter(([option]) => !(option in given));
  const argv = [...added.map(([option, value]) => `--${option}=${value}`), ...words];
  const { config, problems } = check(argv);
  const lacksCertificate = isSecure(url) && !given["peer-cert-file"] && !given["peer-auto-tls"];
  const hint = lacksCertificate ? `\nSet --peer-cert-file and --peer-key-file; ${AUTO_TLS}` : "";
  if (config === undefined) throw badArguments(problems.join("\n") + hint);
  // The server would take the options that were added here for the operator's choice.
  const isChosen =
    "listen-client-urls" in given ||
    (config.listenClientUrls.every(isSecure) && RESTRICTIONS.some((option) => given[option]));
  const areVotersOpen = clientPolicy !== undefined && hosts === undefined;
  // Host names are not the whole policy: a variable can add a revocation list, and they can change.
  const hasClientPolicy = isChosen || areVotersOpen;
  const distrustsCertificateNames = areVotersOpen && !isChosen;
  return { argv, config: { ...config, hasClientPolicy, distrustsCertificateNames } };
}

function givenWords({ values, positional, countAtDash, environment }: Call): string[] {
  if ((countAtDash ?? positional.length) > 0)
    throw badArguments(`observe takes no argument ${positional[0]}: flags of the server follow --`);
  const startsNoObserver =
    isHelpRequest(positional) ||
    isConfigQuestion(positional, environment) ||
    environment["ETCD_CONFIG_FILE"] ||
    positional.some((word) => /^--?(config-file|version)(=|$)/.test(word));
  if (startsNoObserver) {
    throw badArguments(
      "observe does not take the server's --config-file, --check-config, --version or --help, nor their variables: use flags, and --dry-run",
    );
  }
  const names = Object.keys(serverFlags).filter((name) => values.changed(name));
  return [...names.map((name) => `--${name}=${values.text(name)}`), ...positional];
}

/** The client port is open to other machines only for those whom the peer port accepts. */
function portOptions(url: MemberUrl, given: Options): Options {
  const isAddress = isIP(url.hostname) !== 0 || isLoopback(url);
  const host = isAddress ? url.host.replace(/:\d+$/, "") : "0.0.0.0";
  const files = ["cert-file", "key-file", "trusted-ca-file"];
  const isMutual = isSecure(url) && files.every((name) => given[`peer-${name}`]);
  const isRestricted = Object.keys(given).some((name) => /^peer-(cert-allowed|crl)/.test(name));
  const clients = isMutual ? `https://${isRestricted ? "127.0.0.1" : host}` : "http://127.0.0.1";
  const tls = Object.fromEntries(files.map((name) => [name, given[`peer-${name}`]]));
  return {
    "listen-peer-urls": `${url.scheme}://${host}:${url.port}`,
    "listen-client-urls": `${clients}:${url.port - 1}`,
    ...(isMutual && { ...tls, "client-cert-auth": "true" }),
  };
}
