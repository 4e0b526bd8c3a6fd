// SPDX-License-Identifier: Apache-2.0

import { encodeText } from "../base/byte-text.ts";
import { goQuote } from "../base/go-quote.ts";
import { OperatingError } from "../base/operating-error.ts";
import { printableLines } from "../base/terminal-text.ts";
import type { Command, Program } from "./command.ts";
import { allFlags, findCommand, firstWord, suggestions } from "./command-tree.ts";
import { CommandReporter } from "./failures/command-reporter.ts";
import { CommandFailure, ExitCode } from "./failures/exit-code.ts";
import { UsageFailure } from "./failures/usage-failure.ts";
import { flagHint } from "./flags/described-flags.ts";
import { parseFlags } from "./flags/flag-parser.ts";
import { rejectIgnoredInput } from "./flags/ignored-input.ts";
import { helpOf, usageText } from "./help/help.ts";
import { inColour } from "./terminal/colour.ts";
import { isPersonHelped } from "./terminal/interactive.ts";
import type { Terminal } from "./terminal/terminal.ts";

const STATUS = ["etcdx top --once", "etcdx ctl endpoint status"];
const BACKUP = ["etcdx ctl snapshot save", "etcdx util snapshot list"];
const RESTORE = ["etcdx restore", "etcdx util snapshot restore", "etcdx ctl undo"];
const DELETE = ["etcdx ctl del"];
const SEARCH = ["etcdx ctl grep"];

/** What other tools call the commands for keys. */
const SYNONYMS: Readonly<Record<string, readonly string[]>> = {
  rm: DELETE,
  delete: DELETE,
  remove: DELETE,
  set: ["etcdx ctl put"],
  export: ["etcdx ctl dump", "etcdx util export"],
  import: ["etcdx ctl load"],
  find: SEARCH,
  search: SEARCH,
};

/** Commands that users guess, and the commands that do the job. Similar spellings cannot find these. */
const INTENDED: ReadonlyMap<string, readonly string[]> = new Map([
  ["etcdx status", STATUS],
  ["etcdx health", STATUS],
  ["etcdx ctl status", STATUS],
  ["etcdx ctl health", ["etcdx ctl endpoint health"]],
  ["etcdx backup", BACKUP],
  ["etcdx ctl backup", BACKUP],
  ["etcdx util backup", BACKUP],
  ["etcdx ctl snapshot list", ["etcdx util snapshot list"]],
  ["etcdx util snapshot save", ["etcdx ctl snapshot save"]],
  ["etcdx ctl restore", RESTORE],
  ["etcdx -v", ["etcdx --version"]],
  ["etcdx -V", ["etcdx --version"]],
  ["etcdx ctl context ls", ["etcdx ctl context list"]],
  ["etcdx ctl context rm", ["etcdx ctl context remove"]],
  ["etcdx ctl context delete", ["etcdx ctl context remove"]],
  ...Object.entries(SYNONYMS).flatMap(([word, meant]) =>
    ["etcdx", "etcdx ctl"].map((name) => [`${name} ${word}`, meant] as const),
  ),
  ["etcdx start", ["etcdx server", "etcdx dev"]],
]);

/** The environment of a run. */
export interface ProgramIo {
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly terminal: Terminal;
}

/**
 * Runs a command line and returns the exit code: finds the command, parses its flags, prints help
 * or usage if requested, otherwise loads and runs its action.
 */
