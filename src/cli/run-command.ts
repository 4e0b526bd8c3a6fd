// SPDX-License-Identifier: Apache-2.0

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { accessSync, constants, statSync } from "node:fs";
import { delimiter, extname, join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { type ByteText, encodeText } from "../base/byte-text.ts";
import { goQuote } from "../base/go-quote.ts";
import { descendantsOf } from "../base/processes.ts";
import { errorCode, systemErrorText } from "../base/system-error.ts";

/** The time that a command has to end after SIGTERM. */
const TERMINATION_MS = 5000;
const POLL_MS = 50;

// Go's names for them.
const signalTexts: Readonly<Partial<Record<NodeJS.Signals, string>>> = {
  SIGHUP: "hangup",
  SIGINT: "interrupt",
  SIGQUIT: "quit",
  SIGILL: "illegal instruction",
  SIGTRAP: "trace/breakpoint trap",
  SIGABRT: "aborted",
  SIGBUS: "bus error",
  SIGFPE: "floating point exception",
  SIGKILL: "killed",
  SIGUSR1: "user defined signal 1",
  SIGSEGV: "segmentation fault",
  SIGUSR2: "user defined signal 2",
  SIGPIPE: "broken pipe",
  SIGALRM: "alarm clock",
  SIGTERM: "terminated",
};

/** The outcome of a user's command. */
export interface CommandEnd {
  /** The error, in Go's words. */
  readonly problem: string | undefined;
  /** Its exit code; -1 after a signal, undefined if it was not started. */
  readonly exitCode: number | undefined;
}

/**
 * Runs a user's command with our output and without input, and waits for its end.
 * @param stopped when this resolves, the command is terminated
 */
export async function runCommand(
  command: readonly ByteText[],
  env: NodeJS.ProcessEnv,
  stopped?: Promise<unknown>,
): Promise<CommandEnd> {
  const [name = "", ...words] = command.map((word) => Buffer.from(encodeText(word)).toString());
  const isWindows = process.platform === "win32";
  const file = (isWindows ? /[/\\:]/ : /\//).test(name) ? name : programPath(name);
  if (file === undefined) return { problem: notFound(name), exitCode: undefined };
  if (isWindows && /\.(?:bat|cmd)$/i.test(file)) {
    // cmd.exe would interpret the arguments, which only the user can allow.
    const problem = `exec: ${goQuote(file)} is a batch file: run it with cmd /c`;
    return { problem, exitCode: undefined };
  }
  try {
    // Some failures are events, others are thrown, such as for words that are too long.
    const child = spawn(file, words, {
      argv0: name,
      stdio: ["ignore", "inherit", "inherit"],
      env,
    });
    let termination: Promise<void> | undefined;
    void stopped?.then(() => {
      termination = terminate(child);
    });
    await once(child, "exit");
    await termination;
    return endOf(child);
  } catch (error) {
    return { problem: `fork/exec ${file}: ${startFailure(error)}`, exitCode: undefined };
  }
}

/**
 * The running step of a script must end too. A process group would do that, but would take the command
 * out of reach of Ctrl-C and of a supervisor.
 */
async function terminate(child: ChildProcess): Promise<void> {
  const descendants = descendantsOf(String(child.pid));
  if (!child.kill("SIGTERM")) return;
  let running = descendants.filter((pid) => signalled(pid, "SIGTERM"));
  const isRunning = (): boolean => child.exitCode === null && child.signalCode === null;
  for (let waitedMs = 0; waitedMs < TERMINATION_MS; waitedMs += POLL_MS) {
    await delay(POLL_MS);
    // A step that has begun since cannot be found once its parent has ended.
    const parents = [...running, ...(isRunning() ? [String(child.pid)] : [])];
    const known = new Set([...running, ...parents.flatMap(descendantsOf)]);
    running = [...known].filter((pid) => signalled(pid, 0));
    if (running.length === 0 && !isRunning()) return;
  }
  child.kill("SIGKILL");
  for (const pid of running) signalled(pid, "SIGKILL");
}

/** False if the process has ended, or belongs to another user. */
function signalled(pid: string, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(Number(pid), signal);
  } catch {
    return false;
  }
}

/** The program's path according to `PATH`; like Go, it finds nothing in the current directory. */
function programPath(name: string): string | undefined {
  const folders = (process.env["PATH"] ?? "").split(delimiter).filter((folder) => folder !== "");
  const names = process.platform === "win32" ? withExtensions(name) : [name];
  return folders.flatMap((folder) => names.map((one) => join(folder, one))).find(isProgram);
}

function withExtensions(name: string): string[] {
  const extensions = (process.env["PATHEXT"] || ".com;.exe;.bat;.cmd").split(";").filter(Boolean);
  return [...(extname(name) === "" ? [] : [name]), ...extensions.map((ending) => name + ending)];
}

function isProgram(path: string): boolean {
  try {
    if (!statSync(path).isFile()) return false;
    accessSync(path, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}

function notFound(name: string): string {
  if (name === "") return "exec: no command";
  return `exec: ${goQuote(name)}: executable file not found in $PATH`;
}

function endOf({ exitCode, signalCode }: ChildProcess): CommandEnd {
  if (signalCode !== null) {
    return { problem: `signal: ${signalTexts[signalCode] ?? signalCode}`, exitCode: -1 };
  }
  const failed = exitCode !== null && exitCode !== 0;
  return { problem: failed ? `exit status ${exitCode}` : undefined, exitCode: exitCode ?? 0 };
}

function startFailure(error: unknown): string {
  // Node's error for words with a zero byte.
  if (errorCode(error) === "ERR_INVALID_ARG_VALUE") return "invalid argument";
  return systemErrorText(error);
}
