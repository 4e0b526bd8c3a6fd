// SPDX-License-Identifier: Apache-2.0

/**
 * A client of an etcd cluster over gRPC.
 *
 * `Client` keeps one `Connection` per endpoint. A call goes to the next healthy one; if none is
 * ready, it waits, within its deadline, instead of failing immediately. After an unavailable server,
 * a read is retried up to 100 times; a write only if nothing was sent or a learner rejected it.
 * After each round of a quorum of endpoints there is a pause of about 25 ms.
 *
 * A `Transport` opens single HTTP/2 connections: the built-in one, or grpc-js. Everything else
 * exists once, above it. An endpoint that is silent or has no leader is taken out of rotation, and
 * repeatable calls and streams leave it. A write is never withdrawn or sent twice.
 *
 * Requests and responses are the generated messages of `api/gen`; a method descriptor such as
 * `KVService.put` has their codecs. Failures are `RpcError`s with the gRPC code.
 *
 * A watch is a stream of responses that survives its connection: when that breaks, it is opened again
 * at the revision after the last delivered event. A watch session has several of them on one
 * stream.
 */
export { CLOSED, Client, type Repeatable } from "./client.ts";
export type { Connection, DuplexStream, MessageStream } from "./connection.ts";
export { within } from "./deadline.ts";
export { pagesOf, parseEndpoint, type TlsOptions } from "./endpoint.ts";
export {
  ClientOptionsError,
  RpcError,
  statusDetails,
  statusText,
  WatchRefusedError,
} from "./errors.ts";
export { type GrpcOptions, grpcTransport } from "./grpc-transport.ts";
export { type HttpGetOptions, httpGet } from "./http-get.ts";
export { keepAliveOnce, leaseKeepAlives, leaseRenewals } from "./lease-keep-alive.ts";
export { isLeaderless, WANTS_LEADER } from "./monitored-link.ts";
export type {
  AttemptFailure,
  CallOptions,
  ClientLogin,
  ClientOptions,
} from "./options.ts";
export { rangePieces, rangeStream } from "./range-stream.ts";
export { requestSecurity } from "./request-security.ts";
export { type SnapshotTaker, snapshotStream } from "./snapshot-stream.ts";
export { type SrvEndpoint, srvEndpoints } from "./srv-endpoints.ts";
export { WatchSession } from "./watch-session.ts";
export {
  isHalting,
  nextRevision,
  WATCH_REOPEN_PAUSE_MS,
  WatchStream,
} from "./watch-stream.ts";
