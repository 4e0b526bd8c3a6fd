// SPDX-License-Identifier: Apache-2.0

import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { createInterface } from "node:readline";

const ERROR_CHARACTERS_MAX = 16_000;

/** A program that is controlled by lines on its standard input and output. */
export class LineProcess {
  readonly #name: string;
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #lines: AsyncIterator<string>;
  readonly #closed = Promise.withResolvers<unknown>();
  #errors = "";

  constructor(name: string, [program = "", ...args]: readonly string[]) {
    this.#name = name;
    this.#child = spawn(program, args);
    this.#lines = createInterface({ input: this.#child.stdout })[Symbol.asyncIterator]();
    const keep = (text: unknown): void => {
      this.#errors = (this.#errors + String(text)).slice(-ERROR_CHARACTERS_MAX);
    };
    this.#child.stderr.on("data", keep);
    this.#child.stdin.on("error", keep);
    this.#child.on("error", keep).once("close", this.#closed.resolve);
  }

  /** The next line. Throws the program's error output if it exits instead. */
  async read(): Promise<string> {
    const next = await this.#lines.next();
    if (next.done !== true) return next.value;
    await this.#closed.promise;
    throw new Error(`${this.#name} failed: ${this.#errors}`);
  }

  send(line: string): void {
    this.#child.stdin.write(`${line}\n`);
  }

  request(line: string): Promise<string> {
    this.send(line);
    return this.read();
  }

  /** Closes the program's input, and waits until it has exited. */
  async end(): Promise<void> {
    this.#child.stdin.end();
    await this.#closed.promise;
  }

  async kill(): Promise<void> {
    this.#child.kill("SIGKILL");
    await this.#closed.promise;
  }
}
