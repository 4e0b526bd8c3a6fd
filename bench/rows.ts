// SPDX-License-Identifier: Apache-2.0

import { KVService } from "../src/api/gen/etcdserverpb.ts";
import type { Init, MethodDescriptor } from "../src/api/message-codec.ts";
import { frameHeadBytes, grpcFrame } from "../test/support/harness/grpc-frame.ts";

const keyBytes = 16;
const valueBytes = 256;
const value = new Uint8Array(valueBytes).fill(0x76);

/** The `index`-th key of the key space, always 16 bytes. */
export function keyAt(index: number): Uint8Array {
  return new TextEncoder().encode(`bench-${String(index).padStart(keyBytes - 6, "0")}`);
}

/** A kind of request, with its path and its message for a key. */
export interface Operation {
  readonly name: string;
  readonly path: string;
  /** The minimum size of a successful gRPC message. */
  readonly answerBytesMin: number;
  /** Returns a whole gRPC message: flag, length, protobuf. */
  readonly frame: (key: Uint8Array) => Uint8Array;
}

function operation<Q, R>(
  name: string,
  isWrite: boolean,
  method: MethodDescriptor<Q, R>,
  request: (key: Uint8Array) => Init<Q>,
): Operation {
  const frame = (key: Uint8Array): Uint8Array => grpcFrame(method.request.encode(request(key)));
  const answerBytesMin = isWrite ? frameHeadBytes + 1 : frameHeadBytes + keyBytes + valueBytes;
  return { name, path: method.path, answerBytesMin, frame };
}

export const put = operation("put", true, KVService.put, (key) => ({ key, value }));
/** Waits neither for the disk nor for a quorum, only for the server's own work. */
export const localRead = operation("serializable get", false, KVService.range, (key) => ({
  key,
  serializable: true,
}));
