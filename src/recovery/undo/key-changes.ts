// SPDX-License-Identifier: Apache-2.0

import type { KeyValue } from "../../api/gen/mvccpb.ts";
import { binaryString } from "../../base/binary-string.ts";
import { copyBytes } from "../../base/bytes.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { isEditable } from "../../kubernetes/object-key.ts";
import { compactedMeanwhile } from "../history/past.ts";
import type { KeyEvent } from "../read/key-event.ts";
import type { Selection } from "./selection.ts";

/** The changed keys and their earlier values are held in memory. */
const BYTES_MAX = 2 * 1024 ** 3;
const BYTES_PER_KEY = 500;

export interface KeyChange {
  readonly existed: boolean;
  /** Undefined if the key did not exist, or was not part of the mistake. */
  readonly before: Pick<KeyValue, "value" | "lease"> | undefined;
  /** The lease that the key had before its first change, and the revision of that change. */
  readonly first?: { readonly lease: bigint; readonly revision: number };
  /** What the mistake has made of an object of Kubernetes, if that was written again later. */
  after?: Uint8Array;
  readonly isSelected: boolean;
  /** Of its last change. */
  revision: number;
  isDeleted: boolean;
}

/** What has happened to the keys of a range since a revision. */
export class KeyChanges {
  /** The last revision of the mistake; 0 until the first change of a selected key, which is then that one. */
  untilRevision: number;
  /** By the key as a binary string. */
  readonly keys = new Map<string, KeyChange>();
  readonly #selection: Selection;
  #bytes = 0;

  constructor(untilRevision: number, selection: Selection) {
    this.untilRevision = untilRevision;
    this.#selection = selection;
  }

  /** Events must come in order of their revisions. A key's first one must have its previous pair. */
  add({ kv: { key, modRevision: revision, version }, isDeleted, previous }: KeyEvent): void {
    const name = binaryString(key);
    const known = this.keys.get(name);
    const isSelected = known?.isSelected ?? this.#selection.has(name);
    if (isSelected) this.untilRevision ||= revision;
    if (known !== undefined) {
      const isLeftByMistake =
        previous?.modRevision === known.revision &&
        known.revision <= this.untilRevision &&
        revision > this.untilRevision;
      if (isLeftByMistake && isSelected && known.before !== undefined && isEditable(name)) {
        known.after = copyBytes(previous.value);
        this.#count(previous.value.length);
      }
      Object.assign(known, { revision, isDeleted });
      return;
    }
    // A compaction removes it without an error.
    if (previous === undefined && version !== 1) throw compactedMeanwhile(revision);
    const isMistake = previous !== undefined && revision <= (this.untilRevision || revision);
    const before = isMistake
      ? { value: copyBytes(previous.value), lease: previous.lease }
      : undefined;
    const first = { lease: previous?.lease ?? 0n, revision };
    const existed = previous !== undefined;
    this.keys.set(name, { existed, before, first, isSelected, revision, isDeleted });
    this.#count(BYTES_PER_KEY + key.length + (before?.value.length ?? 0));
  }

  #count(bytes: number): void {
    this.#bytes += bytes;
    if (this.#bytes > BYTES_MAX) {
      const text = "the changed keys exceed 2 GiB; undo longer prefixes, one at a time";
      throw new OperatingError(text);
    }
  }

  async addAll(batches: AsyncIterable<readonly KeyEvent[]>): Promise<void> {
    for await (const events of batches) for (const event of events) this.add(event);
  }
}
