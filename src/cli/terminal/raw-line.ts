// SPDX-License-Identifier: Apache-2.0

import { isUtf8 } from "node:buffer";
import { badArguments, CommandFailure } from "../failures/exit-code.ts";

const Key = { interrupt: 3, end: 4, backspace: 8, newline: 10, enter: 13, clear: 21, delete: 127 };
/** As shells report it for SIGINT. */
const EXIT_ON_INTERRUPT = 130;

/**
 * Reads a line from a terminal in raw mode, which edits nothing and sends no signals.
 * @throws {CommandFailure} on Ctrl+C, and if the terminal does not send UTF-8
 */
export function readRawLine(nextByte: () => number | undefined): string | undefined {
  const bytes: number[] = [];
  for (;;) {
    const byte = nextByte() ?? Key.end;
    if (byte === Key.interrupt) throw new CommandFailure(EXIT_ON_INTERRUPT, "");
    if (byte === Key.end && bytes.length === 0) return undefined;
    if (byte === Key.end || byte === Key.enter || byte === Key.newline) break;
    if (byte === Key.clear) bytes.length = 0;
    else if (byte !== Key.backspace && byte !== Key.delete) bytes.push(byte);
    else bytes.length = Math.max(0, bytes.findLastIndex(startsCharacter));
  }
  const line = Buffer.from(bytes);
  if (isUtf8(line)) return line.toString();
  throw badArguments("the terminal does not send UTF-8: on Windows, run chcp 65001 first");
}

function startsCharacter(byte: number): boolean {
  return (byte & 0xc0) !== 0x80;
}
