// SPDX-License-Identifier: Apache-2.0

import type {
  AlarmResponse,
  AuthRoleGetResponse,
  AuthRoleListResponse,
  AuthStatusResponse,
  AuthUserGetResponse,
  AuthUserListResponse,
  DeleteRangeResponse,
  DowngradeResponse,
  HashKVResponse,
  LeaseGrantResponse,
  LeaseKeepAliveResponse,
  LeaseLeasesResponse,
  LeaseTimeToLiveResponse,
  MemberAddResponse,
  MemberListResponse,
  MemberPromoteResponse,
  MemberRemoveResponse,
  MemberUpdateResponse,
  MoveLeaderResponse,
  PutResponse,
  ResponseHeader,
  StatusResponse,
  TxnResponse,
  WatchResponse,
} from "../../api/gen/etcdserverpb.ts";
import type { RangePart } from "./range-parts.ts";

/** The health of one endpoint; `took` is a Go duration, `error` is empty if it is healthy. */
export interface EndpointHealth {
  readonly endpoint: string;
  readonly health: boolean;
  readonly took: string;
  readonly error: string;
}

export interface EndpointStatus {
  readonly endpoint: string;
  readonly status: StatusResponse;
}

export interface EndpointHashKv {
  readonly endpoint: string;
  readonly hashKv: HashKVResponse;
}

export interface LeaseRevoked {
  readonly id: bigint;
  readonly header: ResponseHeader | undefined;
}

export interface LeaseTimeToLive {
  readonly response: LeaseTimeToLiveResponse;
  /** Whether the keys were requested. */
  readonly keys: boolean;
}

export interface LeaderMoved {
  readonly from: bigint;
  readonly to: bigint;
  readonly response: MoveLeaderResponse;
}

/** The action on a downgrade: `validate`, `enable` or `cancel`. */
export interface DowngradeDone {
  readonly done: string;
  readonly response: DowngradeResponse;
}

/** A change or the removal of an existing member. */
export interface MemberChanged<Response> {
  readonly id: bigint;
  readonly response: Response;
}

/** A change of users or roles, and the text for it. */
export interface AuthChanged {
  readonly done: string;
  readonly header: ResponseHeader | undefined;
}

/** Information about one user or role. */
export interface Named<Response> {
  readonly name: string;
  readonly response: Response;
}

/** The output of one kind of answer. */
export type Print<T> = (value: T) => string | Uint8Array;

/**
 * Formats answers in one output format. A missing method means that the format does not support
 * that answer.
 */
export interface Printer {
  readonly get?: Print<RangePart>;
  readonly put?: Print<PutResponse>;
  readonly del?: Print<DeleteRangeResponse>;
  readonly txn?: Print<TxnResponse>;
  readonly watch?: Print<WatchResponse>;
  readonly leaseGrant?: Print<LeaseGrantResponse>;
  readonly leaseRevoke?: Print<LeaseRevoked>;
  readonly leaseTimeToLive?: Print<LeaseTimeToLive>;
  readonly leaseList?: Print<LeaseLeasesResponse>;
  readonly leaseKeepAlive?: Print<LeaseKeepAliveResponse>;
  readonly memberAdd?: Print<MemberAddResponse>;
  readonly memberRemove?: Print<MemberChanged<MemberRemoveResponse>>;
  readonly memberUpdate?: Print<MemberChanged<MemberUpdateResponse>>;
  readonly memberPromote?: Print<MemberChanged<MemberPromoteResponse>>;
  readonly memberList?: Print<MemberListResponse>;
  readonly alarm?: Print<AlarmResponse>;
  readonly moveLeader?: Print<LeaderMoved>;
  readonly downgrade?: Print<DowngradeDone>;
  readonly authStatus?: Print<AuthStatusResponse>;
  readonly authChange?: Print<AuthChanged>;
  readonly userGet?: Print<Named<AuthUserGetResponse>>;
  readonly userList?: Print<AuthUserListResponse>;
  readonly roleGet?: Print<Named<AuthRoleGetResponse>>;
  readonly roleList?: Print<AuthRoleListResponse>;
  readonly endpointHealth?: Print<readonly EndpointHealth[]>;
  readonly endpointStatus?: Print<readonly EndpointStatus[]>;
  readonly endpointHashKv?: Print<readonly EndpointHashKv[]>;
}

export interface PrintOptions {
  readonly hex: boolean;
  /** Only for `get` in the simple format. */
  readonly valueOnly: boolean;
  /**
   * In the simple format, whether control characters in keys and values are escaped for a terminal.
   */
  readonly isQuoted?: boolean;
  /** Maximum length of a text in one string; set by tests. */
  readonly textCharsMax?: number;
}
