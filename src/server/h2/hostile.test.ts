// SPDX-License-Identifier: Apache-2.0

import { gzipSync } from "node:zlib";
import { describe, expect, test } from "vitest";
import {
  clientPreface,
  ErrorCode,
  FLAG_ACK,
  FLAG_END_HEADERS,
  FLAG_END_STREAM,
  FLAG_PADDED,
  FRAME_CONTINUATION,
  FRAME_DATA,
  FRAME_GOAWAY,
  FRAME_HEADERS,
  FRAME_PING,
  FRAME_PRIORITY,
  FRAME_PUSH_PROMISE,
  FRAME_RST_STREAM,
  FRAME_SETTINGS,
  FRAME_WINDOW_UPDATE,
} from "../../api/http2/frames.ts";
import type { GrpcEndpointOptions, Method, UnaryCall } from "./index.ts";
import type { H2Limits } from "./limits.ts";
import {
  block,
  data,
  frame,
  headers,
  message,
  number,
  RawClient,
  request,
  requestFields,
  setting,
  settings,
} from "./testing/raw-client.ts";
import {
  ECHO,
  echo,
  greet as greetServed,
  HOLD,
  hold,
  ManualClock,
  serve,
} from "./testing/served-endpoint.ts";

async function greet(
  limits: Partial<H2Limits> = {},
  options: Partial<GrpcEndpointOptions> = {},
): Promise<RawClient> {
  return greetServed(await serve(undefined, { limits, ...options }));
}

function times(count: number, frameBytes: Buffer): Buffer {
  return Buffer.concat(Array.from({ length: count }, () => frameBytes));
}

const open = headers(1, requestFields(ECHO));

