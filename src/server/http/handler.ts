// SPDX-License-Identifier: Apache-2.0

import { createServer, IncomingMessage, type Server, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { posix } from "node:path";
import type { Logger } from "../../base/contracts/logger.ts";
import { errorText } from "../../base/error-text.ts";
import type { HttpHandler, HttpRequest, HttpResponse } from "../net/index.ts";
import { admits, type HttpAccess } from "./access-control.ts";
import { htmlText } from "./html.ts";
import { type Endpoint, respond, respondError, TEXT_PLAIN } from "./respond.ts";

const BROKEN_ESCAPE = /%(?![0-9a-f]{2})/i;

/** Prefix of etcd's API as JSON; also under its name in etcd 3.3. */
const GATEWAY = "/v3/";
const OLD_GATEWAY = /^\/v3beta\//;
/** The paths of a port for metrics. */
const METRICS_PATHS = /^\/(?:metrics|health|livez|readyz)(?:\/|$)/;
const CALLER = "http/handler.ts";
/** Time limit for the head of a request, as in etcd. */
const HEADERS_TIMEOUT_MS = 5 * 60 * 1000;
/** Connections are checked this many times within it. */
const HEADERS_CHECKS = 10;
/** Go's limit for the head of a request. */
const HEADER_BYTES_MAX = 1024 * 1024;

/** Who answers a path. */
export interface Endpoints {
  get(path: string): Endpoint | undefined;
}

export interface HttpDependencies {
  readonly endpoints: Endpoints;
  readonly logger: Logger;
  readonly access: HttpAccess;
  /** Answers requests below `/v3/`; without it there are none. */
  readonly gateway?: Gateway | undefined;
}

/** Connections through ports for metrics and probes only. */
const metricsSockets = new WeakSet<Socket>();

/** From now on a connection gets only metrics and probes. */
export function serveMetricsOnly(socket: Socket): void {
  metricsSockets.add(socket);
}

/** Settles when all work for a request has ended. */
export type Gateway = (request: HttpRequest, response: HttpResponse, path: string) => Promise<void>;

/** The paths of a client listener, for every version of HTTP. */
export function createHttpHandler(dependencies: HttpDependencies): HttpHandler {
  const { logger } = dependencies;
  return async (request, response) => {
    try {
      await answer(dependencies, request, response);
    } catch (error) {
      logger.log("error", CALLER, "request failed", { path: request.url, error: errorText(error) });
      if (response.headersSent) response.destroy();
      else respondError(response, 500, "Internal Server Error");
    }
  };
}

/**
 * A request that changes the protocol only to WebSocket. HTTP/2, which Java and curl propose, is not
 * offered this way: such a request is an ordinary one, with its body. Node versions differ here, and
 * all of them ask this property.
 */
class Http1Request extends IncomingMessage {
  declare proposesUpgrade: boolean;

  get upgrade(): boolean {
    const isServed = this.method === "CONNECT" || /^websocket$/i.test(this.headers.upgrade ?? "");
    return this.proposesUpgrade && isServed;
  }

  set upgrade(value: boolean) {
    this.proposesUpgrade = value;
  }
}

/**
 * An HTTP/1.1 server for connections passed in with `emit("connection", socket)`. It never listens
 * itself. Clients that do not send the head of a request in time get 408.
 */
export function createHttpServer(
  handler: HttpHandler,
  headersTimeoutMs = HEADERS_TIMEOUT_MS,
): Server {
  const options = {
    headersTimeout: headersTimeoutMs,
    connectionsCheckingInterval: Math.ceil(headersTimeoutMs / HEADERS_CHECKS),
    requestTimeout: 0,
    // Idle connections stay open as with Go's server: clients' connection pools rely on it.
    keepAliveTimeout: 0,
    maxHeaderSize: HEADER_BYTES_MAX,
    IncomingMessage: Http1Request,
  };
  const closedSides = new HalfCloseHandler();
  const server = createServer(options, (request, response) => {
    // Go sends no header for connections that stay open; Node would.
    if (response.shouldKeepAlive) response.removeHeader("Connection");
    closedSides.expect(request, response);
    handler(request, response).catch(() => response.destroy());
  });
  closedSides.watch(server);
  server.on("upgrade", (request, socket, head) => {
    // A handler without protocol upgrades answers as if none was requested.
    const response = new ServerResponse(request);
    response.shouldKeepAlive = false;
    response.assignSocket(request.socket);
    response.on("finish", () => socket.end());
    const upgrading = Object.assign(request, { upgradeHead: head });
    handler(upgrading, response).catch(() => response.destroy());
  });
  // Node starts its connection timeouts only when a server listens.
  server.emit("listening");
  return server;
}

async function answer(
  { endpoints, access, gateway }: HttpDependencies,
  request: HttpRequest,
  response: HttpResponse,
): Promise<void> {
  const { host = [], "transfer-encoding": encodings = [] } = request.headersDistinct;
  if (encodings.some((encoding) => encoding.toLowerCase() !== "chunked")) {
    return refuse(response, 501, "Unsupported transfer encoding");
  }
  const target = readTarget(request.url ?? "/");
  // Of two hosts, a proxy in front may have used the other one.
  if (target === undefined || host.length > 1) return refuse(response, 400, "400 Bad Request");
  const isForMetrics = metricsSockets.has(request.socket);
  if (!isForMetrics && !admits(access, request, response)) return;
  if (request.method === "OPTIONS") {
    respond(response, 200, undefined, "");
    return;
  }
  const { path, query } = target;
  const clean = cleanPath(path);
  if (clean !== path) {
    redirect(request, response, writeTarget({ path: clean, query }));
    return;
  }
  const gatewayPath = path.replace(OLD_GATEWAY, GATEWAY);
  if (gateway !== undefined && !isForMetrics && gatewayPath.startsWith(GATEWAY)) {
    return gateway(request, response, gatewayPath);
  }
  const endpoint = isForMetrics && !METRICS_PATHS.test(path) ? undefined : endpoints.get(path);
  if (endpoint === undefined) respondError(response, 404, "404 page not found");
  else await endpoint(request, response, new URLSearchParams(query));
}

/** Closes the connection too, so nothing behind this request is read. */
function refuse(response: HttpResponse, status: number, text: string): void {
  response.setHeader("Connection", "close");
  respond(response, status, TEXT_PLAIN, text);
}

/** Where Go's router redirects requests with an unclean path. */
function redirect(request: HttpRequest, response: HttpResponse, location: string): void {
  response.setHeader("Location", location);
  const withBody = request.method === "GET" || request.method === "HEAD";
  const body = withBody ? `<a href="${htmlText(location)}">Temporary Redirect</a>.\n\n` : "";
  respond(response, 307, withBody ? "text/html; charset=utf-8" : undefined, body);
}

/**
 * What becomes of requests whose client closes its sending side, as `printf 'GET /health …' | nc` does
 * at once. As in etcd, calls of the API end, since the client has most likely left, and all else is
 * answered.
 */
class HalfCloseHandler {
  /** The requests that each connection waits for. */
  readonly #open = new WeakMap<Socket, Map<ServerResponse, IncomingMessage>>();

  watch(server: Server): void {
    // Otherwise Node closes the connection without an answer.
    Reflect.set(server, "httpAllowHalfOpen", true);
    server.on("connection", (socket: Socket) => {
      const open = new Map<ServerResponse, IncomingMessage>();
      this.#open.set(socket, open);
      socket.once("end", () => {
        for (const [response, { method }] of open) {
          if (method === "POST") response.destroy();
          else response.shouldKeepAlive = false;
        }
      });
    });
  }

  /** A request has arrived. */
  expect(request: IncomingMessage, response: ServerResponse): void {
    const open = this.#open.get(request.socket);
    open?.set(response, request);
    response.once("close", () => open?.delete(response));
  }
}

/** The target of a request. */
interface Target {
  /** Percent-decoded, except for slashes: an encoded one separates nothing. */
  readonly path: string;
  readonly query: string;
}

/** Returns undefined for an invalid target. */
function readTarget(text: string): Target | undefined {
  const local = originForm(text);
  const mark = local.indexOf("?");
  const raw = mark < 0 ? local : local.slice(0, mark);
  if (BROKEN_ESCAPE.test(raw)) return undefined;
  return { path: decoded(raw), query: mark < 0 ? "" : local.slice(mark + 1) };
}

function writeTarget({ path, query }: Target): string {
  const text = encodeURI(path).replace(/[?#]/g, encodeURIComponent).replaceAll("%252F", "%2F");
  return query === "" ? text : `${text}?${query}`;
}

/** The path without double slashes and dots; a final slash stays. */
function cleanPath(path: string): string {
  return posix.normalize(path.startsWith("/") ? path : `/${path}`);
}

/** The target without scheme and host, which clients of a proxy send. */
function originForm(target: string): string {
  const absolute = /^https?:\/\/[^/?]*/i.exec(target);
  if (absolute === null) return target;
  const rest = target.slice(absolute[0].length);
  return rest.startsWith("/") ? rest : `/${rest}`;
}

function decoded(path: string): string {
  try {
    return path.includes("%") ? decodeURIComponent(path.replace(/%2f/gi, "%252F")) : path;
  } catch {
    // Invalid UTF-8: there is no such path.
    return path;
  }
}
