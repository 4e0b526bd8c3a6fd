// SPDX-License-Identifier: Apache-2.0

import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { Logger } from "../../base/contracts/logger.ts";
import { errorText } from "../../base/error-text.ts";
import { type Http1Endpoint, respondError } from "../http/index.ts";

/** As in etcd, the time limit for a byte. */
const IDLE_MS = 5000;
const CALLER = "peers/server.ts";

/** Endpoints by path; a path that ends in a slash covers everything below it. */
export type PeerPaths = ReadonlyMap<string, Http1Endpoint>;

/**
 * The server of the peer port, for connections passed in with `emit("connection")`. Like etcd, it
 * closes a connection after 5 s without data in either direction: streams have heartbeats. Responses
 * may take longer, such as after receiving a state, which is imported first.
 */
export function createPeerServer(paths: PeerPaths, logger: Logger, idleMs = IDLE_MS): Server {
  const options = { headersTimeout: idleMs, requestTimeout: 0 };
  const server = createServer(options, (request, response) => {
    const { socket } = request;
    request.once("end", () => {
      if (response.writableEnded) return;
      socket.setTimeout(0);
      response.once("close", () => socket.setTimeout(idleMs));
    });
    answer(paths, request, response).catch((error: unknown) => {
      const fields = { path: request.url, error: errorText(error) };
      logger.log("warn", CALLER, "failed to handle a request from a peer", fields);
      if (response.headersSent) response.destroy();
      else respondError(response, 500, "Internal Server Error");
    });
  });
  server.setTimeout(idleMs);
  // Node starts its connection timeouts only when a server listens.
  server.emit("listening");
  return server;
}

async function answer(
  paths: PeerPaths,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  // A web page whose name has come to resolve to this member could propose any write. No peer sends this header.
  if (request.headers.origin !== undefined)
    return respondError(response, 403, "etcdx: the peer port serves no web pages");
  const [path = "/", query = ""] = (request.url ?? "/").split("?", 2);
  const endpoint = endpointOf(paths, path);
  if (endpoint === undefined) respondError(response, 404, "404 page not found");
  else await endpoint(request, response, new URLSearchParams(query));
}

function endpointOf(paths: PeerPaths, path: string): Http1Endpoint | undefined {
  const exact = paths.get(path);
  if (exact !== undefined) return exact;
  const parent = [...paths.keys()].find((known) => known.endsWith("/") && path.startsWith(known));
  return parent === undefined ? undefined : paths.get(parent);
}