describe("a connection that breaks the protocol is told how and closed", () => {
  const { protocolError, frameSizeError, flowControlError, streamClosed, compressionError } =
    ErrorCode;
  test.each<[string, number, Buffer[]]>([
    ["a frame above the limit", frameSizeError, [frame(FRAME_DATA, 0, 1, Buffer.alloc(16_385))]],
    ["DATA on stream 0", protocolError, [data(0, Buffer.alloc(1))]],
    ["DATA on an idle stream", protocolError, [data(1, Buffer.alloc(1))]],
    ["DATA on an even stream", protocolError, [open, data(2, Buffer.alloc(1))]],
    [
      "padding longer than DATA",
      protocolError,
      [open, frame(FRAME_DATA, FLAG_PADDED, 1, Buffer.from([9, 0]))],
    ],
    [
      "padded DATA without a byte",
      protocolError,
      [open, frame(FRAME_DATA, FLAG_PADDED, 1, Buffer.alloc(0))],
    ],
    ["HEADERS on stream 0", protocolError, [headers(0, requestFields(ECHO))]],
    ["HEADERS on an even stream", protocolError, [headers(2, requestFields(ECHO))]],
    [
      "HEADERS on a closed stream",
      streamClosed,
      [request(3, ECHO), headers(1, requestFields(ECHO))],
    ],
    ["HEADERS after END_STREAM", streamClosed, [request(1, ECHO), headers(1, requestFields(ECHO))]],
    [
      "padding longer than HEADERS",
      protocolError,
      [frame(FRAME_HEADERS, FLAG_END_HEADERS | FLAG_PADDED, 1, Buffer.from([9, 0]))],
    ],
    [
      "padded HEADERS without a byte",
      frameSizeError,
      [frame(FRAME_HEADERS, FLAG_END_HEADERS | FLAG_PADDED, 1, Buffer.alloc(0))],
    ],
    [
      "a header block that is not HPACK",
      compressionError,
      [frame(FRAME_HEADERS, FLAG_END_HEADERS, 1, Buffer.from([0x80]))],
    ],
    [
      "a frame inside a header block",
      protocolError,
      [headers(1, requestFields(ECHO), 0), data(1, Buffer.alloc(0))],
    ],
    [
      "a CONTINUATION of another stream",
      protocolError,
      [
        headers(1, requestFields(ECHO), 0),
        frame(FRAME_CONTINUATION, FLAG_END_HEADERS, 3, Buffer.alloc(0)),
      ],
    ],
    [
      "a CONTINUATION of nothing",
      protocolError,
      [frame(FRAME_CONTINUATION, FLAG_END_HEADERS, 1, Buffer.alloc(0))],
    ],
    [
      "PUSH_PROMISE",
      protocolError,
      [frame(FRAME_PUSH_PROMISE, FLAG_END_HEADERS, 1, Buffer.alloc(4))],
    ],
    ["PRIORITY on stream 0", protocolError, [frame(FRAME_PRIORITY, 0, 0, Buffer.alloc(5))]],
    ["PRIORITY of a wrong size", frameSizeError, [frame(FRAME_PRIORITY, 0, 1, Buffer.alloc(4))]],
    ["RST_STREAM on an idle stream", protocolError, [frame(FRAME_RST_STREAM, 0, 1, number(8))]],
    ["RST_STREAM on stream 0", protocolError, [frame(FRAME_RST_STREAM, 0, 0, number(8))]],
    [
      "RST_STREAM of a wrong size",
      frameSizeError,
      [open, frame(FRAME_RST_STREAM, 0, 1, Buffer.alloc(3))],
    ],
    ["SETTINGS on a stream", protocolError, [frame(FRAME_SETTINGS, 0, 1, Buffer.alloc(0))]],
    ["SETTINGS of a wrong size", frameSizeError, [frame(FRAME_SETTINGS, 0, 0, Buffer.alloc(5))]],
    [
      "a SETTINGS ack with a payload",
      frameSizeError,
      [frame(FRAME_SETTINGS, FLAG_ACK, 0, setting(4, 1))],
    ],
    ["a push setting above 1", protocolError, [settings(setting(2, 2))]],
    ["an initial window above the largest", flowControlError, [settings(setting(4, 0x8000_0000))]],
    ["a frame size below the smallest", protocolError, [settings(setting(5, 16_383))]],
    ["a frame size above the largest", protocolError, [settings(setting(5, 0x100_0000))]],
    ["PING on a stream", protocolError, [frame(FRAME_PING, 0, 1, Buffer.alloc(8))]],
    ["PING of a wrong size", frameSizeError, [frame(FRAME_PING, 0, 0, Buffer.alloc(7))]],
    [
      "WINDOW_UPDATE of a wrong size",
      frameSizeError,
      [frame(FRAME_WINDOW_UPDATE, 0, 0, Buffer.alloc(5))],
    ],
    ["WINDOW_UPDATE of 0", protocolError, [frame(FRAME_WINDOW_UPDATE, 0, 0, number(0))]],
    [
      "WINDOW_UPDATE on an idle stream",
      protocolError,
      [frame(FRAME_WINDOW_UPDATE, 0, 5, number(1))],
    ],
    [
      "a connection window that overflows",
      flowControlError,
      [frame(FRAME_WINDOW_UPDATE, 0, 0, number(0x7fff_ffff))],
    ],
    [
      "a stream window that overflows by SETTINGS",
      flowControlError,
      [
        open,
        frame(FRAME_WINDOW_UPDATE, 0, 1, number(0x7fff_0000)),
        settings(setting(4, 0x7fff_ffff)),
      ],
    ],
  ])("%s", async (_what, code, frames) => {
    const served = await serve();
    const client = greetServed(served);
    client.send(...frames);
    expect(await client.goAway()).toMatchObject({ code });
    await client.untilClosed();
    await served.endpoint.drain();
    expect(served.endpoint).toMatchObject({ openStreams: 0, protocolErrors: 1 });
    expect(served.protocolErrors).toHaveLength(1);
  });

  test("something else than the preface", async () => {
    const client = new RawClient((await serve()).port);
    client.send(Buffer.from("PRI * HTTP/2.0\r\n\r\nXX\r\n\r\n"));
    expect(await client.goAway()).toMatchObject({ code: ErrorCode.protocolError });
    await client.untilClosed();
  });

  test("another frame than SETTINGS first", async () => {
    const client = new RawClient((await serve()).port);
    client.send(clientPreface, frame(FRAME_PING, 0, 0, Buffer.alloc(8)));
    expect(await client.goAway()).toMatchObject({ code: ErrorCode.protocolError });
    await client.untilClosed();
  });

  test("nothing at all, for too long", async () => {
    const client = new RawClient(
      (await serve(undefined, { limits: { handshakeTimeoutMs: 20 } })).port,
    );
    await client.untilClosed();
  });
});

