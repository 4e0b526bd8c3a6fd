// SPDX-License-Identifier: Apache-2.0

import type { MessagePort } from "node:worker_threads";
import type { Logger, LogLevel } from "../../base/contracts/logger.ts";
import type { ServerConfig, TlsConfig } from "../config/index.ts";
import type { ClientUrls } from "./client-ports.ts";
import type { ForwardedHttpRequest, HttpAnswer } from "./main-thread-http-proxy.ts";
import type { MethodText } from "./rpc-forwarder.ts";
import type { SharedLoadMemory } from "./shared-load.ts";

/** What a client thread is started with. */
export interface ThreadSetup {
  readonly config: ServerConfig;
  readonly tls: TlsConfig;
  readonly urls: ClientUrls;
  readonly reusePort: boolean;
  /** Which levels of the log are written. */
  readonly levels: readonly LogLevel[];
  readonly connectionsMax: number;
  /** Rings of records to the main thread, and back. */
  readonly requests: SharedArrayBuffer;
  readonly answers: SharedArrayBuffer;
  /** The memory of an `UnsentBytes`. */
  readonly unsent: SharedArrayBuffer;
  /** The receiving end of a `PageChannel`. */
  readonly pages: MessagePort;
}

/** Besides these, `WAKE` says that there are records, or space for them. */
export type ToThread =
  | {
      readonly kind: "serve";
      readonly methods: readonly MethodText[];
      readonly load: SharedLoadMemory;
    }
  | { readonly kind: "http"; readonly answer: HttpAnswer }
  | { readonly kind: "waiting"; readonly reason: string }
  | { readonly kind: "limitStreams"; readonly streamsMax: number }
  | { readonly kind: "collect" }
  /** Sent while the main thread works: it is silent if none comes. */
  | { readonly kind: "alive" }
  | { readonly kind: "stop" }
  | { readonly kind: "drain" };

export type FromThread =
  | { readonly kind: "listening" }
  | { readonly kind: "failed"; readonly error: unknown }
  | { readonly kind: "http"; readonly question: ForwardedHttpRequest }
  | {
      readonly kind: "log";
      readonly line: Parameters<Logger["log"]>;
    }
  | { readonly kind: "stopped" }
  | { readonly kind: "drained" };

export const WAKE = 0;
