// SPDX-License-Identifier: Apache-2.0

import type { Socket } from "node:net";
import type * as Grpc from "@grpc/grpc-js";
import { asError } from "../base/error-text.ts";
import { openTunnel, startTls } from "./dial-secured.ts";
import { established, type Route } from "./socket.ts";

/** The owner of the sockets of a channel. */
export interface SocketOwner {
  /** Cancels handshakes. */
  readonly signal: AbortSignal;
  /** A TCP connection was established. */
  dialled(socket: Socket): void;
  /** The socket that HTTP/2 will run on. */
  opened(socket: Socket): void;
  failed(error: Error): void;
}

type Connector = Grpc.experimental.SecureConnector;

/**
 * Channel credentials that open the route's proxy tunnel and TLS session with the same code as the
 * built-in transport, so that both accept the same certificates and report the same errors.
 * @param custom the user's credentials, which replace the route's TLS
 */
export function routeCredentials(
  grpc: typeof Grpc,
  custom: Grpc.ChannelCredentials | undefined,
  route: Route,
  owner: SocketOwner,
): Grpc.ChannelCredentials {
  class RouteCredentials extends grpc.ChannelCredentials {
    _isSecure(): boolean {
      return custom?._isSecure() ?? route.tls !== undefined;
    }

    _equals(other: Grpc.ChannelCredentials): boolean {
      return other === this;
    }

    _createSecureConnector(target: Grpc.experimental.GrpcUri, options: Grpc.ChannelOptions) {
      // With a proxy, the channel's target is the proxy; certificates name the endpoint.
      const named = route.proxy ? { scheme: "dns", path: route.endpoint.authority } : target;
      const base = custom ?? grpc.credentials.createInsecure();
      const inner = base._createSecureConnector(named, options);
      const { "grpc.ssl_target_name_override": serverName } = options;
      const host = serverName || route.endpoint.host;
      const verified = { ...route, endpoint: { ...route.endpoint, host } };
      return {
        connect: (socket) => connect(socket, verified, owner, custom && inner),
        waitForReady: () => inner.waitForReady(),
        getCallCredentials: () => inner.getCallCredentials(),
        destroy: () => inner.destroy(),
      } satisfies Connector;
    }
  }
  return new RouteCredentials();
}

async function connect(
  tcp: Socket,
  { endpoint, tls, proxy }: Route,
  owner: SocketOwner,
  custom: Connector | undefined,
): ReturnType<Connector["connect"]> {
  owner.dialled(tcp);
  try {
    owner.signal.throwIfAborted();
    if (proxy !== undefined) await openTunnel(tcp, proxy, endpoint.address, owner.signal);
    let result = { socket: tcp, secure: false };
    if (custom !== undefined) result = await custom.connect(tcp);
    else if (tls !== undefined) {
      result = { socket: startTls(endpoint, tls, { socket: tcp }), secure: true };
      await established(result.socket, "secureConnect", owner.signal, () => {});
    }
    owner.opened(result.socket);
    return result;
  } catch (error) {
    owner.failed(asError(error));
    throw error;
  }
}
