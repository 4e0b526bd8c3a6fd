// SPDX-License-Identifier: Apache-2.0

// oclif renders all help under the name `etcdx`, from `oclif.manifest.json` and the settings in
// `package.json`. Commands do not come here to run: loading oclif takes longer than most of them.

import { existsSync, realpathSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { type Command, Config, Errors, Help, run } from "@oclif/core";
import { ETCDX_COMMIT } from "../../api/versions.ts";
import { errorText } from "../../base/error-text.ts";

/** The width of help that does not go to a terminal. */
const COLUMNS_DEFAULT = 100;

function loadConfig(): Promise<Config> {
  // Without SHELL, oclif looks the user up. That fails in a container whose user ID has no account.
  process.env["SHELL"] ??= "sh";
  return Config.load(packageRoot());
}

/** Passes a command line to oclif: for `--version`, and its spelling `ctl:get`. */
export async function runOclif(words: readonly string[]): Promise<number> {
  try {
    const config = await loadConfig();
    if (words[0] === "--version")
      process.stdout.write(`${config.userAgent} commit/${ETCDX_COMMIT}\n`);
    else await run([...words], config);
    return 0;
  } catch (error) {
    if (error instanceof Errors.ExitError) return error.oclif.exit ?? 1;
    process.stderr.write(`Error: ${errorText(error)}\n`);
    return 1;
  }
}

/** The help of a topic or command, such as `["ctl", "get"]`; without words, that of `etcdx`. */
export async function oclifHelp(words: readonly string[]): Promise<string> {
  const { isTTY, columns } = process.stdout;
  const maxWidth = isTTY && columns > 0 ? Math.max(columns, 40) : COLUMNS_DEFAULT;
  const help = new GroupedHelp(await loadConfig(), { maxWidth, stripAnsi: !isTTY });
  return help.text(words.join(":"));
}

/** The flags in the help of the command that a command line begins with. */
export async function describedFlags(
  words: readonly string[],
): Promise<{ readonly name: string; readonly summary?: string }[]> {
  const config = await loadConfig();
  const ids = words.map((_, at) => words.slice(0, at + 1).join(":"));
  const command = ids.map((id) => config.findCommand(id)).findLast((found) => found !== undefined);
  return Object.values(command?.flags ?? {});
}

/** Returns the text instead of printing it, and lists commands by their `group`. */
class GroupedHelp extends Help {
  #text = "";

  async text(id: string): Promise<string> {
    const command = this.config.findCommand(id);
    const topic = this.config.findTopic(id);
    if (command !== undefined) this.log(`${command.summary}\n\n${this.#commandText(command)}\n`);
    else if (topic !== undefined) this.log(this.formatTopic(topic));
    else await this.showRootHelp();
    if (id !== "") this.#listCommands(id);
    return `${this.#text.trimEnd()}\n\nMANUAL\n  ${manualPath("README.md")}\n`;
  }

  protected override log(...lines: string[]): void {
    this.#text += `${lines.join(" ")}\n`;
  }

  #commandText(described: Command.Loadable): string {
    // With the summary, the description would repeat it.
    const command = { ...described, summary: "" };
    if (command.id !== "server") return this.formatCommand(command);
    // oclif prints the examples last, and sorts the groups by their first flag. The server has over
    // 200 lines of flags, so its examples come first, and its groups keep the manifest's order.
    const groups = Map.groupBy(Object.entries(command.flags), ([, { helpGroup }]) => helpGroup);
    const lists = [...groups.values()].map((flags) => {
      const group = { ...command, description: "", examples: [], flags: Object.fromEntries(flags) };
      return this.formatCommand(group).replace(/^.*?\n\n(?=\S)/s, "");
    });
    return [this.formatCommand({ ...command, flags: {} }), ...lists].join("\n\n");
  }

  #listCommands(parent: string): void {
    const groups = new Map<string, Command.Loadable[]>();
    const rank = (command: Command.Loadable): number => Number(command["groupRank"] ?? 0);
    for (const command of this.sortedCommands.sort((one, other) => rank(one) - rank(other))) {
      if (command.id.replace(/:[^:]*$/, "") !== parent || command.id === parent) continue;
      const group = String(command["group"] ?? "commands").toUpperCase();
      groups.set(group, [...(groups.get(group) ?? []), { ...command }]);
    }
    for (const [group, commands] of groups) {
      this.log(`${this.formatCommands(commands).replace("COMMANDS", group)}\n`);
    }
  }
}

/** The directory with package.json, relative to the sources or to the bundle. */
function packageRoot(): string {
  let directory = dirname(fileURLToPath(import.meta.url));
  while (!existsSync(join(directory, "package.json"))) directory = dirname(directory);
  return directory;
}

/** The file of a page of the manual in this installation. In the release tarball, `docs` is a link. */
function manualPath(page: string): string {
  const path = join(packageRoot(), "docs", page);
  return existsSync(path) ? realpathSync(path) : path;
}
