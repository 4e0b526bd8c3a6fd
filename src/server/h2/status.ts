// SPDX-License-Identifier: Apache-2.0

import { goQuoteBytes } from "../../base/go-quote.ts";

/**
 * Encodes `grpc-message`: UTF-8, with everything but printable ASCII, and the percent sign
 * itself, as %XX.
 */
export function percentEncode(message: string): string {
  if (/^[ -$&-~]*$/.test(message)) return message;
  let text = "";
  for (const byte of Buffer.from(message, "utf8")) {
    text +=
      byte >= 0x20 && byte <= 0x7e && byte !== 0x25
        ? String.fromCharCode(byte)
        : `%${byte.toString(16).toUpperCase().padStart(2, "0")}`;
  }
  return text;
}

/** Only the beginning of a longer text is quoted: it came from the client itself. */
const QUOTED_BYTES_MAX = 4096;

/** Quotes a text like Go's %q, for the octets that a header can have. */
export function quoted(text: string): string {
  return goQuoteBytes(Buffer.from(text.slice(0, QUOTED_BYTES_MAX), "latin1"));
}

const unitMs: ReadonlyMap<string, number> = new Map([
  ["H", 3_600_000],
  ["M", 60_000],
  ["S", 1000],
  ["m", 1],
  ["u", 1e-3],
  ["n", 1e-6],
]);

/** Parses `grpc-timeout` into milliseconds, or returns grpc-go's error. */
export function parseTimeout(value: string): number | string {
  if (value.length < 2) return `transport: timeout string is too short: ${quoted(value)}`;
  if (value.length > 9) return `transport: timeout string is too long: ${quoted(value)}`;
  const unit = unitMs.get(value.charAt(value.length - 1));
  if (unit === undefined) return `transport: timeout unit is not recognized: ${quoted(value)}`;
  let amount = 0;
  for (let index = 0; index < value.length - 1; index++) {
    const digit = value.charCodeAt(index) - 0x30;
    if (digit < 0 || digit > 9) {
      return `strconv.ParseUint: parsing ${quoted(value.slice(0, -1))}: invalid syntax`;
    }
    amount = amount * 10 + digit;
  }
  return amount * unit;
}
