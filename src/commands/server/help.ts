// SPDX-License-Identifier: Apache-2.0

import { type CommandHelp, manifestFlag } from "../../cli/help/manifest.ts";
import { helpSections } from "../../server/config/index.ts";

const VALUE_WORDS: Readonly<Record<string, string>> = {
  bool: "",
  int64: "int",
  uint32: "uint",
  uint64: "uint",
  "urls-or-any": "urls",
  "string-set": "strings",
  "one-of": "string",
  "many-of": "strings",
};

/** The flags that most members need. The help lists them first. */
const COMMON = [
  "name",
  "data-dir",
  "listen-client-urls",
  "advertise-client-urls",
  "listen-peer-urls",
  "initial-advertise-peer-urls",
  "initial-cluster",
  "initial-cluster-state",
  "backup-dir",
  "log-level",
];

const allFlags = helpSections("etcdx").flatMap(({ title, flags }) =>
  flags.map(({ name, type, help, defaultText }) => ({
    ...manifestFlag(name, VALUE_WORDS[type] ?? type, help, defaultText),
    helpGroup: title,
  })),
);
const commonFlags = allFlags
  .filter(({ name }) => COMMON.includes(name))
  .map((flag) => ({ ...flag, helpGroup: "common" }));

export const serverHelp: CommandHelp = {
  id: "server",
  summary: "Runs an etcd member",
  description:
    "Accepts the flags, environment variables and configuration file of etcd. The variable of " +
    "--data-dir is ETCD_DATA_DIR, and so on. With --config-file, other flags and variables are " +
    "ignored. --check-config prints the effective configuration and its problems without " +
    "starting the member.\n\n" +
    "The unsafe flags can break the guarantees of the consensus protocol, and cause data loss.",
  usage: [
    "server [flags]",
    "server --config-file=FILE",
    "server --check-config",
    "server --version",
  ],
  examples: [
    "etcdx server --data-dir /var/lib/etcd",
    "etcdx server --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://10.0.0.1:2379",
    "etcdx server --config-file /etc/etcdx.yml",
  ],
  args: {},
  flags: Object.fromEntries(
    [...commonFlags, ...allFlags.filter(({ name }) => !COMMON.includes(name))].map((flag) => [
      flag.name,
      flag,
    ]),
  ),
};
