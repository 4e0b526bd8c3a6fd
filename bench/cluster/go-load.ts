// SPDX-License-Identifier: Apache-2.0
// Controls the load generator, whose source is in test/interop/go/load.

import { type ChildProcessWithoutNullStreams, execFileSync, spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";

const program = join(import.meta.dirname, "../../test/interop/bin/go-load");

export interface Workload {
  readonly name: string;
  /** Describes one operation and its callers. */
  readonly text: string;
}

export interface RoundSize {
  /** Multiplies the operations of a round. */
  readonly scale: number;
  /** Replaces the workload's number of concurrent callers. */
  readonly callers?: number;
}

/** One round of a workload, without its warm-up. */
export interface Round {
  readonly operations: number;
  readonly seconds: number;
  readonly p99Millis: number;
  readonly slowestMillis: number;
  /** Of all members together. */
  readonly cpuMicros: number;
}

export function hasGoLoad(): boolean {
  return existsSync(program);
}

export function listWorkloads(): readonly Workload[] {
  return JSON.parse(execFileSync(program, ["-list"], { encoding: "utf8" })) as Workload[];
}

/** A generator that is connected to one cluster. */
export class GoLoad {
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #lines: AsyncIterator<string>;
  readonly #closed = Promise.withResolvers<unknown>();
  #errors = "";

  constructor(flags: readonly string[]) {
    this.#child = spawn(program, flags);
    this.#lines = createInterface({ input: this.#child.stdout })[Symbol.asyncIterator]();
    const keep = (text: unknown): void => {
      this.#errors += String(text);
    };
    this.#child.stderr.on("data", keep);
    this.#child.stdin.on("error", keep);
    this.#child.on("error", keep).once("close", this.#closed.resolve);
  }

  /** Waits until the data set is stored. */
  async ready(): Promise<void> {
    await this.#line();
  }

  /** Throws if a request fails or a response is wrong. */
  async run(name: string, { scale, callers }: RoundSize): Promise<Round> {
    this.#child.stdin.write(`${JSON.stringify({ name, scale, callers })}\n`);
    return JSON.parse(await this.#line()) as Round;
  }

  async stop(): Promise<void> {
    this.#child.kill("SIGKILL");
    await this.#closed.promise;
  }

  async #line(): Promise<string> {
    const next = await this.#lines.next();
    if (next.done !== true) return next.value;
    await this.#closed.promise;
    throw new Error(`the load generator failed: ${this.#errors}`);
  }
}
