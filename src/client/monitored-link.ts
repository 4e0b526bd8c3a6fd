// SPDX-License-Identifier: Apache-2.0

import { GrpcCode } from "../api/rpc-errors.ts";
import { timerAt } from "./deadline.ts";
import { type MemberProblem, memberProblemOf } from "./error-policy.ts";
import { RpcError } from "./errors.ts";
import type { CallOptions } from "./options.ts";
import type { CallEnd, CallRequest, Link, LinkCall, ResponseSink } from "./transport.ts";

/** A member without a leader rejects calls with this metadata instead of letting them wait. */
export const WANTS_LEADER = { hasleader: "true" };

/** `HealthCheckResponse { status: NOT_SERVING }`. */
const NOT_SERVING = Buffer.of(0x08, 0x02);
/** gRPC's health check as a method whose response is true for a stalled member. */
export const STALL_CHECK = {
  path: "/grpc.health.v1.Health/Check",
  request: { encode: (_: object): Uint8Array => new Uint8Array() },
  response: { decode: (bytes: Uint8Array): boolean => NOT_SERVING.equals(bytes) },
};

/**
 * Any response shows that the endpoint is alive. HTTP/2 pings cannot do this job: etcd disconnects
 * clients that ping more often than every five seconds.
 */
const PROBE: CallRequest = {
  kind: "probe",
  path: STALL_CHECK.path,
  metadata: WANTS_LEADER,
  message: new Uint8Array(),
};

/** One report of no leader may be an ordinary election; it is not worth moving streams for. */
const LEADERLESS_REPORTS_TO_LEAVE = 3;

/**
 * Limits of a health check, in ticks of the balancer. Ticks are counted, not timed, so a blocked
 * event loop in this process is not mistaken for a silent server.
 */
export interface HealthLimits {
  /** Without received bytes while calls are in flight, until a probe is sent. */
  readonly quietTicks: number;
  /** Without received bytes after a probe, until the link is silent. */
  readonly probeTicks: number;
  /** Between probes regardless of traffic. */
  readonly intervalTicks: number;
}

interface Tracked {
  call: LinkCall | undefined;
  readonly isMovable: boolean;
}

/** A link with its calls in flight, their deadlines and signals, and its health. */
export class MonitoredLink {
  /** A probe got no response in time, and nothing was received since. */
  isSilent = false;
  /** A caller has waited too long for a response, and nothing was received since. */
  isSuspect = false;
  /** Why the member cannot serve, by its last report. */
  problem: MemberProblem | undefined;
  /** Whether the last probe got a response that reports no problem. */
  isConfirmed = false;
  /** Consecutive reports of a problem. */
  #reports = 0;
  readonly #link: Link;
  readonly #onDestroyed: () => void;
  readonly #calls = new Set<Tracked>();
  #foregroundCalls = 0;
  #onDrained: (() => void) | undefined;
  #bytesRead = 0;
  #quietTicks = 0;
  #ticksSinceProbe = 0;
  #isProbing = false;

  constructor(link: Link, onDestroyed: () => void) {
    this.#link = link;
    this.#onDestroyed = onDestroyed;
  }

  /** Whether the member's problem is a reason to look for another member. */
  get isUnfit(): boolean {
    if (this.problem !== "leaderless") return this.problem !== undefined;
    return this.#reports >= LEADERLESS_REPORTS_TO_LEAVE;
  }

  get isBusy(): boolean {
    return this.#calls.size > 0;
  }

  get hasSocket(): boolean {
    return this.#link.socket !== undefined;
  }

  get localAddress(): string | undefined {
    const { localAddress: host, localPort } = this.#link.socket ?? {};
    if (host === undefined) return undefined;
    return host.includes(":") ? `[${host}]:${localPort}` : `${host}:${localPort}`;
  }

