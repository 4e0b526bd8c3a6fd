// SPDX-License-Identifier: Apache-2.0

import { clearLine, cursorTo, moveCursor } from "node:readline";
import ora from "ora";
import { COLUMNS_DEFAULT, type Terminal } from "./terminal.ts";

export interface Spinner {
  /** Removes it completely. */
  stop(): void;
}

/** The spinner, the blank after it, and the last column, where terminals wrap. */
const FIGURE_COLUMNS = 3;

/**
 * Draws a spinner and a text below the output, until it is stopped. A separate bundle, loaded only
 * after a long wait.
 */
export function startSpinner(terminal: Terminal, text: string): Spinner {
  const columns = terminal.errorColumns() ?? COLUMNS_DEFAULT;
  const spinner = ora({
    text: text.slice(0, Math.max(columns - FIGURE_COLUMNS, 0)),
    stream: streamOf(terminal, columns),
    isEnabled: true,
    // Such a terminal cannot erase a line.
    isSilent: process.env["TERM"] === "dumb",
    color: (process.env["NO_COLOR"] ?? "") === "" ? "cyan" : false,
    // Otherwise Ctrl-C would not work.
    discardStdin: false,
    // A hidden cursor must be restored, whatever ends the process.
    hideCursor: false,
  });
  spinner.start();
  return { stop: () => void spinner.stop() };
}

/** The part of a stream that ora needs; all output goes through `Terminal`, to keep its order. */
function streamOf(terminal: Terminal, columns: number): NodeJS.WritableStream {
  const stream = {
    isTTY: true,
    columns,
    write: (text: string): boolean => {
      terminal.error(text);
      return true;
    },
    cursorTo: (x: number) => cursorTo(stream as never, x),
    moveCursor: (x: number, y: number) => moveCursor(stream as never, x, y),
    clearLine: (direction: -1 | 0 | 1) => clearLine(stream as never, direction),
    once: () => stream,
    off: () => stream,
    removeListener: () => stream,
  };
  return stream as never;
}
