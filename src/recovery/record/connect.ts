// SPDX-License-Identifier: Apache-2.0
//
// Chooses the member that is watched, and checks that it may be recorded.

import { ClusterService, KVService, MaintenanceService } from "../../api/gen/etcdserverpb.ts";
import { rpcErrors } from "../../api/rpc-errors.ts";
import { withoutCredentials } from "../../base/bucket-url.ts";
import { settlesWithin } from "../../base/contracts/timers.ts";
import { failureAdvice, failureText } from "../../client/failure-text.ts";
import {
  type CallOptions,
  Client,
  type ClientOptions,
  isRpcError,
  RpcError,
} from "../../client/index.ts";
import { systemTimers } from "../../platform/system-timers.ts";
import { CALL_MS, FOLLOWER_MS, RESPONSE_BYTES_MAX } from "./limits.ts";

/** As a key it is the first one, and as the end of a range the end of all keys. */
export const ZERO = Uint8Array.of(0);

/** The maintenance service of etcd 3.5 has the prefix `auth`. */
const DENIAL =
  /^(?:etcdserver|auth): (?:permission denied|user name is empty|user (?:name )?not found|authentication failed)/;

/** The cluster rejects the credentials. Waiting does not help, so the command exits. */
export class AccessError extends Error {
  override readonly name = "AccessError";
}

/** The cluster's history does not continue the log. */
export class OtherHistory extends Error {
  override readonly name = "OtherHistory";
}

/** A connection to one member, so that a read says something about the watch beside it. */
export interface Source {
  readonly client: Client;
  readonly options: ClientOptions;
  /** For messages. */
  readonly endpoint: string;
  readonly clusterId: bigint;
  readonly revision: number;
  readonly version: string;
  readonly dbSize: number;
  readonly isLeader: boolean;
}

export function soon(): CallOptions {
  return { deadlineMs: Date.now() + CALL_MS, failsFast: true };
}

export function isDenial(error: unknown): boolean {
  return error instanceof RpcError && DENIAL.test(error.details);
}

/** A linearizable read. */
export async function headOf(client: Client) {
  const { header } = await client.call(KVService.range, { key: ZERO, countOnly: true }, soon());
  return { clusterId: header?.clusterId ?? 0n, revision: header?.revision ?? 0 };
}

/**
 * A member that serves linearizable reads: of the cluster `ownId` if there is one, and a follower if
 * there is one. The caller closes its client.
 */
export async function connect(options: ClientOptions, ownId?: bigint): Promise<Source> {
  const receiveBytesMax = options.receiveBytesMax || RESPONSE_BYTES_MAX;
  const single = options.endpoints.map((url) => ({
    ...options,
    receiveBytesMax,
    endpoints: [url],
  }));
  const clients = single.map((each) => new Client(each));
  const [found, failures] = [[] as Source[], new Map<string, unknown>()];
  const isUsable = Promise.withResolvers<void>();
  const all = Promise.all(
    clients.map(async (client, at) => {
      const endpoint = withoutCredentials(options.endpoints[at] ?? "");
      try {
        found.push({ client, endpoint, options: single[at] ?? options, ...(await survey(client)) });
        if (found.at(-1)?.clusterId === ownId) isUsable.resolve();
      } catch (error) {
        failures.set(endpoint, error);
      }
    }),
  );
  await Promise.race([all, isUsable.promise]);
  await settlesWithin(systemTimers, all, FOLLOWER_MS);
  const own = found.filter(({ clusterId }) => clusterId === ownId);
  const usable = own.length > 0 ? own : found;
  const isMixed = new Set(usable.map(({ clusterId }) => clusterId)).size > 1;
  // One member that was reset, or a reused address, must not take over while the others are down.
  const isStray = ownId !== undefined && own.length === 0 && found.length <= failures.size;
  const chosen =
    isMixed || isStray ? undefined : (usable.find(({ isLeader }) => !isLeader) ?? usable[0]);
  for (const client of clients) if (client !== chosen?.client) client.close();
  if (chosen !== undefined) return chosen;
  const failure = unusable(failures);
  if (found.length === 0 || (!isMixed && failure instanceof AccessError)) throw failure;
  const ids = found.map(({ endpoint, clusterId }) => `${endpoint} is of ${clusterId.toString(16)}`);
  if (!isMixed)
    throw new Error(
      `${ids.join(", ")}, which is another cluster, and ${failure.message}. Only if you have replaced the cluster: start its other members, or remove them from --endpoints`,
    );
  throw new Error(`the endpoints are of several clusters (${ids.join(", ")}): correct --endpoints`);
}

async function survey(client: Client) {
  const head = await headOf(client);
  // Hashes need the root role, as snapshots do, and a future revision costs the member nothing.
  await client
    .call(MaintenanceService.hashKV, { revision: Number.MAX_SAFE_INTEGER }, soon())
    .catch((error: unknown) => isRpcError(error, rpcErrors.futureRev) || Promise.reject(error));
  const members = await client.call(ClusterService.memberList, {}, soon());
  if (!members.header?.clusterId)
    throw new Error("it is a gRPC proxy, which hides the members' deadlines: use a member's URL");
  const { header, leader, version, dbSize } = await client.call(
    MaintenanceService.status,
    {},
    soon(),
  );
  if (/^3\.[0-4]\./.test(version))
    throw new Error(`it runs etcd ${version}: upgrade it to 3.5 or later`);
  return { ...head, version, dbSize, isLeader: leader === header?.memberId };
}

function unusable(failures: ReadonlyMap<string, unknown>): Error {
  for (const [endpoint, cause] of failures) {
    if (isRpcError(cause, rpcErrors.invalidAuthToken))
      return new AccessError(`${endpoint} rejects the token: renew it, or log in with --user`);
    if (!isDenial(cause)) continue;
    return new AccessError(
      `${endpoint} denies access: ${failureText(cause)}. Snapshots and a watch of all keys need the role ` +
        "root: set ETCDCTL_USER=NAME:PASSWORD, or --cert and --key, to a user that has it",
    );
  }
  const lines = [...failures].map(([endpoint, cause]) => `${endpoint}: ${failureAdvice(cause)}`);
  return new Error(`no member can be recorded: ${lines.sort().join("; ")}`);
}
