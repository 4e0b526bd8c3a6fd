// SPDX-License-Identifier: Apache-2.0

import type { KeyValue } from "../../api/gen/mvccpb.ts";
import { compareBytes } from "../../base/bytes.ts";
import { type KeyRange, spanOf } from "../../base/key-range.ts";
import { type SnapshotKeys, withSnapshotKeys } from "../../offline/index.ts";
import { NodeDisk } from "../../platform/node-disk.ts";
import type { KeySource } from "../../recovery/history/key-source.ts";

/** Number of pairs read at once: values may have 1.5 MB, but few do. */
const PIECE = 100;
/** Time limit for the lock of a running member. */
const LOCK_WAIT_MS = 10_000;

/**
 * Runs work on the keys of a snapshot file.
 * @param revision 0 for the newest
 * @throws {CommandFailure} for a file that is unreadable, or does not have the revision
 */
export function withSnapshot<T>(
  path: string,
  identities: readonly string[],
  revision: number,
  work: (source: KeySource) => Promise<T>,
): Promise<T> {
  const options = { disk: new NodeDisk(), path, identities, lockWaitMs: LOCK_WAIT_MS };
  return withSnapshotKeys(options, revision, (keys) => work(new SnapshotSource(keys)));
}

class SnapshotSource implements KeySource {
  readonly #keys: SnapshotKeys;

  constructor(keys: SnapshotKeys) {
    this.#keys = keys;
  }

  get revision(): number {
    return this.#keys.revision;
  }

  async *superseded(range: KeyRange) {
    const { key: from, end } = spanOf(range);
    for (const { key, value } of this.#keys.superseded()) {
      const isInRange =
        compareBytes(key, from) >= 0 && (end === undefined || compareBytes(key, end) < 0);
      if (isInRange) yield { key, bytes: key.length + value.length };
    }
  }

  async *pieces(range: KeyRange, namesOnly = false): AsyncGenerator<readonly KeyValue[]> {
    const { key, end } = spanOf(range);
    for (let place = this.#keys.place(key); ; place += PIECE) {
      const kvs = this.#keys.read(place, { end, limit: PIECE, namesOnly });
      if (kvs.length > 0) yield kvs;
      if (kvs.length < PIECE) return;
    }
  }
}
