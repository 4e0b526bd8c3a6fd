// SPDX-License-Identifier: Apache-2.0

import { type ChildProcess, spawn } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { freePort } from "./free-port.ts";
import { GrpcClient } from "./grpc-client.ts";
import { listensOn } from "./port-owner.ts";
import type { ServerCommand } from "./server-command.ts";
import { shippedFlags } from "./shipped-flags.ts";

const startAttemptsMax = 3;
const readyWaitMs = 60_000;
const stopWaitMs = 30_000;
const probeGapMs = 20;
/** A ready server's error for a request without a user name. */
const WANTS_USER = /user name is empty/;
/** How much of the server's log is kept to explain a failure. */
const logCharactersMax = 64 * 1024;

export interface ServerOptions {
  /** Additional flags, after those for the listen addresses. */
  readonly args?: readonly string[];
  /** An existing data directory; by default a new one that `dispose` removes. */
  readonly dataDir?: string;
  /** Lets `dispose` remove the given directory, which an earlier run created. */
  readonly ownsDataDir?: boolean;
  /** Ports of an earlier run, so that a restarted member keeps its address. */
  readonly ports?: Ports;
  /** Parent of a new data directory; by default the system's temporary directory. */
  readonly parentDir?: string;
}

export interface Ports {
  readonly client: number;
  readonly peer: number;
}

/** How a process ended: with an exit code or by a signal. */
export interface ServerExit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

/** One server process on loopback. */
export class ServerProcess {
  readonly command: ServerCommand;
  readonly dataDir: string;
  readonly ports: Ports;
  readonly #child: ChildProcess;
  readonly #ownsDataDir: boolean;
  readonly #exited: Promise<void>;
  readonly #logListeners = new Set<() => void>();
  #exit: ServerExit | undefined;
  #log = "";

