// SPDX-License-Identifier: Apache-2.0

import { Compare_CompareTarget } from "../../api/gen/etcdserverpb.ts";
import { compareBytes, EMPTY_BYTES, equalBytes } from "../../base/bytes.ts";
import type { MvccStore } from "../../core/mvcc/index.ts";
import type { Entry } from "../../core/raft/index.ts";
import { changesIn } from "./entry-changes.ts";
import { isLossless, type KeySpan, type Losses, onlyKey } from "./losses.ts";

interface Keys {
  readonly key: Uint8Array;
  readonly rangeEnd?: Uint8Array;
}

/**
 * Follows the entries that are applied to a salvaged store. An entry that depends on something lost may
 * have another result than in the cluster. From then on revisions may differ too, and with them the
 * result of any condition.
 */
export class LostKeys {
  readonly #losses: Losses;
  #mayDiffer: boolean;

  constructor(losses: Losses) {
    this.#losses = losses;
    this.#mayDiffer = !isLossless({ ...losses, keys: [] });
  }

  before(entry: Entry): void {
    const { keys, doubtful, notes } = this.#losses;
    if (isLossless(this.#losses)) return;
    const { puts, deletes, compares } = changesIn(entry);
    const isLost = (range: Keys): boolean => keys.some(({ key }) => contains(spanOf(range), key));
    const keeping = puts.filter(({ ignoreValue }) => ignoreValue);
    this.#mayDiffer ||= compares.some(
      (each) => each.target === Compare_CompareTarget.VALUE && isLost(each),
    );
    // Without its lease, user or role, even a plain write may fail.
    const isConditional = compares.length > 0 || keeping.length > 0 || notes.length > 0;
    if (this.#mayDiffer && isConditional) doubtful.push(...[...puts, ...deletes].map(spanOf));
  }

  /** Deletes the keys that still have no value. The others were overwritten or deleted, and are not lost. */
  finish(store: MvccStore): void {
    const { keys } = this.#losses;
    const left = keys.splice(0).filter(({ key }) => {
      const found = store.range(key, EMPTY_BYTES, { revision: 0, limit: 0 });
      return found.kind === "ok" && found.kvs[0]?.valueBytes === 0;
    });
    for (const lost of left) {
      const txn = store.write();
      txn.deleteRange(lost.key, EMPTY_BYTES);
      txn.end();
      keys.push(lost);
    }
  }
}

function spanOf({ key, rangeEnd = EMPTY_BYTES }: Keys): KeySpan {
  if (rangeEnd.length === 0) return onlyKey(key);
  const to = equalBytes(rangeEnd, Uint8Array.of(0)) ? undefined : Uint8Array.from(rangeEnd);
  return { from: Uint8Array.from(key), to };
}

function contains({ from, to }: KeySpan, key: Uint8Array): boolean {
  return (!from || compareBytes(key, from) >= 0) && (!to || compareBytes(key, to) < 0);
}
