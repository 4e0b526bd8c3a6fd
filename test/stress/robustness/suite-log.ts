// SPDX-License-Identifier: Apache-2.0

/**
 * `violated`: a promise to clients is broken. `not reached`: nothing has happened to the members, or too
 * few requests, as on a slow machine; nothing is proven. `failed`: anything else, such as a member that
 * does not start again.
 */
export type Verdict = "passed" | "violated" | "not reached" | "failed";

export interface Run {
  readonly name: string;
  readonly seconds: number;
  readonly verdict: Verdict;
  /** What the suite says about a failure. */
  readonly errors: readonly string[];
}

const VIOLATED =
  /(?:linearization|watch|serializable): Failure|hash mismatch|compactRevision mismatch|latest revision at the end/;
/** A member that is down also causes the errors of `NOT_REACHED`, such as too few requests. */
const NOT_STARTED = /failed to find etcd ready lines/;
const NOT_REACHED =
  /failpoint, err: context deadline exceeded|didn't exit as expected|was not reached|Requiring minimal|linearization: (?:Timeout|DeadlineExceeded)/;

function verdictOf(errors: readonly string[]): Verdict {
  if (errors.some((error) => VIOLATED.test(error))) return "violated";
  if (errors.some((error) => NOT_STARTED.test(error))) return "failed";
  return errors.some((error) => NOT_REACHED.test(error)) ? "not reached" : "failed";
}

const REPEATS_MAX = 2;

/** Repeats the runs that proved nothing, and returns the last result of every run. */
export async function repeatUnreached(
  first: readonly Run[],
  repeat: (names: readonly string[]) => Promise<readonly Run[]>,
): Promise<readonly Run[]> {
  let runs = first;
  for (let count = 0; count < REPEATS_MAX; count++) {
    const names = runs.filter(({ verdict }) => verdict === "not reached").map(({ name }) => name);
    if (names.length === 0) break;
    const again = await repeat(names);
    runs = runs.map((run) => again.find(({ name }) => name === run.name) ?? run);
  }
  return runs;
}

/** Reads what the suite prints, line by line. */
export class SuiteLog {
  readonly #runs = new Map<string, Run>();
  #errors: string[] = [];

  /** A run without a result has ended the suite, and has failed. */
  get runs(): readonly Run[] {
    return [...this.#runs.values()];
  }

  /** Returns the name of a run that begins. */
  line(text: string): string | undefined {
    const begun = /^=== RUN\s+Test\w+\/(\S+)$/.exec(text)?.[1];
    if (begun !== undefined) {
      this.#errors = [];
      this.#runs.set(begun, { name: begun, seconds: 0, verdict: "failed", errors: this.#errors });
      return begun;
    }
    const [, result, name = "", seconds] =
      /^\s+--- (PASS|FAIL|SKIP): Test\w+\/(\S+) \(([\d.]+)s\)$/.exec(text) ?? [];
    if (result !== undefined) {
      const errors = this.#runs.get(name)?.errors ?? [];
      const verdict = result === "PASS" ? "passed" : verdictOf(errors);
      this.#runs.set(name, { name, seconds: Number(seconds), verdict, errors });
    }
    const error = /^\s+(?:(?:\w+_test|traffic)\.go:\d+|Error|Messages): +(\S.*)$|^panic: .*/.exec(
      text,
    );
    if (error !== null) this.#errors.push(error[1] ?? error[0]);
    return undefined;
  }
}
