// SPDX-License-Identifier: Apache-2.0

import { once } from "node:events";
import { connect } from "node:http2";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import {
  ErrorCode,
  FLAG_END_HEADERS,
  FLAG_END_STREAM,
  SETTING_INITIAL_WINDOW_SIZE,
} from "../../api/http2/frames.ts";
import type { HttpHandler, HttpRequest, HttpResponse } from "../net/index.ts";
import { data, headers, message, request, setting } from "./testing/raw-client.ts";
import { ECHO, echo, greet, serve } from "./testing/served-endpoint.ts";

const WINDOW = 65_535;
const methods = { [ECHO]: echo };
const head = (...more: [string, string][]): [string, string][] => [
  [":method", "POST"],
  [":scheme", "http"],
  [":path", "/p?q=1"],
  [":authority", "here"],
  ...more,
];

/** Answers with its input. */
const mirror: HttpHandler = async (asked, answer) => {
  const { method, url, headersDistinct } = asked;
  const body = await text(asked).catch(() => "cut off");
  answer.statusCode = 201;
  answer.setHeader("X-Kind", 7);
  answer.end(JSON.stringify([method, url, headersDistinct["host"], headersDistinct["a"], body]));
};

/** A handler that passes its requests to the test, and works until the test ends it. */
function held() {
  const calls: { asked: HttpRequest; answer: HttpResponse; done: () => void }[] = [];
  const http: HttpHandler = (asked, answer) =>
    new Promise((done) => void calls.push({ asked, answer, done }));
  return { calls, http };
}

test("HTTP and gRPC share a connection", async () => {
  const served = await serve(methods, { http: mirror });
  const session = connect(`http://127.0.0.1:${served.port}`);
  onTestFinished(() => session.destroy());
  const stream = session.request({ ":method": "POST", ":path": "/x?y", a: ["1", "2"] });
  const answered = once(stream, "response");
  stream.write("one ");
  stream.end("two");
  const body: unknown = JSON.parse(await text(stream));
  expect(body).toEqual(["POST", "/x?y", [`127.0.0.1:${served.port}`], ["1", "2"], "one two"]);
  const [fields] = await answered;
  expect(fields).toMatchObject({ ":status": 201, "x-kind": "7", date: expect.any(String) });
  const client = greet(served);
  client.send(request(1, ECHO, "hi"), headers(3, head(["content-type", "text/plain"]), 5));
  expect((await client.response(1))["grpc-status"]).toBe("0");
  await client.until(() => (client.body(3).length > 0 ? true : undefined));
  expect(Object.fromEntries(client.fields.get(3) ?? [])[":status"]).toBe("201");
  expect(served.endpoint.heldBytes).toBe(0);
});

test("HEAD gets no body", async () => {
  const http: HttpHandler = async (_, answer) => void answer.end("body");
  const served = await serve(methods, { http });
  const client = greet(served);
  const fields = head().map(([name, value]): [string, string] =>
    name === ":method" ? [name, "HEAD"] : [name, value],
  );
  client.send(headers(1, fields, FLAG_END_HEADERS | FLAG_END_STREAM));
  await client.until(() => client.of(0, 1).find((each) => (each.flags & FLAG_END_STREAM) !== 0));
  expect(client.body(1)).toHaveLength(0);
});

test("who does not read stops the handler, and who reads on gets everything", async () => {
  const { calls, http } = held();
  const served = await serve(methods, { http });
  const client = greet(served, setting(SETTING_INITIAL_WINDOW_SIZE, 10));
  client.send(headers(1, head(), FLAG_END_HEADERS | FLAG_END_STREAM));
  await client.handled();
  const [call] = calls;
  let isWritten = false;
  call?.answer.write("x".repeat(30), () => {
    isWritten = true;
  });
  call?.answer.end();
  call?.done();
  await client.handled();
  expect([client.body(1).length, isWritten, served.endpoint.heldBytes]).toEqual([10, false, 20]);
  client.widen(1, 20);
  await client.until(() => (client.body(1).length === 30 ? true : undefined));
  expect([isWritten, served.endpoint.heldBytes]).toEqual([true, 0]);
});

test("a handler that does not read stops the client, and holds what is counted", async () => {
  const { calls, http } = held();
  const served = await serve(methods, { http, limits: { streamWindowBytes: WINDOW } });
  const client = greet(served);
  client.send(headers(1, head()), ...[1, 2, 3, 4].map(() => data(1, Buffer.alloc(16_000))));
  await client.handled();
  expect(served.endpoint.heldBytes).toBe(64_000);
  client.send(data(1, Buffer.alloc(16_000)));
  expect(await client.reset(1)).toBe(ErrorCode.flowControlError);
  expect(calls[0]?.answer.destroyed).toBe(true);
  expect(served.endpoint.heldBytes).toBe(0);
});

test("a body of another length than announced is refused", async () => {
  const served = await serve(methods, { http: mirror });
  const client = greet(served);
  const announced = (id: number, length: string): Buffer =>
    headers(id, head(["content-length", length]));
  client.send(announced(1, "3"), data(1, Buffer.from("four")));
  client.send(announced(3, "3"), data(3, Buffer.from("2."), FLAG_END_STREAM));
  client.send(announced(5, "-1"), data(5, Buffer.from("x")));
  for (const id of [1, 3, 5]) expect(await client.reset(id)).toBe(ErrorCode.protocolError);
});

test("requests that are given up count until the work for them has ended", async () => {
  const { calls, http } = held();
  const served = await serve(methods, { http, limits: { maxConcurrentStreams: 1 } });
  const client = greet(served);
  client.send(headers(1, head()), Buffer.from([0, 0, 4, 3, 0, 0, 0, 0, 1, 0, 0, 0, 8]));
  client.send(headers(3, head()));
  expect(await client.reset(3)).toBe(ErrorCode.refusedStream);
  calls[0]?.done();
  await client.handled();
  client.send(headers(5, head()));
  await client.handled();
  expect(calls).toHaveLength(2);
});

test("without a handler for it HTTP is refused in gRPC's words", async () => {
  const client = greet(await serve(methods));
  client.send(headers(1, head()), data(1, message("x")));
  const answer = await client.response(1);
  expect([answer[":status"], answer["grpc-status"]]).toEqual(["415", "3"]);
});
