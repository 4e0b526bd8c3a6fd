// SPDX-License-Identifier: Apache-2.0

import type { Permission } from "../../../src/api/gen/authpb.ts";
import {
  AuthRoleGetResponse,
  AuthRoleListResponse,
  AuthService,
  AuthStatusResponse,
  AuthUserGetResponse,
  AuthUserListResponse,
  KVService,
  LeaseLeasesResponse,
  LeaseService,
  LeaseTimeToLiveRequest,
  LeaseTimeToLiveResponse,
  MaintenanceService,
  RangeRequest,
  RangeResponse,
  ResponseHeader,
  WatchResponse,
} from "../../../src/api/gen/etcdserverpb.ts";
import { ActivityService } from "../../../src/api/gen/etcdx.ts";
import { KeyValue } from "../../../src/api/gen/mvccpb.ts";
import { GrpcCode, rpcErrors } from "../../../src/api/rpc-errors.ts";
import { compareBytes } from "../../../src/base/bytes.ts";
import { type Client, RpcError } from "../../../src/client/index.ts";
import type { Access } from "../../../src/top/access.ts";
import type { HistorySettings } from "../../../src/top/changes/history-access.ts";
import { sampleLoad } from "./sample-load.ts";

const UNKNOWN_SERVICE = new RpcError(GrpcCode.unimplemented, "unknown service etcdx.Activity");

/** Times in seconds. */
export type Lifetime = Pick<LeaseTimeToLiveResponse, "TTL" | "grantedTTL">;

/** What a cluster holds besides its keys. */
export interface Belongings {
  readonly leases?: ReadonlyMap<bigint, Lifetime>;
  /** The user who asks, and may not read all keys at once. */
  readonly username?: string;
  /** The roles of each user. */
  readonly users?: Readonly<Record<string, readonly string[]>>;
  readonly roles?: Readonly<Record<string, readonly Permission[]>>;
  /** What a watch brings. */
  readonly watched?: () => AsyncIterable<WatchResponse>;
}

/** Answers the screens' calls from memory, and records reads and changes. */
export class FakeCluster {
  readonly ranges: RangeRequest[] = [];
  /** The requests that changed the cluster. */
  readonly changes: object[] = [];
  readonly #kvs: readonly KeyValue[];
  readonly #belongings: Belongings;
  /** What each read of several values waits for. */
  beforeValues: () => Promise<void> = () => Promise.resolve();

  constructor(
    values: Readonly<Record<string, string>> | readonly KeyValue[],
    belongings: Belongings = {},
  ) {
    const kvs = Array.isArray(values)
      ? values
      : Object.entries(values).map(([key, value], at) => keyValue(key, value, at + 2));
    this.#kvs = [...kvs].sort((one, other) => compareBytes(one.key, other.key));
    this.#belongings = belongings;
  }

  access(changed: () => void): Access {
    const { username, watched } = this.#belongings;
    const connect = (): Client => streamingClient(this.call, watched?.());
    const members = () => [
      { name: "n1", call: this.call },
      { name: "n2", call: (() => Promise.reject(UNKNOWN_SERVICE)) as Client["call"] },
    ];
    return { call: this.call, members, connect, username, changed };
  }

