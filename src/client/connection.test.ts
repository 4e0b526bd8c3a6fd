// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { once } from "node:events";
import * as http2 from "node:http2";
import { type AddressInfo, createServer, type Server, type Socket } from "node:net";
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { FakeServer } from "../../test/integration/commands/fake-server.ts";
import { transports } from "../../test/support/harness/transports.ts";
import { KVService, RangeResponse } from "../api/gen/etcdserverpb.ts";
import {
  encodeField,
  encodeFrame,
  encodeMessage,
  encodeSettings,
  encodeUint32,
} from "../api/http2/encode.ts";
import { FrameSplitter } from "../api/http2/frame-splitter.ts";
import {
  clientPreface,
  FLAG_END_HEADERS,
  FLAG_END_STREAM,
  FLAG_PADDED,
  FRAME_CONTINUATION,
  FRAME_DATA,
  FRAME_GOAWAY,
  FRAME_HEADERS,
  FRAME_RST_STREAM,
  SETTING_MAX_CONCURRENT_STREAMS,
} from "../api/http2/frames.ts";
import { type Attempt, Connection } from "./connection.ts";
import { parseEndpoint } from "./endpoint.ts";
import { RpcError } from "./errors.ts";
import type { CallOptions, ClientOptions } from "./options.ts";

const request = KVService.range.request.encode({ key: Buffer.from("k") });
const opened: Connection[] = [];

afterEach(() => {
  for (const connection of opened.splice(0)) connection.close();
});

function open(endpoint: string, options: Partial<ClientOptions> = {}): Connection {
  const all = { endpoints: [endpoint], ...options };
  const route = { endpoint: parseEndpoint(endpoint), tls: undefined, proxy: undefined };
  const connection = new Connection(route, all);
  opened.push(connection);
  return connection;
}

/** Waits until the connection is there, or cannot be made. */
async function dialled(connection: Connection): Promise<Connection> {
  while (!connection.ready && !connection.failing) await connection.stateChange(Date.now() + 5000);
  return connection;
}

async function range(connection: Connection, options: CallOptions = {}) {
  return (await dialled(connection)).unary(KVService.range, request, options);
}

function told(attempt: Attempt<unknown>): unknown {
  if (attempt.kind === "failed") return [attempt.error.code, attempt.error.details];
  return attempt.kind === "unconnected" ? attempt.problem : attempt.response;
}

describe.each(transports)("on $transport, with a gRPC server", ({ on }) => {
  let server: FakeServer;

  beforeEach(async () => {
    server = await FakeServer.start();
  });

  afterEach(() => server.stop());

  test("requests and answers larger than every window pass", async () => {
    const value = Buffer.alloc(1_500_000, 7);
    server.answer(KVService.put, { prevKv: { value } });
    const connection = await dialled(open(server.endpoint, on));
    const body = KVService.put.request.encode({ key: Buffer.from("k"), value });
    const puts = [1, 2, 3].map(() => connection.unary(KVService.put, body, {}));
    for (const answer of await Promise.all(puts)) {
      expect(answer.kind === "answer" && answer.response.prevKv?.value.length).toBe(value.length);
    }
    expect(server.take().map(({ request: sent }) => sent.length)).toEqual(
      [1, 2, 3].map(() => body.length),
    );
  });

  test("an answer over the limit is refused, and the connection goes on", async () => {
    server.answer(KVService.range, { kvs: [{ value: Buffer.alloc(200_000) }] }, { count: 3 });
    const connection = open(server.endpoint, { ...on, receiveBytesMax: 1000 });
    expect(told(await range(connection))).toEqual([
      8,
      expect.stringMatching(/^grpc: received message larger than max \(20\d{4} vs\. 1000\)$/),
    ]);
    expect(told(await range(connection))).toMatchObject({ count: 3 });
  });

  test("metadata and a text that is not ASCII arrive", async () => {
    server.answer(KVService.range, { code: 9, details: "später % 😀" });
    const connection = open(server.endpoint, on);
    const attempt = await range(connection, { metadata: { token: "x".repeat(300) } });
    expect(told(attempt)).toEqual([9, "später % 😀"]);
    expect(server.take()[0]?.metadata).toMatchObject({ token: "x".repeat(300) });
  });
});

