// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { createMessage, EntryType, type Message, MessageType } from "../../core/raft/index.ts";
import { FrameDecoder, FrameError, linkHeartbeats, type StreamKind } from "./frames.ts";
import { frameOf } from "./testing/frame-of.ts";

const ends = { from: 1n, to: 2n };

function append(index: number, count: number): Message {
  const entries = Array.from({ length: count }, (_, at) => ({
    type: EntryType.normal,
    term: 3,
    index: index + 1 + at,
    data: Uint8Array.of(at),
  }));
  return createMessage({ type: MessageType.MsgApp, ...ends, term: 3, logTerm: 3, index, entries });
}

function decode(kind: StreamKind, chunks: readonly Uint8Array[]): Message[] {
  const messages: Message[] = [];
  const decoder = new FrameDecoder(
    kind,
    ends,
    (message) => messages.push(message),
    () => {},
  );
  for (const chunk of chunks) {
    const lent = Buffer.concat([Buffer.of(0xff), chunk, Buffer.of(0xff)]);
    decoder.push(lent, 1, 1 + chunk.length);
    lent.fill(0xff);
  }
  return messages;
}

/** Big-endian numbers of eight bytes each. */
function numbers(...values: readonly number[]): Uint8Array {
  const bytes = new DataView(new ArrayBuffer(values.length * 8));
  for (const [at, value] of values.entries()) bytes.setBigUint64(at * 8, BigInt(value));
  return new Uint8Array(bytes.buffer);
}

test.for(["message", "msgapp"] as const)("%s frames survive every cut", (kind) => {
  const sent = [append(4, 2), append(6, 0)];
  const bytes = Buffer.concat([
    frameOf(kind, append(4, 2)),
    linkHeartbeats[kind],
    frameOf(kind, append(6, 0)),
  ]);
  expect(decode(kind, [bytes])).toEqual(sent);
  expect(
    decode(
      kind,
      [...bytes].map((byte) => Uint8Array.of(byte)),
    ),
  ).toEqual(sent);
  for (let cut = 1; cut < bytes.length; cut += 7) {
    expect(decode(kind, [bytes.subarray(0, cut), bytes.subarray(cut)])).toEqual(sent);
  }
});

test("a short append goes on where the one before it ended", () => {
  // The frame that etcd sends when only entries and the commit index are new.
  const entry = Uint8Array.of(16, 3, 24, 7, 34, 1, 9);
  const short = Buffer.concat([Uint8Array.of(1), numbers(1, entry.length), entry, numbers(6)]);
  const [, second, third] = decode("msgapp", [frameOf("msgapp", append(4, 2)), short, short]);
  expect(second).toMatchObject({ ...ends, type: MessageType.MsgApp, term: 3, index: 6, commit: 6 });
  expect(second?.entries).toEqual([
    { type: EntryType.normal, term: 3, index: 7, data: Uint8Array.of(9) },
  ]);
  expect(third).toMatchObject({ index: 7, logTerm: 3 });
});

test.for([
  ["a message of 2^40 bytes", "message", numbers(2 ** 40)],
  ["a length beyond all numbers", "message", new Uint8Array(8).fill(255)],
  ["an unknown kind of frame", "msgapp", Uint8Array.of(7)],
  ["a frame of 2^30 entries", "msgapp", Buffer.concat([Uint8Array.of(1), numbers(2 ** 30)])],
] as const)("%s is refused at once", ([, kind, bytes]) => {
  expect(() => decode(kind, [bytes])).toThrow(FrameError);
});

test.for([0, 1, 7, 100])("bytes that are no message are refused (%i)", (seed) => {
  const garbage = Uint8Array.from({ length: 64 }, (_, at) => (at * 37 + seed) & 255);
  expect(() => decode("message", [numbers(garbage.length), garbage])).toThrow();
});
