// SPDX-License-Identifier: Apache-2.0

import {
  type Context,
  defaultTextMapGetter,
  ROOT_CONTEXT,
  type Span,
  SpanKind,
  SpanStatusCode,
  type TextMapPropagator,
  type Tracer,
  trace,
} from "@opentelemetry/api";
import { GrpcCode } from "../../base/grpc-code.ts";
import { splitHostPort } from "../../base/host-port.ts";
import type { CallInfo, CallObserver, CancelReason } from "../h2/index.ts";
import type { Turn, TurnTimes } from "../replica/index.ts";
import { describeRequest, type RequestDescription } from "./request-attributes.ts";

export interface Tracers {
  readonly calls: Tracer;
  readonly requests: Tracer;
  /** Finds the client's span in a call's metadata. */
  readonly propagator: TextMapPropagator;
}

/** Codes that are the server's fault, by OpenTelemetry's rules for gRPC. */
const serverFaults: ReadonlySet<number> = new Set([
  GrpcCode.unknown,
  GrpcCode.deadlineExceeded,
  GrpcCode.unimplemented,
  GrpcCode.internal,
  GrpcCode.unavailable,
  GrpcCode.dataLoss,
]);

/** `invalidArgument` is `INVALID_ARGUMENT`; only one of them is spelled differently. */
const codeNames: ReadonlyMap<number, string> = new Map([
  ...Object.entries(GrpcCode).map(
    ([name, code]) => [code, name.replace(/[A-Z]/g, "_$&").toUpperCase()] as const,
  ),
  [GrpcCode.canceled, "CANCELLED"],
]);

/** A request without an answer so far. */
interface OpenRequest extends RequestDescription {
  readonly startMs: number;
  /** The turn that handles it. */
  readonly turn: Turn;
}

/** Makes the spans of one call that is sampled. */
export class CallTracer implements CallObserver {
  readonly #path: string;
  readonly #span: Span;
  readonly #context: Context;
  readonly #tracers: Tracers;
  readonly #turns: TurnTimes;
  readonly #open: OpenRequest[] = [];

  private constructor(
    path: string,
    span: Span,
    context: Context,
    tracers: Tracers,
    turns: TurnTimes,
  ) {
    this.#path = path;
    this.#span = span;
    this.#context = trace.setSpan(context, span);
    this.#tracers = tracers;
    this.#turns = turns;
  }

  /** Undefined for a call that is not sampled. */
  static begin(call: CallInfo, tracers: Tracers, turns: TurnTimes): CallTracer | undefined {
    const { metadata, path, localAddress } = call;
    const traceparent = metadata.get("traceparent");
    const headers = { traceparent, tracestate: metadata.getAll("tracestate") };
    const context =
      traceparent === undefined
        ? ROOT_CONTEXT
        : tracers.propagator.extract(ROOT_CONTEXT, headers, defaultTextMapGetter);
    const name = path.slice(1);
    const attributes = {
      "rpc.method": name,
      "rpc.system.name": "grpc",
      ...addressOf(localAddress),
    };
    const options = { kind: SpanKind.SERVER, attributes };
    const span = tracers.calls.startSpan(name, options, context);
    return span.isRecording() ? new CallTracer(path, span, context, tracers, turns) : undefined;
  }

  received(message: Uint8Array): void {
    const described = describeRequest(this.#path, message);
    if (described === undefined) return;
    // A watch request's span lasts until the stream's next request, as in etcd.
    if (described.isLasting) this.#endRequests();
    this.#open.push({ ...described, startMs: performance.now(), turn: this.#turns.upcoming });
  }

  answered(message: Uint8Array): void {
    const [request] = this.#open;
    if (request === undefined || request.isLasting) return;
    this.#open.shift();
    this.#endRequest({ ...request, ...request.completedBy?.(message) });
  }

  ended(code: number, message: string): void {
    const [request] = this.#open;
    const hasBegun = request?.isLasting === true || !Number.isNaN(request?.turn.beganMs);
    // Requests that were refused before any work have no span.
    if (code === GrpcCode.ok || hasBegun) this.#endRequests();
    this.#span.setAttribute("rpc.response.status_code", codeNames.get(code) ?? String(code));
    if (serverFaults.has(code)) this.#span.setStatus({ code: SpanStatusCode.ERROR, message });
    this.#span.end();
  }

  left(reason: CancelReason): void {
    const isLate = reason === "deadline";
    this.ended(isLate ? GrpcCode.deadlineExceeded : GrpcCode.canceled, reason);
  }

  #endRequests(): void {
    for (const request of this.#open.splice(0)) this.#endRequest(request);
  }

  #endRequest({ name, attributes, startMs, turn, isLogged }: OpenRequest): void {
    const options = { attributes, startTime: startMs };
    const span = this.#tracers.requests.startSpan(name, options, this.#context);
    const endMs = performance.now();
    if (isLogged && turn.beganMs <= endMs) {
      span.addEvent("Send raft proposal", {}, turn.beganMs);
      span.addEvent("Receive raft result", {}, endMs);
    }
    span.end(endMs);
  }
}

function addressOf(address: string | undefined): Readonly<Record<string, string | number>> {
  const { host, port } = splitHostPort(address ?? "") ?? {};
  return host === undefined ? {} : { "server.address": host, "server.port": Number(port) };
}
