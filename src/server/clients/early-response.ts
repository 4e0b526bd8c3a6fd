// SPDX-License-Identifier: Apache-2.0
//
// Responses to HTTP/1.1 GET requests while a member has not started. All other connections keep waiting.

import { STATUS_CODES } from "node:http";
import type { Socket } from "node:net";

const REQUEST_LINE = /^GET (\S+) HTTP\/1\.[01]\r\n/;
const REQUEST_LINE_BYTES_MAX = 1024;

export interface EarlyResponse {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body: string;
}

/** Takes the request's path and query; undefined lets the request wait. */
export type EarlyResponder = (target: string) => EarlyResponse | undefined;

/** Alive, but not ready, and why. */
export function startingProbes(reason: string): EarlyResponder {
  return (target) => {
    const [path] = target.split("?", 1);
    if (path === "/livez") return { status: 200, body: "ok\n" };
    if (path === "/readyz") return { status: 503, body: `[-]startup failed: ${reason}\n` };
    return undefined;
  };
}

/**
 * Reads the first chunk, and either responds and calls `responded`, or puts the chunk back. Returns a
 * function that stops waiting for it.
 */
export function respondEarly(
  socket: Socket,
  responder: EarlyResponder,
  responded: () => void,
): () => void {
  const onData = (chunk: Buffer): void => {
    const target = REQUEST_LINE.exec(chunk.toString("latin1", 0, REQUEST_LINE_BYTES_MAX))?.[1];
    const response = target === undefined ? undefined : responder(target);
    if (response === undefined) {
      socket.pause();
      socket.unshift(chunk);
      return;
    }
    responded();
    socket.end(encode(response), () => socket.destroy());
  };
  socket.once("data", onData);
  socket.resume();
  return () => {
    socket.off("data", onData);
    socket.pause();
  };
}

function encode({ status, headers, body }: EarlyResponse): string {
  const all = {
    ...headers,
    "Content-Type": "text/plain; charset=utf-8",
    "Content-Length": Buffer.byteLength(body),
    Connection: "close",
  };
  const lines = Object.entries(all).map(([name, value]) => `${name}: ${value}\r\n`);
  return `HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\n${lines.join("")}\r\n${body}`;
}