describe.each(transports)("on $transport, with an HTTP/2 server", ({ on }) => {
  let server: http2.Http2Server;
  let connection: Connection;
  let serve: (stream: http2.ServerHttp2Stream) => void;

  beforeEach(async () => {
    server = http2
      .createServer({ maxSessionMemory: 100 })
      .on("stream", (stream: http2.ServerHttp2Stream) => {
        stream.on("error", () => {});
        serve(stream);
      });
    await once(server.listen(0, "127.0.0.1"), "listening");
    connection = await dialled(open(`127.0.0.1:${(server.address() as AddressInfo).port}`, on));
  });

  afterEach(() => void server.close());

  function respond(stream: http2.ServerHttp2Stream, ...messages: Uint8Array[]): void {
    stream.respond({ "content-type": "application/grpc" }, { waitForTrailers: true });
    stream.on("wantTrailers", () => stream.sendTrailers({ "grpc-status": "0" }));
    for (const message of messages) stream.write(encodeMessage(message));
  }

  test("calls that wait for a stream when the server sends GOAWAY were not processed", async () => {
    const served: http2.ServerHttp2Stream[] = [];
    serve = (stream) => {
      stream.session?.settings({ maxConcurrentStreams: 2 }, () =>
        respond(stream, new Uint8Array()),
      );
      stream.session?.once("localSettings", () => stream.end());
    };
    expect((await range(connection)).kind).toBe("answer");
    serve = (stream) => {
      if (served.push(stream) < 2) return;
      stream.session?.goaway(0, stream.id);
      for (const each of served) {
        respond(each, new Uint8Array());
        each.end();
      }
    };
    const attempts = await Promise.all(Array.from({ length: 20 }, () => range(connection)));
    const kinds = attempts.map(({ kind }) => kind);
    expect(kinds).toEqual(["answer", "answer", ...Array(18).fill("unconnected")]);
  });

  test("a server may allow no table of headers", async () => {
    const small = http2.createServer({ settings: { headerTableSize: 0 } });
    onTestFinished(() => void small.close());
    small.on("stream", (stream: http2.ServerHttp2Stream) => {
      respond(stream, new Uint8Array());
      stream.end();
    });
    await once(small.listen(0, "127.0.0.1"), "listening");
    const other = open(`127.0.0.1:${(small.address() as AddressInfo).port}`, on);
    for (const _ of [1, 2]) expect((await range(other)).kind).toBe("answer");
  });

  test("a refused stream was not processed; one whose connection drops may have been", async () => {
    serve = (stream) => stream.close(http2.constants.NGHTTP2_REFUSED_STREAM);
    expect((await range(connection)).kind).toBe("unconnected");
    serve = (stream) => stream.session?.destroy();
    expect((await range(connection)).kind).toBe("failed");
  });

  test("a member is not healthy while its health check says NOT_SERVING", async () => {
    const limits = { quietTicks: Infinity, probeTicks: Infinity, intervalTicks: 1 };
    for (const status of [2, 1]) {
      serve = (stream) => {
        respond(stream, Uint8Array.of(8, status));
        stream.end();
      };
      connection.check(limits);
      await expect.poll(() => connection.healthy).toBe(status === 1);
    }
  });

  test("after GOAWAY a call in flight completes, and the next one gets a new connection", async () => {
    const sessions = new Set<unknown>();
    serve = (stream) => {
      sessions.add(stream.session);
      stream.session?.close();
      respond(stream, RangeResponse.encode({ count: 5 }));
      stream.end();
    };
    expect(told(await range(connection))).toMatchObject({ count: 5 });
    await expect.poll(() => connection.ready).toBe(false);
    expect(told(await range(connection))).toMatchObject({ count: 5 });
    expect(sessions.size).toBe(2);
  });

  test("a stream ends with its deadline, its signal, and what its taker throws", async () => {
    serve = (stream) => respond(stream, request, request);
    const run = (options: CallOptions, take = () => {}) =>
      connection.stream("/t.S/Many", request, options, take);
    await expect(run({ deadlineMs: Date.now() + 50 })).rejects.toMatchObject({ code: 4 });
    const stop = new AbortController();
    await expect(run({ signal: stop.signal }, () => stop.abort())).rejects.toMatchObject({
      code: 1,
    });
    let calls = 0;
    const fail = (): void => {
      throw new Error(`call ${++calls}`);
    };
    await expect(run({}, fail)).rejects.toThrow("call 1");
    expect(calls).toBe(1);
  });

  test("a stream that is not read holds the server back, and arrives whole later", async () => {
    const count = 300;
    let sending: http2.ServerHttp2Stream | undefined;
    serve = (stream) => {
      const isFirst = sending === undefined;
      sending ??= stream;
      respond(stream, ...Array(isFirst ? count : 1).fill(Buffer.alloc(isFirst ? 100_000 : 0)));
      stream.end();
    };
    const messages = connection.serverStream("/t.S/Many", request, {});
    await expect.poll(() => sending).toBeDefined();
    for (let trips = 0; trips < 50; trips++) expect((await range(connection)).kind).toBe("answer");
    expect(sending?.writableFinished).toBe(false);
    let read = 0;
    for await (const _ of messages) read++;
    expect(read).toBe(count);
  });

  test("a message that does not decompress fails its call", async () => {
    serve = (stream) => {
      respond(stream);
      stream.end(Buffer.of(1, 0, 0, 0, 1, 9));
    };
    await expect(connection.stream("/t.S/Many", request, {}, () => {})).rejects.toThrow(RpcError);
  });
});

