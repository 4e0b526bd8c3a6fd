// SPDX-License-Identifier: Apache-2.0
//
// Frames, header fields and gRPC messages as bytes of their own, for clients, tests and loads. The
// server writes them in place instead.

import {
  FRAME_HEADER_BYTES,
  FRAME_SETTINGS,
  FRAME_WINDOW_UPDATE,
  MESSAGE_PREFIX_BYTES,
  putFrameHeader,
  putUint32,
} from "./frames.ts";

export function encodeFrame(
  type: number,
  flags: number,
  streamId: number,
  payload: Uint8Array,
): Buffer {
  const frame = Buffer.allocUnsafe(FRAME_HEADER_BYTES + payload.length);
  frame.set(payload, putFrameHeader(frame, 0, payload.length, type, flags, streamId));
  return frame;
}

export function encodeUint32(value: number): Buffer {
  const bytes = Buffer.allocUnsafe(4);
  putUint32(bytes, 0, value);
  return bytes;
}

export function encodeSettings(...settings: readonly (readonly [id: number, value: number])[]) {
  const payload = Buffer.allocUnsafe(settings.length * 6);
  for (const [index, [id, value]] of settings.entries()) {
    payload.writeUInt16BE(id, index * 6);
    putUint32(payload, index * 6 + 2, value);
  }
  return encodeFrame(FRAME_SETTINGS, 0, 0, payload);
}

/** Allows the peer more bytes on a stream, or with ID 0 on the connection. */
export function encodeWindowUpdate(streamId: number, bytes: number): Buffer {
  return encodeFrame(FRAME_WINDOW_UPDATE, 0, streamId, encodeUint32(bytes));
}

/** A literal header field: no index, no Huffman code. */
export function encodeField(name: string, value: string): Buffer {
  return Buffer.from(fieldText(name, value), "latin1");
}

/** The same with one character for each byte, so that a block of fields needs one buffer. */
export function fieldText(name: string, value: string): string {
  return `\0${lengthText(name)}${name}${lengthText(value)}${value}`;
}

const LENGTH_PREFIX_MAX = 0x7f;

function lengthText(octets: string): string {
  if (octets.length < LENGTH_PREFIX_MAX) return String.fromCharCode(octets.length);
  const length = [LENGTH_PREFIX_MAX];
  let rest = octets.length - LENGTH_PREFIX_MAX;
  for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) length.push((rest & 0x7f) | 0x80);
  return String.fromCharCode(...length, rest);
}

/** The bytes before a gRPC message. */
export function encodePrefix(message: Uint8Array): Buffer {
  return Buffer.concat([Buffer.of(0), encodeUint32(message.length)]);
}

/** A gRPC message with its prefix. */
export function encodeMessage(message: Uint8Array): Buffer {
  const bytes = Buffer.allocUnsafe(MESSAGE_PREFIX_BYTES + message.length);
  bytes[0] = 0;
  bytes.set(message, putUint32(bytes, 1, message.length));
  return bytes;
}
