// SPDX-License-Identifier: Apache-2.0
//
// Requests that each use a connection of their own.

import assert from "node:assert/strict";
import { once } from "node:events";
import { get } from "node:http";
import { connect as connectHttp2 } from "node:http2";
import { connect, type Socket } from "node:net";
import { text } from "node:stream/consumers";
import { connect as connectTls, createSecureContext, type SecureContext } from "node:tls";
import { frameHeadBytes, grpcFrame } from "../../../support/harness/grpc-frame.ts";

/** A port of loopback, with the client's credentials if it needs TLS. */
export interface Address {
  readonly port: number;
  readonly tls?: { readonly ca: Buffer; readonly key?: Buffer; readonly cert?: Buffer } | undefined;
}

const host = "127.0.0.1";
/** Creating a context takes longer than a handshake. */
const contexts = new WeakMap<object, SecureContext>();

export function dial({ port, tls }: Address, protocol = "http/1.1"): Socket {
  if (tls === undefined) return connect({ host, port, noDelay: true });
  const secureContext = contexts.get(tls) ?? createSecureContext(tls);
  contexts.set(tls, secureContext);
  return connectTls({ host, port, secureContext, ALPNProtocols: [protocol] }).setNoDelay();
}

/** Returns the body; rejects for another status. */
export async function httpGet(address: Address, path: string, status = 200): Promise<string> {
  const [response] = await once(
    get({ host, path, createConnection: () => dial(address) }),
    "response",
  );
  const body = await text(response);
  assert.equal(response.statusCode, status, `${path}: ${response.statusCode} ${body}`);
  return body;
}

/** Sends the bytes, and closes the connection without reading. */
export async function sendAndClose(address: Address, bytes: string | Uint8Array): Promise<void> {
  const socket = dial(address);
  socket.write(bytes, () => socket.destroy());
  await once(socket, "close");
  assert.equal(socket.bytesWritten, bytes.length);
}

/** Makes a gRPC call, and drops the connection at the first message, which it returns. */
export async function callAndDrop(
  address: Address,
  path: string,
  message: Uint8Array,
): Promise<Buffer> {
  const socket = dial(address, "h2");
  const session = connectHttp2(`http://${host}`, { createConnection: () => socket });
  try {
    return await new Promise((resolve, reject) => {
      session
        .on("error", reject)
        .request({
          ":method": "POST",
          ":path": path,
          "content-type": "application/grpc",
          te: "trailers",
        })
        .on("error", reject)
        .on(
          "response",
          (headers) =>
            headers["grpc-status"] && reject(new Error(`status ${headers["grpc-status"]}`)),
        )
        .on("close", () => reject(new Error("the stream was closed")))
        .on("data", (frame: Buffer) => resolve(frame.subarray(frameHeadBytes)))
        [path.endsWith("/Watch") ? "write" : "end"](grpcFrame(message));
    });
  } finally {
    socket.destroy();
    session.destroy();
  }
}