describe("a stream that breaks the protocol is reset, and the connection goes on", () => {
  const pseudo = requestFields(ECHO).slice(0, 4);
  test.each<[string, number, Buffer[]]>([
    [
      "no path",
      ErrorCode.protocolError,
      [
        headers(
          1,
          requestFields(ECHO).filter(([name]) => name !== ":path"),
        ),
      ],
    ],
    ["no method", ErrorCode.protocolError, [headers(1, requestFields(ECHO).slice(1))]],
    ["no headers at all", ErrorCode.protocolError, [headers(1, [])]],
    ["two paths", ErrorCode.protocolError, [headers(1, [[":path", "/"], ...requestFields(ECHO)])]],
    [
      "a pseudo header of a response",
      ErrorCode.protocolError,
      [headers(1, [[":status", "200"], ...requestFields(ECHO)])],
    ],
    [
      "a pseudo header behind others",
      ErrorCode.protocolError,
      [headers(1, [["a", "b"], ...pseudo])],
    ],
    [
      "a name in upper case",
      ErrorCode.protocolError,
      [headers(1, requestFields(ECHO, [["Upper", "x"]]))],
    ],
    [
      "a value with a line break",
      ErrorCode.protocolError,
      [headers(1, requestFields(ECHO, [["a", "x\ny"]]))],
    ],
    [
      "a connection header",
      ErrorCode.protocolError,
      [headers(1, requestFields(ECHO, [["connection", "close"]]))],
    ],
    [
      "headers above the limit",
      ErrorCode.frameSizeError,
      [headers(1, requestFields(ECHO, [["a", "x".repeat(9000)]]))],
    ],
    ["trailers that do not end it", ErrorCode.protocolError, [open, headers(1, [["a", "b"]])]],
    [
      "DATA behind its end",
      ErrorCode.streamClosed,
      [
        headers(1, requestFields(HOLD)),
        data(1, Buffer.alloc(0), FLAG_END_STREAM),
        data(1, Buffer.alloc(1)),
      ],
    ],
    [
      "more data than its window",
      ErrorCode.flowControlError,
      [open, ...Array.from({ length: 3 }, () => data(1, Buffer.alloc(10_000, 0xff)))],
    ],
    [
      "a window that overflows",
      ErrorCode.flowControlError,
      [open, frame(FRAME_WINDOW_UPDATE, 0, 1, number(0x7fff_ffff))],
    ],
    [
      "a window update of 0",
      ErrorCode.protocolError,
      [open, frame(FRAME_WINDOW_UPDATE, 0, 1, number(0))],
    ],
  ])("%s", async (what, code, frames) => {
    const paused: Method = {
      kind: "stream",
      handler: (call) => {
        call.pause();
        return { onMessage: () => {}, onHalfClose: () => {}, onCancel: () => {} };
      },
    };
    const methods = {
      [ECHO]: what === "more data than its window" ? paused : echo,
      [HOLD]: hold,
      "/t.S/Alive": echo,
    };
    const limits = { headerListBytesMax: 8192, streamWindowBytes: 25_000 };
    const served = await serve(methods, { limits });
    const client = greetServed(served);
    client.send(...frames);
    expect(await client.reset(1)).toBe(code);
    client.send(request(5, "/t.S/Alive", "alive"));
    expect(await client.response(5)).toMatchObject({ "grpc-status": "0" });
    expect(served.endpoint.openStreams).toBe(0);
  });
});

