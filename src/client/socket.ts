// SPDX-License-Identifier: Apache-2.0

import type { LookupAddress } from "node:dns";
import type { LookupFunction, OnReadOpts, Socket } from "node:net";
import { reclaim } from "../base/borrowed-bytes.ts";
import { splitHostPort } from "../base/host-port.ts";
import type { Endpoint, TlsOptions } from "./endpoint.ts";
import type { HttpProxy } from "./proxy.ts";

/** Size of a read; the memory is used again for the next one. */
const READ_BYTES = 256 * 1024;

/** How a connection reaches its endpoint. */
export interface Route {
  readonly endpoint: Endpoint;
  /** Undefined for a connection without TLS. */
  readonly tls: TlsOptions | undefined;
  readonly proxy: HttpProxy | undefined;
  /** The dialler gives each link one address of a name. */
  readonly lookUp?: LookUp;
}

/** The addresses of a host, in the order in which to try them. */
export type LookUp = (host: string) => Promise<LookupAddress[]>;

/** The owner of a connection that is being made. */
export interface Dialling {
  /** Called once, when data can be written; from then on, errors are the owner's. */
  opened(socket: Socket): void;
  failed(error: Error): void;
  /** Received bytes, valid only during the call. */
  received(bytes: Buffer): void;
}

/** Passes on what a socket receives, without memory of its own for each read. */
export function reader(to: Dialling): OnReadOpts {
  const buffer = Buffer.allocUnsafeSlow(READ_BYTES);
  const callback = (bytes: number): boolean => {
    const received = buffer.subarray(0, bytes);
    to.received(received);
    reclaim(received);
    return true;
  };
  return { buffer, callback };
}

/**
 * Waits until the socket can be used, and calls `then` in the same turn: the next bytes may already
 * be there.
 */
export function established(
  socket: Socket,
  event: "connect" | "secureConnect",
  signal: AbortSignal,
  then: () => void,
): Promise<void> {
  // A call that waits for the connection keeps the process alive; the attempt itself must not.
  socket.unref();
  return new Promise((resolve, reject) => {
    const abort = (): void => void socket.destroy();
    const settle = (finish: () => void) => (): void => {
      signal.removeEventListener("abort", abort);
      socket.off("error", reject);
      socket.off("close", closed);
      finish();
    };
    const closed = settle(() => reject(new Error("EOF")));
    socket.on("error", reject);
    socket.on("close", closed);
    socket.once(event, () => {
      settle(then)();
      resolve();
    });
    signal.addEventListener("abort", abort);
    if (signal.aborted) abort();
  });
}

/** Where a socket of Node's has to connect to. */
export function dialAddress({ target }: Endpoint, lookUp?: LookUp) {
  const [, path] = /^unix:(.*)$/s.exec(target) ?? [];
  if (path !== undefined) return { path };
  const { host = "", port } = splitHostPort(target.slice("dns:".length)) ?? {};
  // A name whose lookups time out must not delay the other endpoints. Addresses do not load this.
  const lookup: LookupFunction = (name, options, done) => {
    import("../platform/name-resolver.ts").then(
      ({ socketLookupBy }) => socketLookupBy(lookUp)(name, options, done),
      (error: Error) => done(error, ""),
    );
  };
  return { host: host === "" ? "localhost" : host, port: Number(port), lookup };
}