  /** @param isMovable whether the caller repeats the call elsewhere if it ends as "unsent" */
  start(
    request: CallRequest,
    { deadlineMs, signal, isBackground = false }: CallOptions,
    isMovable: boolean,
    sink: ResponseSink,
  ): LinkCall | undefined {
    if (signal?.aborted === true) return void sink.end(canceled());
    const tracked: Tracked = { call: undefined, isMovable };
    const cancel = (): void => tracked.call?.end(canceled());
    const timer = timerAt(deadlineMs, () =>
      tracked.call?.end(new RpcError(GrpcCode.deadlineExceeded, "context deadline exceeded")),
    );
    if (isBackground) timer?.unref();
    else if (this.#foregroundCalls++ === 0) this.#link.setRef(true);
    signal?.addEventListener("abort", cancel);
    this.#calls.add(tracked);
    const end = (end: CallEnd): void => {
      clearTimeout(timer);
      signal?.removeEventListener("abort", cancel);
      this.#calls.delete(tracked);
      if (!isBackground && --this.#foregroundCalls === 0) this.#link.setRef(false);
      this.problem = memberProblemOf(end) ?? this.problem;
      if (this.problem !== undefined) this.#reports ||= 1;
      sink.end(end);
      if (this.#calls.size === 0) this.#onDrained?.();
    };
    tracked.call = this.#link.start(request, { message: sink.message, end });
    return tracked.call;
  }

  /** One tick of the health check. */
  check({ quietTicks, probeTicks, intervalTicks }: HealthLimits): void {
    this.#quietTicks++;
    this.#ticksSinceProbe++;
    this.#noteTraffic();
    if (this.#isProbing) {
      this.isSilent = Math.min(this.#quietTicks, this.#ticksSinceProbe) >= probeTicks;
      return;
    }
    const isQuiet = this.isBusy && this.#quietTicks >= quietTicks;
    if (isQuiet || this.#ticksSinceProbe >= intervalTicks) this.probe();
  }

  /** Marks the link as suspect until it receives something, and probes it now. */
  suspect(): void {
    this.#noteTraffic();
    this.isSuspect = true;
    if (!this.#isProbing) this.probe();
  }

  /** Ends the calls that can continue on another link. */
  moveCalls(): void {
    for (const { call, isMovable } of [...this.#calls]) if (isMovable) call?.end("unsent");
  }

  /** Closes the link when its last call has ended. */
  drain(onClosed: () => void): void {
    this.#onDrained = () => {
      this.destroy();
      onClosed();
    };
    if (!this.isBusy) this.#onDrained();
  }

  /** Closes the link, and fails its calls. */
  destroy(): void {
    for (const { call } of [...this.#calls]) call?.end(dropped());
    this.#link.destroy();
    this.#onDestroyed();
  }

  /** Bytes, not messages: a large response on a slow network is not silence. */
  #noteTraffic(): void {
    const bytesRead = this.#link.socket?.bytesRead ?? 0;
    if (bytesRead === this.#bytesRead) return;
    this.#bytesRead = bytesRead;
    this.#quietTicks = 0;
    this.isSilent = false;
    this.isSuspect = false;
  }

  /** Sends a health check. A server without that service responds with an error, which will do. */
  probe(onChecked?: () => void): void {
    this.#isProbing = true;
    this.#ticksSinceProbe = 0;
    let reported: MemberProblem | undefined;
    const message = (response: Buffer): void => {
      if (STALL_CHECK.response.decode(response)) reported = "stalled";
    };
    const end = (end: CallEnd): void => {
      // A link that accepts no calls can only be judged by its other traffic.
      if (end === "unsent") return;
      this.#isProbing = false;
      this.isSuspect = false;
      this.problem = reported ?? memberProblemOf(end);
      this.#reports = this.problem === undefined ? 0 : this.#reports + 1;
      this.isConfirmed = this.problem === undefined && end?.code !== GrpcCode.unavailable;
      onChecked?.();
    };
    this.#link.start(PROBE, { message, end });
  }
}

export function dropped(): RpcError {
  return new RpcError(GrpcCode.unavailable, "Connection dropped");
}

function canceled(): RpcError {
  return new RpcError(GrpcCode.canceled, "context canceled");
}
