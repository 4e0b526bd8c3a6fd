// SPDX-License-Identifier: Apache-2.0

import { AuthService, MaintenanceService } from "../../api/gen/etcdserverpb.ts";
import { ElectionService } from "../../api/gen/v3electionpb.ts";
import { LockService } from "../../api/gen/v3lockpb.ts";

const PASSWORD =
  "hashing a password takes CPU time, and passwords are hashed one after another: log in once and " +
  "reuse the token, or lower --bcrypt-cost";
const WHOLE_STORE = "it reads the whole store: the larger the store, the longer it takes";

const causes: ReadonlyMap<string, string> = new Map([
  ...[AuthService.authenticate, AuthService.userAdd, AuthService.userChangePassword].map(
    ({ path }) => [path, PASSWORD] as const,
  ),
  ...[MaintenanceService.defragment, MaintenanceService.hash, MaintenanceService.hashKV].map(
    ({ path }) => [path, WHOLE_STORE] as const,
  ),
  [LockService.lock.path, "another client held the lock"],
  [ElectionService.campaign.path, "another client was the leader of the election"],
]);

/** Why a call that neither reads nor writes keys was slow. */
export function causeOfWork(path: string): string {
  return (
    causes.get(path) ??
    "a member was slow to respond: check the members' CPU, and the network between them"
  );
}
