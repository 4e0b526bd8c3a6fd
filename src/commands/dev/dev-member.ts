// SPDX-License-Identifier: Apache-2.0

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { addressOptions, clientUrl, type Member, parseMember } from "../init/members.ts";

/** How far apart the ports of the members are: 2379 becomes 12379, 22379 and 32379. */
const PORTS_APART = 10_000;
const MEMBERS = [1, 2, 3];
/** Variables that are meant for a real member of this machine. */
const FOREIGN = /^(?:ETCD_|NOTIFY_SOCKET$)/;
const ERROR_CHARACTERS_MAX = 2000;

/** A member in a process of its own, with a certificate of its own. */
export class DevMember {
  readonly name: string;
  readonly url: string;
  /** Made by the member when it starts. */
  readonly certFile: string;
  /** The member's data directory and log file. */
  readonly paths: readonly string[];
  readonly #flags: readonly string[];
  readonly #logFile: string;
  #process: ChildProcess | undefined;
  #errorOutput = "";

  private constructor(member: Member, all: readonly Member[], folder: string) {
    this.name = member.name;
    this.url = clientUrl(member);
    this.certFile = join(folder, this.name, "fixtures/client/cert.pem");
    this.#logFile = join(folder, `${this.name}.log`);
    this.paths = [join(folder, this.name), this.#logFile];
    this.#flags = [
      ...Object.entries(addressOptions(member, all)).map(([name, value]) => `--${name}=${value}`),
      `--data-dir=${join(folder, this.name)}`,
      `--log-outputs=${this.#logFile}`,
      "--auto-tls",
      "--peer-auto-tls",
    ];
  }

  /** All members of the cluster, which do not run yet. */
  static all(folder: string, port: number): DevMember[] {
    const all = MEMBERS.map((at) => parseMember(`n${at}=127.0.0.1:${at * PORTS_APART + port}`));
    return all.map((member) => new DevMember(member, all, folder));
  }

  get isRunning(): boolean {
    return this.#process !== undefined;
  }

  start(): void {
    const [, program = ""] = process.argv;
    const words = [program, "server", ...this.#flags];
    const env = Object.fromEntries(
      Object.entries(process.env).filter(([name]) => !FOREIGN.test(name)),
    );
    const child = spawn(process.execPath, words, { env, stdio: ["ignore", "ignore", "pipe"] });
    this.#process = child;
    this.#errorOutput = "";
    child.stderr.setEncoding("utf8").on("data", (text: string) => {
      this.#errorOutput = (this.#errorOutput + text).slice(-ERROR_CHARACTERS_MAX);
    });
    child.once("close", () => {
      if (this.#process === child) this.#process = undefined;
    });
  }

  /** Kills the process without a leadership transfer, so the others have to detect the failure. */
  kill(): void {
    this.#process?.kill("SIGKILL");
  }

  async stop(): Promise<void> {
    const child = this.#process;
    if (child === undefined) return;
    child.kill("SIGTERM");
    await once(child, "close");
  }

  /** Why the member has exited, from the last line of its log. */
  lastWords(): string {
    if (!existsSync(this.#logFile)) return `${this.name} does not run: ${this.#errorOutput.trim()}`;
    const lines = readFileSync(this.#logFile, "utf8").trimEnd().split("\n");
    const { msg, error } = JSON.parse(lines.at(-1) || "{}");
    return `${this.name} does not run: ${error ?? msg ?? this.#errorOutput.trim()} (${this.#logFile})`;
  }
}
