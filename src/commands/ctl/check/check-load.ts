// SPDX-License-Identifier: Apache-2.0

import { randomBytes } from "node:crypto";
import {
  type DeleteRangeResponse,
  KVService,
  MaintenanceService,
  type PutRequest,
} from "../../../api/gen/etcdserverpb.ts";
import type { Init } from "../../../api/message-codec.ts";
import { encodeText } from "../../../base/byte-text.ts";
import { goQuote } from "../../../base/go-quote.ts";
import { GrpcCode } from "../../../base/grpc-code.ts";
import { prefixRange } from "../../../base/key-range.ts";
import { type Session, withClient } from "../../../cli/connect.ts";
import { CommandFailure, ExitCode } from "../../../cli/failures/exit-code.ts";
import type { Terminal } from "../../../cli/terminal/terminal.ts";
import { Client, RpcError } from "../../../client/index.ts";
import type { LoadReport } from "./put-load.ts";

// The unique part at the start of each key.
const RANDOM_BYTES = 9;
/** With the keys of these checks, a page of them is below the 4 MiB that a client accepts. */
const DELETED_KEYS_PER_PART = 5000;
const AFTERWARDS_MS_MAX = 30_000;

export type LoadName = "s" | "m" | "l" | "xl";

const loadNames: Readonly<Record<string, LoadName>> = {
  s: "s",
  small: "s",
  m: "m",
  medium: "m",
  l: "l",
  large: "l",
  xl: "xl",
  xLarge: "xl",
};

/** @throws {CommandFailure} for an unknown load */
export function pickLoad<T>(loads: Readonly<Record<LoadName, T>>, name: string): T {
  const load = Object.hasOwn(loadNames, name) ? loadNames[name] : undefined;
  if (load !== undefined) return loads[load];
  throw new CommandFailure(ExitCode.badFeature, `unknown load option ${name}`);
}

/**
 * Runs `work` with several clients, each with its own connection.
 * @throws {CommandFailure} if a client cannot be created or a call fails
 */
export function withClients<T>(
  session: Session,
  count: number,
  work: (clients: readonly [Client, ...Client[]]) => Promise<T>,
): Promise<T> {
  // It has its own progress bar.
  const { onWait: _, ...options } = session.options;
  return withClient(options, async (first) => {
    const others = Array.from({ length: count - 1 }, () => new Client(options));
    try {
      await Promise.all(others.map((client) => client.logIn()));
      return await work([first, ...others]);
    } finally {
      for (const client of others) client.close();
    }
  });
}

/**
 * Checks that there are no keys where the test will write.
 * @param shown the clean-up command for the error text
 */
export async function requireNoKeys(
  client: Client,
  prefix: string,
  shown: string,
  deadlineMs?: number,
): Promise<void> {
  const request = { ...prefixRange(prefix), limit: 1 };
  const deadline = deadlineMs === undefined ? {} : { deadlineMs };
  const found = await client.call(KVService.range, request, { repeatable: true, ...deadline });
  if (found.kvs.length === 0) return;
  const text = `prefix ${goQuote(prefix)} has keys. Delete with ${shown} first`;
  throw new CommandFailure(ExitCode.invalidInput, text);
}

/** Puts of random keys under a prefix, all with the same value of zeros. */
export function randomPuts(
  prefix: string,
  { keyBytes, valueBytes }: { readonly keyBytes: number; readonly valueBytes: number },
): () => Init<PutRequest> {
  const begin = encodeText(prefix);
  const value = new Uint8Array(valueBytes);
  return () => {
    const key = new Uint8Array(begin.length + keyBytes);
    key.set(begin);
    key.set(randomBytes(RANDOM_BYTES), begin.length);
    return { key, value };
  };
}

/** Deletes in parts if a member has too little memory for all keys at once. */
export async function deletePrefix(
  client: Client,
  prefix: string,
  deadlineMs?: number,
): Promise<DeleteRangeResponse> {
  const options = deadlineMs === undefined ? {} : { deadlineMs };
  const range = prefixRange(prefix);
  for (;;) {
    try {
      return await client.call(KVService.deleteRange, range, options);
    } catch (error) {
      if (!(error instanceof RpcError) || error.code !== GrpcCode.resourceExhausted) throw error;
      const page = { ...range, keysOnly: true, limit: DELETED_KEYS_PER_PART };
      const { kvs, more } = await client.call(KVService.range, page, options);
      const rangeEnd = kvs.at(-1)?.key;
      if (!more || rangeEnd === undefined) throw error;
      await client.call(KVService.deleteRange, { key: range.key, rangeEnd }, options);
    }
  }
}

/** Time limit for cleaning up. */
export function cleanUpDeadline(): number {
  return Date.now() + AFTERWARDS_MS_MAX;
}

export async function compactTo(
  client: Client,
  revision: number,
  terminal: Terminal,
): Promise<void> {
  terminal.out(`Compacting with revision ${revision}\n`);
  const options = { deadlineMs: cleanUpDeadline() };
  await client.call(KVService.compact, { revision, physical: true }, options);
  terminal.out(`Compacted with revision ${revision}\n`);
}

/** Defragments each endpoint over a separate connection. */
export async function defragmentAll(session: Session, terminal: Terminal): Promise<void> {
  for (const endpoint of session.options.endpoints) {
    terminal.out(`Defragmenting ${goQuote(endpoint)}\n`);
    await withClient({ ...session.options, endpoints: [endpoint] }, (client) =>
      client.call(MaintenanceService.defragment, {}, { deadlineMs: cleanUpDeadline() }),
    );
    terminal.out(`Defragmented ${goQuote(endpoint)}\n`);
  }
}

/** The lines about failed puts; none if all succeeded. */
export function errorLines({ errors }: LoadReport): string[] {
  if (errors.size === 0) return [];
  const lines = [...errors].map(([text, count]) => `FAIL: ERROR(${text}) -> ${count}`);
  return ["FAIL: too many errors", ...lines];
}