export async function runProgram(
  program: Program,
  words: readonly string[],
  io: ProgramIo,
): Promise<number> {
  const { terminal } = io;
  const [first = "", ...others] = words;
  if (first === "__complete" || first === "__completeNoDesc") {
    const { answerCompletion } = await import("./ctl/complete.ts");
    const described = first === "__complete";
    return answerCompletion(program, others, { ...io, described });
  }
  const { command, rest } = findCommand(program, words);
  const flags = allFlags(program, command);
  // etcd's programs print the help of a group for an unknown subcommand, and exit with 0.
  const needsSubcommand =
    command === undefined || (command.run === undefined && program.isExact !== true);
  const stray = needsSubcommand ? firstWord(rest, flags) : undefined;
  if (command !== undefined && stray !== undefined && rest[stray] === "help") {
    terminal.out(await helpOf(program, command));
    return ExitCode.success;
  }
  if (stray !== undefined)
    return unknownCommand(program, command?.words ?? [], rest[stray] ?? "", terminal);
  const parsed = parseFlags(rest, flags);
  if (!parsed.ok) return misused(program, command, parsed.error, io);
  const { values, positional, countAtDash } = parsed.words;
  // The search for a command ends at `--`.
  if (command?.run === undefined && program.isExact !== true && positional[0] !== undefined)
    return unknownCommand(program, command?.words ?? [], positional[0], terminal);
  if (values.bool("help") || command?.run === undefined) {
    terminal.out(await helpOf(program, command));
    return ExitCode.success;
  }
  const { run } = command;
  const reporter = new CommandReporter(terminal, values);
  const call = { values, positional, countAtDash, words, program, reporter, ...io };
  return runAction(program, command, io, async () => {
    if (program.isExact !== true) rejectIgnoredInput(command, call);
    return reporter.exitCode(await run(call));
  });
}

async function runAction(
  program: Program,
  command: Command,
  io: ProgramIo,
  action: () => Promise<number>,
): Promise<number> {
  const { terminal } = io;
  try {
    return await action();
  } catch (error) {
    if (!(error instanceof OperatingError)) {
      throw new Error(`${command.words.join(" ")}: internal error`, { cause: error });
    }
    if (error instanceof UsageFailure) {
      return misused(program, command, error.message, io);
    }
    if (error.message !== "") {
      // A message may repeat an argument, or a name from a file or a server.
      const text = program.isExact ? error.message : printableLines(encodeText(error.message));
      terminal.error(`${errorWord(program, io)} ${text}\n`);
    }
    if (isPersonHelped(program, terminal)) {
      (await import("./failures/advice.ts")).tellAdviceOn(terminal, error);
    }
    if (program.isExact !== true)
      await (await import("./failures/connection-advice.ts")).tellConnectionAdvice(io, error);
    return error instanceof CommandFailure ? error.exitCode : ExitCode.error;
  }
}

/** How errors begin. */
function errorWord(program: Program, { environment, terminal }: ProgramIo): string {
  return isPersonHelped(program, terminal) ? inColour("red", "Error:", environment) : "Error:";
}

async function misused(
  program: Program,
  command: Command | undefined,
  text: string,
  io: ProgramIo,
): Promise<number> {
  const { terminal } = io;
  const error = `${errorWord(program, io)} ${text}\n`;
  if (isPersonHelped(program, terminal)) {
    const path = [program.name, ...(command?.words ?? [])].join(" ");
    terminal.error(
      `${error}${flagHint(allFlags(program, command), text)}Run '${path} --help' for usage.\n`,
    );
    return command?.usageExitCode ?? ExitCode.error;
  }
  const again = program.repeatsErrors === true ? error : "";
  terminal.error(`${error}${await helpOf(program, command, usageText)}\n${again}`);
  return command?.usageExitCode ?? ExitCode.error;
}

function unknownCommand(
  program: Program,
  group: readonly string[],
  word: string,
  terminal: Terminal,
): number {
  const path = [program.name, ...group].join(" ");
  const text = unknownCommandText(path, word, suggestions(program, group, word));
  const again = program.repeatsErrors === true && !isPersonHelped(program, terminal) ? text : "";
  terminal.error(`${text}Run '${path} --help' for usage.\n${again}`);
  return ExitCode.error;
}

/** Names an unknown command, and the commands that the user may have meant. */
export function unknownCommandText(
  programName: string,
  word: string,
  similar: readonly string[],
): string {
  const close = intendedCommands(`${programName} ${word}`) ?? similar;
  const hint =
    close.length === 0
      ? ""
      : `\nDid you mean this?\n${close.map((name) => `\t${name}\n`).join("")}\n`;
  return `Error: unknown command ${goQuote(word)} for ${goQuote(programName)}\n${hint}`;
}

/** @param typed the program's name and the words up to the unknown one */
function intendedCommands(typed: string): readonly string[] | undefined {
  return INTENDED.get(typed);
}
