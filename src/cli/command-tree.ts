// SPDX-License-Identifier: Apache-2.0

import { editDistance } from "../base/nearest-word.ts";
import type { Command, Program } from "./command.ts";
import { boolFlag, type Flag, type Flags } from "./flags/flag.ts";

/** The result of parsing a command line: the command, or none for the program itself. */
export interface Target {
  readonly command: Command | undefined;
  /** The command line without the words that named the command. */
  readonly rest: readonly string[];
}

/** Direct sub-commands of the command with these words, in the order of registration. */
export function subcommands(program: Program, words: readonly string[]): Command[] {
  return program.commands.filter(
    (command) =>
      !(program.isExact === true && command.isOwn === true) &&
      command.words.length === words.length + 1 &&
      words.every((word, index) => command.words[index] === word),
  );
}

/** Flags that a command accepts: its own, its parents', the global ones, and help. */
export function allFlags(program: Program, command: Command | undefined): Flags {
  const name = command?.words.at(-1) ?? program.name;
  return {
    ...program.globalFlags,
    ...inheritedFlags(program, command),
    ...commandFlags(program, command),
    help: helpFlag(name),
  };
}

/** A command's own flags; those that etcd lacks only under our own name. */
export function commandFlags(program: Program, command: Command | undefined): Flags {
  const own = program.isExact === true ? {} : command?.ownFlags;
  return { ...command?.persistentFlags, ...command?.flags, ...own };
}

/** Whether a command `options` lists the global flags, so that the others do not. */
export function hidesGlobalFlags(program: Program): boolean {
  const isOptions = ({ words }: Command): boolean => words.join(" ") === "options";
  return program.optionsProgram !== undefined || program.commands.some(isOptions);
}

/** The global flags that help and completion show for every command. */
export function shownGlobalFlags(program: Program): Flags {
  if (!hidesGlobalFlags(program)) return program.globalFlags;
  if (program.isExact === true) return {};
  const usual = Object.entries(program.globalFlags).filter(([name]) => USUAL.has(name));
  return Object.fromEntries(usual);
}

/** The most common global flags. Only the command `options` lists the others. */
const USUAL: ReadonlySet<string> = new Set([
  "endpoints",
  "user",
  "cacert",
  "cert",
  "key",
  "client-config",
  "context",
  "write-out",
]);

export function helpFlag(name: string): Flag {
  return boolFlag(`help for ${name}`, { char: "h" });
}

/** The flags that a command inherits from its parents. */
export function inheritedFlags(program: Program, command: Command | undefined): Flags {
  let flags: Flags = {};
  for (const parent of program.commands) {
    if (parent === command || parent.persistentFlags === undefined) continue;
    if (parent.words.every((word, index) => command?.words[index] === word)) {
      flags = { ...flags, ...parent.persistentFlags };
    }
  }
  return flags;
}

/**
 * Finds the command like cobra: by the first word that is neither a flag nor a flag's value, and so
 * on for sub-commands. An unambiguous prefix of a name is enough.
 */
export function findCommand(program: Program, words: readonly string[]): Target {
  let command: Command | undefined;
  let rest = words;
  for (;;) {
    const flags = allFlags(program, command);
    const index = firstWord(rest, flags);
    const word = index === undefined ? undefined : rest[index];
    if (word === undefined) return { command, rest };
    const next = matchName(subcommands(program, command?.words ?? []), word);
    if (next === undefined) return { command, rest };
    command = next;
    rest = rest.filter((_, position) => position !== index);
  }
}

function matchName(commands: readonly Command[], word: string): Command | undefined {
  const exact = commands.find((command) => command.words.at(-1) === word);
  if (exact !== undefined) return exact;
  const begins = commands.filter((command) => command.words.at(-1)?.startsWith(word) === true);
  // An added command must not take an abbreviation away, as `grep` would take `g` from `get`.
  const meant = begins.length === 1 ? begins : begins.filter(({ isOwn }) => isOwn !== true);
  return meant.length === 1 ? meant[0] : undefined;
}

/** Index of the first word that is neither a flag, nor a flag's value, nor empty. */
export function firstWord(words: readonly string[], flags: Flags): number | undefined {
  for (let index = 0; index < words.length; index++) {
    const word = words[index] ?? "";
    if (word === "--") return undefined;
    if (!word.startsWith("-")) {
      if (word !== "") return index;
    } else if (takesNextWord(word, flags)) index++;
  }
  return undefined;
}

function takesNextWord(word: string, flags: Flags): boolean {
  if (word.includes("=")) return false;
  if (word.startsWith("--")) return flags[word.slice(2)]?.kind !== "bool";
  if (word.length !== 2) return false;
  const flag = Object.values(flags).find((candidate) => candidate.char === word.slice(1));
  return flag?.kind !== "bool";
}

const SUGGESTION_DISTANCE_MAX = 2;

/** Suggestions for an unknown command. */
export function suggestions(program: Program, group: readonly string[], word: string): string[] {
  const names = subcommands(program, group).map((command) => command.words.at(-1) ?? "");
  return closeNames(names, word);
}

/** The known names that are similar to a word. */
export function closeNames(names: readonly string[], word: string): string[] {
  const typed = word.toLowerCase();
  return names.filter(
    (name) =>
      editDistance(typed, name.toLowerCase()) <= SUGGESTION_DISTANCE_MAX ||
      name.toLowerCase().startsWith(typed),
  );
}
