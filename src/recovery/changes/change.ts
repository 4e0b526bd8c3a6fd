// SPDX-License-Identifier: Apache-2.0

import type { KeyValue } from "../../api/gen/mvccpb.ts";

/** The net effect of a change on one key. A terminating object does not exist. */
export interface KeyEffect {
  /** Of an object, such as `Deployment`; empty for another key. */
  readonly kind: string;
  readonly label: string;
  /** Whether a controller has deleted or orphaned it, because the change has deleted what it belongs to. */
  readonly isCascade: boolean;
  /** The key whose delete has begun the cascade, or else its own. */
  readonly cause: string;
  /** Those of its writes, if the change keeps its values. */
  readonly revisions: number[];
  /** Whether its first write has recorded no author. */
  readonly isAnonymous: boolean;
  readonly existed: boolean;
  exists: boolean;
  /** Whether it was deleted, and then created anew. */
  isReplaced: boolean;
  fields: readonly string[];
  /** Only if the change keeps its values. */
  readonly before: KeyValue | undefined;
  after: KeyValue | undefined;
  /** The revision at which a later change has written it; 0 if none has. */
  editedAt: number;
  /** Whether that was between two writes of this change, so that its net effect includes that edit. */
  isInterleaved: boolean;
  /** Whether `before` is encrypted, and may be the version with which a deletion has begun. */
  readonly mayBeTerminating: boolean;
}

/** One action of one author, with what controllers did as its consequence. */
export class Change {
  /** The first and the last revision that the author has written. */
  readonly first: number;
  last: number;
  author: string;
  /** 0 if it is not known. */
  readonly unixMs: number;
  /** Of its last write. */
  lastMs: number;
  readonly isTimeExact: boolean;
  readonly isOfKubernetes: boolean;
  /** Whether no person has made it. */
  isRoutine = false;
  /** The namespaces of its objects, where an empty one is the cluster; or the prefixes of its keys. */
  readonly places = new Set<string>();
  /** By the key, as a binary string. */
  readonly effects = new Map<string, KeyEffect>();
  /** The encrypted writes of other changes that this run of Helm may have made, if it keeps its values. */
  readonly nearby: { readonly name: string; readonly revision: number }[] = [];
  writes = 0;

  constructor(
    facts: Pick<Change, "first" | "author" | "unixMs" | "isTimeExact" | "isOfKubernetes">,
  ) {
    this.first = this.last = facts.first;
    this.author = facts.author;
    this.unixMs = this.lastMs = facts.unixMs;
    this.isTimeExact = facts.isTimeExact;
    this.isOfKubernetes = facts.isOfKubernetes;
  }

  /** It has both ends, so that a change which has grown since it was listed has another ID. */
  get id(): string {
    return changeIdOf(this);
  }
}

export type Verb = "created" | "changed" | "replaced" | "deleted";

/** Undefined for a key that the change has created, and deleted again. */
export function verbOf({ existed, exists, isReplaced }: KeyEffect): Verb | undefined {
  if (existed) return !exists ? "deleted" : isReplaced ? "replaced" : "changed";
  return exists ? "created" : undefined;
}

/** From the first to the last. */
export type Revisions = { readonly first: number; readonly last: number };

export function changeIdOf({ first, last }: Revisions): string {
  return first === last ? `${first}` : `${first}-${last}`;
}

/** The first and the last revision of an ID; undefined for another text. */
export function parseChangeId(text: string): Revisions | undefined {
  const [, first, last = first] = /^([1-9]\d{0,15})(?:-([1-9]\d{0,15}))?$/.exec(text) ?? [];
  return Number(first) <= Number(last) ? { first: Number(first), last: Number(last) } : undefined;
}
