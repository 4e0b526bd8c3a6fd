// SPDX-License-Identifier: Apache-2.0

import { Applier, decodeRequest } from "../../core/apply/index.ts";
import { AuthStore } from "../../core/auth/index.ts";
import type { Backend } from "../../core/backend/index.ts";
import { ClusterMembership } from "../../core/membership/index.ts";
import { MvccStore } from "../../core/mvcc/index.ts";
import { decodeConfChange, type Entry, EntryType } from "../../core/raft/index.ts";
import { memberChangeOf } from "../../core/replica/index.ts";
import { hashPassword } from "../../platform/bcrypt.ts";

/** The default of `--bcrypt-cost`. */
const BCRYPT_COST = 10;

/** Applies WAL entries to a store that no member is serving, without committing it. */
export function replayEntries(backend: Backend, entries: readonly Entry[]): MvccStore {
  // Only entries of etcd 3.4 carry passwords.
  const auth = new AuthStore(backend, {
    hashPassword: (password) => hashPassword(password, BCRYPT_COST),
  });
  const membership = new ClusterMembership(backend);
  const store = new MvccStore(backend);
  const applier = new Applier(store, backend, membership, { auth });
  for (const { type, term, index, data } of entries) {
    if (type !== EntryType.normal) applier.changeMembers(memberChangeOf(decodeConfChange(data)));
    else if (data.length > 0) {
      const { request, caller } = decodeRequest(data);
      applier.apply(request, 0, { caller, index }, 0);
      applier.takeEvents();
    }
    backend.setConsistentIndex(index, term);
  }
  return store;
}