describe("a request that breaks gRPC's framing fails with a status", () => {
  test.each<[string, Partial<H2Limits>, string, string, Buffer[]]>([
    [
      "a message that is cut off",
      {},
      "2",
      "unexpected EOF",
      [data(1, message("abc").subarray(0, 6), FLAG_END_STREAM)],
    ],
    ["a prefix that is cut off", {}, "2", "EOF", [data(1, Buffer.from([0, 0]), FLAG_END_STREAM)]],
    [
      "bytes behind the message",
      {},
      "13",
      "cardinality violation: received multiple request messages for non-client-streaming RPC",
      [data(1, Buffer.concat([message("abc"), Buffer.from([0])]), FLAG_END_STREAM)],
    ],
    ["no message", {}, "2", "EOF", [data(1, Buffer.alloc(0), FLAG_END_STREAM)]],
    [
      "two messages in one frame",
      {},
      "13",
      "cardinality violation: received multiple request messages for non-client-streaming RPC",
      [data(1, Buffer.concat([message("a"), message("b")]), FLAG_END_STREAM)],
    ],
    [
      "two messages in two frames",
      {},
      "13",
      "cardinality violation: received multiple request messages for non-client-streaming RPC",
      [data(1, message("a")), data(1, message("b"))],
    ],
    [
      "an unknown flag",
      {},
      "13",
      "grpc: received unexpected payload format 2",
      [data(1, message("a", 2), FLAG_END_STREAM)],
    ],
    [
      "a compressed message without a coding",
      {},
      "13",
      "grpc: compressed flag set with identity or empty encoding",
      [data(1, message("a", 1), FLAG_END_STREAM)],
    ],
    [
      "an announced length above the limit",
      {},
      "8",
      "grpc: received message larger than max (4294967295 vs. 4194304)",
      [data(1, Buffer.from([0, 255, 255, 255, 255]))],
    ],
    [
      "more unfinished bytes than a connection may hold",
      { assemblyBytesMax: 5000 },
      "8",
      "etcdx: incomplete messages use too much memory: send fewer at once, or try again later",
      [data(1, message("a".repeat(9000)).subarray(0, 6000))],
    ],
    [
      "a complete message that would have to wait",
      { assemblyBytesMax: 5000 },
      "8",
      "etcdx: incomplete messages use too much memory: send fewer at once, or try again later",
      [data(1, message("a".repeat(9000)))],
    ],
  ])("%s", async (_what, limits, code, text, frames) => {
    const client = await greet(limits);
    client.send(open, ...frames, request(3, ECHO, "alive"));
    const answer = await client.response(1);
    expect(answer).toMatchObject({ "grpc-status": code, "grpc-message": text });
    expect(await client.response(3)).toMatchObject({ "grpc-status": "0" });
  });

  test("garbage in place of gzip", async () => {
    const client = await greet();
    client.send(headers(1, requestFields(ECHO, [["grpc-encoding", "gzip"]])));
    client.send(data(1, message("not gzip", 1), FLAG_END_STREAM));
    const answer = await client.response(1);
    expect(answer["grpc-status"]).toBe("13");
    expect(answer["grpc-message"]).toMatch(/^grpc: failed to decompress the received message: /);
  });

  test("a gzip bomb", async () => {
    const client = await greet({ maxReceiveBytes: 1000 });
    client.send(headers(1, requestFields(ECHO, [["grpc-encoding", "gzip"]])));
    client.send(data(1, message(gzipSync(Buffer.alloc(100_000)), 1), FLAG_END_STREAM));
    expect(await client.response(1)).toMatchObject({
      "grpc-status": "8",
      "grpc-message": "grpc: received message after decompression larger than max 1000",
    });
  });

  test("a message whose END_STREAM never comes waits, and ends with its deadline", async () => {
    const client = await greet();
    client.send(headers(1, requestFields(ECHO, [["grpc-timeout", "40m"]])), data(1, message("a")));
    expect(await client.response(1)).toMatchObject({ "grpc-status": "4" });
    expect(await client.reset(1)).toBe(ErrorCode.noError);
  });
});

