// SPDX-License-Identifier: Apache-2.0

/**
 * gRPC over HTTP/2, server side, on accepted sockets. It implements RFC 9113, RFC 7541 and gRPC's
 * framing, independent of the methods.
 *
 * How a call is handled: `FrameSplitter` splits the socket's chunks into frames in place,
 * `FrameHandler` checks them, `HeaderBlocks` decodes a header block into a `RequestHead` (cached by
 * its bytes), `StreamTable` opens a `UnaryStream` or a `MessageStream`, whose `MessageAssembly`
 * splits data into messages and calls the handler. The `Sender` writes the response into the
 * connection's `Output` as far as the client's windows allow and keeps the rest. Everything written
 * in one iteration leaves in one socket write.
 *
 * Guarantees:
 * - Handlers run in the iteration in which the request's last byte arrived, synchronously, unless it
 *   has to wait in its connection's `RequestQueue` because the server is busy. A message is
 *   valid only during the call: it may be in the socket's buffer. `respond` and `write` copy their
 *   arguments before they return. Exceptions of handlers are not caught.
 * - A unary handler is called once, when END_STREAM shows that there is exactly one complete
 *   request. grpc-go responds without waiting for that; clients always send it.
 * - After `respond`, `end`, `fail` or a cancellation a call is `ended`; further actions of its
 *   handler are ignored, and it gets no more events.
 * - Stream windows are refilled as messages are consumed, so a paused stream stops its client; the
 *   connection's window is refilled immediately, so other streams continue.
 * - Plain HTTP goes to `http` on connections that may use it: a request and a response as in Node,
 *   within the same windows and limits (`HttpStream`).
 * - Every limit has a name in `H2Limits`, with what happens when it is reached. Status texts, HTTP
 *   codes, the rules for pings and the two-step GOAWAY of a drain are those of grpc-go, which etcd
 *   serves with.
 *
 * Not here: listening, detecting HTTP/1.1 and TLS (`server/net`: any socket will do, once ALPN or
 * the preface has selected HTTP/2), protobuf, interceptors and metrics (which read `counters` and
 * the endpoint's fields). Responses are not compressed.
 */
export type {
  CallInfo,
  CallObserver,
  CancelReason,
  Observe,
  StreamCall,
  StreamHandler,
  StreamListener,
  Trailers,
  UnaryCall,
  UnaryHandler,
} from "./call.ts";
export { GrpcEndpoint, type GrpcEndpointOptions } from "./endpoint.ts";
export { HeldBytes } from "./held-bytes.ts";
export { HeldStream } from "./held-stream.ts";
export { heldTooMuch, type KeepaliveOptions, REQUEST_RESERVE_SHARE } from "./limits.ts";
export { type AnswerListener, type CallerInfo, type LocalCall, LocalCalls } from "./local-call.ts";
export { Metadata } from "./metadata.ts";
export type { Method } from "./method-table.ts";
export type { IsExempt } from "./request-queue.ts";
export { SMALL_RESPONSE_BYTES } from "./server-call.ts";