  private constructor(command: ServerCommand, ports: Ports, dir: DataDir, args: readonly string[]) {
    this.command = command;
    this.ports = ports;
    this.dataDir = dir.path;
    this.#ownsDataDir = dir.isOwn;
    const [program = "", ...words] = command.words;
    const ours = configurationFlags(command, dir.path, [...words, ...args]);
    const flags = [...words, ...listenFlags(dir.path, ports), ...ours, ...args];
    // The shell lines of bin/etcdx set this, but Node skips them when it is given the file.
    const env = { MALLOC_MMAP_THRESHOLD_: "262144", ...process.env };
    this.#child = spawn(program, flags, { env, stdio: ["ignore", "pipe", "pipe"] });
    const keep = (text: string): void => {
      this.#log = (this.#log + text).slice(-logCharactersMax);
      for (const listener of this.#logListeners) listener();
    };
    this.#child.stdout?.setEncoding("utf8").on("data", keep);
    this.#child.stderr?.setEncoding("utf8").on("data", keep);
    this.#exited = new Promise((resolve) => {
      // "close" follows "exit" once all output of the process has been read.
      this.#child.once("close", (code, signal) => {
        this.#exit ??= { code, signal };
        resolve();
      });
      this.#child.once("error", (error) => {
        keep(String(error));
        this.#exit ??= { code: null, signal: null };
        resolve();
      });
    });
  }

  /** Starts a server and waits until it answers a linearizable read. */
  static async start(command: ServerCommand, options: ServerOptions = {}): Promise<ServerProcess> {
    const parent = options.parentDir ?? tmpdir();
    const isOwn = options.ownsDataDir ?? options.dataDir === undefined;
    const path = options.dataDir ?? mkdtempSync(join(parent, "etcdx-server-"));
    for (let attempt = 1; ; attempt += 1) {
      const ports = options.ports ?? { client: await freePort(), peer: await freePort() };
      const server = new ServerProcess(command, ports, { path, isOwn }, options.args ?? []);
      const failure = await server.#untilReady();
      if (failure === undefined) return server;
      await server.kill("SIGKILL");
      const isPortTaken = /address (?:already|is) in use|EADDRINUSE/.test(server.log);
      if (isPortTaken && attempt < startAttemptsMax) continue;
      if (isOwn) rmSync(path, { recursive: true, force: true });
      throw new Error(`${command.name} did not start: ${failure}\n${server.log}`);
    }
  }

  /** Starts a server without waiting; use `logged` and `exited` to follow its progress. */
  static async begin(
    command: ServerCommand,
    options: ServerOptions & { readonly dataDir: string },
  ): Promise<ServerProcess> {
    const ports = options.ports ?? { client: await freePort(), peer: await freePort() };
    const dir = { path: options.dataDir, isOwn: false };
    return new ServerProcess(command, ports, dir, options.args ?? []);
  }

  /** Runs a server that should exit by itself, and waits for that. */
  static async runToEnd(
    command: ServerCommand,
    options: ServerOptions & { readonly dataDir: string },
  ): Promise<ServerProcess> {
    const server = await ServerProcess.begin(command, options);
    await server.exited();
    return server;
  }

  get pid(): number {
    return this.#child.pid ?? -1;
  }

  /** `127.0.0.1:port`, for a gRPC client. */
  get endpoint(): string {
    return `127.0.0.1:${this.ports.client}`;
  }

  get url(): string {
    return `http://${this.endpoint}`;
  }

  /** The end of the server's standard output and error. */
  get log(): string {
    return this.#log;
  }

  clearLog(): void {
    this.#log = "";
  }

  get hasExited(): boolean {
    return this.#exit !== undefined;
  }

  /** Waits for the process to exit by itself; after a timeout kills it and throws. */
  async exited(): Promise<ServerExit> {
    const late = new AbortController();
    const patience = delay(stopWaitMs, "late", { signal: late.signal }).catch(() => "ended");
    const outcome = await Promise.race([this.#exited.then(() => "ended"), patience]);
    late.abort();
    if (outcome === "ended") return this.#exit ?? { code: null, signal: null };
    this.#child.kill("SIGKILL");
    await this.#exited;
    throw new Error(`${this.command.name} did not end within ${stopWaitMs} ms\n${this.#log}`);
  }

  /** Waits until the server has written `text` to its log. */
  async logged(text: string): Promise<void> {
    if (this.#log.includes(text)) return;
    const found = Promise.withResolvers<void>();
    const look = (): void => {
      if (this.#log.includes(text)) found.resolve();
    };
    this.#logListeners.add(look);
    const ended = this.#exited.then(() => {
      throw new Error(`${this.command.name} ended without writing "${text}"\n${this.#log}`);
    });
    await Promise.race([found.promise, ended]).finally(() => this.#logListeners.delete(look));
  }

  /** Sends the signal and waits for the process to exit. */
  async kill(signal: NodeJS.Signals): Promise<ServerExit> {
    if (!this.hasExited) this.#child.kill(signal);
    return this.exited();
  }

  /** Sends SIGSTOP and waits until it has taken effect: other threads run until one has received it. */
  async pause(): Promise<void> {
    this.#child.kill("SIGSTOP");
    const stat = `/proc/${this.pid}/stat`;
    while (existsSync(stat) && !readFileSync(stat, "latin1").includes(") T ")) await delay(1);
  }

  resume(): void {
    this.#child.kill("SIGCONT");
  }

  /** Stops the process and removes a data directory that it created. */
  async dispose(): Promise<void> {
    await this.kill("SIGKILL");
    if (this.#ownsDataDir) rmSync(this.dataDir, { recursive: true, force: true });
  }

  /** Returns undefined once the server answers, otherwise the reason why it does not. */
  async #untilReady(): Promise<string | undefined> {
    const deadline = Date.now() + readyWaitMs;
    const client = new GrpcClient(this.endpoint);
    const key = new TextEncoder().encode("etcdx-ready-probe");
    let last: unknown = "no answer";
    try {
      while (Date.now() < deadline) {
        if (this.hasExited) return "the process ended";
        try {
          await client.unary(KVService.range, { key }, { deadlineMs: 1_000 }).catch((error) => {
            if (!WANTS_USER.test(String(error))) throw error;
          });
          // During the start, another server may have taken a port of an earlier run.
          if (listensOn(this.pid, this.ports.client)) return undefined;
          last = "another process answers on its port";
        } catch (error) {
          last = error;
        }
        await delay(probeGapMs);
      }
    } finally {
      client.close();
    }
    return `not ready after ${readyWaitMs} ms: ${String(last)}`;
  }
}

interface DataDir {
  readonly path: string;
  readonly isOwn: boolean;
}

function listenFlags(dataDir: string, ports: Ports): string[] {
  const client = `http://127.0.0.1:${ports.client}`;
  const peer = `http://127.0.0.1:${ports.peer}`;
  return [
    "--name=m1",
    `--data-dir=${dataDir}`,
    `--listen-client-urls=${client}`,
    `--advertise-client-urls=${client}`,
    `--listen-peer-urls=${peer}`,
    `--initial-advertise-peer-urls=${peer}`,
    `--initial-cluster=m1=${peer}`,
    "--logger=zap",
    "--log-level=warn",
  ];
}

/** The configuration under test, where the test has not chosen one; see `alternate-threads.ts`. */
function configurationFlags(command: ServerCommand, dataDir: string, given: readonly string[]) {
  const isGiven = (flag: string) => given.some((word) => word.startsWith(`${flag.split("=")[0]}=`));
  const isOmitted = (flag: string) =>
    isGiven(flag) || (command.hasDefaultThreads === true && flag.startsWith("--client-threads="));
  if (command.isShipped === true) return shippedFlags(dataDir).filter((flag) => !isOmitted(flag));
  const threads = process.env["TEST_CLIENT_THREADS"];
  const isChosen = given.some((word) => /client.threads/i.test(word));
  const isFree = command.name === "etcdx" && threads !== undefined && !isChosen;
  return isFree ? [`--client-threads=${threads}`] : [];
}
