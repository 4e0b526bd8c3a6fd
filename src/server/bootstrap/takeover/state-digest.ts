// SPDX-License-Identifier: Apache-2.0

import { createHash } from "node:crypto";
import { compareBytes } from "../../../base/bytes.ts";
import type { Disk } from "../../../base/contracts/disk.ts";
import { invariant } from "../../../base/invariant.ts";
import { type Backend, etcdValue, readStore, storeKey } from "../../../core/backend/index.ts";
import { BoltReader } from "../../../core/bolt/index.ts";
import type { MvccStore } from "../../../core/mvcc/index.ts";
import type { DataPaths } from "../data-dir.ts";

/** Tables whose rows are the same whichever program applied the entries. */
const EXACT_TABLES = ["alarm", "auth", "authRoles", "authUsers"] as const;
/** Their values depend on flags and versions: lease checkpoints, the encoding of attributes. */
const ID_TABLES = ["lease", "members", "members_removed"] as const;

/** Equal for two stores that have applied the same entries, however far they have compacted. */
export function stateDigest(backend: Backend, store: MvccStore): string {
  const digest = createHash("sha256");
  const add = (bytes: Uint8Array) => digest.update(`${bytes.length}:`).update(bytes);
  for (const table of [...EXACT_TABLES, ...ID_TABLES]) {
    const hasValues = EXACT_TABLES.some((each) => each === table);
    digest.update(table);
    backend.forEach(table, (key, value) => {
      add(key);
      if (hasValues) add(value);
    });
  }
  const job = store.hashByRevision(0);
  invariant(job.kind === "job", "the current revision has a hash");
  for (;;) {
    const step = job.step(Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY);
    if (!step.done) continue;
    return digest.update(JSON.stringify(step.result)).digest("hex");
  }
}

/** Whether the store has exactly the data of the database, as it does right after an import. */
export function isCopyOf(disk: Disk, { goDatabase, storeFile }: DataPaths): boolean {
  const files = [disk.open(goDatabase, "read"), disk.open(storeFile, "read")] as const;
  try {
    const database = new BoltReader(files[0]);
    const store = readStore(files[1]);
    return (["key", "lease", ...EXACT_TABLES] as const).every((table) => {
      const cursor = database.bucket(table)?.cursor();
      let hasRow = cursor?.first() ?? false;
      let isSame = true;
      store.each(table, (key, row) => {
        isSame =
          cursor !== undefined &&
          hasRow &&
          compareBytes(storeKey(table, cursor.key), key) === 0 &&
          compareBytes(cursor.value, etcdValue(table, row)) === 0;
        if (isSame) hasRow = cursor?.next() ?? false;
        return isSame;
      });
      return isSame && !hasRow;
    });
  } finally {
    for (const file of files) file.close();
  }
}
