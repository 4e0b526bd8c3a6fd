// SPDX-License-Identifier: Apache-2.0

import type { Call } from "../../../cli/command.ts";
import { badArguments, ExitCode } from "../../../cli/failures/exit-code.ts";
import { databaseOptions } from "../../../cli/util/database.ts";
import { reading } from "../../../cli/util/reading.ts";
import { type BucketsFile, findBuckets } from "../../../offline/index.ts";
import { NodeDisk } from "../../../platform/node-disk.ts";

/** Output is buffered up to about this size. */
const OUTPUT_BYTES = 64 * 1024;

/** Opens the file for a path, and shows the progress of reading on a terminal. */
export function withBuckets<T>(
  call: Call,
  path: string,
  printsRows: boolean,
  work: (file: BucketsFile) => Promise<T>,
): Promise<T> {
  if (call.values.text("write-out") !== "simple")
    throw badArguments("util db prints only text; remove --write-out");
  const found = findBuckets(databaseOptions(call, path, new NodeDisk()));
  const passes = [{ path: found.path, times: 1 }];
  return reading(call, { passes, isOfEtcd: false, printsRows }, (disk) => work({ ...found, disk }));
}

/** Prints lines as they are found, including those before a failure. */
export async function printLines(
  call: Call,
  path: string,
  work: (file: BucketsFile, print: (line: string) => void) => Promise<void>,
): Promise<number> {
  const { terminal } = call;
  let lines = "";
  const print = (line: string): void => {
    lines += `${line}\n`;
    if (lines.length < OUTPUT_BYTES) return;
    terminal.out(lines);
    lines = "";
  };
  try {
    await withBuckets(call, path, true, (file) => work(file, print));
  } finally {
    terminal.out(lines);
  }
  return ExitCode.success;
}
