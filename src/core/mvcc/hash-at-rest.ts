// SPDX-License-Identifier: Apache-2.0

import { encodeRevision, isTombstone, mainOf, subOf } from "../../base/revision-key.ts";
import type { Backend } from "../backend/index.ts";
import { HashJob, type StoredHash } from "./hash.ts";
import { RevisionRef, readTrailer } from "./head.ts";
import { RevisionSet } from "./revision-set.ts";

type Rows = Pick<Backend, "scan">;

/** The key space of a stopped member. */
export interface RowsAtRest {
  readonly rows: Rows;
  readonly currentRevision: number;
  /** The last requested compaction, and the last whose rows are all removed; -1 for none. */
  readonly compactRevision: number;
  readonly finishedRevision: number;
}

/** HashKV at a revision (0: the current one), as the running member would answer. */
export function hashAtRest(
  { rows, ...revisions }: RowsAtRest,
  revision: number,
): StoredHash | { readonly kind: "compacted" | "future" } {
  const { currentRevision, compactRevision } = revisions;
  if (revision > 0 && revision < compactRevision) return { kind: "compacted" };
  if (revision > currentRevision) return { kind: "future" };
  const job = new HashJob(rows, {
    ...revisions,
    revision: revision === 0 ? currentRevision : revision,
    hasKeys: (at) => hasKeys(rows, at),
    hold: () => () => {},
    isReplaced: () => false,
  });
  for (;;) {
    const answer = job.step(Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY);
    if (answer.done) return answer.result;
  }
}

/** Whether any key existed at a revision. */
function hasKeys(rows: Rows, at: number): boolean {
  const [from, to] = [encodeRevision(0, 0, false), encodeRevision(at + 1, 0, false)];
  const [previous, jump] = [new RevisionRef(), new RevisionRef()];
  const superseded = new RevisionSet();
  let endsWithPut = false;
  rows.scan("key", from, to, (_keys, keyStart, keyEnd, values, _start, end) => {
    readTrailer(values, end, previous, jump);
    if (previous.isSet) superseded.add(previous.main, previous.sub);
    endsWithPut = !isTombstone(keyStart, keyEnd);
    return true;
  });
  let isFound = endsWithPut;
  if (isFound) return true;
  rows.scan("key", from, to, (keys, keyStart, keyEnd) => {
    isFound =
      !isTombstone(keyStart, keyEnd) &&
      !superseded.has(mainOf(keys, keyStart), subOf(keys, keyStart));
    return !isFound;
  });
  return isFound;
}
