// SPDX-License-Identifier: Apache-2.0

import type { Argument, Command, Program } from "../command.ts";
import {
  commandFlags,
  hidesGlobalFlags,
  inheritedFlags,
  shownGlobalFlags,
  subcommands,
} from "../command-tree.ts";
import { defaultNote, type Flags, formatFlagValue, valueWord } from "../flags/flag.ts";
import { describe, exampleLines, usageLine } from "./help.ts";

/** The parts of `oclif.manifest.json` used by oclif's help and by the command reference. */
export interface Manifest {
  readonly version: string;
  readonly commands: Readonly<Record<string, ManifestCommand>>;
}

export interface ManifestCommand extends CommandHelp {
  readonly pluginType: "core";
  readonly aliases: readonly string[];
}

/** What help says about a command. */
export interface CommandHelp {
  /** The words after `etcdx`, joined by colons. */
  readonly id: string;
  readonly summary: string;
  readonly description?: string;
  /** Without `etcdx`. */
  readonly usage: readonly string[];
  readonly examples: readonly string[];
  /** The heading under which its topic lists it, and the position of that heading. */
  readonly group?: string;
  readonly groupRank?: number;
  readonly args: Readonly<Record<string, Argument>>;
  readonly flags: Readonly<Record<string, ManifestFlag>>;
}

export interface ManifestFlag {
  readonly name: string;
  readonly type: "boolean" | "option";
  readonly char?: string;
  readonly summary: string;
  readonly default?: string;
  readonly helpValue?: string;
  readonly helpGroup?: string;
}

/** Programs by the topic of their commands. */
export type Topics = Readonly<Record<string, Program>>;

/**
 * Describes the programs' commands for oclif.
 * @param others commands that parse their own command lines
 */
export function createManifest(
  topics: Topics,
  others: readonly CommandHelp[],
  version: string,
): Manifest {
  const described = Object.entries(topics).flatMap(([topic, program]) =>
    program.commands.flatMap((command) => {
      const id = command.words.join(":");
      const ids = command.isTopic === true ? [id, `${topic}:${id}`] : [`${topic}:${id}`];
      return ids.map((each) => commandHelp(program, command, each));
    }),
  );
  const entries = [...described, ...others].map(
    (help) => [help.id, { ...help, pluginType: "core", aliases: [] }] as const,
  );
  return { version, commands: Object.fromEntries(entries) };
}

export function commandHelp(program: Program, command: Command, id: string): CommandHelp {
  const { summary, group, args, words } = command;
  const isGroup = subcommands(program, words).length > 0;
  const isOptions = words.join() === "options";
  const global = isOptions ? program.globalFlags : shownGlobalFlags(program);
  const more = hidesGlobalFlags(program) && !isOptions && !isGroup;
  const description = [
    reflowed(
      command.description === undefined
        ? ""
        : describe(program, command).replace(`${summary}.`, ""),
    ),
    more ? `Run "${program.optionsProgram ?? program.name} options" for all global flags.` : "",
  ]
    .filter((text) => text !== "")
    .join("\n\n");
  const typed = id.replaceAll(":", " ");
  const rest = usageLine(program, command).replace(new RegExp(`^.*?\\b${words.join(" ")}\\b`), "");
  return {
    id,
    summary,
    ...(description !== "" && { description }),
    usage: [`${typed}${rest}`],
    examples: exampleLines(program, command),
    ...(group !== undefined &&
      words.length === 1 && { group, groupRank: program.groups.indexOf(group) }),
    args,
    flags: {
      ...manifestFlags(isGroup ? {} : global, "global"),
      ...manifestFlags({ ...inheritedFlags(program, command), ...commandFlags(program, command) }),
    },
  };
}

/** oclif wraps text to the terminal's width, so only intended line breaks are kept. */
function reflowed(text: string): string {
  return text
    .replace(/^ (?=\S)|^\n+/, "")
    .trimEnd()
    .replace(/(?<=^\S.{69,})\n(?=\S)/gm, " ");
}

function manifestFlags(flags: Flags, helpGroup?: string): Record<string, ManifestFlag> {
  const entries = Object.entries(flags).map(([name, flag]) => {
    const { type, char, summary } = flag;
    const text = Array.isArray(flag.value) ? flag.value.join() : formatFlagValue(flag, flag.value);
    const value = defaultNote(flag) === "" ? undefined : text;
    const described = manifestFlag(
      name,
      type === "boolean" ? "" : (flag.valueWord ?? valueWord(flag)),
      summary,
      value,
    );
    return [name, { ...described, ...(char && { char }), ...(helpGroup && { helpGroup }) }];
  });
  return Object.fromEntries(entries);
}

/** @param kind the placeholder for the value; empty for a boolean flag */
export function manifestFlag(
  name: string,
  kind: string,
  summary: string,
  defaultText: string | undefined,
): ManifestFlag {
  if (kind !== "") {
    const value = defaultText ? { default: defaultText } : {};
    return { name, type: "option", summary, helpValue: `<${kind}>`, ...value };
  }
  // oclif shows no default for a boolean flag.
  const note = defaultText === "true" ? "[default: true] " : "";
  return { name, type: "boolean", summary: `${note}${summary}` };
}
