// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
//
// Frames that ordinary clients send in large numbers are cheap, and do not end the connection.

import { describe, expect, test } from "vitest";
import {
  FLAG_ACK,
  FLAG_END_HEADERS,
  FRAME_CONTINUATION,
  FRAME_GOAWAY,
  FRAME_PING,
  FRAME_PRIORITY,
  FRAME_RST_STREAM,
  FRAME_SETTINGS,
  FRAME_WINDOW_UPDATE,
} from "../../api/http2/frames.ts";
import type { Method } from "./index.ts";
import {
  data,
  frame,
  headers,
  number,
  request,
  requestFields,
  setting,
  settings,
} from "./testing/raw-client.ts";
import { ECHO, greet, HOLD, serve } from "./testing/served-endpoint.ts";

/** More than busy ones send in ten seconds. */
const MANY = 12_000;
const empty = Buffer.alloc(0);
const ping = frame(FRAME_PING, 0, 0, Buffer.alloc(8));
const reset = (id: number): Buffer => frame(FRAME_RST_STREAM, 0, id, number(8));
const id = (at: number): number => 2 * at + 3;

describe("a connection on which many come goes on:", () => {
  test.each<[string, (at: number) => Buffer]>([
    ["calls that are cancelled", (at) => Buffer.concat([request(id(at), HOLD), reset(id(at))])],
    [
      "answered calls that are reset",
      (at) => Buffer.concat([request(id(at), ECHO), reset(id(at))]),
    ],
    ["pings, one for each answer", (at) => Buffer.concat([request(id(at), ECHO), ping])],
    ["answers to pings", () => frame(FRAME_PING, FLAG_ACK, 0, Buffer.alloc(8))],
    ["priorities", () => frame(FRAME_PRIORITY, 0, 1, Buffer.alloc(5))],
    ["priorities of the newer kind", () => frame(0x10, 0, 0, Buffer.alloc(5))],
    ["pieces of data without content", () => data(1, empty)],
    ["settings", (at) => settings(setting(4, 60_000 + (at % 7)))],
    ["acks of settings", () => frame(FRAME_SETTINGS, FLAG_ACK, 0, empty)],
    ["windows that open by a byte", () => frame(FRAME_WINDOW_UPDATE, 0, 1, number(1))],
    ["requests that are refused", (at) => headers(id(at), [])],
  ])("%s", async (_what, make) => {
    const served = await serve();
    const client = greet(served);
    client.send(headers(1, requestFields(HOLD)));
    client.widen(0, 1 << 20);
    client.send(...Array.from({ length: MANY }, (_, at) => make(at)));
    client.send(request(id(MANY), ECHO, "still here"));
    expect(await client.response(id(MANY))).toMatchObject({ "grpc-status": "0" });
    expect(client.of(FRAME_GOAWAY)).toEqual([]);
    expect(served.protocolErrors).toEqual([]);
    expect(served.endpoint.openStreams).toBe(1);
  });
});

test("a block of headers may come in any number of pieces, empty ones too", async () => {
  const client = greet(await serve());
  const pieces = Array.from({ length: 5000 }, () => frame(FRAME_CONTINUATION, 0, 1, empty));
  client.send(headers(1, requestFields(ECHO), 0), ...pieces);
  client.send(frame(FRAME_CONTINUATION, FLAG_END_HEADERS, 1, empty), data(1, Buffer.alloc(5), 1));
  expect(await client.response(1)).toMatchObject({ "grpc-status": "0" });
});

describe("metadata", () => {
  const large = (bytes: number): Buffer[] => {
    const whole = headers(
      1,
      requestFields(ECHO, [
        ["large", "m".repeat(bytes)],
        ["a-bin", "AAAA"],
      ]),
    );
    const block = whole.subarray(9);
    const frames = [frame(1, 0, 1, block.subarray(0, 16_000))];
    for (let at = 16_000; at < block.length; at += 16_000) {
      frames.push(frame(FRAME_CONTINUATION, 0, 1, block.subarray(at, at + 16_000)));
    }
    return [...frames, frame(FRAME_CONTINUATION, FLAG_END_HEADERS, 1, empty)];
  };

  test("may be as large as with etcd, and is counted while its call goes on", async () => {
    let received = 0;
    const sizes: Method = {
      kind: "unary",
      handler: (call) => {
        received = call.metadata.get("large")?.length ?? 0;
        held = served.endpoint.heldBytes;
        call.respond(empty);
      },
    };
    let held = 0;
    const served = await serve({ [ECHO]: sizes });
    const client = greet(served);
    client.send(...large(15 << 20), data(1, Buffer.alloc(5), 1));
    expect(await client.response(1)).toMatchObject({ "grpc-status": "0" });
    expect(received).toBe(15 << 20);
    expect(held).toBeGreaterThan(received);
    expect(served.endpoint.heldBytes).toBe(0);
  });
});

test.each([1, 2, 3, 4, 5, 6])("an answer comes through windows of %d bytes", async (bytes) => {
  const client = greet(await serve(), setting(4, bytes));
  client.send(request(1, ECHO, "small"));
  for (let seen = 0; seen < 10;) {
    seen = await client.until(() => {
      const { length } = client.body(1);
      return length > seen ? length : undefined;
    });
    client.widen(1, bytes);
  }
  expect(await client.response(1)).toMatchObject({ "grpc-status": "0" });
  expect(client.body(1).toString("latin1", 5)).toBe("small");
});
