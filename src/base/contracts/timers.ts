// SPDX-License-Identifier: Apache-2.0

/** Cancels a timer that has not fired yet. Harmless afterwards. */
export type Cancel = () => void;

/** Timers, passed in like the clock: a simulation decides when they fire. */
export interface Timers {
  /** Calls back once, after a delay in milliseconds. */
  after(ms: number, run: () => void): Cancel;
  /** Calls back periodically until it is cancelled. */
  every(ms: number, run: () => void): Cancel;
  /** Calls back in a later turn of the event loop, after pending input was handled. */
  soon(run: () => void): Cancel;
}

/** Resolves after a delay in milliseconds. */
export function pause(timers: Pick<Timers, "after">, ms: number): Promise<void> {
  return new Promise((resolve) => {
    timers.after(ms, resolve);
  });
}

/** Resolves in a later turn of the event loop. */
export function nextTurn(timers: Pick<Timers, "soon">): Promise<void> {
  return new Promise((resolve) => {
    timers.soon(resolve);
  });
}

/** Whether `work` resolves in time; rejects if it rejects in time. The work goes on either way. */
export async function settlesWithin(
  timers: Pick<Timers, "after">,
  work: Promise<unknown>,
  ms: number,
): Promise<boolean> {
  const late = Promise.withResolvers<boolean>();
  const cancel = timers.after(ms, () => late.resolve(false));
  return await Promise.race([work.then(() => true), late.promise]).finally(cancel);
}
