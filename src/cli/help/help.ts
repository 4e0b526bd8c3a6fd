// SPDX-License-Identifier: Apache-2.0

import type { Command, Program } from "../command.ts";
import {
  commandFlags,
  helpFlag,
  hidesGlobalFlags,
  inheritedFlags,
  shownGlobalFlags,
  subcommands,
} from "../command-tree.ts";
import { defaultNote, type Flags, valueWord } from "../flags/flag.ts";

// Names shorter than this are padded to it, as cobra does.
const NAME_COLUMN_MIN = 11;

/** Whether the program runs as a topic of `etcdx`, whose help oclif renders. */
export function hasOclifHelp({ name }: Program): boolean {
  return name === "etcdx" || name.startsWith("etcdx ");
}

/**
 * The help of a command, or of the program.
 * @param etcdText renders it under etcd's names
 */
export async function helpOf(
  program: Program,
  command: Command | undefined,
  etcdText = helpText,
): Promise<string> {
  if (!hasOclifHelp(program)) return etcdText(program, command);
  const { oclifHelp } = await import("./oclif.ts");
  return oclifHelp(commandPath(program, command).split(" ").slice(1));
}

/** Help in the format of etcd's programs: the description, then the usage. */
export function helpText(program: Program, command: Command | undefined): string {
  const description = describe(program, command);
  const footer = hidesGlobalFlags(program)
    ? `Run "${program.name} options" for the global flags.\n`
    : "";
  return `${description.trimEnd()}\n\n${usageText(program, command)}${footer}`;
}

/**
 * The longer description of a command, with the program's name for `{program}` and its file for
 * `{file}`.
 */
export function describe(program: Program, command: Command | undefined): string {
  return filled(command?.description ?? command?.summary ?? program.summary, program);
}

function filled(text: string, { name }: Program): string {
  return text.replaceAll("{program}", name).replaceAll("{file}", name.replace(/ .*/, ""));
}

/** Usage lines, sub-commands and flags. */
export function usageText(program: Program, command: Command | undefined): string {
  const below = subcommands(program, command?.words ?? []);
  const sections = [`Usage:\n  ${usageLine(program, command)}\n`];
  const examples = exampleLines(program, command);
  if (examples.length > 0) {
    sections.push(`Examples:\n${examples.map((line) => `  ${line}\n`).join("")}`);
  }
  if (command === undefined) sections.push(...groupSections(program, below));
  else if (below.length > 0) sections.push(`Available Commands:\n${commandLines(below)}`);
  if (command !== undefined) sections.push(...flagSections(program, command));
  else if (!hidesGlobalFlags(program)) {
    sections.push(`Flags:\n${flagLines(program.globalFlags)}`);
  }
  if (below.length > 0) {
    const path = commandPath(program, command);
    sections.push(`Run "${path} [command] --help" to learn more about a command.\n`);
  }
  return sections.join("\n");
}

export function usageLine(program: Program, command: Command | undefined): string {
  if (subcommands(program, command?.words ?? []).length > 0) {
    return `${commandPath(program, command)} [command]`;
  }
  return `${fullSynopsis(program, command)}${command?.isBare === true ? "" : " [flags]"}`;
}

/** Complete command lines. */
export function exampleLines(program: Program, command: Command | undefined): string[] {
  const examples = examplesOf(program, command, subcommands(program, command?.words ?? []));
  return examples.map((example) => `${nameBefore(program, command)} ${filled(example, program)}`);
}

/** A command's examples, or the first one of each of its sub-commands. */
function examplesOf(
  program: Program,
  command: Command | undefined,
  below: readonly Command[],
): readonly string[] {
  if (command === undefined) return [];
  const { examples = [] } = command;
  // etcd's programs have examples for groups of commands only.
  if (program.isExact === true) return below.length === 0 ? [] : examples;
  return examples.length > 0 ? examples : below.flatMap((one) => one.examples?.[0] ?? []);
}

/** A topic is typed behind `etcdx` alone. */
function nameBefore({ name }: Program, command: Command | undefined): string {
  return command?.isTopic === true ? name.replace(/ ctl$/, "") : name;
}

function commandPath(program: Program, command: Command | undefined): string {
  return [nameBefore(program, command), ...(command?.words ?? [])].join(" ");
}

function fullSynopsis(program: Program, command: Command | undefined): string {
  if (command === undefined) return program.name;
  const before = command.words.slice(0, -1);
  return [nameBefore(program, command), ...before, command.synopsis].join(" ");
}

function groupSections(program: Program, commands: readonly Command[]): string[] {
  return program.groups.flatMap((group) => {
    const members = commands.filter((command) => command.group === group);
    return members.length === 0 ? [] : [`${group}\n${commandLines(members)}`];
  });
}

function commandLines(commands: readonly Command[]): string {
  const rows = commands.map((command) => [command.words.at(-1) ?? "", command.summary] as const);
  rows.sort(([left], [right]) => (left < right ? -1 : 1));
  const width = Math.max(NAME_COLUMN_MIN, ...rows.map(([name]) => name.length));
  return rows.map(([name, summary]) => `  ${name.padEnd(width)} ${summary}\n`).join("");
}

function flagSections(program: Program, command: Command): string[] {
  const name = command.words.at(-1) ?? "";
  const own = { ...commandFlags(program, command), help: helpFlag(name) };
  const global = shownGlobalFlags(program);
  const inherited = { ...global, ...inheritedFlags(program, command) };
  const sections = [`Flags:\n${flagLines(own)}`];
  if (Object.keys(inherited).length > 0) sections.push(`Global Flags:\n${flagLines(inherited)}`);
  return sections;
}

/** One aligned line per flag, sorted by name. */
export function flagLines(flags: Flags): string {
  const rows = Object.entries(flags).map(([name, flag]) => {
    const short = flag.char === undefined ? "    " : `-${flag.char}, `;
    const word = valueWord(flag);
    const left = `  ${short}--${name}${word === "" ? "" : ` ${word}`}`;
    return { name, left, right: `${flag.summary}${defaultNote(flag)}` };
  });
  rows.sort((one, other) => (one.name < other.name ? -1 : 1));
  const width = Math.max(...rows.map(({ left }) => left.length));
  return rows.map(({ left, right }) => `${left.padEnd(width)}   ${right}\n`).join("");
}
