// SPDX-License-Identifier: Apache-2.0

import { lookup } from "node:dns/promises";
import { lstatSync, unlinkSync } from "node:fs";
import {
  createServer,
  isIP,
  type ListenOptions as NodeListenOptions,
  type Server,
  Socket,
} from "node:net";
import { errorText } from "../../base/error-text.ts";
import { errorCode } from "../../base/system-error.ts";
import { addressOfUrl } from "../../base/url-address.ts";
import { acceptQueued } from "../../platform/accept-queue.ts";

const EVERY_ADDRESS = new Set(["", "0.0.0.0", "::"]);

/** TCP keepalive probes start after this much silence, as in etcd. */
const TCP_KEEPALIVE_MS = 30_000;
/** Connections that the kernel may queue until they are accepted. */
const BACKLOG = 4096;
/** Further connections stay queued until the next iteration, so that their handshakes delay no heartbeat. */
const ACCEPTS_PER_ITERATION_MAX = 32;
const PORT_MAX = 65_535;
/** The port of a URL without one. */
const HTTP_PORT = 80;

/** An unusable address; the message names it and the remedy. */
export class ListenError extends Error {
  override readonly name = "ListenError";
  readonly url: string;
  /** The operating system's code, such as EADDRINUSE; undefined for a malformed address. */
  readonly code: string | undefined;

  constructor(url: string, reason: string, cause?: unknown) {
    super(`cannot listen on ${url}: ${reason}`, { cause });
    this.url = url;
    this.code = errorCode(cause);
  }
}

export interface ListenOptions {
  /** `http://host:port`, port 0 for any free one, or `unix://path`. */
  readonly url: string;
  /** The address as the user knows it, for errors; by default `url`. */
  readonly givenUrl?: string;
  /** Receives every connection; the listener tracks it until it closes. */
  readonly onSocket: (socket: Socket) => void;
  /** Allows several processes to listen on the same port. */
  readonly reusePort?: boolean;
}

/** An open listening socket and the connections that came through it. */
export class Listener {
  /** The actual address, with the real port. */
  readonly url: string;
  /** The TCP port; 0 on a unix socket. */
  readonly port: number;
  readonly #server: Server;
  readonly #sockets: Set<Socket>;

  constructor(url: string, port: number, server: Server, sockets: Set<Socket>) {
    this.url = url;
    this.port = port;
    this.#server = server;
    this.#sockets = sockets;
  }

  get openSockets(): number {
    return this.#sockets.size;
  }

  /** Accepts no more connections; resolves when all are closed. */
  async stop(): Promise<void> {
    if (!this.#server.listening) return;
    await new Promise<void>((resolve) => {
      this.#server.close(() => resolve());
    });
    // Node waits only for the connections that it has accepted itself.
    for (const socket of this.#sockets) await new Promise((closed) => socket.once("close", closed));
  }

  /** Accepts no more connections, and closes the open ones at once. */
  async close(): Promise<void> {
    const stopped = this.stop();
    for (const socket of this.#sockets) socket.destroy();
    await stopped;
  }
}

type Target =
  | { readonly kind: "tcp"; readonly host: string; readonly port: number }
  | { readonly kind: "unix"; readonly path: string };

/** Opens a listener; rejects with `ListenError`. */
export async function listen(options: ListenOptions): Promise<Listener> {
  const target = targetOf(options.url);
  const sockets = new Set<Socket>();
  const take = (socket: Socket): void => {
    sockets.add(socket);
    socket.on("close", () => sockets.delete(socket));
    options.onSocket(socket);
  };
  const server = createServer(
    {
      // HTTP/1.1 clients may close their sending side and still expect an answer.
      allowHalfOpen: true,
      noDelay: true,
      keepAlive: true,
      keepAliveInitialDelay: TCP_KEEPALIVE_MS,
    },
    (socket) => {
      take(socket);
      for (let count = 1; count < ACCEPTS_PER_ITERATION_MAX; count++) {
        const fd = acceptQueued(server);
        if (fd === undefined) break;
        const queued = new Socket({ fd, allowHalfOpen: true, readable: true, writable: true });
        take(queued.setNoDelay().setKeepAlive(true, TCP_KEEPALIVE_MS));
      }
    },
  );
  if (target.kind === "unix") removeStaleSocket(target.path);
  try {
    const where = await nodeOptions(target, options.reusePort === true);
    await new Promise<void>((resolve, reject) => {
      server.once("error", reject);
      server.listen({ ...where, backlog: BACKLOG }, () => {
        server.off("error", reject);
        resolve();
      });
    });
  } catch (error) {
    throw new ListenError(options.givenUrl ?? options.url, reasonOf(error, target), error);
  }
  return opened(options.url, target, server, sockets);
}

async function nodeOptions(target: Target, reusePort: boolean): Promise<NodeListenOptions> {
  if (target.kind === "unix") return { path: target.path };
  return { ...(await listenAddress(target.host)), port: target.port, reusePort };
}

function opened(url: string, target: Target, server: Server, sockets: Set<Socket>): Listener {
  const address = server.address();
  if (target.kind === "unix" || address === null || typeof address === "string") {
    return new Listener(url, 0, server, sockets);
  }
  const host = target.host.includes(":") ? `[${target.host}]` : target.host;
  return new Listener(`http://${host}:${address.port}`, address.port, server, sockets);
}

function targetOf(url: string): Target {
  if (url.startsWith("unix://")) {
    const path = url.slice("unix://".length);
    if (path === "")
      throw new ListenError(url, "the unix address has no path: use unix:///run/x.sock");
    return { kind: "unix", path };
  }
  if (!url.startsWith("http://")) {
    throw new ListenError(url, "the address must start with http:// or unix://");
  }
  const address = addressOfUrl(url);
  if (address === undefined || "socketPath" in address || (address.port ?? 0) > PORT_MAX) {
    throw new ListenError(url, "not a valid URL: use http://host:port");
  }
  return { kind: "tcp", host: address.host, port: address.port ?? HTTP_PORT };
}

/** With a socket file left by an earlier process, the address would seem to be in use. */
function removeStaleSocket(path: string): void {
  if (lstatSync(path, { throwIfNoEntry: false })?.isSocket() === true) unlinkSync(path);
}

function reasonOf(error: unknown, target: Target): string {
  switch (errorCode(error)) {
    case "EADDRINUSE":
      return "address already in use: stop the process that uses it, or choose another address";
    case "EACCES":
      return target.kind === "tcp"
        ? "permission denied: ports below 1024 need root privileges, choose a higher one"
        : "permission denied: check the permissions of the socket's directory";
    case "EADDRNOTAVAIL":
      return "cannot assign requested address: use one of this machine, or 0.0.0.0 for all";
    case "ENOTFOUND":
    case "EAI_AGAIN":
      return "cannot resolve the host name: use an IP address, or check DNS";
    default:
      return errorText(error);
  }
}

/**
 * The address that Node has to listen on to match etcd's behaviour: a wildcard covers both
 * families, and a name means its IPv4 address if it has one. Rejects for an unknown name.
 */
export async function listenAddress(host: string): Promise<{ readonly host?: string }> {
  // Without a host Node uses both families, or IPv4 if there is no other.
  if (EVERY_ADDRESS.has(host)) return {};
  if (isIP(host) !== 0) return { host };
  return { host: (await lookup(host, { order: "ipv4first" })).address };
}
