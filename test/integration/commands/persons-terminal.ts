// SPDX-License-Identifier: Apache-2.0

import { ownProgram } from "../../../src/cli/own-program.ts";
import { runProgram } from "../../../src/cli/program.ts";
import { ctlProgram } from "../../../src/commands/ctl/index.ts";
import { MemoryTerminal, type Outcome } from "./run-ctl.ts";

/** An interactive terminal with 80 columns. */
export class PersonsTerminal extends MemoryTerminal {
  readonly #hasInput: boolean;

  constructor(hasInput = true) {
    super();
    this.#hasInput = hasInput;
  }

  override inIsTerminal(): boolean {
    return this.#hasInput;
  }

  override outIsTerminal(): boolean {
    return true;
  }

  override errorColumns(): number {
    return 80;
  }
}

/** Runs `etcdx ctl` on an interactive terminal. */
export async function runForPerson(
  words: readonly string[],
  environment: Readonly<Record<string, string>> = {},
): Promise<Outcome> {
  const terminal = new PersonsTerminal();
  const code = await runProgram(ownProgram(ctlProgram, "etcdx ctl"), words, {
    environment,
    terminal,
  });
  const { stdout, stderr } = terminal;
  return { code, stdout, stderr };
}
