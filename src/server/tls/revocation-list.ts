// SPDX-License-Identifier: Apache-2.0

import { contentOf, DerError, headerAt, itemsOf, Tag, valuesIn } from "../../platform/tls/der.ts";

const NOT_A_LIST = "not a certificate revocation list in DER format";
const FNV_OFFSET = 0x811c9dc5;
const FNV_PRIME = 0x01000193;

/**
 * The serial numbers of a revocation list in DER, the format that etcd accepts. As in etcd, neither
 * signature nor date is checked. A list may have millions of entries, so they stay in the file's
 * bytes, and a hash table of 8 bytes per entry finds them.
 */
export class RevocationList {
  /** The content of the encoded name of the CA that issued the list. */
  readonly issuer: Buffer;
  readonly #entries: Buffer;
  /** Offsets of serial numbers in `#entries`, with linear probing; 0 for a free slot. */
  readonly #slots: Uint32Array;

  /** @throws {SyntaxError} */
  constructor(file: Buffer) {
    try {
      const { issuer, entries } = partsOf(file);
      this.issuer = issuer;
      this.#entries = entries;
      let count = 0;
      forEachSerial(entries, () => count++);
      this.#slots = new Uint32Array(2 * count + 1);
      forEachSerial(entries, (at, start, end) => {
        this.#slots[this.#slotOf(entries, start, end)] = at;
      });
    } catch (error) {
      throw error instanceof DerError ? new SyntaxError(`${NOT_A_LIST} (${error.message})`) : error;
    }
  }

  /** @param serialNumber in hexadecimal, as in `X509Certificate` */
  has(serialNumber: string): boolean {
    const serial = serialBytes(serialNumber);
    return this.#slots[this.#slotOf(serial, 0, serial.length)] !== 0;
  }

  /** The slot that has this serial number, or the free one where it belongs. */
  #slotOf(bytes: Buffer, paddedStart: number, end: number): number {
    const start = afterZeros(bytes, paddedStart, end);
    let hash = FNV_OFFSET;
    for (let at = start; at < end; at++) hash = Math.imul(hash ^ (bytes[at] ?? 0), FNV_PRIME);
    const [entries, slots] = [this.#entries, this.#slots];
    for (let slot = (hash >>> 1) % slots.length; ; slot = (slot + 1) % slots.length) {
      const at = slots[slot] ?? 0;
      if (at === 0) return slot;
      const other = headerAt(entries, at);
      if (entries[other.end - 1] !== bytes[end - 1]) continue;
      const otherStart = afterZeros(entries, other.start, other.end);
      if (bytes.compare(entries, otherStart, other.end, start, end) === 0) return slot;
    }
  }
}

function partsOf(file: Buffer): { issuer: Buffer; entries: Buffer } {
  const [list] = valuesIn(file.subarray(0, headerAt(file, 0).end));
  const fields = itemsOf(itemsOf(list)[0]);
  const isTime = ({ tag }: { tag: number }): boolean =>
    tag === Tag.utcTime || tag === Tag.generalizedTime;
  // The issuer precedes one or two dates, and the optional entries follow them.
  const issuer = contentOf(fields[fields.findIndex(isTime) - 1], Tag.sequence);
  const entries = fields[fields.findLastIndex(isTime) + 1];
  return { issuer, entries: entries?.tag === Tag.sequence ? entries.content : Buffer.alloc(0) };
}

/** Calls `take` with the offset of each serial number, and the offsets of its content. */
function forEachSerial(entries: Buffer, take: (at: number, start: number, end: number) => void) {
  for (let at = 0; at < entries.length;) {
    const entry = headerAt(entries, at);
    const { tag, start, end } = headerAt(entries, entry.start, entry.end);
    if (entry.tag !== Tag.sequence || tag !== Tag.integer || start === end) {
      throw new DerError("an entry has no serial number");
    }
    take(entry.start, start, end);
    at = entry.end;
  }
}

/** The last byte stays, so that zero has one. */
function afterZeros(bytes: Buffer, start: number, end: number): number {
  let at = start;
  while (at < end - 1 && bytes[at] === 0) at++;
  return at;
}

/** A negative number, which OpenSSL accepts, is encoded as its two's complement. */
function serialBytes(text: string): Buffer {
  const size = BigInt(`0x${text.replace("-", "")}`);
  const bits = 8 * Math.ceil(((size - 1n).toString(2).length + 1) / 8);
  const hex = (text.startsWith("-") ? BigInt.asUintN(bits, -size) : size).toString(16);
  return Buffer.from(hex.length % 2 === 0 ? hex : `0${hex}`, "hex");
}
