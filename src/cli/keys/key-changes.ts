// SPDX-License-Identifier: Apache-2.0

import type { KeyValue } from "../../api/gen/mvccpb.ts";
import { binaryString } from "../../base/binary-string.ts";
import { copyBytes } from "../../base/bytes.ts";
import { OfflineError } from "../errors.ts";

/** The changed keys and their earlier values are held in memory. */
const BYTES_MAX = 2 * 1024 ** 3;
const BYTES_PER_KEY = 500;

export interface KeyChange {
  readonly existed: boolean;
  /** Undefined if the key did not exist, or was not part of the mistake. */
  readonly before: Pick<KeyValue, "value" | "lease"> | undefined;
  /** The lease that the key had before its first change, and the revision of that change. */
  readonly first?: { readonly lease: bigint; readonly revision: number };
  /** Of its last change. */
  revision: number;
  isDeleted: boolean;
}

/** What has happened to the keys of a range since a revision. Plain data, to pass between threads. */
export interface KeyChanges {
  /** The last revision of the mistake; 0 until the first change, which is then that one. */
  untilRevision: number;
  /** By the key as a binary string. */
  readonly keys: Map<string, KeyChange>;
  bytes: number;
}

/** Changes must come in order of their revisions. `previous` is called once per key. */
export function addChange(
  changes: KeyChanges,
  { key, revision, isDeleted }: { key: Uint8Array; revision: number; isDeleted: boolean },
  previous: () => KeyValue | undefined,
): void {
  changes.untilRevision ||= revision;
  const name = binaryString(key);
  const known = changes.keys.get(name);
  if (known !== undefined) {
    Object.assign(known, { revision, isDeleted });
    return;
  }
  const kv = previous();
  const isMistake = kv !== undefined && revision <= changes.untilRevision;
  const before = isMistake ? { value: copyBytes(kv.value), lease: kv.lease } : undefined;
  const first = { lease: kv?.lease ?? 0n, revision };
  changes.keys.set(name, { existed: kv !== undefined, before, first, revision, isDeleted });
  changes.bytes += BYTES_PER_KEY + key.length + (before?.value.length ?? 0);
  if (changes.bytes > BYTES_MAX)
    throw new OfflineError("the changed keys exceed 2 GiB; undo longer prefixes, one at a time");
}
