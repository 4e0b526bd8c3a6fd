// SPDX-License-Identifier: Apache-2.0

import { Permissions } from "../../../core/apply/index.ts";
import { AuthStore } from "../../../core/auth/index.ts";
import { openMemoryBackend } from "../../../core/backend/index.ts";
import { SimpleTokenProvider } from "../../auth/index.ts";
import type { AppliedLog } from "../../auth/tokens.ts";
import { Access } from "../auth/access.ts";

const ALL_APPLIED: AppliedLog = {
  appliedIndex: () => Number.POSITIVE_INFINITY,
  whenCurrent: () => Promise.resolve(),
  whenApplied: () => Promise.resolve(),
};

/** Access by simple tokens, on a member without leases. */
export function accessOf(auth: AuthStore, log = ALL_APPLIED): Access {
  const clock = { monotonicMs: () => 0, unixMs: () => 0 };
  const tokens = new SimpleTokenProvider(auth, log, clock, { intBelow: () => 0 });
  const permissions = new Permissions(auth, { nextKeyOfLease: () => undefined });
  return new Access(auth, permissions, tokens, (error) => {
    throw error;
  });
}

/** Permissions while authentication is disabled: everything. */
export function openAccess(): Access {
  return accessOf(new AuthStore(openMemoryBackend()));
}
