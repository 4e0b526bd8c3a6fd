// SPDX-License-Identifier: Apache-2.0
//
// Work on a volume that may hang runs in a child process. A thread would not do: one that waits in
// the kernel keeps its process from exiting, and so from releasing its ports and locks (ADR 42).

import { type ChildProcess, type StdioOptions, spawn } from "node:child_process";
import { closeSync, readdirSync, readlinkSync } from "node:fs";
import { settlesWithin } from "../base/contracts/timers.ts";
import { errorText } from "../base/error-text.ts";
import { leaveRemovedDirectory } from "../base/working-directory.ts";
import { type ArgumentsOf, CallChannel, type CallMessage, type ResultOf } from "./call-channel.ts";
import { systemTimers } from "./system-timers.ts";

/** A child that has not started by then is killed. At its limit of threads, Node hangs in its start. */
const START_MS_MAX = 20_000;

export interface WorkerProcessOptions {
  /** For errors. */
  readonly name: string;
  /** Passed to the function of `serveParentProcess` at each start. */
  readonly data?: unknown;
  /** The functions that the process may call. */
  readonly handlers?: object;
  /** The process is ended after this long without a call; by default it stays. */
  readonly idleMs?: number;
  /** The process is killed if a call takes longer, not counting its start. */
  readonly callMs?: number | undefined;
  /** Replaces `START_MS_MAX`. */
  readonly startMs?: number;
}

interface Running<Calls> {
  readonly child: ChildProcess;
  readonly channel: CallChannel<Calls>;
  readonly started: Promise<void>;
  readonly exited: Promise<unknown>;
}

/** Starts a module of this program as a child process, which does not keep its parent alive. */
export function spawnModule(url: URL, stdio: StdioOptions, ...args: string[]): ChildProcess {
  leaveRemovedDirectory();
  // The launcher sets this flag under a limit of address space, which the child inherits.
  const inherited = process.execArgv.filter((flag) => flag === "--disable-wasm-trap-handler");
  const words = [...inherited, "--import", url.href, "--eval", "", "--", ...args];
  const env = childEnvironment();
  const child = spawn(process.execPath, words, { stdio, env, serialization: "advanced" });
  child.unref();
  return child;
}

/**
 * Debuggers and preloaded modules are meant for the parent: in a child they would wait, print or
 * take the same port. Only Yarn's Plug'n'Play is needed, to find this program's modules.
 */
function childEnvironment(): NodeJS.ProcessEnv {
  const { NODE_OPTIONS = "", ...others } = process.env;
  const needed = NODE_OPTIONS.match(/--[\w-]+[= ](?:"[^"]*\.pnp\.[^"]*"|\S*\.pnp\.\S*)/g) ?? [];
  // In Electron, `execPath` would start the application again.
  return { ...others, NODE_OPTIONS: needed.join(" "), ELECTRON_RUN_AS_NODE: "1" };
}

/**
 * A child process whose module calls `serveParentProcess`. A call starts it if it is not running. If
 * it exits, the waiting calls reject. Without `callMs`, callers set their own deadlines.
 */
export class WorkerProcess<Calls> {
  readonly #url: URL;
  readonly #options: WorkerProcessOptions;
  /** A killed process stays here until it has exited, so that hung ones do not accumulate. */
  #running: Running<Calls> | undefined;
  #idleTimer: NodeJS.Timeout | undefined;
  #isStopped = false;

  constructor(url: URL, options: WorkerProcessOptions) {
    this.#url = url;
    this.#options = options;
  }

  /** Resolves when the process serves calls. A deadline for a volume should begin only then. */
  async started(): Promise<void> {
    await this.#start().started;
  }

