// SPDX-License-Identifier: Apache-2.0
//
// From Kubernetes 1.38, the API server can store a large object in a frame:
//
//   0x00 "k8s"   algorithm   CRC32C of all other bytes   plain length   raw DEFLATE
//   4 bytes      1 byte      4 bytes, little-endian      varint
//
// It always reads values without a frame too, so an undo that merges an object writes none.

import { inflateRawSync } from "node:zlib";
import { crc32c } from "../base/crc32c.ts";
import { WireReader } from "../base/wire-reader.ts";

export const COMPRESSED = Buffer.from("\0k8s");

const DEFLATE = 1;
const CHECKSUM = { start: 5, end: 9 };
/** A larger value stays in its frame, and so is not decoded. */
const PLAIN_BYTES_MAX = 64 << 20;

/** The content of an intact frame. Any other value is returned as it is. */
export function uncompressed(value: Uint8Array): Uint8Array {
  if (value[0] !== 0 || value.length <= CHECKSUM.end) return value;
  const bytes = Buffer.from(value.buffer, value.byteOffset, value.length);
  const [head, body] = [bytes.subarray(0, CHECKSUM.start), bytes.subarray(CHECKSUM.end)];
  if (!COMPRESSED.equals(head.subarray(0, -1)) || head.at(-1) !== DEFLATE) return value;
  if (crc32c(Buffer.concat([head, body])) !== bytes.readUInt32LE(CHECKSUM.start)) return value;
  try {
    const reader = new WireReader(body);
    const length = reader.uint32();
    const maxOutputLength = Math.min(length, PLAIN_BYTES_MAX);
    const plain = inflateRawSync(body.subarray(reader.position), { maxOutputLength });
    return plain.length === length ? plain : value;
  } catch {
    // zlib has no class for its errors.
    return value;
  }
}
