// SPDX-License-Identifier: Apache-2.0

/** Makes `oclif.manifest.json` from the commands, and `docs/reference/commands.md` from that manifest. */
import {
  commandHelp,
  createManifest,
  type Manifest,
  type ManifestCommand,
  type ManifestFlag,
} from "../src/cli/help/manifest.ts";
import { ownProgram } from "../src/cli/own-program.ts";
import { backup, backupProgram } from "../src/commands/backup/command.ts";
import { ctlProgram } from "../src/commands/ctl/index.ts";
import { devHelp } from "../src/commands/dev/run.ts";
import { initHelp } from "../src/commands/init/help.ts";
import { observe, observeProgram } from "../src/commands/observe/command.ts";
import { restore, restoreProgram } from "../src/commands/restore/command.ts";
import { gateway } from "../src/commands/server/gateway.ts";
import { grpcProxy } from "../src/commands/server/grpc-proxy.ts";
import { serverHelp } from "../src/commands/server/help.ts";
import { utilProgram } from "../src/commands/util/index.ts";

/** The generated files by their paths in the repository. */
export function commandFiles(version: string): Record<string, string> {
  const proxies = {
    summary: "",
    groups: [],
    globalFlags: {},
    commands: [...gateway, ...grpcProxy],
  };
  const topics = {
    ctl: ownProgram(ctlProgram, "etcdx ctl"),
    util: ownProgram(utilProgram, "etcdx util"),
    server: { ...proxies, name: "etcdx server" },
  };
  const others = [
    serverHelp,
    devHelp,
    ...initHelp,
    commandHelp(observeProgram, observe, "observe"),
    commandHelp(backupProgram, backup, "backup"),
    commandHelp(restoreProgram, restore, "restore"),
  ];
  const manifest = createManifest(topics, others, version);
  return {
    "oclif.manifest.json": `${JSON.stringify(manifest, undefined, 2)}\n`,
    "docs/reference/commands.md": reference(manifest),
  };
}

const HEAD = `# Command reference

<!-- Generated from oclif.manifest.json by \`npm run build\`. -->

\`etcdx COMMAND --help\` has the same content. Under the names \`etcd\`, \`etcdctl\` and \`etcdutl\`, the
binary has only the commands and flags of those programs. Defaults follow \`=\`, and types are in angle brackets.
\`changes\`, \`undo\`, \`top\` and \`doctor\` also work after \`ctl\`.
`;

/** Commands that have a second name, under which the reference describes them. */
const ALIASES = ["ctl:changes", "ctl:undo", "ctl:top", "ctl:doctor"];
/** A flag that this many commands have in the same form is described once. */
const SHARED_BY_MIN = 3;

function reference({ commands }: Manifest): string {
  const all = Object.values(commands).sort((one, other) => (one.id < other.id ? -1 : 1));
  const isLeaf = (id: string): boolean => !all.some((other) => other.id.startsWith(`${id}:`));
  const leaves = all.filter(
    ({ id }) => id === "server" || id === "init" || (isLeaf(id) && !ALIASES.includes(id)),
  );
  const firsts = Map.groupBy(leaves, ({ id }) =>
    id.split(":", /^(?:ctl|util):/.test(id) ? 2 : 1).join(" "),
  );
  const links = [...firsts].map(
    ([name, [first]]) => `[${name}](#${first?.id.replaceAll(":", "-")})`,
  );
  const uses = Map.groupBy(leaves.flatMap(ownFlags), flagItem);
  const shared = [...uses].flatMap(([item, flags]) =>
    flags.length >= SHARED_BY_MIN ? [item] : [],
  );
  const sections = leaves.map((command) => section(command, shared));
  return [
    HEAD,
    `${links.join(", ")}\n`,
    ...sections,
    "## Shared flags\n",
    shared.sort().join(""),
  ].join("\n");
}

/** Global flags are listed only for the commands that describe them, and the server's have their own page. */
function ownFlags({ id, flags }: ManifestCommand): ManifestFlag[] {
  const hasGlobal = id === "ctl:options" || id === "util:help";
  return Object.values(flags).filter(({ helpGroup }) => helpGroup === undefined || hasGlobal);
}

function section(command: ManifestCommand, shared: readonly string[]): string {
  const { id, summary, description = "", usage, args, examples } = command;
  const name = id.replaceAll(":", " ");
  const synopses = usage
    .map((line) => line.replace(/ \[(?:options|flags)\]/g, ""))
    .filter((line) => line !== name);
  const text = description.replace(/\s*Run "etcdx ctl options".*/, "");
  const isPreformatted = /^\s+\S/m.test(text.replaceAll("\n\n", "\n"));
  const flags = ownFlags(command);
  const sharedNames = flags
    .filter((flag) => shared.includes(flagItem(flag)))
    .map((flag) => `\`--${flag.name}\``);
  const items = [
    ...Object.values(args)
      .filter((arg) => arg.description !== arg.name)
      .map((arg) => `- \`${arg.name}\`: ${escaped(arg.description)}\n`),
    ...flags.map(flagItem).filter((item) => !shared.includes(item)),
    sharedNames.length === 0 ? "" : `- [Shared](#shared-flags): ${sharedNames.join(", ")}\n`,
  ];
  return [
    `## ${name}\n`,
    synopses.map((line) => `\`${line}\`\n`).join("\n"),
    `${escaped(summary)}.\n`,
    isPreformatted ? block("text", [text]) : text && `${escaped(text)}\n`,
    id === "server" ? "Its flags are in [the flag reference](flags.md).\n" : "",
    items.join(""),
    block(
      "sh example",
      examples.filter((line) => line !== `etcdx ${name}`),
    ),
  ]
    .filter((part) => part !== "")
    .join("\n");
}

function flagItem({
  name,
  char,
  helpValue,
  summary,
  default: value = helpValue,
}: ManifestFlag): string {
  const label = `${char ? `-${char}, ` : ""}--${name}${value ? `=${value}` : ""}`;
  return `- \`${label}\`: ${escaped(summary)}\n`;
}

function block(kind: string, lines: readonly string[]): string {
  return lines.length === 0 ? "" : `\`\`\`${kind}\n${lines.join("\n")}\n\`\`\`\n`;
}

function escaped(text: string): string {
  return text.replaceAll("<", "&lt;").replaceAll("*", "\\*");
}
