// SPDX-License-Identifier: Apache-2.0

/**
 * A client of an etcd cluster over gRPC.
 *
 * `Client` keeps one `Connection` per endpoint. A call goes to the next healthy one; if none is
 * ready, it waits, within its deadline, instead of failing immediately. After an unavailable server,
 * a read is retried up to 100 times; a write only if it had no effect (`error-policy.ts`).
 * After each round of a quorum of endpoints there is a pause of about 25 ms.
 *
 * A `Transport` opens single HTTP/2 connections: the built-in one, or grpc-js. Everything else
 * exists once, above it. A member that is silent or cannot serve is taken out of rotation, and
 * repeatable calls and streams leave it; if no other endpoint is healthy, the client looks for
 * another member behind the same one. A write is never withdrawn or sent twice.
 *
 * Requests and responses are the generated messages of `api/gen`; a method descriptor such as
 * `KVService.put` has their codecs. Failures are `RpcError`s with the gRPC code.
 *
 * A watch survives its connection: `ResumingWatchCall` opens a new stream, on which the watch is created
 * at the revision after the last delivered event. `WatchStream` has one watch on such a call, and
 * `WatchSession` has several. Leases are renewed on a `KeepAliveStream`.
 */
export { CLOSED, Client, type Repeatable } from "./client.ts";
export type { Connection, DuplexStream, MessageStream } from "./connection.ts";
export { within } from "./deadline.ts";
export { pagesOf, parseEndpoint, type TlsOptions } from "./endpoint.ts";
export { isHalting, isLeaderless, MEMBER_SEARCH_MS, memberProblemOf } from "./error-policy.ts";
export {
  ClientOptionsError,
  HopelessError,
  isRpcError,
  RpcError,
  statusDetails,
  statusText,
  WatchRefusedError,
} from "./errors.ts";
export { type GrpcOptions, grpcTransport } from "./grpc-transport.ts";
export { snapshotTimeoutMs, WATCH_BACKLOG_MAX, WATCH_DEADLINE_MS } from "./history-limits.ts";
export { type HttpGetOptions, httpGet } from "./http-get.ts";
export { keepAliveOnce, leaseKeepAlives, leaseRenewals } from "./lease-keep-alive.ts";
export { STALL_CHECK, WANTS_LEADER } from "./monitored-link.ts";
export type {
  AttemptFailure,
  CallOptions,
  ClientLogin,
  ClientOptions,
} from "./options.ts";
export { SEND_BYTES_MAX_DEFAULT } from "./options.ts";
export { rangePieces, rangeStream } from "./range-stream.ts";
export { withinRateLimits } from "./rate-limit-wait.ts";
export { requestSecurity } from "./request-security.ts";
export {
  type ClientUse,
  nextRevision,
  ResumingWatchCall,
  WATCH_REOPEN_PAUSE_MS,
} from "./resuming-watch-call.ts";
export { type SnapshotTaker, snapshotStream } from "./snapshot-stream.ts";
export { type SrvEndpoint, srvEndpoints } from "./srv-endpoints.ts";
export { WatchSession } from "./watch-session.ts";
export { WatchStream } from "./watch-stream.ts";
