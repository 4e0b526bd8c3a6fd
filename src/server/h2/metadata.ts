// SPDX-License-Identifier: Apache-2.0

import { HeaderEntry, HeaderKind } from "../../api/http2/hpack/header-entry.ts";

/** The client's metadata. Nothing is copied or decoded before it is used. */
export class Metadata {
  readonly #entries: readonly HeaderEntry[];

  constructor(entries: readonly HeaderEntry[]) {
    this.#entries = entries;
  }

  /** Names have lower-case letters, values one character per octet. */
  static of(fields: Iterable<readonly [name: string, value: string]>): Metadata {
    return new Metadata(Array.from(fields, ([name, value]) => new HeaderEntry(name, value)));
  }

  /** The first value of a header by its lower-case name, `:authority` and `user-agent` included. */
  get(name: string): string | undefined {
    for (const entry of this.#entries) {
      if (entry.name === name) return entry.value;
    }
    return undefined;
  }

  /** Every value of a header, in order of arrival. */
  getAll(name: string): string[] {
    return this.#entries.filter((entry) => entry.name === name).map((entry) => entry.value);
  }

  /** The decoded values of a `-bin` header; a comma separates several in one field. */
  getBinary(name: string): Buffer[] {
    return this.getAll(name).flatMap((value) =>
      value.split(",").map((part) => Buffer.from(part, "base64")),
    );
  }

  /** Everything that came, pseudo headers included. */
  *all(): Generator<readonly [name: string, value: string]> {
    for (const { name, value } of this.#entries) yield [name, value];
  }

  /** The regular headers of a request, without pseudo headers. */
  *fields(): Generator<readonly [name: string, value: string]> {
    for (const { name, value } of this.#entries) {
      if (!name.startsWith(":")) yield [name, value];
    }
  }

  /** Names and values of the application's metadata: no pseudo headers, none of gRPC's own. */
  *entries(): Generator<readonly [name: string, value: string]> {
    for (const entry of this.#entries) {
      if (entry.kind === HeaderKind.metadata || entry.kind === HeaderKind.binary) {
        yield [entry.name, entry.value];
      }
    }
  }
}

const COMMA = 0x2c;
const EQUALS = 0x3d;

/**
 * The position where a `-bin` value stops being base64: an index into the part between commas, or
 * -1 if all is valid. Reads each character once, since a value may have millions.
 */
export function base64ErrorAt(value: string): number {
  if (!/[^A-Za-z0-9+/]/.test(value)) return value.length % 4 === 1 ? value.length : -1;
  let digits = 0;
  let padding = 0;
  for (let at = 0; at <= value.length; at++) {
    const code = at === value.length ? COMMA : value.charCodeAt(at);
    if (code === COMMA) {
      const rest = digits % 4;
      if (padding > 0 && rest + padding !== 4) return digits;
      if (rest === 1) return digits;
      digits = 0;
      padding = 0;
    } else if (code === EQUALS && padding < 2) padding++;
    else if (padding === 0 && isBase64Digit(code)) digits++;
    else return digits;
  }
  return -1;
}

function isBase64Digit(code: number): boolean {
  const letter = code | 0x20;
  return (
    (letter >= 0x61 && letter <= 0x7a) ||
    (code >= 0x30 && code <= 0x39) ||
    code === 0x2b ||
    code === 0x2f
  );
}
