// SPDX-License-Identifier: Apache-2.0

import type { Reporter } from "../../base/contracts/reporter.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { boolFlag, type FlagValues } from "../flags/flag.ts";
import type { Terminal } from "../terminal/terminal.ts";
import { ExitCode } from "./exit-code.ts";

export const forceFlag = boolFlag("go on in spite of doubts, and print each of them");

/** Further lacks are only counted: an undo can have one for each key. */
const LACKS_MAX = 100;

/** The buffered output of a command. */
export interface Output {
  flush(): void;
  /** Adds what the result lacks, for a program that reads only the output. */
  writeLacks(texts: readonly string[]): void;
}

/** The rule on exit codes: 0 means that the command has done exactly what was asked. */
export class CommandReporter implements Reporter {
  output: Output | undefined;
  readonly #terminal: Pick<Terminal, "error">;
  readonly #values: FlagValues;
  readonly #lacks: string[] = [];
  #lackCount = 0;

  constructor(terminal: Pick<Terminal, "error">, values: FlagValues) {
    this.#terminal = terminal;
    this.#values = values;
  }

  /** What the result lacks so far. */
  get lacks(): readonly string[] {
    const more = this.#lackCount - this.#lacks.length;
    return more > 0 ? [...this.#lacks, `and ${more} more`] : this.#lacks;
  }

  note(text: string): void {
    this.#print("Warning", text);
  }

  refuseUnlessForced(...texts: readonly string[]): void {
    if (texts.length === 0) return;
    if (this.#values.ownBool("force")) {
      for (const text of texts) this.#print("Overridden by --force", text);
      return;
    }
    const advice = this.#values.flag("force") ? "; --force goes on anyway" : "";
    throw new OperatingError(`${texts.join("\nError: ")}\nNothing was changed${advice}.`);
  }

  reportIncomplete(text: string): void {
    if (this.#lackCount++ < LACKS_MAX) this.#lacks.push(text);
  }

  /** Prints the lacks of a command that has ended with this code, and returns its final code. */
  exitCode(code: number): number {
    const { lacks } = this;
    if (lacks.length === 0) return code;
    this.output?.writeLacks(lacks);
    for (const text of lacks) this.#print("Incomplete", text);
    return code === ExitCode.success ? ExitCode.incomplete : code;
  }

  #print(label: string, text: string): void {
    this.output?.flush();
    this.#terminal.error(`${label}: ${text}\n`);
  }
}
