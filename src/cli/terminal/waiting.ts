// SPDX-License-Identifier: Apache-2.0

import type { ClientOptions } from "../../client/index.ts";
import { tellAdvice, tellCause } from "../failures/advice.ts";
import { diagnose } from "../failures/diagnosis.ts";
import type { Spinner } from "./spinner.ts";
import type { Terminal } from "./terminal.ts";

/** After this time a person sees that the command is still waiting. */
const SPINNER_MS = 500;
/** Time limit for the diagnosis after that. */
const DIAGNOSIS_MS = 500;
/** Without a clear answer the time doubles, at most this often. */
const ROUNDS_MAX = 4;

/**
 * Shows a person that a command waits for its server, and why. It counts calls, since several may
 * wait at once; the command itself is not affected.
 */
export class Waiting {
  readonly #terminal: Terminal;
  readonly #options: ClientOptions;
  #count = 0;
  #spinner: Spinner | undefined;

  constructor(terminal: Terminal, options: ClientOptions) {
    this.#terminal = terminal;
    this.#options = options;
  }

  /** A call begins; call the returned function at its end. */
  readonly begin = (): (() => void) => {
    let isLong = false;
    const timer = setTimeout(() => {
      isLong = true;
      this.#count++;
      if (this.#count === 1) void this.#show();
    }, SPINNER_MS);
    return () => {
      clearTimeout(timer);
      if (isLong) this.#count--;
      if (this.#count === 0) this.#hide();
    };
  };

  async #show(): Promise<void> {
    const first = diagnose(this.#options, DIAGNOSIS_MS);
    const { startSpinner } = await import("./spinner.ts");
    if (this.#count === 0) return;
    const endpoints = this.#options.endpoints.join(", ");
    this.#spinner ??= startSpinner(this.#terminal, `waiting for ${endpoints}`);
    let diagnosis = await first;
    for (let round = 1; this.#count > 0 && diagnosis.advice !== undefined; round++) {
      this.#hide();
      (diagnosis.isCertain ? tellCause : tellAdvice)(this.#terminal, diagnosis.advice);
      this.#spinner = startSpinner(this.#terminal, "trying again");
      if (diagnosis.isCertain || round === ROUNDS_MAX) return;
      diagnosis = await diagnose(this.#options, DIAGNOSIS_MS * 2 ** round);
    }
  }

  #hide(): void {
    this.#spinner?.stop();
    this.#spinner = undefined;
  }
}
