// SPDX-License-Identifier: Apache-2.0

import type { ServerResponse } from "node:http";
import { Writable } from "node:stream";
import { expect, test } from "vitest";
import { createMessage, EntryType, MessageType } from "../../core/raft/index.ts";
import type { StreamKind } from "./frames.ts";
import { OutgoingStream } from "./outgoing-stream.ts";
import { frameOf } from "./testing/frame-of.ts";

const KINDS: readonly StreamKind[] = ["message", "msgapp"];
/** Around the sizes at which a chunk's size gets another digit, and one that outgrows the writer's buffer. */
const LENGTHS = [0, 200, 230, 4050, 4090, 65_500, 65_536, 1_100_000];

test.each(KINDS)("a copied message of %s is one HTTP chunk with its frame", (kind) => {
  const written: Buffer[] = [];
  const write = (bytes: Buffer, _encoding: string, done: () => void): void => {
    written.push(bytes);
    done();
  };
  const stream = new OutgoingStream(kind, () => {});
  stream.attach({ socket: new Writable({ write }), once: () => {} } as unknown as ServerResponse);
  for (const length of LENGTHS) {
    const entries = [{ type: EntryType.normal, term: 3, index: 5, data: Buffer.alloc(length, 7) }];
    const message = createMessage({ type: MessageType.MsgApp, from: 1n, to: 2n, entries });
    const frame = frameOf(kind, message);
    expect(stream.sendCopy(message, 128)).toBe(frame.length - (kind === "msgapp" ? 9 : 8));
    const chunk = [Buffer.from(`${frame.length.toString(16)}\r\n`), frame, Buffer.from("\r\n")];
    expect(written.splice(0).map((bytes) => bytes.equals(Buffer.concat(chunk)))).toEqual([true]);
  }
});
