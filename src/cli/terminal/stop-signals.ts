// SPDX-License-Identifier: Apache-2.0

/** An abort signal for SIGINT and SIGTERM, which then do not end the process. */
export interface StopSignals {
  readonly signal: AbortSignal;
  readonly received: Promise<void>;
  release(): void;
}

/** @param others further signals that it catches */
export function catchStopSignals(...others: readonly NodeJS.Signals[]): StopSignals {
  const names = ["SIGINT", "SIGTERM", ...others];
  const controller = new AbortController();
  const { promise, resolve } = Promise.withResolvers<void>();
  const stop = (): void => {
    controller.abort();
    resolve();
  };
  for (const name of names) process.once(name, stop);
  return {
    signal: controller.signal,
    received: promise,
    release: () => {
      for (const name of names) process.removeListener(name, stop);
    },
  };
}
