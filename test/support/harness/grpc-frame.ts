// SPDX-License-Identifier: Apache-2.0

/** A flag and the length precede each gRPC message. */
export const frameHeadBytes = 5;

/** A message with gRPC's prefix: no compression, and its length. */
export function grpcFrame(message: Uint8Array): Uint8Array {
  const framed = new Uint8Array(message.length + frameHeadBytes);
  new DataView(framed.buffer).setUint32(1, message.length);
  framed.set(message, frameHeadBytes);
  return framed;
}
