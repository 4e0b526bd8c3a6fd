// SPDX-License-Identifier: Apache-2.0
//
// Reads the JSON lines that `dump` writes.

import type { KeyValue } from "../../../api/gen/mvccpb.ts";
import { type ByteText, encodeText } from "../../../base/byte-text.ts";
import { encodingOf } from "../../../base/text-encoding.ts";
import { CommandFailure, ExitCode } from "../../../cli/failures/exit-code.ts";
import { inputLines } from "../../../cli/terminal/line-reader.ts";

export type DumpedKey = Pick<KeyValue, "key" | "value" | "lease">;

const NEWLINE = Uint8Array.of(0x0a);
const BASE64 = /^[A-Za-z0-9+/]*={0,2}$/;
const LEASE_ID = /^(-?)([0-9a-f]{1,16})$/i;

/** The lines of a file in UTF-8 or, after a byte order mark, UTF-16. The last needs no newline. */
export async function* dumpLines(input: AsyncIterable<Uint8Array>): AsyncGenerator<ByteText> {
  for await (const line of inputLines({ input: () => asUtf8(input) })) {
    yield line.replace(/^\ufeff/, "");
  }
}

async function* asUtf8(input: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let head: Buffer | undefined = Buffer.alloc(0);
  let decoder: InstanceType<typeof TextDecoder> | undefined;
  for await (let chunk of input) {
    if (head !== undefined) {
      head = Buffer.concat([head, chunk]);
      if (head.length < 2) continue;
      const encoding = encodingOf(head);
      if (encoding !== "utf-8") decoder = new TextDecoder(encoding);
      [chunk, head] = [head, undefined];
    }
    yield decoder === undefined ? chunk : Buffer.from(decoder.decode(chunk, { stream: true }));
  }
  if (head !== undefined) yield head;
  yield NEWLINE;
}

/** @throws {CommandFailure} for a line that `dump` cannot have written */
export function parseDumpLine(line: ByteText): DumpedKey {
  const fields = fieldsOf(line);
  if ("mod_revision" in fields && "create_revision" in fields) {
    throw invalid("this is output of `get -w json`, whose keys and values are base64; use `dump`");
  }
  const [key, value] = ["key", "value"].map((name) => bytesOf(fields, name));
  if (key === undefined || key.length === 0 || value === undefined) {
    throw invalid('a line needs "key" and "value" (or "key_base64" and "value_base64")');
  }
  return { key, value, lease: leaseOf(fields["lease"]) };
}

function fieldsOf(line: ByteText): Readonly<Record<string, unknown>> {
  try {
    return { ...JSON.parse(line) };
  } catch (cause) {
    if (!(cause instanceof SyntaxError)) throw cause;
    throw invalid(`invalid JSON (${cause.message})`);
  }
}

function bytesOf(fields: Readonly<Record<string, unknown>>, name: string): Uint8Array | undefined {
  const [text, base64] = [fields[name], fields[`${name}_base64`]];
  if (typeof base64 !== "string") return typeof text === "string" ? encodeText(text) : undefined;
  if (typeof text === "string") throw invalid(`both "${name}" and "${name}_base64" are set`);
  // Node's decoder skips what it does not understand. The base64 program wraps its lines.
  const digits = base64.replace(/\r?\n/g, "");
  const bytes = Buffer.from(digits, "base64");
  const unpadded = (each: string): string => each.replace(/={1,2}$/, "");
  if (BASE64.test(digits) && unpadded(bytes.toString("base64")) === unpadded(digits)) return bytes;
  throw invalid(`"${name}_base64" is not valid base64`);
}

function leaseOf(field: unknown): bigint {
  if (!field) return 0n;
  const [, sign, digits] = (typeof field === "string" && LEASE_ID.exec(field)) || [];
  if (digits === undefined) throw invalid('"lease" must be a lease ID in hexadecimal, as a string');
  return BigInt.asIntN(64, (sign === "-" ? -1n : 1n) * BigInt(`0x${digits}`));
}

function invalid(text: string): CommandFailure {
  return new CommandFailure(ExitCode.invalidInput, text);
}
