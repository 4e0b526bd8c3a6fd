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
  examples: ["etcdx server --data-dir /var/lib/etcd", "etcdx server --config-file /etc/etcdx.yml"],
  args: {},
  flags: Object.fromEntries(
    helpSections("etcdx").flatMap(({ title, flags }) =>
      flags.map(({ name, type, help, defaultText }) => [
        name,
        { ...manifestFlag(name, VALUE_WORDS[type] ?? type, help, defaultText), helpGroup: title },
      ]),
    ),
  ),
};
