// SPDX-License-Identifier: Apache-2.0

import { AuthService } from "../../api/gen/etcdserverpb.ts";
import type { Client } from "../../client/index.ts";
import type { AuthFacts } from "../diagnosis/index.ts";

/** `call` sets the deadline. It never rejects: without an answer, root may exist. */
export async function readAuthFacts(call: Client["call"]): Promise<AuthFacts> {
  // The entry of `AuthStatus` would crash a member of etcd 3.4.
  const listed = await call(AuthService.userList, {}).catch(() => undefined);
  return { hasRoot: listed?.users.includes("root") ?? true };
}

/**
 * Without an answer, it may be. The request adds an entry to the Raft log, which would crash a member of
 * etcd 3.4, so it is sent only where it matters.
 */
export function readIsAuthEnabled(call: Client["call"]): Promise<boolean> {
  return call(AuthService.authStatus, {}).then(
    ({ enabled }) => enabled,
    () => true,
  );
}
