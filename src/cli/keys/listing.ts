// SPDX-License-Identifier: Apache-2.0

import { encodeText } from "../../base/byte-text.ts";
import { type KeyRange, prefixRange } from "../../base/key-range.ts";
import type { KeySource } from "../../recovery/history/key-source.ts";
import type { Call } from "../command.ts";
import { openSession } from "../connect.ts";
import { badArguments, ExitCode } from "../failures/exit-code.ts";
import { unlessStored, wantedKeys, withKeys } from "./open-keys.ts";
import { Records } from "./records.ts";

/** The context of a command that reads the keys with a prefix. */
export interface Reading {
  readonly source: KeySource;
  readonly records: Records;
  readonly prefix: Uint8Array;
  readonly range: KeyRange;
}

/** Opens the keys given on the command line, runs the command, and writes its records. */
export async function readPrefix(
  call: Call,
  work: (reading: Reading) => Promise<void>,
): Promise<number> {
  const prefix = onePrefix(call);
  const session = await openSession(call, unlessStored(call.values));
  const records = await Records.open(call, session.format);
  const range = prefixRange(prefix);
  try {
    await withKeys(call, session, wantedKeys(call.values, range), (source) =>
      work({ source, records, prefix: encodeText(prefix), range }),
    );
  } finally {
    records.flush();
  }
  return ExitCode.success;
}

/** @throws {CommandFailure} for more than one word */
export function onePrefix({ positional, program }: Call): string {
  if (positional.length <= 1) return positional[0] ?? "";
  const text = `accepts one prefix, received ${positional.length}; see ${program.name} --help`;
  throw badArguments(text);
}
