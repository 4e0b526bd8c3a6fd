// SPDX-License-Identifier: Apache-2.0
/** The exports of `etcdx/client`: the client, and the methods and messages for its calls. */

import type { ClientOptions } from "../client/index.ts";
import { Client as ClusterClient } from "../client/index.ts";
import {
  aBoolean,
  aCount,
  aDuration,
  aFunction,
  anArray,
  anything,
  checkOptions,
  type Rule,
} from "./client/arguments.ts";
import { TRANSPORT, type TransportOptions, transportOptions } from "./client/transport.ts";

export * from "../api/gen/etcdserverpb.ts";
export { Event, Event_EventType, KeyValue } from "../api/gen/mvccpb.ts";
export { ElectionService } from "../api/gen/v3electionpb.ts";
export { LockService } from "../api/gen/v3lockpb.ts";
export { GrpcCode } from "../api/rpc-errors.ts";
export {
  type AttemptFailure,
  type CallOptions,
  CLOSED,
  type ClientLogin,
  type ClientOptions,
  ClientOptionsError,
  type Connection,
  type DuplexStream,
  type GrpcOptions,
  isHalting,
  keepAliveOnce,
  leaseKeepAlives,
  type MessageStream,
  nextRevision,
  pagesOf,
  parseEndpoint,
  type Repeatable,
  RpcError,
  rangePieces,
  rangeStream,
  requestSecurity,
  type SnapshotTaker,
  type SrvEndpoint,
  snapshotStream,
  srvEndpoints,
  statusDetails,
  statusText,
  type TlsOptions,
  WATCH_REOPEN_PAUSE_MS,
  WatchRefusedError,
  WatchSession,
  WatchStream,
} from "../client/index.ts";

export { type Access, Auth } from "./client/auth.ts";
export type { Limits } from "./client/calls.ts";
export { Election, Leadership } from "./client/elections.ts";
export {
  ClosedError,
  CompactedError,
  ConflictError,
  EtcdError,
  ExistsError,
  LeaseLostError,
  LoginError,
  NotFoundError,
  PermissionError,
  QuotaExceededError,
  TimeoutError,
  UnavailableError,
} from "./client/errors.ts";
export { Etcd, type EtcdOptions, type EtcdServer, type EtcdTls } from "./client/etcd.ts";
export type { Hold, HoldOptions } from "./client/holds.ts";
export type { Keys, PutOptions, ReadOptions, WatchOptions } from "./client/keys.ts";
export type { Lease } from "./client/leases.ts";
export type { Maintenance, MemberEntry, MemberStatus } from "./client/maintenance.ts";
export type { Range } from "./client/ranges.ts";
export type { Attempt } from "./client/transact.ts";
export type { Condition, Outcome, Step, Transaction } from "./client/transactions.ts";
export type { TransportOptions } from "./client/transport.ts";
export type { Entry, Key, Value } from "./client/values.ts";
export type { Change, Watch } from "./client/watches.ts";

const CONNECT_TIMEOUT_MS = 10_000;

const OPTIONS: Record<keyof ClientOptions | keyof TransportOptions, Rule> = {
  endpoints: anArray,
  dialTimeoutMs: aDuration,
  silenceTimeoutMs: aDuration,
  connectTimeoutMs: aDuration,
  keepaliveTimeMs: aDuration,
  keepaliveTimeoutMs: aDuration,
  keepaliveWithoutCalls: aBoolean,
  sendBytesMax: aCount,
  receiveBytesMax: aCount,
  tls: anything,
  login: anything,
  seeksLeader: aBoolean,
  ignoresProxy: aBoolean,
  dialer: anything,
  onWait: aFunction,
  waitsForRateLimits: aBoolean,
  onAttemptFailure: aFunction,
  ...TRANSPORT,
};

/**
 * The low-level client: `call(method, request, options)` calls any unary method of etcd's gRPC API,
 * and `connected()` gives a connection for streams. Default endpoint: `localhost:2379`.
 */
export class Client extends ClusterClient {
  /** Connects with the first call. */
  constructor(options: Partial<ClientOptions> & TransportOptions = {}) {
    const { transport, grpc, ...others } = checkOptions(options, OPTIONS);
    const defaults = { endpoints: ["localhost:2379"], connectTimeoutMs: CONNECT_TIMEOUT_MS };
    const all = { ...defaults, ...others };
    super({ ...transportOptions({ transport, grpc }, all), ...all });
  }

  /** Calls `close`. */
  [Symbol.dispose](): void {
    this.close();
  }
}
