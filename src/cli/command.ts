// SPDX-License-Identifier: Apache-2.0

import type { CommandReporter } from "./failures/command-reporter.ts";
import type { Flags, FlagValues } from "./flags/flag.ts";
import type { Terminal } from "./terminal/terminal.ts";

/** One positional word, for help and manifest. */
export interface Argument {
  readonly name: string;
  readonly required?: boolean;
  readonly description: string;
}

/** The input of a command. */
export interface Call {
  readonly values: FlagValues;
  readonly positional: readonly string[];
  /** The number of positional words before `--`; undefined without it. */
  readonly countAtDash: number | undefined;
  /** All words of the command line, unchanged. */
  readonly words: readonly string[];
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly terminal: Terminal;
  readonly program: Program;
  /** Receives what the command cannot vouch for. */
  readonly reporter: CommandReporter;
}

/** Runs a command and returns its exit code. */
export type Action = (call: Call) => Promise<number>;

/** A command: its words, flags and help, and what it does. */
export interface Command {
  /** The words of the command, such as `endpoint`, `health`. */
  readonly words: readonly string[];
  readonly summary: string;
  /** Longer text for the command's own help; the summary by default. */
  readonly description?: string;
  /** The usage line after the program's name. */
  readonly synopsis: string;
  /** Whether that line omits `[flags]`, like etcd's. */
  readonly isBare?: boolean;
  /** Example command lines, without the program's name. */
  readonly examples?: readonly string[];
  /** Heading of the command in the program's help. */
  readonly group?: string;
  /** Whether etcd's program lacks this command: then ours has it only under its own name. */
  readonly isOwn?: boolean;
  readonly args: Readonly<Record<string, Argument>>;
  readonly flags: Flags;
  /** Whether it is also a topic of `etcdx`, as `top` is. */
  readonly isTopic?: boolean;
  /** For a command without arguments: what someone who gives one probably wants. */
  readonly insteadOfArgument?: string;
  /** The exit code after a bad flag, if 1 has another meaning. */
  readonly usageExitCode?: number;
  /** Flags that etcd's command lacks: ours has them only under its own name. */
  readonly ownFlags?: Flags;
  /** Suggestions of the shell for the first argument. */
  readonly choices?: readonly string[];
  /** Flags that its sub-commands inherit. */
  readonly persistentFlags?: Flags;
  /** The implementation; a command without it only has sub-commands. */
  readonly run?: Action;
}

/** Completes a command that may have no arguments or flags. */
export function command({
  args = {},
  flags = {},
  ...others
}: Omit<Command, "args" | "flags"> & Partial<Pick<Command, "args" | "flags">>): Command {
  return { args, flags, ...others };
}

/** A command line program: a name, commands in the order of their registration, global flags. */
export interface Program {
  readonly name: string;
  readonly summary: string;
  readonly groups: readonly string[];
  readonly commands: readonly Command[];
  readonly globalFlags: Flags;
  /** Whether it was called by the name of etcd's program, and shows only what that has. */
  readonly isExact?: boolean;
  /** Another program, whose command `options` lists the same global flags. */
  readonly optionsProgram?: string;
  /** Whether it runs a command for `etcdctl`, which upstream has removed: warnings may be added. */
  readonly isStandIn?: boolean;
  /** Whether errors in the command line are printed again at the end, as by etcdutl. */
  readonly repeatsErrors?: boolean;
}
