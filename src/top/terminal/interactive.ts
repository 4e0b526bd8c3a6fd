// SPDX-License-Identifier: Apache-2.0

import { writeFileSync } from "node:fs";
import { constants, tmpdir } from "node:os";
import { join } from "node:path";
import { inspect } from "node:util";
import { type RenderOptions, render } from "ink";
import { createElement } from "react";
import { errorText } from "../../base/error-text.ts";
import { FILE_MODE } from "../../base/file-modes.ts";
import { escapeForTerminal } from "../text.ts";
import type { Top } from "../top.ts";
import { InkScreen } from "./ink-screen.ts";

/** Options for drawing with Ink. */
export const INK_OPTIONS: RenderOptions = {
  alternateScreen: true,
  incrementalRendering: true,
  // There is a terminal, even if CI is set.
  interactive: true,
  exitOnCtrlC: false,
  maxFps: 10,
};
const SIGNALS = ["SIGTERM", "SIGHUP", "SIGINT"] as const;
// The exit code that shells report for a program ended by a signal.
const SIGNAL_EXIT_BASE = 128;

/**
 * Shows the screen until a key, a signal or a failure ends it, and restores the terminal. Returns
 * the exit code.
 */
export async function runInteractive(top: Top, hasMouse: boolean): Promise<number> {
  const { NO_COLOR: noColour = "", TERM: kind } = process.env;
  const isColoured = noColour === "" && kind !== "dumb";
  const screen = createElement(InkScreen, {
    top,
    suspend: stopGroup,
    isColoured,
    hasMouse,
  });
  const app = render(screen, INK_OPTIONS);
  const ended = Promise.withResolvers<number>();
  const onSignal = (signal: NodeJS.Signals): void => {
    ended.resolve(SIGNAL_EXIT_BASE + constants.signals[signal]);
  };
  const onFailure = (error: unknown): void => ended.reject(error);
  for (const signal of SIGNALS) process.on(signal, onSignal);
  process.on("uncaughtException", onFailure);
  // After a hang-up there is no terminal to write to.
  process.stdout.on("error", () => ended.resolve(1));
  try {
    return await Promise.race([ended.promise, app.waitUntilExit().then(() => 0)]);
  } catch (error) {
    app.unmount();
    process.stderr.write(`${failureLine(error)}\n`);
    return 1;
  } finally {
    app.unmount();
    for (const signal of SIGNALS) process.off(signal, onSignal);
    process.off("uncaughtException", onFailure);
  }
}

/**
 * Suspends like any program: with its whole process group, since `bin/etcdx` may wait for this
 * process as its parent. If no shell could continue it, the system ignores the stop signal.
 */
function stopGroup(): void {
  process.kill(0, "SIGTSTP");
}

/** One line; the details go into a file. */
function failureLine(error: unknown): string {
  const path = join(tmpdir(), `etcdx-top-${process.pid}.txt`);
  const text = `Error: top failed: ${escapeForTerminal(errorText(error))}`;
  try {
    writeFileSync(path, `${inspect(error)}\n`, { mode: FILE_MODE, flag: "wx" });
    return `${text}; see ${path} for details`;
  } catch {
    return text;
  }
}
