// SPDX-License-Identifier: Apache-2.0
//
// What an undo reverts of one key, and what it does about that.

import type { KeyValue } from "../../api/gen/mvccpb.ts";
import { ROUTINE_KEYS } from "../../kubernetes/object-key.ts";
import type { StoredObject } from "../../kubernetes/stored-object.ts";

export const LOCK = "a lock or election";
export const LEASE_EXPIRED = "its lease has expired";

/** The net effect of the selected revisions on one key. A version is undefined if the key did not exist. */
export interface KeyEffect {
  readonly before: Pick<KeyValue, "value" | "lease" | "modRevision"> | undefined;
  /** Without its value, only its revision shows whether the key is still as they have left it. */
  readonly after:
    | (Pick<KeyValue, "createRevision" | "modRevision"> & { readonly value?: Uint8Array })
    | undefined;
  /** Those of its writes, oldest first. A period has only the first. */
  readonly revisions: readonly number[];
  /** The revision of a later edit; 0 if there is none. */
  readonly editedAt: number;
  /** Whether that was between two selected writes, so that the net effect includes that edit. */
  readonly isInterleaved?: boolean;
  /** Whether it was deleted, and then created anew. */
  readonly isReplaced?: boolean;
  /** Whether `before` is encrypted, and may be the version with which a deletion has begun. */
  readonly mayBeTerminating?: boolean;
  /** Whether a controller has deleted or orphaned it, because what it belongs to was deleted. */
  readonly isCascade?: boolean;
  /** The first field manager that one of its writes has recorded. */
  readonly manager?: string | undefined;
}

type Action = "restore" | "delete" | "keep" | "skip" | "exclude" | "conflict";

export interface Step {
  readonly name: string;
  /** What is written. For a delete, that is an object with the marks of its termination, or nothing. */
  readonly before: Pick<KeyValue, "value" | "lease"> | undefined;
  /** The guard of the write; 0 for a key that does not exist. */
  readonly modRevision: number;
  /** Whether the key stays deleted, although `--deleted` would bring it back. */
  readonly staysDeleted?: boolean;
  /** The revision at which a period has changed the key; 0 if it did not, or if the key has been deleted since. */
  readonly mistakeRevision?: number;
  readonly action: Action;
  readonly reason: string | undefined;
  /** The present object, if the key has one. */
  readonly now?: StoredObject | undefined;
  /** Whether the key has an object now that cannot be decoded, such as an encrypted one. */
  readonly isOpaque?: boolean;
  /** The field manager of the write to revert, and whether that was a controller's reaction to a delete. */
  readonly mistake?: { readonly manager: string | undefined; readonly isCascade: boolean };
  /** Whether a controller maintains the object, and may replace it. */
  readonly isDerived?: boolean;
  /** Whether the key is deleted before it is written, so that its watchers see two objects. */
  readonly isReplaced?: boolean;
  /** The steps of one round are written concurrently, and before those of the next. */
  readonly round?: number;
  /** What remains to be done, or cannot come back. */
  readonly omission?: string;
  /** Those of its writes, once they are done. */
  readonly revisions?: readonly number[];
}

export function isWrite(step: Pick<Step, "action"> | undefined): boolean {
  return step?.action === "restore" || step?.action === "delete";
}

/** Leases and events of Kubernetes are written all the time, and need no undo. */
export function keepsMistake({ name, action, mistakeRevision = 0 }: Step): boolean {
  return action === "keep" && mistakeRevision > 0 && !ROUTINE_KEYS.test(name);
}
