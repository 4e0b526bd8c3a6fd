// SPDX-License-Identifier: Apache-2.0

import { closeSync, openSync } from "node:fs";
import { isatty } from "node:tty";

export type StopSignal = "SIGTERM" | "SIGINT";

/** The part of `process` that signals need, so that tests can replace the operating system. */
export interface SignalTarget {
  readonly pid: number;
  on(signal: StopSignal | "SIGHUP", listener: () => void): unknown;
  off(signal: StopSignal | "SIGHUP", listener: () => void): unknown;
  kill(pid: number, signal: StopSignal): unknown;
  exit(code: number): unknown;
}

export interface StopSignals {
  /** Resolves with the first signal. A second one ends the process at once. */
  readonly received: Promise<StopSignal>;
  /** Restores the default effect of both signals. */
  release(): void;
  /**
   * Ends the process as if the signal had never been handled, so that its parent sees the signal.
   * Process 1 cannot be killed that way and exits with code 0, like etcd.
   */
  finish(signal: StopSignal): void;
}

const stopSignals: readonly StopSignal[] = ["SIGTERM", "SIGINT"];

/** Go's name of the signal, for log lines. */
export function describeSignal(signal: StopSignal): string {
  return signal === "SIGTERM" ? "terminated" : "interrupt";
}

/** Starts handling the two signals that stop a server. */
export function catchStopSignals(target: SignalTarget): StopSignals {
  let resolveReceived: (signal: StopSignal) => void = () => {};
  const received = new Promise<StopSignal>((resolve) => {
    resolveReceived = resolve;
  });
  let count = 0;
  const listeners = new Map<StopSignal, () => void>();
  const release = (): void => {
    for (const [signal, listener] of listeners) target.off(signal, listener);
    listeners.clear();
  };
  const finish = (signal: StopSignal): void => {
    release();
    if (target.pid === 1) target.exit(0);
    else target.kill(target.pid, signal);
  };
  for (const signal of stopSignals) {
    const listener = (): void => {
      count += 1;
      if (count === 1) resolveReceived(signal);
      else finish(signal);
    };
    listeners.set(signal, listener);
    target.on(signal, listener);
  }
  return { received, release, finish };
}

/** Whether `bin/launch.js` has found SIGHUP ignored, as under `nohup`. */
export function isHangupIgnored(): boolean {
  return process.listeners("SIGHUP").some(({ name }) => name === "ignoreHangup");
}

/**
 * Whether the process writes to a controlling terminal, whose end causes a SIGHUP. `nohup` redirects
 * both outputs.
 */
export function hasTerminal(): boolean {
  if (!isatty(1) && !isatty(2)) return false;
  try {
    closeSync(openSync("/dev/tty", "r"));
    return true;
  } catch {
    return false;
  }
}
