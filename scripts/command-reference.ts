// SPDX-License-Identifier: Apache-2.0

/** Makes `oclif.manifest.json` from the commands, and `docs/commands.md` from that manifest. */
import {
  createManifest,
  type Manifest,
  type ManifestCommand,
  type ManifestFlag,
} from "../src/cli/help/manifest.ts";
import { ownProgram } from "../src/cli/own-program.ts";
import { ctlProgram } from "../src/commands/ctl/index.ts";
import { devHelp } from "../src/commands/dev/help.ts";
import { initHelp } from "../src/commands/init/help.ts";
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
  const manifest = createManifest(topics, [serverHelp, devHelp, ...initHelp], version);
  return {
    "oclif.manifest.json": `${JSON.stringify(manifest, undefined, 2)}\n`,
    "docs/commands.md": reference(manifest),
  };
}

const HEAD = `# Command reference

<!-- Generated from oclif.manifest.json by \`npm run build\`. -->

\`etcdx COMMAND --help\` prints the same text. Under the names \`etcd\`, \`etcdctl\` and \`etcdutl\`, the
binary has only the commands and flags of those programs.
`;

function reference({ commands }: Manifest): string {
  const all = Object.values(commands).sort((one, other) => (one.id < other.id ? -1 : 1));
  const leaves = all.filter(
    ({ id }) =>
      id === "server" || id === "init" || !all.some((other) => other.id.startsWith(`${id}:`)),
  );
  const index = leaves.map(({ id, summary }) => [
    `[\`${id.replaceAll(":", " ")}\`](#etcdx-${id.replaceAll(":", "-")})`,
    escaped(summary),
  ]);
  return [HEAD, table(["Command", "Summary"], index), ...leaves.map(section)].join("\n");
}

function section({ id, summary, description, usage, args, flags, examples }: ManifestCommand) {
  const argumentRows = Object.values(args).map((arg) => [
    `\`${arg.name}\`${arg.required === true ? "" : " (optional)"}`,
    escaped(arg.description),
  ]);
  // Shared flags are listed once.
  const own = Object.values(flags).filter(
    ({ helpGroup }) => helpGroup === undefined || id === "ctl:options" || id === "util:help",
  );
  const text = description?.replace(/\s*Run "etcdx ctl options".*/, "") ?? "";
  return [
    `## etcdx ${id.replaceAll(":", " ")}\n`,
    `${escaped(summary)}.\n`,
    block(
      "text",
      usage.map((line) => `etcdx ${line}`),
    ),
    /^\s+\S/m.test(text.replaceAll("\n\n", "\n"))
      ? block("text", [text])
      : text && `${escaped(text)}\n`,
    id === "server" ? "Its flags are in [the flag reference](flags.md).\n" : "",
    table(["Argument", "Description"], argumentRows),
    table(["Flag", "Default", "Description"], own.map(flagRow)),
    block("sh example", examples),
  ]
    .filter((part) => part !== "")
    .join("\n");
}

function flagRow({ name, char, helpValue, summary, default: value }: ManifestFlag): string[] {
  const label = `${char ? `-${char}, ` : ""}--${name}${helpValue ? `=${helpValue}` : ""}`;
  return [`\`${label}\``, value === undefined ? "" : `\`${value}\``, escaped(summary)];
}

function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  if (rows.length === 0) return "";
  const line = (cells: readonly string[]): string =>
    `| ${cells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |\n`;
  return [line(head), `|${"---|".repeat(head.length)}\n`, ...rows.map(line)].join("");
}

function block(kind: string, lines: readonly string[]): string {
  return lines.length === 0 ? "" : `\`\`\`${kind}\n${lines.join("\n")}\n\`\`\`\n`;
}

function escaped(text: string): string {
  return text.replaceAll("<", "&lt;").replaceAll("*", "\\*");
}
