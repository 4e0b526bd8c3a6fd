// SPDX-License-Identifier: Apache-2.0

/**
 * All limits of the endpoint, with what happens when they are reached. Sizes are bytes, times
 * milliseconds. The defaults accept all legitimate gRPC clients and keep the memory of one hostile
 * connection in the low hundreds of megabytes.
 */
export interface H2Limits {
  /** Concurrent calls per connection, 0 for no limit; a further one gets REFUSED_STREAM. */
  readonly maxConcurrentStreams: number;
  /** One request message, compressed or not; a larger one fails with RESOURCE_EXHAUSTED. */
  readonly maxReceiveBytes: number;
  /** One response message; a larger one fails with RESOURCE_EXHAUSTED. */
  readonly maxSendBytes: number;
  /** Receive window of a new stream. It is widened when the server wants the rest of the request. */
  readonly initialWindowBytes: number;
  /** Receive window of a widened stream; more unread bytes are a FLOW_CONTROL_ERROR of the stream. */
  readonly streamWindowBytes: number;
  /** Receive window of a connection, at least 65,535; refilled independently of the streams. */
  readonly connectionWindowBytes: number;
  /** Decoded header list of a request, as in etcd; a larger one gets FRAME_SIZE_ERROR. */
  readonly headerListBytesMax: number;
  /** Encoded header block with its CONTINUATIONs; more ends it with ENHANCE_YOUR_CALM. */
  readonly headerBlockBytesMax: number;
  /** Incomplete messages of a connection; the stream that exceeds it fails. */
  readonly assemblyBytesMax: number;
  /** Response bytes waiting on a stream; above it `write` returns false. */
  readonly streamQueueBytesHigh: number;
  /** A handler that keeps writing beyond this gets its stream failed with RESOURCE_EXHAUSTED. */
  readonly streamQueueBytesMax: number;
  /** Response bytes waiting on a connection; above it new streams get REFUSED_STREAM. */
  readonly connectionQueueBytesMax: number;
  /**
   * Over all connections and threads: response bytes that wait, parts of unfinished long answers, incomplete
   * messages, and long header lists. Above it, such answers and messages fail with
   * RESOURCE_EXHAUSTED, and requests are refused if they have long headers or if much waits on
   * their connection.
   */
  readonly heldBytesMax: number;
  /** Bytes the socket has not accepted; above it the connection stops reading and sending data. */
  readonly socketBacklogBytesMax: number;
  /** Open streams whose window SETTINGS change, summed per period; more get ENHANCE_YOUR_CALM. */
  readonly windowChangesPerPeriodMax: number;
  readonly windowWorkPeriodMs: number;
  /** Time from accepting a connection to its first SETTINGS; then it is closed. */
  readonly handshakeTimeoutMs: number;
  /**
   * Time from the first GOAWAY of a drain to the second, if the client does not answer the ping.
   */
  readonly drainPingTimeoutMs: number;
  /** How long a socket may take to close after the last byte was sent; then it is destroyed. */
  readonly closeTimeoutMs: number;
}

export interface KeepaliveOptions {
  /** A client that pings more often than this gets strikes. */
  readonly minTimeMs: number;
  /** Whether a client may ping while it has no stream open. */
  readonly permitWithoutStream: boolean;
  /** Silence after which the server pings. */
  readonly intervalMs: number;
  /** How long the server waits for any response after its ping. */
  readonly timeoutMs: number;
}

const MIB = 1024 * 1024;

/** Requests of connections that send little may exceed `heldBytesMax` by this share of it. */
export const REQUEST_RESERVE_SHARE: number = 1 / 8;

export const defaultLimits: H2Limits = {
  maxConcurrentStreams: 0xffff_ffff,
  maxReceiveBytes: 4 * MIB,
  maxSendBytes: 0x7fff_ffff,
  initialWindowBytes: 64 * 1024,
  streamWindowBytes: MIB,
  connectionWindowBytes: 16 * MIB,
  headerListBytesMax: 16 * MIB,
  headerBlockBytesMax: 16 * MIB,
  assemblyBytesMax: 256 * MIB,
  streamQueueBytesHigh: MIB,
  streamQueueBytesMax: 64 * MIB,
  connectionQueueBytesMax: 512 * MIB,
  heldBytesMax: 4096 * MIB,
  socketBacklogBytesMax: 256 * 1024,
  windowChangesPerPeriodMax: 5_000_000,
  windowWorkPeriodMs: 10_000,
  handshakeTimeoutMs: 120_000,
  drainPingTimeoutMs: 5000,
  closeTimeoutMs: 1000,
};

export const defaultKeepalive: KeepaliveOptions = {
  minTimeMs: 5000,
  permitWithoutStream: false,
  intervalMs: 7_200_000,
  timeoutMs: 20_000,
};

/** What a call is told that ends at a limit of memory. */
export const TOO_SLOW = "etcdx: too many response bytes are waiting for the client";

export function heldLimitText({ heldBytesMax }: H2Limits): string {
  return `the limit for all clients is ${Math.round(heldBytesMax / MIB)} MiB, see --memory-limit`;
}

export function heldTooMuch(limits: H2Limits): string {
  return (
    `etcdx: responses to slow clients use too much memory (${heldLimitText(limits)}): ` +
    "request less at once, or try again later"
  );
}
