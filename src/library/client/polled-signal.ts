// SPDX-License-Identifier: Apache-2.0

/**
 * The controller's signal, which calls `poll` whenever its state is read. Timers cannot fire while
 * synchronous work blocks the event loop, but that work can still see that its time is up.
 */
export function polledSignal({ signal }: AbortController, poll: () => void): AbortSignal {
  const prototype: AbortSignal = Object.getPrototypeOf(signal);
  let isPolling = false;
  const isAborted = (): boolean => {
    if (!isPolling && !Reflect.get(prototype, "aborted", signal)) {
      // Aborting reads the state again.
      isPolling = true;
      poll();
      isPolling = false;
    }
    return Reflect.get(prototype, "aborted", signal);
  };
  const throwIfAborted = (): void => {
    if (isAborted()) throw signal.reason;
  };
  return Object.defineProperties(signal, {
    aborted: { get: isAborted, configurable: true },
    throwIfAborted: { value: throwIfAborted, configurable: true, writable: true },
  });
}
