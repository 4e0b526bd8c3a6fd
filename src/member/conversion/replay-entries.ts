// SPDX-License-Identifier: Apache-2.0

import type { Disk } from "../../base/contracts/disk.ts";
import { Applier, decodeRequest } from "../../core/apply/index.ts";
import { AuthStore } from "../../core/auth/index.ts";
import { type Backend, openLmdbBackend } from "../../core/backend/index.ts";
import { ClusterMembership } from "../../core/membership/index.ts";
import { MvccStore, type StoredEvent } from "../../core/mvcc/index.ts";
import { decodeConfChange, type Entry, EntryType } from "../../core/raft/index.ts";
import { memberChangeOf } from "../../core/replica/index.ts";
import { type LogRun, runEntries } from "../../core/wal/index.ts";
import { hashPassword } from "../../platform/bcrypt.ts";

/** The default of `--bcrypt-cost`. */
const BCRYPT_COST = 10;
const COMPACTION_STEP = { maxOperations: 10_000 };
const REPLAY_BUFFER_BYTES = 32 * 1024 * 1024;

/** Applies Raft entries to a store that no member is serving, without committing it. */
export class EntryReplayer {
  readonly store: MvccStore;
  readonly #backend: Backend;
  readonly #applier: Applier;

  constructor(backend: Backend, keepsHistory = true) {
    // Only entries of etcd 3.4 carry passwords.
    const auth = new AuthStore(backend, {
      hashPassword: (password) => hashPassword(password, BCRYPT_COST),
    });
    this.store = new MvccStore(backend, { compactionHashes: false, keepsHistory });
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

/** Applies the entries after `from`, up to `to`, of each run to the store in a directory, durably. */
export async function replayRuns(
  disk: Disk,
  directory: string,
  steps: readonly { readonly run: LogRun; readonly from: number; readonly to: number }[],
  observer?: { before(entry: Entry): void; finish(store: MvccStore): void },
): Promise<void> {
  const backend = await openLmdbBackend(directory, { directoryOps: disk });
  try {
    backend.limitBuffer(REPLAY_BUFFER_BYTES);
    const replayer = new EntryReplayer(backend);
    for (const { run, from, to } of steps) {
      for (const entry of runEntries(disk, run, from, to)) {
        observer?.before(entry);
        replayer.apply(entry);
        // Compactions are finished immediately: the history in a WAL may exceed the quota.
        while (replayer.store.isCompacting) {
          const { waits } = replayer.store.compactStep(COMPACTION_STEP);
          if (waits) backend.wantIndex();
          if (waits || backend.wantsCommit) await backend.commit();
        }
        if (backend.wantsCommit) await backend.commit();
      }
    }
    observer?.finish(replayer.store);
    await backend.commit();
  } finally {
    await backend.close();
  }
}
