// SPDX-License-Identifier: Apache-2.0

import { type ClientOptions, HopelessError } from "../../client/index.ts";
import { tellAdvice, tellCause } from "../failures/advice.ts";
import { diagnose } from "../failures/diagnosis.ts";
import { endpointProblems } from "../failures/endpoint-problem.ts";
import type { Spinner } from "./spinner.ts";
import type { Terminal } from "./terminal.ts";

/** After this time a person sees that the command is still waiting. */
const SPINNER_MS = 500;
/** Time limit for the diagnosis after that. */
const DIAGNOSIS_MS = 500;
/** Time limit for each request that looks for a reason to give up. Nothing waits for it. */
const PROBE_MS = 10_000;
/** If a diagnosis is inconclusive, it is repeated with twice the time limit, at most this often. */
const ROUNDS_MAX = 4;

type GiveUp = (error: HopelessError) => void;

/**
 * Shows on a terminal that a command waits for its server, and why. It counts calls, since several
 * may wait concurrently. It cancels them only if no endpoint can work with these settings.
 */
export class Waiting {
  readonly #terminal: Terminal;
  readonly #options: ClientOptions;
  /** Ends each call that has waited for long. */
  readonly #late = new Set<GiveUp>();
  #spinner: Spinner | undefined;

  constructor(terminal: Terminal, options: ClientOptions) {
    this.#terminal = terminal;
    this.#options = options;
  }

  /** A call begins; call the returned function at its end. */
  readonly begin = (giveUp: GiveUp): (() => void) => {
    const timer = setTimeout(() => {
      this.#late.add(giveUp);
      if (this.#late.size === 1) void this.#show();
    }, SPINNER_MS);
    return () => {
      clearTimeout(timer);
      this.#late.delete(giveUp);
      if (this.#late.size === 0) this.#hide();
    };
  };

  async #endHopelessCalls(): Promise<void> {
    const problems = await endpointProblems(this.#options, PROBE_MS);
    if (!problems.every((problem) => problem?.isFinal)) return;
    const advice = [...new Set(problems.map((problem) => problem?.advice))].join("; ");
    for (const giveUp of this.#late) giveUp(new HopelessError(advice));
  }

  async #show(): Promise<void> {
    void this.#endHopelessCalls();
    const first = diagnose(this.#options, DIAGNOSIS_MS);
    const { startSpinner } = await import("./spinner.ts");
    if (this.#late.size === 0) return;
    const endpoints = this.#options.endpoints.join(", ");
    this.#spinner ??= startSpinner(this.#terminal, `waiting for ${endpoints}`);
    let diagnosis = await first;
    for (let round = 1; this.#late.size > 0 && diagnosis.advice !== undefined; round++) {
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
