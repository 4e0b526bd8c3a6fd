// SPDX-License-Identifier: Apache-2.0

import { type RpcError, rpcErrors } from "../../../api/rpc-errors.ts";
import { RANDOM_BOUND_MAX, type Random } from "../../../base/contracts/random.ts";
import { heldWatch } from "../../../base/failpoint.ts";
import type { WatchHub } from "../../../core/mvcc/watch/index.ts";
import { wantsLeader } from "../gate.ts";
import {
  type ResponseMemory,
  ServerWatchSession,
  type SessionContext,
  type StartTimer,
  type StreamObserver,
  type WatchAccess,
  type WatchCall,
} from "./server-watch-session.ts";
import { WatchEncoder } from "./watch-encoding.ts";

export type {
  StartTimer,
  StreamObserver,
  WatchAccess,
  WatchCall,
} from "./server-watch-session.ts";

/** The endpoint's calls for one stream. */
export interface WatchStreamHandler {
  onMessage(message: Uint8Array): void;
  onHalfClose(): void;
  onCancel(): void;
  onDrain(): void;
}

export interface WatchServiceOptions {
  readonly hub: WatchHub;
  readonly clusterId: bigint;
  readonly memberId: bigint;
  readonly raftTerm: () => number;
  /** `--max-request-bytes`. */
  readonly requestBytesMax: number;
  /** `--watch-progress-notify-interval` in milliseconds; 0 for the default. */
  readonly progressIntervalMs: number;
  /** Memory for responses to all clients; unlimited by default. */
  readonly memory?: ResponseMemory;
  readonly random: Random;
  readonly startTimer: StartTimer;
  readonly access: WatchAccess;
  readonly observer: StreamObserver;
  /** Called when the hub may have new work; the fan-out's `wake`. */
  readonly wake: () => void;
}

/** etcd adds this to `--max-request-bytes` when it compares the sizes of whole messages. */
const REQUEST_OVERHEAD_BYTES = 512 * 1024;
const PROGRESS_INTERVAL_MS_DEFAULT = 600_000;
const PROGRESS_INTERVAL_MS_MIN = 100;
/** A random extra of at most this fraction of the interval. */
const PROGRESS_JITTER_PARTS = 10;

/** `etcdserverpb.Watch/Watch`: turns streams of requests into watchers of the hub. */
export class WatchService {
  readonly #context: SessionContext;
  readonly #sessions = new Set<ServerWatchSession>();
  #stopped = false;
  #compactRevision = 0;
  #awaitPosition = new Set<ServerWatchSession>();

  constructor(options: WatchServiceOptions) {
    const { hub, access, startTimer, observer, wake, random } = options;
    const intervalMs = progressIntervalMs(options.progressIntervalMs);
    const jitterMs = Math.min(Math.ceil(intervalMs / PROGRESS_JITTER_PARTS), RANDOM_BOUND_MAX);
    this.#context = {
      hub,
      access,
      startTimer,
      observer,
      wake,
      memory: options.memory ?? { bytesMax: 0, freeBytes: () => Number.POSITIVE_INFINITY },
      encoder: new WatchEncoder(options.clusterId, options.memberId, options.raftTerm),
      progressIntervalMs: () => intervalMs + random.intBelow(jitterMs),
      fragmentBytes: options.requestBytesMax + REQUEST_OVERHEAD_BYTES,
      onClosed: (session) => this.#sessions.delete(session),
    };
  }

  /** Opens a stream: the handler of the service's only method. */
  readonly watch = (call: WatchCall): WatchStreamHandler => {
    const session = heldWatch(new ServerWatchSession(call, this.#context));
    this.#sessions.add(session);
    if (this.#stopped) session.fail(rpcErrors.stopped);
    return session;
  };

  /** The member lost its leader: streams that require one end, others stay. */
  onLeaderLost(): void {
    for (const session of [...this.#sessions]) {
      if (wantsLeader(session.call)) session.fail(rpcErrors.noLeader);
    }
  }

  /** After a compaction, tells the clients that have asked where their watches can resume. */
  onTurn(compactRevision: number): void {
    if (compactRevision !== this.#compactRevision) {
      this.#compactRevision = compactRevision;
      this.#awaitPosition = new Set(this.#sessions);
    }
    if (this.#awaitPosition.size === 0) return;
    for (const session of this.#awaitPosition)
      if (session.sendPosition()) this.#awaitPosition.delete(session);
  }

  failAll(error: RpcError): void {
    for (const session of [...this.#sessions]) session.fail(error);
  }

  /** The member stops: all streams end, and new ones are refused. */
  stop(): void {
    this.#stopped = true;
    this.failAll(rpcErrors.stopped);
  }

  get isStopped(): boolean {
    return this.#stopped;
  }
}

function progressIntervalMs(configuredMs: number): number {
  if (configuredMs <= 0) return PROGRESS_INTERVAL_MS_DEFAULT;
  return Math.max(configuredMs, PROGRESS_INTERVAL_MS_MIN);
}
