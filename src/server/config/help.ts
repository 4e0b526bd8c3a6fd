// SPDX-License-Identifier: Apache-2.0

import type { FlagGroup, FlagSupport } from "./flag-row.ts";
import { flagTable } from "./flag-table.ts";

/**
 * What goes to standard error on a wrong command line and in front of the help.
 * Under the name `etcdx`, oclif renders the help instead.
 */
export function formatUsage(): string {
  return usageText.replaceAll("<server>", "etcd");
}

const usageText = `Usage:

  <server> [flags]
    Run an etcd member.

  <server> --version
    Print the version and exit.

  <server> -h | --help
    Print this help and exit.

  <server> --config-file
    Read the configuration from a YAML or JSON file; other flags and environment variables are ignored.

  <server> --check-config
    Print the effective configuration, where it comes from and all its problems, and exit without starting.

  <server> gateway
    Run a TCP proxy for a cluster.

  <server> grpc-proxy
    Run a caching gRPC proxy for a cluster.

`;

const sections: readonly (readonly [title: string, groups: readonly FlagGroup[]])[] = [
  ["Member", ["member"]],
  ["Clustering", ["clustering"]],
  ["Security", ["security"]],
  ["Auth", ["auth"]],
  ["Profiling and Monitoring", ["metrics/profiling", "metrics"]],
  ["Logging", ["logging"]],
  ["Distributed tracing", ["tracing"]],
  ["Features", ["features"]],
  ["Unsafe feature", ["unsafe"]],
];

/** The flags that help lists under this name, section by section. */
export function helpSections(programName: string) {
  return sections.map(([title, groups]) => {
    const rows = flagTable.filter(
      ({ group, isOwn }) => groups.includes(group) && !(isOwn && programName === "etcd"),
    );
    const flags = rows.map(({ name, type, help, support, defaultText }) => ({
      name,
      type,
      help: `${help}${notes[support]}`,
      defaultText: name === "data-dir" ? `\${name}.etcd` : defaultText,
    }));
    return { title, flags };
  });
}

/** The list of flags in etcd's format. */
export function formatHelp(): string {
  const parts = helpSections("etcd").map(({ title, flags }) => {
    const rows = flags.map(
      ({ name, defaultText, help }) => `  --${name} '${defaultText}'\n    ${help}\n`,
    );
    return `\n${title}:\n${rows.join("")}`;
  });
  const caution =
    "The unsafe flags can break the guarantees of the consensus protocol, and cause data " +
    "loss.";
  return `${parts.join("")}\n${caution}\n\n`;
}

const notes: Readonly<Record<FlagSupport, string>> = {
  full: "",
  "no-meaning": " (Has no effect in etcdx.)",
};
