// SPDX-License-Identifier: Apache-2.0

import { ETCD_VERSION, ETCDX_COMMIT, ETCDX_VERSION } from "../../api/versions.ts";
import { invariant } from "../../base/invariant.ts";
import { withoutSecrets } from "../../base/secret-flags.ts";
import { parseCommandLine } from "./command-line.ts";
import type { ReadFile } from "./config-file.ts";
import type { ConfigLine } from "./config-line.ts";
import type { Environment } from "./environment.ts";
import { type EvaluationContext, evaluate, type Problem } from "./evaluate.ts";
import { formatHelp, formatUsage } from "./help.ts";
import { hintFor } from "./hints.ts";
import { removedFlagsOf } from "./removed-flags.ts";
import type { LoggingConfig, ServerConfig } from "./server-config.ts";
import { Settings } from "./settings.ts";
import { ADVERTISE_CLIENT_URLS_MISSING, wordRefusal } from "./validate.ts";

const CALLER = "config/load.ts";

export interface LoadOptions extends EvaluationContext {
  /** The program and its arguments, for the log line "Running: ". */
  readonly commandLine?: readonly string[];
  readonly runtime?: RuntimeFacts;
}

/** Facts about the machine for `--version`. */
export interface RuntimeFacts {
  readonly nodeVersion: string;
  readonly os: string;
  readonly arch: string;
}

/** Lines to be logged, in order, whatever the outcome. */
interface Outcome {
  readonly warnings: readonly ConfigLine[];
}

export interface LoadedRun extends Outcome {
  readonly kind: "run";
  readonly config: ServerConfig;
  /** The file that it comes from; empty for flags and variables. */
  readonly configFile: string;
}

export interface LoadedExit extends Outcome {
  readonly kind: "exit";
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
  /** For later lines; undefined if the logging options were not checked yet. */
  readonly logging: LoggingConfig | undefined;
}

/**
 * Exit codes of the server program: 1 for a configuration that does not hold (an option that is
 * not supported yet among them) and for a server that cannot start or go on, 2 for a command line
 * that cannot be read.
 */
export const ExitCode = { ok: 0, refused: 1, commandLine: 2 } as const;

/**
 * Turns flags, variables and configuration file into a checked configuration, or into what the
 * program prints before it ends. Reads nothing but its arguments.
 */
export function loadServerConfig(
  argv: readonly string[],
  environment: Environment,
  readFile: ReadFile,
  options: LoadOptions = { programName: "etcd" },
): LoadedRun | LoadedExit {
  const line = parseCommandLine(argv, removedFlagsOf(options.programName));
  if (line.kind === "help") {
    return exit(ExitCode.ok, formatHelp(), formatUsage());
  }
  const given = new Settings(line.values);
  const load = new Load(argv, options);
  const [refusal] = line.refusals;
  if (refusal !== undefined) {
    const text = formatRefusal(refusal, options.programName);
    return exit(ExitCode.commandLine, "", text);
  }
  const [word] = line.rest;
  if (word !== undefined) return load.refuse(wordRefusal(word));
  if (given.bool("check-config")) return exit(ExitCode.ok, "nothing is to be started\n", "");
  if (given.bool("version")) return exit(ExitCode.ok, formatVersion(options), "");
  return load.run(evaluate(line, environment, readFile, options));
}

function exit(code: number, stdout: string, stderr: string): LoadedExit {
  return { kind: "exit", code, stdout, stderr, warnings: [], logging: undefined };
}

/** As etcd, prints the usage as well; otherwise not, since it hides the cause. */
function formatRefusal(refusal: string, programName: string): string {
  const hint = hintFor(refusal);
  const meant = hint === undefined ? "" : `Did you mean ${hint}?\n`;
  if (programName === "etcd") return `${refusal}\n${formatUsage()}${meant}`;
  return `${refusal}\n${meant}Run '${programName} server --help' for all flags.\n`;
}

/** Go's word for an architecture, which scripts look for in etcd's form. */
function goArch(arch: string): string {
  return arch === "x64" ? "amd64" : arch === "ia32" ? "386" : arch;
}

/** etcd's four lines when the program is called etcd; our own ones otherwise. */
function formatVersion(options: LoadOptions): string {
  const { nodeVersion, os, arch } = options.runtime ?? { nodeVersion: "", os: "", arch: "" };
  if (options.programName === "etcd") {
    return (
      `etcd Version: ${ETCD_VERSION}\n` +
      `Git SHA: Not provided (etcdx ${ETCDX_VERSION})\n` +
      `Go Version: none (Node.js ${nodeVersion})\n` +
      `Go OS/Arch: ${os}/${goArch(arch)}\n`
    );
  }
  return (
    `etcdx Version: ${ETCDX_VERSION}\n` +
    `Compatible with etcd: ${ETCD_VERSION}\n` +
    `Node.js Version: ${nodeVersion}\n` +
    `OS/Arch: ${os}/${arch}\n` +
    `Commit: ${ETCDX_COMMIT}\n`
  );
}

/** The evaluation of a start: it collects log lines, and ends at the first problem. */
class Load {
  readonly #isEtcd: boolean;
  readonly #commandLine: readonly string[];
  readonly #lines: ConfigLine[] = [];
  #logging: LoggingConfig | undefined;

  constructor(argv: readonly string[], { programName, commandLine }: LoadOptions) {
    this.#isEtcd = programName === "etcd";
    this.#commandLine = commandLine ?? [programName, ...argv];
  }

  run(findings: ReturnType<typeof evaluate>): LoadedRun | LoadedExit {
    let found = findings.next();
    for (; found.done !== true; found = findings.next()) {
      const { value } = found;
      if (value.kind === "problem") return this.#endWith(value);
      if (value.kind === "line") this.#lines.push(value.line);
      else if (value.kind === "logging") this.#logging = value.logging;
      else this.#logRunning();
    }
    const { config, file } = found.value;
    invariant(config !== undefined, "a configuration without problems is whole");
    return { kind: "run", config, configFile: file, warnings: this.#lines };
  }

  #endWith({ error, lines, ending }: Problem): LoadedExit {
    if (ending === "panic") return this.#end(ExitCode.commandLine, `${error}\n`);
    if (ending === "badUrl" && this.#isEtcd) return this.#end(ExitCode.refused, `${error}\n`);
    if (lines === undefined) return this.refuse(error);
    this.#lines.push(...lines);
    return this.#end(ExitCode.refused, "");
  }

  /** Ends with an error that etcd logs as a warning, and etcdx as fatal. */
  refuse(error: string): LoadedExit {
    this.#logRunning();
    const level = this.#isEtcd ? "warn" : "fatal";
    this.#log(level, "failed to verify flags", { error, "did-you-mean": hintFor(error) });
    if (this.#isEtcd && error === ADVERTISE_CLIENT_URLS_MISSING) {
      this.#log("warn", "advertise client URLs are not set", { error });
    }
    return this.#end(ExitCode.refused, "");
  }

  #logRunning(): void {
    this.#log("info", "Running: ", { args: withoutSecrets(this.#commandLine) });
  }

  #log(level: ConfigLine["level"], message: string, fields: ConfigLine["fields"]): void {
    const early = this.#logging === undefined;
    this.#lines.push({ level, caller: CALLER, message, fields, early });
  }

  #end(code: number, stderr: string): LoadedExit {
    const logging = this.#logging;
    return { kind: "exit", code, stdout: "", stderr, warnings: this.#lines, logging };
  }
}
