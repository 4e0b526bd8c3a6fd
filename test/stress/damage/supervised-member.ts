// SPDX-License-Identifier: Apache-2.0

import { writeFileSync } from "node:fs";
import type { ClusterMember, TestCluster } from "../../support/harness/cluster.ts";
import type { ServerCommand } from "../../support/harness/server-command.ts";
import type { ServerProcess } from "../../support/harness/server-process.ts";
import type { recoverHere } from "./recover-here.ts";

const RUN_ENDED = "the run has ended";

/** What runs the members: the shipped program, or the built `host.ts` with a file for its clock. */
export interface Program {
  readonly command: ServerCommand;
  readonly clockFile?: string;
  /** Replaces the shipped `util recover --salvage`. */
  readonly recover?: typeof recoverHere;
}

/** A reused process outlives its member. */
export function hasEnded(server: Pick<ServerProcess, "hasExited" | "log">): boolean {
  return server.hasExited || server.log.includes(RUN_ENDED);
}

/** Stops and starts one member, and collects the logs of its runs. */
export class SupervisedMember {
  readonly #cluster: TestCluster;
  readonly #at: number;
  readonly #member: ClusterMember;
  readonly #program: Program;
  #earlierLog = "";

  constructor(cluster: TestCluster, at: number, program: Program) {
    this.#cluster = cluster;
    this.#at = at;
    this.#member = cluster.member(at);
    this.#program = program;
    this.#member.process?.clearLog();
  }

  get log(): string {
    return this.#earlierLog + (this.#member.process?.log ?? "");
  }

  get isDown(): boolean {
    const { process } = this.#member;
    return process === undefined || hasEnded(process);
  }

  async stop(signal: "SIGTERM" | "SIGKILL"): Promise<void> {
    const server = this.#member.process;
    if (server === undefined || this.isDown) return;
    if (signal === "SIGKILL" || this.#program.clockFile === undefined) await server.kill(signal);
    else {
      process.kill(server.pid, "SIGUSR2");
      await this.#cluster.until("stop", async () => this.isDown || undefined);
    }
  }

  /** Starts it with its wall clock ahead. It must be down. */
  async start(aheadMs: number): Promise<void> {
    const { command, clockFile } = this.#program;
    const server = this.#member.process;
    this.#earlierLog = this.log;
    server?.clearLog();
    if (clockFile !== undefined) writeFileSync(clockFile, `${aheadMs}`);
    else this.#member.command = withClockAhead(command, aheadMs);
    if (server?.hasExited === false) return void process.kill(server.pid, "SIGHUP");
    const exit = await server?.exited();
    this.#earlierLog += `ended by ${exit?.signal ?? `exit code ${exit?.code}`}\n`;
    await this.#cluster.begin(this.#at);
  }
}

/** Cheaper than the clock of the chaos runs, which each thread would compile and poll. */
function withClockAhead({ name, words }: ServerCommand, aheadMs: number): ServerCommand {
  const script = `const now = Date.now; Date.now = () => now() + ${aheadMs};`;
  return { name, words: words.toSpliced(1, 0, `--import=data:text/javascript,${script}`) };
}