  async call<Name extends keyof Calls & string>(
    name: Name,
    ...args: ArgumentsOf<Calls[Name]>
  ): Promise<ResultOf<Calls[Name]>> {
    const { callMs } = this.#options;
    // A killed process usually exits at once, and this call can then have a new one.
    if (callMs !== undefined && this.#running?.channel.hasFailed)
      await settlesWithin(systemTimers, this.#running.exited, callMs);
    const running = this.#start();
    let limit: NodeJS.Timeout | undefined;
    try {
      if (callMs !== undefined) {
        await running.started;
        const text = `no response within ${callMs} ms: check the volume`;
        limit = setTimeout(() => this.kill(text), callMs).unref();
      }
      return await running.channel.call(name, ...args);
    } finally {
      clearTimeout(limit);
      this.#endWhenIdle(running);
    }
  }

  /** Rejects the waiting calls, and later ones until the process has exited. Does not wait. */
  kill(reason: string): void {
    this.#running?.channel.fail(reason);
    this.#running?.child.kill("SIGKILL");
  }

  /** Kills the process, and starts no other. */
  stop(): void {
    this.#isStopped = true;
    this.kill(this.#stoppedText);
  }

  get #stoppedText(): string {
    return `the ${this.#options.name} process was stopped`;
  }

  #endWhenIdle(running: Running<Calls>): void {
    const { idleMs } = this.#options;
    if (idleMs === undefined || this.#running !== running) return;
    clearTimeout(this.#idleTimer);
    this.#idleTimer = setTimeout(() => {
      if (!running.channel.isIdle || running.channel.hasFailed) return;
      running.child.kill("SIGKILL");
      this.#running = undefined;
    }, idleMs).unref();
  }

  #start(): Running<Calls> {
    if (this.#isStopped) throw new Error(this.#stoppedText);
    this.#running ??= this.#spawn();
    return this.#running;
  }

  #spawn(): Running<Calls> {
    const { name, data, handlers = {}, startMs = START_MS_MAX } = this.#options;
    const child = spawnModule(this.#url, ["ignore", "ignore", "ignore", "ipc"]);
    // A message cannot be sent only if the process is gone, which is reported below.
    const send = (message: object): void => void (child.connected && child.send(message, () => {}));
    const channel = new CallChannel<Calls>(send, handlers);
    const started = Promise.withResolvers<void>();
    const startLimit = setTimeout(() => {
      const fix = "check the limits on processes and memory";
      const error = new Error(`the ${name} process did not start within ${startMs} ms: ${fix}`);
      started.reject(error);
      channel.fail(error);
      child.kill("SIGKILL");
    }, startMs).unref();
    const clearLimit = (): void => clearTimeout(startLimit);
    started.promise.then(clearLimit, clearLimit);
    const ended = (how: string): void => {
      if (this.#running?.child === child) this.#running = undefined;
      const error = new Error(`the ${name} process ${how}`);
      started.reject(error);
      channel.fail(error);
    };
    child.on("error", (error) => ended(`failed: ${errorText(error)}`));
    child.on("exit", (code, signal) => ended(`exited with ${signal ?? `code ${code}`}`));
    child.on("message", (message: CallMessage | ProcessMessage) => {
      if (message.kind === "crashed")
        return channel.fail(`the ${name} process failed: ${message.text}`);
      if (message.kind !== "started") return channel.receive(message);
      child.channel?.unref();
      started.resolve();
    });
    send({ data });
    const exited = new Promise((resolve) => child.once("exit", resolve));
    return { child, channel, started: started.promise, exited };
  }
}

type ProcessMessage =
  { readonly kind: "started" } | { readonly kind: "crashed"; readonly text: string };

/** Prepares a process of `spawnModule`, which only its parent ends. */
export function detachFromParent(): void {
  // A terminal and systemd signal all processes of a member, which still needs this one to stop.
  // Log rotation scripts send the last two; on SIGUSR1, Node would open its debugger port.
  for (const signal of ["SIGTERM", "SIGINT", "SIGHUP", "SIGUSR1", "SIGUSR2"])
    process.on(signal, () => {});
  if (process.platform !== "linux") return;
  // LMDB lets children inherit a store's file, whose space would stay in use after its deletion.
  for (const fd of tolerating(() => readdirSync("/proc/self/fd")) ?? []) {
    const path = tolerating(() => readlinkSync(`/proc/self/fd/${fd}`));
    if (/\.mdb( \(deleted\))?$/.test(path ?? "")) closeSync(Number(fd));
  }
}

function tolerating<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}

/** In a `WorkerProcess`: serves its calls with the result of `handlersOf`, until the parent is gone. */
export function serveParentProcess<Data, Parent>(
  handlersOf: (data: Data, parent: CallChannel<Parent>) => object,
): void {
  const exit = (): void => void process.kill(process.pid, "SIGKILL");
  const send = (message: CallMessage | ProcessMessage, sent = (): void => {}): void =>
    void process.send?.(message, sent);
  detachFromParent();
  process.on("disconnect", exit);
  if (!process.connected) exit();
  process.on("uncaughtException", (error) =>
    send({ kind: "crashed", text: errorText(error) }, exit),
  );
  process.once("message", ({ data }: { data: Data }) => {
    const handlers = {};
    const channel = new CallChannel<Parent>((message) => send(message), handlers);
    Object.assign(handlers, handlersOf(data, channel));
    process.on("message", (message: CallMessage) => channel.receive(message));
    send({ kind: "started" });
  });
}
