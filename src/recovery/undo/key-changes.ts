// SPDX-License-Identifier: Apache-2.0

import { binaryString } from "../../base/binary-string.ts";
import { copyBytes } from "../../base/bytes.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { isEditable } from "../../kubernetes/object-key.ts";
import { StoredObject } from "../../kubernetes/stored-object.ts";
import { compactedMeanwhile } from "../history/past.ts";
import type { KeyEvent } from "../read/key-event.ts";
import type { Selection } from "./selection.ts";
import type { KeyEffect } from "./step.ts";

/** The changed keys and their earlier values are held in memory. */
const BYTES_MAX = 2 * 1024 ** 3;
const BYTES_PER_KEY = 500;

export interface KeyChange {
  readonly existed: boolean;
  /** Undefined if the key did not exist, or was not part of the mistake. */
  readonly before: KeyEffect["before"];
  /** What the mistake has left. It has a value only if that is an object, and was written again later. */
  after: KeyEffect["after"];
  /** The lease that the key had before its first change. */
  readonly lease: bigint;
  readonly firstRevision: number;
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
  add({ kv, isDeleted, previous }: KeyEvent): void {
    const { createRevision, modRevision: revision } = kv;
    const name = binaryString(kv.key);
    const known = this.keys.get(name);
    const isSelected = known?.isSelected ?? this.#selection.has(name);
    if (isSelected) this.untilRevision ||= revision;
    const isMistake = revision <= (this.untilRevision || revision);
    const change = known ?? this.#addKey(name, kv, previous, { isSelected, isMistake });
    if (isMistake) change.after = isDeleted ? undefined : { createRevision, modRevision: revision };
    else if (previous !== undefined) this.#keepForMerge(name, change, previous);
    Object.assign(change, { revision, isDeleted });
  }

  #addKey(
    name: string,
    { modRevision: revision, version }: KeyEvent["kv"],
    previous: KeyEvent["previous"],
    { isSelected, isMistake }: { readonly isSelected: boolean; readonly isMistake: boolean },
  ): KeyChange {
    // A compaction removes it without an error.
    if (previous === undefined && version !== 1) throw compactedMeanwhile(revision);
    const { value, lease = 0n, modRevision = 0 } = previous ?? {};
    const change = {
      existed: previous !== undefined,
      before: isMistake ? value && { value: copyBytes(value), lease, modRevision } : undefined,
      after: undefined,
      lease,
      firstRevision: revision,
      isSelected,
      revision,
      isDeleted: false,
    };
    this.keys.set(name, change);
    this.#count(BYTES_PER_KEY + name.length + (change.before?.value.length ?? 0));
    return change;
  }

  #keepForMerge(name: string, change: KeyChange, { modRevision, value }: KeyEvent["kv"]): void {
    const { before, after, isSelected } = change;
    if (after?.modRevision !== modRevision || !isSelected || !before || !isEditable(name)) return;
    // A terminating object counts as deleted, so no later version can be merged with it.
    if (StoredObject.of(name, value)?.isTerminating !== false) return;
    change.after = { ...after, value: copyBytes(value) };
    this.#count(value.length);
  }

  #count(bytes: number): void {
    this.#bytes += bytes;
    if (this.#bytes > BYTES_MAX) {
      const text = "the changed keys exceed 2 GiB; undo longer prefixes, one at a time";
      throw new OperatingError(text);
    }
  }
}
