// SPDX-License-Identifier: Apache-2.0

import type { Socket } from "node:net";
import type { RpcError } from "./errors.ts";
import type { Route } from "./socket.ts";

/** How a call ended: undefined after success, "unsent" if the server did not process it. */
export type CallEnd = RpcError | "unsent" | undefined;

/** Receives the response of a call. */
export interface ResponseSink {
  /** One encoded message. Unless `isOwned`, it is valid only until this returns. */
  message(message: Buffer, isOwned: boolean): void;
  /** Called once, possibly before `Link.start` returns. */
  end(end: CallEnd): void;
}

export interface CallRequest {
  /** A probe is a unary call that interceptors and tracing do not see. */
  readonly kind: "unary" | "probe" | "server-stream" | "duplex";
  readonly path: string;
  readonly metadata: Readonly<Record<string, string>>;
  /** The only request message; undefined for a duplex stream. */
  readonly message: Uint8Array | undefined;
}

/** A call in flight. */
export interface LinkCall {
  /** Sends a message on a duplex stream. */
  write(message: Uint8Array): void;
  /** Flow control: the sink has buffered this many more bytes, or released them if negative. */
  buffered(bytes: number): void;
  /** Cancels the call, unless it is over, and reports `end` to the sink. */
  end(end: CallEnd): void;
}

/** One HTTP/2 connection. It never reconnects, and does not keep the process alive by itself. */
export interface Link {
  /** Defined once TCP and TLS are established. */
  readonly socket: Socket | undefined;
  start(request: CallRequest, sink: ResponseSink): LinkCall;
  /** Whether the socket keeps the process alive. */
  setRef(isRef: boolean): void;
  /** Closes the socket, or cancels the attempt to connect. */
  destroy(): void;
}

export interface LinkEvents {
  /** The HTTP/2 handshake has completed. */
  onReady(): void;
  /**
   * The link accepts no more calls; those in flight may still complete.
   * @param problem why it could not be established, if it never was ready
   */
  onEnd(problem: string): void;
}

export interface LinkSettings {
  readonly receiveBytesMax: number;
  readonly keepaliveTimeMs: number;
  readonly keepaliveTimeoutMs: number;
  readonly keepaliveWithoutCalls: boolean;
}

/**
 * Opens a link, and reports events asynchronously. Deadlines, reconnection, health checks,
 * balancing, retries and login are not its job.
 */
export type Transport = (route: Route, settings: LinkSettings, events: LinkEvents) => Link;

/** How many received bytes of a stream may be unread before the server has to wait. */
export const STREAM_WINDOW_BYTES = 4 * 1024 * 1024;
