// SPDX-License-Identifier: Apache-2.0

import { createHash } from "node:crypto";
import type { BoltReader } from "../../core/bolt/index.ts";
import { hashKv } from "../../core/etcd-db/index.ts";

/** What entries change without a new revision, and a restore keeps. */
const BUCKETS = ["lease", "alarm", "auth", "authUsers", "authRoles"];

/**
 * Equal for databases with the same keys, history, leases and users, whatever their position in the Raft log.
 * The archives of members that were stopped one after another end at different entries, but often in one state.
 * @param flags what else must be equal
 */
export function stateDigest(reader: BoltReader, flags: string): string {
  const hash = createHash("sha256").update(`${flags} ${JSON.stringify(hashKv(reader, 0))}`);
  for (const name of BUCKETS) {
    const cursor = reader.bucket(name)?.cursor();
    for (let found = cursor?.first(); cursor !== undefined && found; found = cursor.next()) {
      const { key, value } = cursor;
      hash.update(`${name} ${key.length} ${value.length} `).update(key).update(value);
    }
  }
  return hash.digest().toString("hex", 0, 8);
}
