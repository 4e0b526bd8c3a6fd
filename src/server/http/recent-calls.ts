// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import { GrpcCode } from "../../base/grpc-code.ts";
import type { CallInfo, CallObserver } from "../h2/index.ts";

/** Calls kept per kind and latency, and for errors; the oldest is dropped. */
const RECENT_MAX = 10;
/** Calls in progress shown per kind; further ones are only counted. */
const ACTIVE_MAX = 100;
/** Maximum size of a call's first request; longer ones are not kept. */
const REQUEST_BYTES_MAX = 1024;
/** Minimum duration of a call in seconds, for each column. */
export const LATENCIES_SECONDS: readonly number[] = [0, 0.05, 0.1, 0.2, 0.5, 1, 10, 100];

/** A call, in progress or ended. */
export class RecentCall implements CallObserver {
  readonly path: string;
  readonly peerAddress: string;
  readonly beganUnixMs: number;
  readonly deadlineInMs: number | undefined;
  /** Undefined if it was too long. */
  request: Buffer | undefined;
  requestBytes = 0;
  tookMs = 0;
  isOver = false;
  code: number = GrpcCode.ok;
  message = "";
  readonly #beganMs: number;
  readonly #clock: Clock;
  readonly #done: (call: RecentCall) => void;

  constructor(call: CallInfo, clock: Clock, done: (call: RecentCall) => void) {
    this.path = call.path;
    this.peerAddress = call.peerAddress;
    this.beganUnixMs = clock.unixMs();
    this.#beganMs = clock.monotonicMs();
    this.deadlineInMs = call.deadlineMs === undefined ? undefined : call.deadlineMs - this.#beganMs;
    this.#clock = clock;
    this.#done = done;
  }

  /** So far, for a call in progress. */
  get elapsedMs(): number {
    return this.isOver ? this.tookMs : this.#clock.monotonicMs() - this.#beganMs;
  }

  received(message: Uint8Array): void {
    if (this.requestBytes > 0) return;
    this.requestBytes = message.length;
    if (message.length <= REQUEST_BYTES_MAX) this.request = Buffer.from(message);
  }

  ended(code: number, message: string): void {
    this.code = code;
    this.message = message;
    this.tookMs = this.elapsedMs;
    this.isOver = true;
    this.#done(this);
  }

  left(reason: string): void {
    this.ended(reason === "deadline" ? GrpcCode.deadlineExceeded : GrpcCode.canceled, reason);
  }
}

/** The calls of one service. */
export class CallFamily {
  readonly active = new Set<RecentCall>();
  activeCount = 0;
  /** By minimum latency, in the order of `LATENCIES_SECONDS`; newest last. */
  readonly byLatency: readonly RecentCall[][] = LATENCIES_SECONDS.map(() => []);
  readonly errors: RecentCall[] = [];

  begin(call: RecentCall): void {
    this.activeCount++;
    if (this.active.size < ACTIVE_MAX) this.active.add(call);
  }

  end(call: RecentCall): void {
    this.activeCount--;
    this.active.delete(call);
    for (const [at, seconds] of LATENCIES_SECONDS.entries()) {
      if (call.tookMs >= seconds * 1000) remember(this.byLatency[at] ?? [], call);
    }
    if (call.code !== GrpcCode.ok) remember(this.errors, call);
  }
}

/** Recent calls by service; their number is limited. */
export class RecentCalls {
  readonly families = new Map<string, CallFamily>();
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  readonly observe = (info: CallInfo): CallObserver => {
    const name = `grpc.Recv.${info.path.slice(1, info.path.lastIndexOf("/"))}`;
    const family = this.families.getOrInsertComputed(name, () => new CallFamily());
    const { end } = family;
    const call = new RecentCall(info, this.#clock, end.bind(family));
    family.begin(call);
    return call;
  };
}

function remember(calls: RecentCall[], call: RecentCall): void {
  if (calls.length === RECENT_MAX) calls.shift();
  calls.push(call);
}
