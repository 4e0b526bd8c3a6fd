// SPDX-License-Identifier: Apache-2.0

import { isUtf8 } from "node:buffer";
import { spawnSync } from "node:child_process";
import { readSync, writeSync } from "node:fs";
import { isatty } from "node:tty";
import { errorCode, systemErrorText } from "../../base/system-error.ts";
import { blockFor } from "../../base/wait-while.ts";
import { badArguments, CommandFailure, ExitCode } from "../failures/exit-code.ts";

const Key = { interrupt: 3, end: 4, backspace: 8, newline: 10, enter: 13, clear: 21, delete: 127 };
/** As shells report it for SIGINT. */
const EXIT_ON_INTERRUPT = 130;

/** A command's input and output. Texts and bytes are written in order. */
export interface Terminal {
  out(data: string | Uint8Array): void;
  error(data: string | Uint8Array): void;
  /** The real standard error, for a log, which must not wait for its reader. */
  errorStream?(): { readonly fd: number; write(text: string): unknown };
  /** The next bytes of the standard input; undefined at its end. */
  read(): Uint8Array | undefined;
  /**
   * The next line of the standard input, without reading anything after it; undefined at the end.
   * With `hidden` a terminal does not echo it.
   */
  line(hidden: boolean): string | undefined;
  /** The rest of the standard input, for commands that work while they wait for it. */
  input(): AsyncIterable<Uint8Array>;
  /** Width of the terminal for standard error; undefined if there is none. */
  errorColumns(): number | undefined;
  /** Whether the output is a terminal. */
  outIsTerminal(): boolean;
  /** The size of the terminal for the output; undefined if there is none, or if it reports none. */
  outSize?(): { readonly columns: number; readonly rows: number } | undefined;
  /** Whether the input is a terminal. */
  inIsTerminal(): boolean;
}

/** The width that is assumed if a terminal reports none. */
export const COLUMNS_DEFAULT = 80;
const READ_BYTES = 64 * 1024;

/**
 * The process's own descriptors, written synchronously: commands are short, and a process that
 * exits at once cannot lose output. This also avoids loading Node's stream classes.
 */
export function processTerminal(): Terminal {
  return {
    out: (data) => writeAll(1, data),
    error: (data) => writeAll(2, data),
    errorStream: () => process.stderr,
    read: () => readChunk(),
    line: (hidden) => (hidden && process.stdin.isTTY ? readHiddenLine() : readLine()),
    input: () => process.stdin,
    // Some remote shells give a terminal no size.
    errorColumns: () => (isatty(STDERR) ? process.stderr.columns || COLUMNS_DEFAULT : undefined),
    outIsTerminal: () => isatty(1),
    outSize: () => {
      const { columns, rows } = isatty(1) ? process.stdout : { columns: 0, rows: 0 };
      return columns && rows ? { columns, rows } : undefined;
    },
    inIsTerminal: () => isatty(0),
  };
}

function writeAll(descriptor: number, data: string | Uint8Array): void {
  let rest = typeof data === "string" ? Buffer.from(data, "utf8") : data;
  while (rest.length > 0) {
    try {
      rest = rest.subarray(writeSync(descriptor, rest));
    } catch (error) {
      if (errorCode(error) === "EPIPE") process.exit(EXIT_ON_CLOSED_PIPE);
      if (errorCode(error) === "EAGAIN") blockFor(PAUSE_MS);
      else if (descriptor === STDERR) return;
      else failToWrite(error);
    }
  }
}

const STDERR = 2;

/**
 * Ends the process, since its output is lost; if standard error fails, there is no way to report
 * it.
 */
function failToWrite(error: unknown): never {
  writeAll(STDERR, `Error: write /dev/stdout: ${systemErrorText(error)}\n`);
  process.exit(ExitCode.io);
}

// The exit code that shells report for a program ended by SIGPIPE.
const EXIT_ON_CLOSED_PIPE = 141;

/** One byte at a time: the next reader of the input must find the rest. */
function readLine(): string | undefined {
  const bytes: number[] = [];
  for (;;) {
    const byte = readChunk(1)?.[0];
    if (byte === undefined && bytes.length === 0) return undefined;
    if (byte === undefined || byte === NEWLINE) return Buffer.from(bytes).toString();
    bytes.push(byte);
  }
}

const NEWLINE = 0x0a;

/**
 * Reads a line while the terminal does not echo input. If a signal ends the process meanwhile, Node
 * restores the terminal.
 */
function readHiddenLine(): string | undefined {
  const stty = (word: string): boolean =>
    spawnSync("stty", [word], { stdio: ["inherit", "ignore", "ignore"] }).status === 0;
  // stty keeps the terminal's own line editing. Windows and minimal images have only raw mode.
  const hasStty = process.platform !== "win32" && stty("-echo");
  if (!hasStty) process.stdin.setRawMode(true);
  try {
    return hasStty ? readLine() : readRawLine(() => readChunk(1)?.[0]);
  } finally {
    if (hasStty) stty("echo");
    else process.stdin.setRawMode(false);
  }
}

/** @throws {CommandFailure} if the input is unreadable, such as a directory */
function readChunk(bytesMax = READ_BYTES): Uint8Array | undefined {
  const chunk = new Uint8Array(bytesMax);
  for (;;) {
    try {
      const size = readSync(0, chunk);
      return size === 0 ? undefined : chunk.subarray(0, size);
    } catch (error) {
      if (errorCode(error) === "EOF") return undefined;
      if (errorCode(error) !== "EAGAIN") {
        const text = `read /dev/stdin: ${systemErrorText(error)}`;
        throw new CommandFailure(ExitCode.invalidInput, text, { cause: error });
      }
      blockFor(PAUSE_MS);
    }
  }
}

/** A short wait for a descriptor that another process has set to non-blocking. */
const PAUSE_MS = 2;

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
