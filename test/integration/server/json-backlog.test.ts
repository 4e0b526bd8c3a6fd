// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough
//
// Each response is larger than the buffers of a socket, so the server must wait for room many times.

import { once } from "node:events";
import { request } from "node:http";
import { connect } from "node:http2";
import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { createWebSocketStream, WebSocket } from "ws";
import { freePort } from "../../support/harness/free-port.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";

const base64 = (text: string): string => Buffer.from(text).toString("base64");
const rangeOf = (prefix: string) => ({
  key: base64(`${prefix}/`),
  range_end: base64(`${prefix}0`),
});
const HISTORIES = [
  { prefix: "small", txns: 100, putsPerTxn: 100, valueBytes: 600 },
  { prefix: "large", txns: 12, putsPerTxn: 1, valueBytes: 1_200_000 },
];
let server: ServerProcess;
let tlsUrl: string;

beforeAll(async () => {
  const ports = { client: await freePort(), peer: await freePort() };
  // Without TLS, HTTP/2 serves only gRPC.
  tlsUrl = `https://127.0.0.1:${await freePort()}`;
  const args = ["--auto-tls", `--listen-client-urls=http://127.0.0.1:${ports.client},${tlsUrl}`];
  server = await ServerProcess.start(etcdxCommand(), { ports, args });
  for (const { prefix, txns, putsPerTxn, valueBytes } of HISTORIES) {
    const value = base64("v".repeat(valueBytes));
    for (let txn = 0; txn < txns; txn++) {
      const success = Array.from({ length: putsPerTxn }, (_, put) => ({
        request_put: { key: base64(`${prefix}/${txn}/${put}`), value },
      }));
      const body = JSON.stringify({ success });
      const response = await fetch(`${server.url}/v3/kv/txn`, { method: "POST", body });
      expect(await response.json()).toMatchObject({ succeeded: true });
    }
  }
});
afterAll(() => server.dispose());

/** Each sends a request, and returns the JSON documents of its response. */
const TRANSPORTS: Record<string, (path: string, body: string) => Promise<AsyncIterable<string>>> = {
  async "HTTP/1.1"(path, body) {
    const call = request(`${server.url}${path}`, { method: "POST" }).end(body);
    onTestFinished(() => void call.destroy());
    return linesOf((await once(call, "response"))[0]);
  },
  async "HTTP/2"(path, body) {
    const session = connect(tlsUrl, { rejectUnauthorized: false });
    onTestFinished(() => session.destroy());
    return linesOf(session.request({ ":method": "POST", ":path": path }).end(body));
  },
  async WebSocket(path, body) {
    const socket = new WebSocket(`${server.url.replace("http", "ws")}${path}?method=POST`);
    onTestFinished(() => socket.terminate());
    const messages = createWebSocketStream(socket, { readableObjectMode: true });
    messages.write(body);
    return messages;
  },
};

function linesOf(input: Readable): AsyncIterable<string> {
  return createInterface({ input })
    .on("error", () => {})
    [Symbol.asyncIterator]();
}

describe.each(Object.entries(TRANSPORTS))("over %s", (_, send) => {
  test.each(HISTORIES)("a watch delivers all past events with $prefix values", async (history) => {
    const total = history.txns * history.putsPerTxn;
    const body = { create_request: { ...rangeOf(history.prefix), start_revision: 1 } };
    const keys = new Set<string>();
    for await (const line of await send("/v3/watch", JSON.stringify(body))) {
      for (const { kv } of JSON.parse(line).result.events ?? []) keys.add(kv.key);
      if (keys.size >= total) break;
    }
    expect(keys.size).toBe(total);
  });

  test.each(HISTORIES)("a range returns all keys with $prefix values", async (history) => {
    const lines = await send("/v3/kv/range", JSON.stringify(rangeOf(history.prefix)));
    const { value } = await lines[Symbol.asyncIterator]().next();
    expect(JSON.parse(value).kvs).toHaveLength(history.txns * history.putsPerTxn);
  });
});
