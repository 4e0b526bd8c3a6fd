// SPDX-License-Identifier: Apache-2.0
//
// The process that writes and rotates one log file. It copies lines from its standard input, and
// confirms each with one byte on the same socket. It exits when the input ends.

import { openSync, read, writeSync } from "node:fs";
import { StringDecoder } from "node:string_decoder";
import { promisify } from "node:util";
import { systemErrorText } from "../../base/system-error.ts";
import { leadsToDescriptor } from "../../platform/descriptor-path.ts";
import { detachFromParent } from "../../platform/worker-process.ts";
import { CONFIRMATIONS, INHERITED_FD, type LogFile, type OpenResult } from "./process-output.ts";
import { RotatingFile } from "./rotating-file.ts";

const FILE_MODE = 0o666;
const READ_BYTES = 64 * 1024;
const STDIN = 0;
const STDOUT = 1;

const { path, rotation }: Partial<LogFile> = JSON.parse(process.argv.at(-1) ?? "");
let write: ((line: string) => void) | undefined;

function open(): (line: string) => void {
  if (path !== undefined && rotation !== undefined) {
    const file = new RotatingFile(path, rotation);
    return (line) => file.write(line);
  }
  const fd = path === undefined ? INHERITED_FD : openSync(path, "a", FILE_MODE);
  return (line) => {
    const bytes = Buffer.from(line);
    for (let at = 0; at < bytes.length;) at += writeSync(fd, bytes, at);
  };
}

async function firstOpen(): Promise<OpenResult> {
  if (path !== undefined && (await leadsToDescriptor(path))) return { kind: "descriptor" };
  try {
    write = open();
    return { kind: "opened" };
  } catch (error) {
    return { kind: "failed", reason: systemErrorText(error) };
  }
}

function report(fd: number, text: string): void {
  try {
    writeSync(fd, text);
  } catch {
    // The parent has exited; its lines are still to be written.
  }
}

function copy(line: string): string {
  try {
    write ??= open();
    write(`${line}\n`);
    return CONFIRMATIONS.written;
  } catch {
    return CONFIRMATIONS.lost;
  }
}

detachFromParent();
// The parent's deadline for the volume begins with the first byte.
report(STDOUT, " ");
report(STDOUT, `${JSON.stringify(await firstOpen())}\n`);
const buffer = Buffer.alloc(READ_BYTES);
const decoder = new StringDecoder();
for (let rest = ""; ;) {
  // Asynchronous, so that rotated files are compressed meanwhile. A reset ends the input too.
  const { bytesRead } = await promisify(read)(STDIN, buffer, 0, READ_BYTES, null).catch(() => ({
    bytesRead: 0,
  }));
  if (bytesRead === 0) break;
  const lines = (rest + decoder.write(buffer.subarray(0, bytesRead))).split("\n");
  rest = lines.pop() ?? "";
  report(STDIN, lines.map(copy).join(""));
}
