// SPDX-License-Identifier: Apache-2.0

import { Applier, decodeRequest } from "../../core/apply/index.ts";
import { AuthStore } from "../../core/auth/index.ts";
import type { Backend } from "../../core/backend/index.ts";
import { ClusterMembership } from "../../core/membership/index.ts";
import { MvccStore, type StoredEvent } from "../../core/mvcc/index.ts";
import { decodeConfChange, type Entry, EntryType } from "../../core/raft/index.ts";
import { memberChangeOf } from "../../core/replica/index.ts";
import { hashPassword } from "../../platform/bcrypt.ts";

/** The default of `--bcrypt-cost`. */
const BCRYPT_COST = 10;

/** Applies Raft entries to a store that no member is serving, without committing it. */
export class EntryReplayer {
  readonly store: MvccStore;
  readonly #backend: Backend;
  readonly #applier: Applier;

  constructor(backend: Backend) {
    // Only entries of etcd 3.4 carry passwords.
    const auth = new AuthStore(backend, {
      hashPassword: (password) => hashPassword(password, BCRYPT_COST),
    });
    this.store = new MvccStore(backend, { compactionHashes: false });
    this.#backend = backend;
    this.#applier = new Applier(this.store, backend, new ClusterMembership(backend), { auth });
  }

  apply({ type, term, index, data }: Entry): readonly StoredEvent[] {
    const applier = this.#applier;
    if (type !== EntryType.normal) applier.changeMembers(memberChangeOf(decodeConfChange(data)));
    else if (data.length > 0) {
      const { request, caller } = decodeRequest(data);
      applier.apply(request, 0, { caller, index }, 0);
    }
    this.#backend.setConsistentIndex(index, term);
    return applier.takeEvents();
  }
}

export function replayEntries(backend: Backend, entries: readonly Entry[]): MvccStore {
  const replayer = new EntryReplayer(backend);
  for (const entry of entries) replayer.apply(entry);
  return replayer.store;
}
