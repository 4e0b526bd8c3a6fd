// SPDX-License-Identifier: Apache-2.0

import type { Call, Program } from "../command.ts";
import { type Completion, CompletionDirective, complete } from "../completion/complete.ts";
import { CommandReporter } from "../failures/command-reporter.ts";
import { ExitCode } from "../failures/exit-code.ts";
import type { Terminal } from "../terminal/terminal.ts";

interface AnswerOptions {
  readonly terminal: Terminal;
  /** Whether the shell shows descriptions of candidates. */
  readonly described: boolean;
}

/** The words that may follow `etcdx` itself. */
const topics: Readonly<Record<string, string>> = {
  backup: "continuous backups of any etcd",
  changes: "list of what people have changed",
  ctl: "client (etcdctl)",
  dev: "local cluster for development",
  doctor: "diagnosis of the cluster",
  init: "certificates and configuration of a cluster",
  observe: "continuous backups of a cluster, without a vote",
  restore: "restore of a member from its backups",
  server: "server (etcd)",
  top: "live view of the cluster",
  undo: "revert of a change",
  util: "offline tools (etcdutl)",
};

/** The topics with this prefix; none after a topic without further words. */
export function answerTopics(
  typed: string | undefined,
  { terminal, described }: AnswerOptions,
): number {
  for (const [name, description] of Object.entries(topics)) {
    if (typed === undefined || !name.startsWith(typed)) continue;
    terminal.out(described ? `${name}\t${description}\n` : `${name}\n`);
  }
  const directive = typed === undefined ? CompletionDirective.files : CompletionDirective.noFiles;
  terminal.out(`:${directive}\n`);
  return ExitCode.success;
}

/** The flags that begin with the typed word, for a command that has no `Program`. */
export function answerFlags(
  flags: readonly { readonly name: string; readonly summary?: string }[],
  typed: string,
  { terminal, described }: AnswerOptions,
): number {
  for (const { name, summary = "" } of flags) {
    if (!`--${name}`.startsWith(typed)) continue;
    terminal.out(described ? `--${name}\t${summary.replaceAll("\n", " ")}\n` : `--${name}\n`);
  }
  const { files, noFiles } = CompletionDirective;
  terminal.out(`:${typed.includes("=") ? files : noFiles}\n`);
  return ExitCode.success;
}

const directiveNames: Readonly<Record<CompletionDirective, string>> = {
  [CompletionDirective.files]: "ShellCompDirectiveDefault",
  [CompletionDirective.noFiles]: "ShellCompDirectiveNoFileComp",
  [CompletionDirective.noFilesNoSpace]: "ShellCompDirectiveNoSpace, ShellCompDirectiveNoFileComp",
};

/**
 * Answers a shell's request in cobra's form: one candidate per line, followed by a tab and its
 * description, then a colon and a number with instructions.
 */
export async function answerCompletion(
  program: Program,
  words: readonly string[],
  { terminal, described, environment }: AnswerOptions & Pick<Call, "environment">,
): Promise<number> {
  if (words.length === 0) {
    terminal.error("Error: requires at least 1 arg(s), only received 0\n");
    return ExitCode.error;
  }
  const surroundings = { program, words, terminal, environment };
  const { candidates, directive, problem } = await withStored(
    complete(program, words),
    surroundings,
  );
  if (problem !== undefined) terminal.error(`[Debug] [Error] ${problem}\n`);
  for (const { text, description } of candidates) {
    const note = described && description !== undefined ? `\t${description}` : "";
    terminal.out(`${text}${note}\n`);
  }
  terminal.out(`:${directive}\n`);
  terminal.error(`Completion ended with directive: ${directiveNames[directive]}\n`);
  return ExitCode.success;
}

/** Under our own name, names in the cluster are offered too. */
async function withStored(
  completion: Completion,
  surroundings: Pick<Call, "program" | "words" | "terminal" | "environment">,
): Promise<Completion> {
  const { argument, candidates } = completion;
  const { program, words } = surroundings;
  if (program.isExact === true || argument === undefined || candidates.length > 0)
    return completion;
  const { recentChanges, storedNames } = await import("./stored-names.ts");
  const reporter = new CommandReporter(surroundings.terminal, argument.values);
  const call = { ...surroundings, ...argument, reporter };
  const typed = words.at(-1) ?? "";
  const { noFiles, noFilesNoSpace } = CompletionDirective;
  if (argument.name === "change")
    return { candidates: await recentChanges(call, typed), directive: noFiles };
  const names = await storedNames(call, argument.name, typed);
  if (names === undefined) return completion;
  return {
    candidates: names.map((text) => ({ text })),
    directive: names.some((name) => name.endsWith("/")) ? noFilesNoSpace : noFiles,
  };
}
