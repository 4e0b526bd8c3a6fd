// SPDX-License-Identifier: Apache-2.0

import { encoded, encodeMessage, type Message } from "../../../core/raft/index.ts";
import { frameHead, type StreamKind } from "../frames.ts";

/** A frame in one piece. */
export function frameOf(kind: StreamKind, message: Message): Uint8Array {
  const body = encoded(encodeMessage, message);
  return Buffer.concat([frameHead(kind, body.length), body]);
}
