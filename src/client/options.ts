// SPDX-License-Identifier: Apache-2.0

import type { TlsOptions } from "./endpoint.ts";
import type { HopelessError } from "./errors.ts";
import type { Transport } from "./transport.ts";

/** The client's identity: a user with a password, or an existing token. */
export type ClientLogin =
  { readonly username: string; readonly password: string } | { readonly token: string };

/** A failed attempt of a call, before a retry or the final error. */
export interface AttemptFailure {
  /** First endpoint of the client. */
  readonly target: string;
  readonly method: string;
  /** From 0. */
  readonly attempt: number;
  /** `rpc error: code = ... desc = ...`. */
  readonly error: string;
  /** Addresses of the connection; undefined if there was none. */
  readonly peer:
    | { readonly remote: string; readonly local: string; readonly secure: boolean }
    | undefined;
}

/** How a client connects to a cluster. Times in milliseconds, sizes in bytes. */
export interface ClientOptions {
  /** `host:port`, optionally with a scheme http, https, unix or unixs. At least one. */
  readonly endpoints: readonly string[];
  /** The least time that an attempt to connect gets. */
  readonly dialTimeoutMs?: number;
  /**
   * After this long without a byte from an endpoint that owes a response, it is redialled, and
   * repeatable calls move to another one. Default: 3000.
   */
  readonly silenceTimeoutMs?: number;
  /** How long a call without a deadline waits for a connection; without it, for ever. */
  readonly connectTimeoutMs?: number;
  readonly keepaliveTimeMs?: number;
  readonly keepaliveTimeoutMs?: number;
  /** Whether keepalive pings are sent even while there are no calls. */
  readonly keepaliveWithoutCalls?: boolean;
  readonly sendBytesMax?: number;
  readonly receiveBytesMax?: number;
  /** With TLS options, every endpoint without a scheme uses TLS. */
  readonly tls?: TlsOptions;
  /** The user of all calls. By default they are anonymous, or made by the certificate's user. */
  readonly login?: ClientLogin;
  /**
   * For a client that has had no time for health checks. Its writes ask for a leader and are repeated
   * until their deadline, and a watch outlasts a member without one for a few seconds.
   */
  readonly seeksLeader?: boolean;
  /** Connects directly, even if `HTTPS_PROXY` is set. */
  readonly ignoresProxy?: boolean;
  /** Opens the HTTP/2 connections; by default the built-in transport. */
  readonly dialer?: Transport;
  /**
   * Called when a call begins, or the wait for a connection; returns a function to call at its end.
   * `giveUp` ends the wait with an error, unless the client has ever reached a server.
   */
  readonly onWait?: (giveUp: (error: HopelessError) => void) => () => void;
  /** Whether a call that a rate limit rejects is repeated, with a later deadline. */
  readonly waitsForRateLimits?: boolean;
  /** Called for every failed attempt. */
  readonly onAttemptFailure?: (failure: AttemptFailure) => void;
}

/** The deadline of a call. */
export interface CallOptions {
  /** Milliseconds since the epoch; without it the call has no time limit. */
  readonly deadlineMs?: number;
  readonly signal?: AbortSignal;
  readonly metadata?: Readonly<Record<string, string>>;
  /** Whether a failed attempt to connect ends the call, instead of being repeated. */
  readonly failsFast?: boolean;
  /** Whether the process may end while the call is under way. */
  readonly isBackground?: boolean;
  /**
   * Whether it is harmless to send the request twice, or the caller reopens the duplex stream.
   * Such a call leaves a member that is silent or cannot serve.
   */
  readonly repeatable?: boolean;
  /**
   * Whether the caller ignores a failure, which is then not passed to `onAttemptFailure`.
   * @internal
   */
  readonly isOptional?: boolean;
}

export const SEND_BYTES_MAX_DEFAULT = 2 * 1024 * 1024;
export const RECEIVE_BYTES_MAX_DEFAULT = 2 ** 31 - 1;

export const SILENCE_TIMEOUT_DEFAULT_MS = 3000;
// Go's gRPC library raises shorter ping intervals to this.
export const KEEPALIVE_TIME_MIN_MS = 10_000;
export const KEEPALIVE_TIMEOUT_DEFAULT_MS = 20_000;
