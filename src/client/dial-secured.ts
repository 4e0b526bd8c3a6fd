// SPDX-License-Identifier: Apache-2.0

import { connect, isIP, type Socket, type SocketConstructorOpts } from "node:net";
import { type ConnectionOptions, connect as connectTls, type TLSSocket } from "node:tls";
import { secureOptions } from "../platform/tls/secure-options.ts";
import { serverNameProblem } from "../platform/tls/server-name.ts";
import { verifyServer } from "../platform/tls/verify-server.ts";
import { currentTls } from "./current-tls.ts";
import { type Endpoint, parseEndpoint, type TlsOptions } from "./endpoint.ts";
import type { HttpProxy } from "./proxy.ts";
import { type Dialling, dialAddress, established, type Route, reader } from "./socket.ts";

const HTTP2 = "h2";
/** Of a proxy's answer to CONNECT. */
const ANSWER_BYTES_MAX = 16 * 1024;

/** Connects by TLS, through a proxy, or both. */
export async function dialSecured(
  { endpoint, tls, proxy, lookUp }: Route,
  to: Dialling,
  signal: AbortSignal,
): Promise<void> {
  let tunnel: Socket | undefined;
  if (proxy !== undefined) {
    tunnel = connect(dialAddress(parseEndpoint(proxy.address), lookUp));
    await established(tunnel, "connect", signal, () => {});
    await openTunnel(tunnel, proxy, endpoint.address, signal);
  }
  if (tls === undefined) {
    if (tunnel === undefined) return;
    to.opened(tunnel);
    tunnel.on("data", (bytes: Buffer) => to.received(bytes));
    return;
  }
  const socket = startTls(
    endpoint,
    tls,
    tunnel === undefined
      ? { ...dialAddress(endpoint, lookUp), onread: reader(to) }
      : { socket: tunnel },
  );
  await established(socket, "secureConnect", signal, () => {
    to.opened(socket);
    if (tunnel !== undefined) socket.on("data", (bytes: Buffer) => to.received(bytes));
  });
}

/**
 * Starts a TLS handshake that verifies the server by Go's rules.
 * @param over an address to connect to, or a connected socket
 */
export function startTls(
  { host }: Endpoint,
  tls: TlsOptions,
  over: ConnectionOptions & Pick<SocketConstructorOpts, "onread">,
): TLSSocket {
  const options = secureOptions(currentTls(tls));
  const socket = connectTls({
    ...options,
    ...over,
    ALPNProtocols: [HTTP2],
    // TLS has no server name for an address; the certificate is checked against it all the same.
    ...(isIP(host) === 0 ? { servername: host } : {}),
    checkServerIdentity: (_name, peer) => serverNameProblem(host, peer),
  });
  verifyServer(socket, options, host);
  return socket;
}

/** Asks the proxy at the other end of `socket` for a connection to `address`. */
export async function openTunnel(
  socket: Socket,
  { credentials }: HttpProxy,
  address: string,
  signal: AbortSignal,
): Promise<void> {
  const login =
    credentials === undefined
      ? ""
      : `Proxy-Authorization: Basic ${Buffer.from(credentials).toString("base64")}\r\n`;
  socket.write(`CONNECT ${address} HTTP/1.1\r\nHost: ${address}\r\n${login}\r\n`);
  const head = await answerHead(socket, signal);
  const status = /^HTTP\/1\.\d (\d{3})/.exec(head)?.[1] ?? "";
  if (status === "200") return;
  socket.destroy();
  // Loaded only here, since every command with TLS would otherwise pay for it.
  const { STATUS_CODES } = await import("node:http");
  const text = `${status} ${STATUS_CODES[status] ?? ""}`.trim();
  throw new Error(`failed to do connect handshake, status code: ${text}`);
}

/** The head of an HTTP answer; what follows it stays in the socket. */
function answerHead(socket: Socket, signal: AbortSignal): Promise<string> {
  return new Promise((resolve, reject) => {
    let received = Buffer.alloc(0);
    const abort = (): void => void socket.destroy();
    const settle = (finish: () => void): void => {
      signal.removeEventListener("abort", abort);
      socket.off("readable", read).off("error", fail).off("close", closed);
      finish();
    };
    const fail = (error: Error): void => settle(() => reject(error));
    const closed = (): void => fail(new Error("EOF"));
    const read = (): void => {
      for (let bytes = socket.read(); bytes !== null; bytes = socket.read()) {
        received = Buffer.concat([received, bytes]);
        const end = received.indexOf("\r\n\r\n");
        if (end >= 0) {
          socket.unshift(received.subarray(end + 4));
          return settle(() => resolve(received.toString("latin1", 0, end)));
        }
        if (received.length > ANSWER_BYTES_MAX)
          return fail(new Error("the proxy's response is too long"));
      }
    };
    socket.on("readable", read).on("error", fail).on("close", closed);
    signal.addEventListener("abort", abort);
    if (signal.aborted) abort();
  });
}
