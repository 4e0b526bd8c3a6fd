// SPDX-License-Identifier: Apache-2.0

import {
  AlarmRequest_AlarmAction as AlarmAction,
  AlarmRequest,
  AuthService,
  ClusterService,
  KVService,
  LeaseService,
  MaintenanceService,
  WatchService,
} from "../../../api/gen/etcdserverpb.ts";
import { ActivityService } from "../../../api/gen/etcdx.ts";
import { ElectionService } from "../../../api/gen/v3electionpb.ts";
import { LockService } from "../../../api/gen/v3lockpb.ts";
import type { Need } from "./access.ts";

/** The authentication that a call needs, which may depend on its request. */
export type AuthRequirement = Need | ((message: Uint8Array) => Need);

/** Reading alarms needs less than disarming them. */
const alarm = (message: Uint8Array): Need =>
  AlarmRequest.decode(message).action === AlarmAction.GET ? "user" : "root";

type Rows<T> = Readonly<Record<keyof T, AuthRequirement>>;

const kv: Rows<typeof KVService> = {
  range: "keys",
  rangeStream: "keys",
  put: "keys",
  deleteRange: "keys",
  txn: "keys",
  compact: "root",
};

const watch: Rows<typeof WatchService> = { watch: "messages" };

const lease: Rows<typeof LeaseService> = {
  leaseGrant: "user",
  leaseRevoke: "user",
  leaseKeepAlive: "messages",
  leaseTimeToLive: "user",
  leaseLeases: "user",
};

const cluster: Rows<typeof ClusterService> = {
  memberAdd: "root",
  memberRemove: "root",
  memberUpdate: "root",
  memberList: "user",
  memberPromote: "root",
};

const maintenance: Rows<typeof MaintenanceService> = {
  alarm,
  status: "user",
  defragment: "root",
  hash: "root",
  hashKV: "root",
  snapshot: "root",
  moveLeader: "root",
  downgrade: "root",
};

/**
 * Their permissions are checked when their entries are applied; this check prevents expensive work
 * before that.
 */
const auth: Rows<typeof AuthService> = {
  authEnable: "keys",
  authDisable: "keys",
  authStatus: "keys",
  authenticate: "nothing",
  userAdd: "root",
  userGet: "keys",
  userList: "keys",
  userDelete: "keys",
  userChangePassword: "root",
  userGrantRole: "keys",
  userRevokeRole: "keys",
  roleAdd: "keys",
  roleGet: "keys",
  roleList: "keys",
  roleDelete: "keys",
  roleGrantPermission: "keys",
  roleRevokePermission: "keys",
};

/** The load names keys and users. */
const activity: Rows<typeof ActivityService> = { load: "root", times: "user" };

/** These two make calls for keys, each of which is checked. */
const election: Rows<typeof ElectionService> = {
  campaign: "nothing",
  proclaim: "nothing",
  leader: "nothing",
  observe: "nothing",
  resign: "nothing",
};

const lock: Rows<typeof LockService> = { lock: "nothing", unlock: "nothing" };

function rowsOf<T extends Readonly<Record<string, { readonly path: string }>>>(
  service: T,
  needs: Rows<T>,
): [string, AuthRequirement][] {
  return Object.entries(service).map(([name, { path }]) => [path, needs[name as keyof T]]);
}

const HEALTH_PREFIX = "/grpc.health.v1.Health/";

const byPath: ReadonlyMap<string, AuthRequirement> = new Map([
  ...rowsOf(KVService, kv),
  ...rowsOf(WatchService, watch),
  ...rowsOf(LeaseService, lease),
  ...rowsOf(ClusterService, cluster),
  ...rowsOf(MaintenanceService, maintenance),
  ...rowsOf(AuthService, auth),
  ...rowsOf(ActivityService, activity),
  ...rowsOf(ElectionService, election),
  ...rowsOf(LockService, lock),
]);

/** The authentication that a method needs; root for unlisted ones. */
export function needOf(path: string): AuthRequirement {
  return path.startsWith(HEALTH_PREFIX) ? "nothing" : (byPath.get(path) ?? "root");
}