describe("on the built-in transport, with a peer of bytes", () => {
  let listener: Server;
  let endpoint: string;
  let behaviour: (socket: Socket, stream: number) => void;
  let greeting: Buffer;

  beforeEach(async () => {
    greeting = encodeSettings();
    listener = createServer((socket) => {
      const splitter = new FrameSplitter({
        frame(type, _flags, stream) {
          if (type === FRAME_HEADERS) behaviour(socket, stream);
          return true;
        },
        oversized: () => socket.destroy(),
      });
      let preface = clientPreface.length;
      socket.on("error", () => {});
      socket.write(greeting);
      socket.on("data", (chunk: Buffer) => {
        const skipped = Math.min(preface, chunk.length);
        preface -= skipped;
        splitter.push(chunk, skipped);
      });
    });
    await new Promise<void>((resolve) => listener.listen(0, "127.0.0.1", resolve));
    const address = listener.address();
    endpoint = `127.0.0.1:${typeof address === "object" ? address?.port : ""}`;
  });

  afterEach(() => {
    listener.close();
  });

  const message = (): Buffer => encodeMessage(RangeResponse.encode({ count: 5 }));
  const trailers = (...pairs: (readonly [string, string])[]): Buffer =>
    Buffer.concat(pairs.map(([name, value]) => encodeField(name, value)));
  const ok = trailers([":status", "200"], ["grpc-status", "0"]);

  test("padding, and headers in pieces, are understood", async () => {
    behaviour = (socket, stream) => {
      const padded = Buffer.concat([Buffer.of(3), message(), Buffer.alloc(3)]);
      socket.write(encodeFrame(FRAME_DATA, FLAG_PADDED, stream, padded));
      socket.write(encodeFrame(FRAME_HEADERS, FLAG_END_STREAM, stream, ok.subarray(0, 9)));
      const rest = ok.subarray(9);
      socket.write(encodeFrame(FRAME_CONTINUATION, FLAG_END_HEADERS, stream, rest));
    };
    expect(told(await range(open(endpoint)))).toMatchObject({ count: 5 });
  });

  const endOfStream = FLAG_END_STREAM | FLAG_END_HEADERS;

  test.each<[string, (stream: number) => Buffer, unknown]>([
    [
      "a reset",
      (stream) => encodeFrame(FRAME_RST_STREAM, 0, stream, encodeUint32(11)),
      [8, "Received RST_STREAM with code 11"],
    ],
    [
      "a stream that is refused",
      (stream) => encodeFrame(FRAME_RST_STREAM, 0, stream, encodeUint32(7)),
      "",
    ],
    [
      "an answer of plain HTTP",
      (stream) => encodeFrame(FRAME_HEADERS, endOfStream, stream, trailers([":status", "404"])),
      [12, "Received HTTP status code 404"],
    ],
    [
      "a proxy's error page",
      (stream) =>
        Buffer.concat([
          encodeFrame(FRAME_HEADERS, FLAG_END_HEADERS, stream, trailers([":status", "502"])),
          encodeFrame(FRAME_DATA, 0, stream, Buffer.from("<html>Bad Gateway")),
        ]),
      [13, "Received HTTP status code 502"],
    ],
    [
      "a proxy's empty error page",
      (stream) =>
        Buffer.concat([
          encodeFrame(FRAME_HEADERS, FLAG_END_HEADERS, stream, trailers([":status", "502"])),
          encodeFrame(FRAME_DATA, FLAG_END_STREAM, stream, Buffer.alloc(0)),
        ]),
      [14, "Received HTTP status code 502"],
    ],
    [
      "an answer without a message",
      (stream) => encodeFrame(FRAME_HEADERS, endOfStream, stream, ok),
      [13, "the server sent no response"],
    ],
    [
      "headers that do not decode",
      (stream) => encodeFrame(FRAME_HEADERS, endOfStream, stream, Buffer.of(0xff, 0xff, 0xff)),
      [14, "Connection dropped"],
    ],
    [
      "a frame over the limit",
      () => Buffer.from("ffffff000000000001", "hex"),
      [14, "Connection dropped"],
    ],
    [
      "a goodbye that leaves the call out",
      () => encodeFrame(FRAME_GOAWAY, 0, 0, Buffer.alloc(8)),
      "",
    ],
  ])("%s", async (_, answer, expected) => {
    behaviour = (socket, stream) => socket.write(answer(stream));
    expect(told(await range(open(endpoint)))).toEqual(expected);
  });

  test("a connection that ends during a call fails it, and the next call opens another", async () => {
    let calls = 0;
    behaviour = (socket, stream) => {
      if (calls++ === 0) return void socket.destroy();
      socket.write(encodeFrame(FRAME_DATA, 0, stream, message()));
      socket.write(encodeFrame(FRAME_HEADERS, endOfStream, stream, ok));
    };
    const connection = open(endpoint);
    expect(told(await range(connection))).toEqual([14, "Connection dropped"]);
    expect(told(await range(connection))).toMatchObject({ count: 5 });
  });

  test("there are never more streams than the server allows", async () => {
    greeting = encodeSettings([SETTING_MAX_CONCURRENT_STREAMS, 2]);
    const waiting: (() => void)[] = [];
    let most = 0;
    behaviour = (socket, stream) => {
      waiting.push(() => {
        socket.write(encodeFrame(FRAME_DATA, 0, stream, message()));
        socket.write(encodeFrame(FRAME_HEADERS, endOfStream, stream, ok));
      });
      most = Math.max(most, waiting.length);
      // Answers one when the client had time to send too many.
      setImmediate(() => setImmediate(() => waiting.shift()?.()));
    };
    const connection = await dialled(open(endpoint));
    const answers = await Promise.all(Array.from({ length: 20 }, () => range(connection)));
    expect(answers.map(({ kind }) => kind)).toEqual(answers.map(() => "answer"));
    expect(most).toBeLessThanOrEqual(2);
  });

  test("a deadline and an abort end a call that nobody answers", async () => {
    const reached = Promise.withResolvers<void>();
    behaviour = () => reached.resolve();
    const connection = open(endpoint);
    const late = await range(connection, { deadlineMs: Date.now() + 50 });
    expect(told(late)).toEqual([4, "context deadline exceeded"]);
    const controller = new AbortController();
    const stopped = range(connection, { signal: controller.signal });
    await reached.promise;
    controller.abort();
    expect(told(await stopped)).toEqual([1, "context canceled"]);
  });

  test("a peer that does not speak HTTP/2 is no connection", async () => {
    greeting = Buffer.from("HTTP/1.1 400 Bad Request\r\n\r\n");
    const attempt = await range(open(endpoint), { deadlineMs: Date.now() + 5000 });
    expect(told(attempt)).toMatch(/^connection error: desc = "error reading server preface: /);
  });

  describe("a stream of messages", () => {
    const framed = (size: number, fill: number): Buffer => encodeMessage(Buffer.alloc(size, fill));
    const taken: Buffer[] = [];
    const stream = (options: Partial<ClientOptions> = {}, limits: CallOptions = {}) => {
      taken.length = 0;
      const connection = open(endpoint, options);
      const run = async (): Promise<void> => {
        await dialled(connection);
        await connection.stream("/t.S/Many", request, limits, (part) => {
          taken.push(Buffer.from(part));
        });
      };
      return run();
    };

    test("arrives whole, however it is cut", async () => {
      const sizes = [0, 1, 4, 40_000, 5, 16_384, 16_379, 0, 16_375, 100_000, 3];
      behaviour = async (socket, id) => {
        const body = Buffer.concat(sizes.map((size, index) => framed(size, index + 1)));
        const wire: Buffer[] = [encodeFrame(FRAME_HEADERS, FLAG_END_HEADERS, id, ok)];
        for (let at = 0, cut = 1; at < body.length; at += cut, cut = ((cut * 7) % 16_384) + 1) {
          wire.push(encodeFrame(FRAME_DATA, 0, id, body.subarray(at, at + cut)));
        }
        wire.push(encodeFrame(FRAME_HEADERS, endOfStream, id, ok));
        const all = Buffer.concat(wire);
        for (let at = 0, cut = 1; at < all.length; at += cut, cut = ((cut * 5) % 9_000) + 3) {
          socket.write(all.subarray(at, at + cut));
          await new Promise((resolve) => setImmediate(resolve));
        }
      };
      await stream();
      expect(taken.map((part) => part.length)).toEqual(sizes);
      const isWhole = taken.map((part, index) => part.every((byte) => byte === index + 1));
      expect(isWhole).toEqual(sizes.map(() => true));
    });

    const failed = trailers(["grpc-status", "8"], ["grpc-message", "enough"]);
    test.each<[string, (id: number) => Buffer[], RegExp]>([
      ["a status", (id) => [encodeFrame(FRAME_HEADERS, endOfStream, id, failed)], /enough/],
      ["a reset", (id) => [encodeFrame(FRAME_RST_STREAM, 0, id, encodeUint32(11))], /code 11/],
      [
        "half a message",
        (id) => [
          encodeFrame(FRAME_DATA, 0, id, framed(9, 2).subarray(0, 8)),
          encodeFrame(FRAME_HEADERS, endOfStream, id, ok),
        ],
        /truncated within a message/,
      ],
      [
        "a compressed message",
        (id) => [
          encodeFrame(FRAME_DATA, 0, id, Buffer.of(1, 0, 0, 0, 1, 9)),
          encodeFrame(FRAME_HEADERS, endOfStream, id, ok),
        ],
        /is compressed/,
      ],
      [
        "a message over the limit",
        (id) => [encodeFrame(FRAME_DATA, 0, id, framed(1001, 2))],
        /larger than max \(1001 vs\. 1000\)/,
      ],
      [
        "a goodbye that leaves it out",
        () => [encodeFrame(FRAME_GOAWAY, 0, 0, Buffer.alloc(8))],
        /Connection dropped/,
      ],
    ])("fails with %s, behind what had come", async (_, end, expected) => {
      behaviour = (socket, id) => {
        const head = encodeFrame(FRAME_HEADERS, FLAG_END_HEADERS, id, ok);
        const first = encodeFrame(FRAME_DATA, 0, id, framed(3, 1));
        socket.write(Buffer.concat([head, first, ...end(id)]));
      };
      await expect(stream({ receiveBytesMax: 1000 })).rejects.toThrow(expected);
      expect(taken).toEqual([Buffer.alloc(3, 1)]);
    });

    test("ends with what its taker throws, and takes no more", async () => {
      behaviour = (socket, id) => {
        socket.write(encodeFrame(FRAME_DATA, 0, id, Buffer.concat([framed(3, 1), framed(3, 2)])));
      };
      const connection = await dialled(open(endpoint));
      let calls = 0;
      const thrown = new Error("the disk is full");
      const run = connection.stream("/t.S/Many", request, {}, () => {
        calls++;
        throw thrown;
      });
      await expect(run).rejects.toBe(thrown);
      expect(calls).toBe(1);
    });

    test("is read one after another, behind them its end", async () => {
      const size = 16_000;
      const count = 250;
      behaviour = (socket, id) => {
        socket.write(encodeFrame(FRAME_HEADERS, FLAG_END_HEADERS, id, ok));
        for (let sent = 0; sent < count; sent++) {
          socket.write(encodeFrame(FRAME_DATA, 0, id, framed(size, 1)));
        }
        socket.write(encodeFrame(FRAME_HEADERS, endOfStream, id, trailers(["grpc-status", "8"])));
      };
      const connection = await dialled(open(endpoint));
      const messages = connection.serverStream("/t.S/Many", request, {});
      let read = 0;
      const reading = (async () => {
        for await (const part of messages) read += part.length;
      })();
      await expect(reading).rejects.toMatchObject({ code: 8 });
      expect(read).toBe(count * size);
    });

    test("ends with its deadline, and with its signal", async () => {
      behaviour = (socket, id) => {
        socket.write(encodeFrame(FRAME_DATA, 0, id, framed(3, 1)));
      };
      await expect(stream({}, { deadlineMs: Date.now() + 50 })).rejects.toMatchObject({ code: 4 });
      await expect(stream({}, { signal: AbortSignal.abort() })).rejects.toMatchObject({ code: 1 });
    });
  });
});

test.each(transports)(
  "on $transport, a name's second address serves while its first is frozen",
  async ({ on }) => {
    const server = await FakeServer.start();
    onTestFinished(() => server.stop());
    server.answer(KVService.range, { count: 3 });
    const port = Number(server.endpoint.split(":").at(-1));
    const frozen = createServer((socket) => void socket.on("error", () => {}).resume());
    onTestFinished(() => void frozen.close());
    await once(frozen.listen(port, "127.0.0.2"), "listening");
    const found = ["127.0.0.2", "127.0.0.1"].map((address) => ({ address, family: 4 }));
    const lookup = vi.spyOn(await import("../platform/name-resolver.ts"), "addressesOf");
    onTestFinished(() => lookup.mockRestore());
    lookup.mockResolvedValue(found);
    expect(told(await range(open(`members.test:${port}`, on)))).toMatchObject({ count: 3 });
  },
);

test.each(transports)(
  "on $transport, a refused dial has the text of Go's library",
  async ({ on }) => {
    expect(told(await range(open("127.0.0.1:1", on)))).toBe(
      'connection error: desc = "transport: Error while dialing: ' +
        'dial tcp 127.0.0.1:1: connect: connection refused"',
    );
  },
);
