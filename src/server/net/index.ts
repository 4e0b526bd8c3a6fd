// SPDX-License-Identifier: Apache-2.0
/**
 * Listening sockets, and the choice of a server for their connections.
 *
 * Invariants: a listener knows its open connections and closes them at its end; a connection that
 * sends nothing is closed after a time limit.
 *
 * Not here: TLS (`server/tls`), protocols (`server/h2`, `server/http`), and anything of etcd.
 */
export type { HttpHandler, HttpRequest, HttpResponse, UpgradeRequest } from "./http-exchange.ts";
export { ListenError, Listener, listen } from "./listener.ts";
export { localAddressOf, peerAddressOf, unmappedAddress } from "./peer-address.ts";
export { ProtocolMux } from "./protocol-mux.ts";
