// SPDX-License-Identifier: Apache-2.0

import type { Program } from "./cli/command.ts";
import { allFlags, closeNames, findCommand, firstWord } from "./cli/command-tree.ts";
import type { Flags } from "./cli/flags/flag.ts";
import { rawArguments } from "./cli/flags/raw-arguments.ts";
import { inCompatMode, ownProgram } from "./cli/own-program.ts";
import { runProgram, unknownCommandText } from "./cli/program.ts";
import { processTerminal } from "./cli/terminal/terminal.ts";
import { prepareProcess } from "./platform/prepare-process.ts";

/** The names under which the program can be called. */
export type ProgramName = "etcdx" | "etcd" | "etcdctl" | "etcdutl";

/**
 * Runs a command line and answers with the exit code. Each branch loads only its own code, since
 * start-up is most of what a short command costs.
 * @param words without the interpreter and the program's own path
 */
export async function main(name: ProgramName, words: readonly string[]): Promise<number> {
  prepareProcess();
  switch (name) {
    case "etcd":
      return runServer("etcd", words);
    case "etcdctl":
      return runCtl(words, true);
    case "etcdutl":
      return runUtil(words, true);
    case "etcdx":
      return runTopic(words);
  }
}

async function runTopic(words: readonly string[]): Promise<number> {
  const [topic, ...rest] = words;
  switch (topic) {
    case "ctl":
      return runCtl(rest, false);
    case "changes":
    case "doctor":
    case "top":
    case "undo":
      return runCtl(words, false);
    case "server":
      return runServer("etcdx", rest);
    case "observe":
      return (await import("./commands/observe/index.ts")).runObserveProgram(words);
    case "backup":
      return (await import("./commands/backup/index.ts")).runBackupProgram(words);
    case "restore":
      return (await import("./commands/restore/index.ts")).runRestoreProgram(words);
    case "dev":
      return (await import("./commands/dev/run.ts")).runDev(rest);
    case "init":
      return (await import("./commands/init/run.ts")).runInit(rest, processTerminal());
    case "util":
      return runUtil(rest, false);
    case "__complete":
    case "__completeNoDesc":
      return completeWords(topic, rest);
    case "help":
      return rest.length === 0 ? showHelp() : runTopic([...rest, "--help"]);
    case undefined:
    case "-h":
    case "--help":
      return showHelp();
    case "version":
    case "--version":
      return runOwn(["--version"]);
    default:
      if (!topic.includes(":")) return unknownTopic(topic);
      // oclif's spelling, such as `ctl:get`.
      return rest.includes("--help") ? runTopic([...topic.split(":"), ...rest]) : runOwn(words);
  }
}

async function showHelp(): Promise<number> {
  const { oclifHelp } = await import("./cli/help/oclif.ts");
  processTerminal().out(await oclifHelp([]));
  return 0;
}

async function runOwn(words: readonly string[]): Promise<number> {
  const { runOclif } = await import("./cli/help/oclif.ts");
  return runOclif(words);
}

const TOPICS = [
  "backup",
  "changes",
  "ctl",
  "dev",
  "doctor",
  "init",
  "observe",
  "restore",
  "server",
  "top",
  "undo",
  "util",
];

/** Shows where a command is that was called without its topic, or the topic with a similar name. */
async function unknownTopic(word: string): Promise<number> {
  const { ctlProgram } = await import("./commands/ctl/index.ts");
  const { utilProgram } = await import("./commands/util/index.ts");
  const programs = Object.entries({ ctl: ctlProgram, util: utilProgram });
  const placed = programs
    .filter(([, { commands }]) => commands.some(({ words }) => words[0] === word))
    .map(([topic]) => `${topic} ${word}`);
  const close = placed.length > 0 ? placed : closeNames([...TOPICS, "version"], word);
  const text = unknownCommandText("etcdx", word, close);
  process.stderr.write(`${text}Run 'etcdx --help' for usage.\n`);
  return 1;
}

/**
 * Prints a shell's completions for the last word: the names of the topics while the topic is being
 * typed, and otherwise those of the topic's program.
 */
async function completeWords(verb: string, words: readonly string[]): Promise<number> {
  const [topic = "", ...rest] = words;
  if (rest.length > 0 && topic === "ctl") return runCtl([verb, ...rest], false);
  if (rest.length > 0 && topic === "util") return runUtil([verb, ...rest], false);
  if (rest.length > 0 && ["changes", "doctor", "top", "undo"].includes(topic))
    return runCtl([verb, ...words], false);
  const { answerTopics, answerFlags } = await import("./cli/ctl/complete.ts");
  const described = verb === "__complete";
  if (rest.at(-1)?.startsWith("-") === true) {
    const flags = await (await import("./cli/help/oclif.ts")).describedFlags(words);
    return answerFlags(flags, rest.at(-1) ?? "", { terminal: processTerminal(), described });
  }
  const typed = rest.length === 0 ? topic : undefined;
  return answerTopics(typed, { terminal: processTerminal(), described });
}

async function runCtl(words: readonly string[], isExact: boolean): Promise<number> {
  const { ctlProgram } = await import("./commands/ctl/index.ts");
  const surroundings = { environment: process.env, terminal: processTerminal() };
  const program = isExact ? inCompatMode(ctlProgram) : ownProgram(ctlProgram, "etcdx ctl");
  const moved = movedSnapshotCommand(program, words);
  if (moved === undefined) return runProgram(program, rawArguments(words), surroundings);
  // Backup scripts for etcd 3.5 call these, often with the flags of a connection.
  const own = isExact ? "" : ` or \`etcdx util snapshot ${moved}\``;
  surroundings.terminal.error(`Deprecated: Use \`etcdutl snapshot ${moved}\`${own} instead.\n\n`);
  return runUtil(words, isExact, program.globalFlags);
}

async function runServer(programName: string, words: readonly string[]): Promise<number> {
  if (words[0] === "gateway" || words[0] === "grpc-proxy") {
    const { runServerProgram } = await import("./commands/server/programs.ts");
    return runServerProgram(words, programName === "etcd");
  }
  return (await import("./member-main.ts")).runMember(programName, words);
}

async function runUtil(
  words: readonly string[],
  isExact: boolean,
  unusedFlags?: Flags,
): Promise<number> {
  const { utilProgram } = await import("./commands/util/index.ts");
  const surroundings = { environment: process.env, terminal: processTerminal() };
  const program = isExact ? inCompatMode(utilProgram) : ownProgram(utilProgram, "etcdx util");
  const globalFlags = { ...unusedFlags, ...program.globalFlags };
  const isStandIn = unusedFlags !== undefined;
  return runProgram({ ...program, globalFlags, isStandIn }, rawArguments(words), surroundings);
}

/** The subcommand, if the words name one of the two that etcd 3.6 moved from etcdctl to etcdutl. */
function movedSnapshotCommand(ctl: Program, words: readonly string[]): string | undefined {
  const { command, rest } = findCommand(ctl, words);
  if (command?.words.join(" ") !== "snapshot") return undefined;
  const word = rest[firstWord(rest, allFlags(ctl, command)) ?? -1];
  return word === "status" || word === "restore" ? word : undefined;
}
