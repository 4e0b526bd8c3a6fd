// SPDX-License-Identifier: Apache-2.0

import type { Socket } from "node:net";
import { GrpcCode } from "../../base/grpc-code.ts";
import type { CallerInfo, LocalCalls } from "../h2/index.ts";
import type { HttpRequest, HttpResponse } from "../net/index.ts";
import { respondFailure } from "./answers.ts";
import { type BodyLimits, JsonDocuments, TooLargeError } from "./json-documents.ts";
import { encodeJson } from "./json-reader.ts";
import { JsonError } from "./json-scanner.ts";
import { type Route, routes } from "./routes.ts";
import { StreamExchange, sharedTurns } from "./stream-exchange.ts";
import { UnaryExchange } from "./unary-exchange.ts";
import { WebSockets } from "./web-socket.ts";

export interface JsonGatewayOptions {
  /** The gRPC methods, which are called like by a gRPC client. */
  readonly calls: LocalCalls;
  /** Maximum size of a request; larger ones are refused. */
  readonly requestBytesMax: number;
  readonly certificateNameOf: (socket: Socket) => string | undefined;
}

import { Metadata, REQUEST_RESERVE_SHARE } from "../h2/index.ts";
import { localAddressOf, peerAddressOf } from "../net/index.ts";

const METADATA_PREFIX = "grpc-metadata-";

const unitMs: Readonly<Record<string, number>> = {
  H: 3_600_000,
  M: 60_000,
  S: 1000,
  m: 1,
  u: 1e-3,
  n: 1e-6,
};

const EMPTY = Buffer.from("{}");

/** etcd's API as JSON over HTTP: every path below `/v3/`. */
export class JsonGateway {
  readonly #options: JsonGatewayOptions;
  readonly #limits: BodyLimits;
  readonly #webSockets: WebSockets;
  readonly #nextTurn = sharedTurns();

  constructor(options: JsonGatewayOptions) {
    this.#options = options;
    this.#webSockets = new WebSockets(options.requestBytesMax);
    this.#limits = {
      bytesMax: options.requestBytesMax,
      hold: (bytes) => {
        const { held, limits } = options.calls;
        held.add(bytes);
        return held.total <= limits.heldBytesMax * (1 + REQUEST_RESERVE_SHARE);
      },
    };
  }

  /** Answers a request; settles when all work for it has ended. */
  async answer(request: HttpRequest, response: HttpResponse, path: string): Promise<void> {
    if (!WebSockets.isWanted(request)) return this.#answer(request, response, path);
    await this.#webSockets.converse(request, (...exchange) => this.#answer(...exchange, path));
  }

  async #answer(request: HttpRequest, response: HttpResponse, path: string): Promise<void> {
    const route = routes.get(path);
    if (route === undefined) return respondFailure(response, GrpcCode.notFound, "Not Found");
    if (request.method !== "POST") {
      return respondFailure(response, GrpcCode.unimplemented, "Method Not Allowed");
    }
    const documents = new JsonDocuments(request, this.#limits);
    try {
      const { calls, certificateNameOf } = this.#options;
      const callerInfo = callerInfoOf(request, calls.nowMs(), certificateNameOf);
      if (route.requestStream) await this.#converse(route, documents, callerInfo, response);
      else await this.#ask(route, documents, callerInfo, response);
    } catch (error) {
      // If the body ends early, there is no client left to answer.
      if (response.destroyed || request.errored !== null) return;
      const [code, message] = refusalOf(error);
      // Drops the rest of a body that is too large.
      if (error instanceof TooLargeError) response.setHeader("Connection", "close");
      respondFailure(response, code, message);
    } finally {
      documents.close();
    }
  }

  /** One request, and one answer or a stream of them. */
  async #ask(
    route: Route,
    documents: JsonDocuments,
    callerInfo: CallerInfo,
    response: HttpResponse,
  ): Promise<void> {
    const { calls } = this.#options;
    const message = encodeJson(route.request.typeName, (await documents.next()) ?? EMPTY);
    documents.release();
    if (response.destroyed) return;
    if (isLate(callerInfo, calls)) {
      return respondFailure(response, GrpcCode.deadlineExceeded, "context deadline exceeded");
    }
    const { typeName } = route.response;
    const exchange = route.responseStream
      ? new StreamExchange(typeName, response, calls, this.#nextTurn)
      : new UnaryExchange(typeName, response, calls);
    const call = calls.begin(route.path, callerInfo, exchange);
    response.on("close", () => call.cancel());
    if (exchange instanceof StreamExchange) exchange.onDrain = () => call.drained();
    call.send(message);
    call.halfClose();
    await exchange.over;
  }

  /** A stream of requests and a stream of answers. */
  async #converse(
    route: Route,
    documents: JsonDocuments,
    callerInfo: CallerInfo,
    response: HttpResponse,
  ): Promise<void> {
    const { calls } = this.#options;
    const exchange = new StreamExchange(route.response.typeName, response, calls, this.#nextTurn);
    const call = calls.begin(route.path, callerInfo, exchange);
    response.on("close", () => call.cancel());
    exchange.onDrain = () => call.drained();
    try {
      while (!exchange.isOver) {
        const document = await documents.next();
        if (document === undefined) break;
        await exchange.send(call, encodeJson(route.request.typeName, document));
      }
      call.halfClose();
    } catch (error) {
      call.unreadable(...refusalOf(error));
    }
    await exchange.over;
  }
}

function isLate({ deadlineMs }: CallerInfo, calls: LocalCalls): boolean {
  return deadlineMs !== undefined && deadlineMs <= calls.nowMs();
}

function refusalOf(error: unknown): [code: number, message: string] {
  if (error instanceof JsonError) return [GrpcCode.invalidArgument, error.message];
  if (error instanceof TooLargeError) return [GrpcCode.resourceExhausted, error.message];
  throw error;
}

/**
 * Identifies the caller of a request by its token or its connection's certificate. Only headers
 * meant for gRPC are passed on. Throws a `JsonError` for an invalid time limit.
 */
function callerInfoOf(
  { headersDistinct, socket }: HttpRequest,
  nowMs: number,
  certificateNameOf: (socket: Socket) => string | undefined,
): CallerInfo {
  const fields: (readonly [name: string, value: string])[] = [];
  for (const [name, values = []] of Object.entries(headersDistinct)) {
    const known = name.startsWith(METADATA_PREFIX) ? name.slice(METADATA_PREFIX.length) : undefined;
    const key = name === "authorization" ? name : known;
    if (key !== undefined) for (const value of values) fields.push([key, value]);
  }
  const [timeout] = headersDistinct["grpc-timeout"] ?? [];
  return {
    metadata: Metadata.of(fields),
    peerAddress: peerAddressOf(socket),
    localAddress: localAddressOf(socket),
    certificateName: certificateNameOf(socket),
    deadlineMs: timeout === undefined ? undefined : nowMs + parseTimeout(timeout),
  };
}

/** Milliseconds; unlike gRPC, the gateway accepts any number of digits. */
function parseTimeout(text: string): number {
  const [, amount, unit = ""] = /^([+-]?\d+)([HMSmun])$/.exec(text) ?? [];
  if (amount === undefined) throw new JsonError(`invalid grpc-timeout: ${text}`);
  return Number(amount) * (unitMs[unit] ?? 0);
}