describe("floods", () => {
  const empty = Buffer.alloc(0);
  const reset = (id: number): Buffer => frame(FRAME_RST_STREAM, 0, id, number(8));

  test("of requests that are reset at once get no more work done than others", async () => {
    const calls: UnaryCall[] = [];
    const work: Method = { kind: "unary", handler: (call) => void calls.push(call) };
    const served = await serve(
      { [HOLD]: work, [ECHO]: echo },
      { limits: { maxConcurrentStreams: 5 } },
    );
    const client = greetServed(served);
    const ids = Array.from({ length: 2000 }, (_, index) => 2 * index + 1);
    client.send(...ids.flatMap((id) => [request(id, HOLD), reset(id)]));
    expect(await client.reset(4001 - 2)).toBe(ErrorCode.refusedStream);
    expect(calls).toHaveLength(5);
    expect(served.endpoint.openStreams).toBe(0);
    // One is answered anyway, another one is cancelled.
    calls[0]?.respond(empty);
    calls[1]?.release();
    client.send(request(4001, HOLD), request(4003, HOLD), request(4005, ECHO));
    expect(await client.reset(4005)).toBe(ErrorCode.refusedStream);
    expect(calls).toHaveLength(7);
    for (const call of calls) call.respond(empty);
    client.send(request(4007, ECHO));
    expect(await client.response(4007)).toMatchObject({ "grpc-status": "0" });
  });

  test("of calls whose time is over get no more work done either", async () => {
    const calls: UnaryCall[] = [];
    const work: Method = { kind: "unary", handler: (call) => void calls.push(call) };
    const served = await serve({ [HOLD]: work }, { limits: { maxConcurrentStreams: 1 } });
    const client = greetServed(served);
    client.send(request(1, HOLD, "", [["grpc-timeout", "1m"]]));
    expect(await client.response(1)).toMatchObject({ "grpc-status": "4" });
    client.send(request(3, HOLD));
    expect(await client.reset(3)).toBe(ErrorCode.refusedStream);
    calls[0]?.release();
    client.send(request(5, HOLD));
    await client.handled();
    expect(calls).toHaveLength(2);
  });

  test("of changes to the windows of many streams end the connection", async () => {
    const client = await greet({ windowChangesPerPeriodMax: 200 });
    client.send(
      ...Array.from({ length: 30 }, (_, index) => headers(2 * index + 1, requestFields(HOLD))),
      ...Array.from({ length: 10 }, (_, index) => settings(setting(4, 1000 + index))),
    );
    expect(await client.goAway()).toMatchObject({ code: ErrorCode.enhanceYourCalm });
    await client.untilClosed();
  });

  test("of changes that are spread over time do not", async () => {
    const clock = new ManualClock();
    const limits = { windowChangesPerPeriodMax: 5, windowWorkPeriodMs: 1000 };
    const client = await greet(limits, { clock });
    client.send(headers(1, requestFields(HOLD)));
    for (let round = 0; round < 4; round++) {
      for (let at = 1; at <= 4; at++) client.send(settings(setting(4, 1000 * at)));
      client.send(request(2 * round + 3, ECHO));
      await client.response(2 * round + 3);
      clock.nowMs += 1000;
    }
    expect(client.of(FRAME_GOAWAY)).toEqual([]);
  });

  test("of bytes in a block of headers end the connection", async () => {
    const client = await greet({ headerBlockBytesMax: 100_000 });
    const piece = frame(FRAME_CONTINUATION, 0, 1, Buffer.alloc(16_000));
    client.send(headers(1, [], 0), times(7, piece));
    expect(await client.goAway()).toMatchObject({ code: ErrorCode.enhanceYourCalm });
    await client.untilClosed();
  });

  test("of unfinished blocks of headers are held up to what all may hold", async () => {
    const served = await serve(undefined, { limits: { heldBytesMax: 60_000 } });
    const clients = [1, 2, 3].map(() => greetServed(served));
    const piece = frame(FRAME_CONTINUATION, 0, 1, Buffer.alloc(16_000));
    for (const client of clients.slice(0, 2)) {
      client.send(headers(1, [], 0), piece);
      await client.until(() => (served.endpoint.heldBytes > 0 ? true : undefined));
    }
    clients[2]?.send(headers(1, [], 0), times(4, piece));
    expect(await clients[2]?.goAway()).toMatchObject({ code: ErrorCode.enhanceYourCalm });
    for (const client of clients) client.socket.destroy();
    await served.endpoint.drain();
    expect(served.endpoint.heldBytes).toBe(0);
  });
});

describe("a block of headers", () => {
  test("that only refers to a large entry again and again is cut off, not expanded", async () => {
    const client = await greet();
    const entry = Buffer.concat([
      Buffer.from([0x40, 1, 0x61, 0x7f, 0xa1, 0x1e]),
      Buffer.alloc(4000, 0x78),
    ]);
    const bomb = Buffer.concat([block(requestFields(ECHO)), entry, Buffer.alloc(12_000, 0xbe)]);
    client.send(frame(FRAME_HEADERS, FLAG_END_HEADERS, 1, bomb), request(3, ECHO));
    expect(await client.reset(1)).toBe(ErrorCode.frameSizeError);
    expect(await client.response(3)).toMatchObject({ "grpc-status": "0" });
  });
});
