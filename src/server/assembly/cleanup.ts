// SPDX-License-Identifier: Apache-2.0

type Step = () => void | Promise<void>;

/** Steps that undo a start, run once and in reverse order; one that fails does not stop the rest. */
export class Cleanup {
  /** What the running step waits for; undefined while none runs. */
  waitsFor: string | undefined;
  #steps: { readonly step: Step; readonly waitsFor: string }[] = [];

  /** A step that can take long names what it waits for, for the server log. */
  add(step: Step, waitsFor = "a background job"): void {
    this.#steps.push({ step, waitsFor });
  }

  /** Runs every step; throws the first error after all have run. */
  async run(): Promise<void> {
    const steps = this.#steps.reverse();
    this.#steps = [];
    const errors: unknown[] = [];
    for (const { step, waitsFor } of steps) {
      this.waitsFor = waitsFor;
      try {
        await step();
      } catch (error) {
        errors.push(error);
      }
    }
    this.waitsFor = undefined;
    if (errors.length > 0) throw errors[0];
  }
}