  readonly call = (async (method: { readonly path: string }, request: object) => {
    switch (method.path) {
      case KVService.range.path:
        return await this.#range(RangeRequest.create(request));
      case LeaseService.leaseLeases.path:
        return LeaseLeasesResponse.create({ leases: this.#leases });
      case LeaseService.leaseTimeToLive.path:
        return this.#lifetimeOf(LeaseTimeToLiveRequest.create(request));
      case ActivityService.load.path:
        return sampleLoad;
      case KVService.txn.path:
        this.changes.push(request);
        return { succeeded: true };
      case KVService.put.path:
      case KVService.deleteRange.path:
      case MaintenanceService.moveLeader.path:
        this.changes.push(request);
        return { deleted: 1 };
      default:
        return this.#answerAboutUsers(method.path, request);
    }
  }) as Client["call"];

  /** The next to expire first, like etcd. */
  get #leases(): { ID: bigint }[] {
    const leases = [...(this.#belongings.leases ?? [])];
    return leases.sort(([, one], [, other]) => one.TTL - other.TTL).map(([ID]) => ({ ID }));
  }

  #lifetimeOf({ ID }: LeaseTimeToLiveRequest): LeaseTimeToLiveResponse {
    const keys = this.#kvs.filter(({ lease }) => lease === ID).map(({ key }) => key);
    return LeaseTimeToLiveResponse.create({ ID, keys, ...this.#belongings.leases?.get(ID) });
  }

  #answerAboutUsers(path: string, request: { readonly name?: string; readonly role?: string }) {
    const { users = {}, roles = {} } = this.#belongings;
    switch (path) {
      case AuthService.authStatus.path:
        return AuthStatusResponse.create({ enabled: true });
      case AuthService.userList.path:
        return AuthUserListResponse.create({ users: Object.keys(users) });
      case AuthService.roleList.path:
        return AuthRoleListResponse.create({ roles: Object.keys(roles) });
      case AuthService.userGet.path:
        return AuthUserGetResponse.create({ roles: [...(users[request.name ?? ""] ?? [])] });
      case AuthService.roleGet.path:
        return AuthRoleGetResponse.create({ perm: [...(roles[request.role ?? ""] ?? [])] });
      default:
        throw new Error(`no answer to ${path}`);
    }
  }

  async #range(request: RangeRequest): Promise<RangeResponse> {
    this.ranges.push(request);
    const { key, rangeEnd, limit, keysOnly, countOnly } = request;
    if (rangeEnd.length > 0 && !keysOnly && !countOnly) await this.beforeValues();
    const isOpen = rangeEnd.length === 1 && rangeEnd[0] === 0;
    if (isOpen && this.#belongings.username !== undefined) {
      const { code, message } = rpcErrors.permissionDenied;
      throw new RpcError(code, message);
    }
    const end = rangeEnd.length === 0 ? Buffer.concat([key, Uint8Array.of(0)]) : rangeEnd;
    const found = this.#kvs.filter(
      (kv) => compareBytes(kv.key, key) >= 0 && (isOpen || compareBytes(kv.key, end) < 0),
    );
    const kvs = limit === 0 ? found : found.slice(0, limit);
    return RangeResponse.create({
      kvs,
      count: found.length,
      more: kvs.length < found.length,
      header: ResponseHeader.create({ revision: 9 }),
    });
  }
}

export function keyValue(key: string | Uint8Array, value: string, revision: number): KeyValue {
  return KeyValue.create({
    key: Buffer.from(key),
    value: Buffer.from(value, "latin1"),
    version: 1,
    createRevision: revision,
    modRevision: revision,
  });
}

/**
 * A client whose watch brings these answers, and then stays open. Like members before 3.7, it has
 * no streams of ranges.
 */
function streamingClient(
  call: Client["call"],
  answers: AsyncIterable<WatchResponse> | undefined,
): Client {
  async function* messages(): AsyncGenerator<Uint8Array> {
    for await (const answer of answers ?? []) yield WatchResponse.encode(answer);
    await new Promise(() => undefined);
  }
  const stream = Object.assign(messages(), { write: () => true, cancel: () => undefined });
  const serverStream = (): never => {
    throw new RpcError(GrpcCode.unimplemented, "unknown method RangeStream");
  };
  const connection = { serverStream };
  // The screens use only these parts.
  const client = {
    call,
    connected: async () => connection,
    resumableStream: async () => stream,
    mayReopen: () => false,
    close: () => undefined,
  };
  return client as unknown as Client;
}

export const HISTORY: HistorySettings = {
  since: { kind: "revision", revision: 1 },
  command: (words) => `etcdx ${words}`,
};
