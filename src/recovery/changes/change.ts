// SPDX-License-Identifier: Apache-2.0

import type { KeyValue } from "../../api/gen/mvccpb.ts";
import { isGitOps } from "../../kubernetes/gitops.ts";
import type { Highlight } from "../../kubernetes/highlights.ts";
import { HELM_RELEASE } from "../../kubernetes/object-key.ts";
import type { KeyEffect } from "../undo/step.ts";
import type { Requester } from "./audit-index.ts";
import type { Moment } from "./clock.ts";

/** The authors that are tools which people run, or are unknown. They may edit an object that a controller owns. */
export const TOOLS = /^(kubectl|helm$|oc$|k9s|terraform|Mozilla|\()/i;

/** Whether an author's writes may be a person's commands or commits. */
export function isOfPerson(author: string): boolean {
  return TOOLS.test(author) || isGitOps(author);
}

/** The net effect of a change on one key. A terminating object does not exist. */
export interface ChangeEffect extends KeyEffect {
  /** Of an object, such as `Deployment`; empty for another key. */
  readonly kind: string;
  /** Undefined if the object is encrypted, and for another key. */
  readonly apiVersion: string | undefined;
  readonly label: string;
  readonly isCascade: boolean;
  /** The key whose delete has begun the cascade, or else its own. */
  readonly cause: string;
  readonly revisions: number[];
  manager: string | undefined;
  /** The Helm release of a record or of a marked object, as NAMESPACE/NAME. */
  readonly release: string | undefined;
  readonly isHook: boolean;
  readonly isEncrypted: boolean;
  readonly existed: boolean;
  exists: boolean;
  isReplaced: boolean;
  fields: readonly string[];
  highlights: readonly Highlight[];
  /** The states that the change has given a record of Helm, such as `pending-upgrade` and `deployed`. */
  helmStates: readonly string[];
  /** Only if the change keeps its values. */
  readonly before: KeyValue | undefined;
  after: KeyValue | undefined;
  editedAt: number;
  isInterleaved: boolean;
}

/** One action of one author, with what controllers did as its consequence. */
export class Change {
  /** The first and the last revision that the author has written. */
  readonly first: number;
  last: number;
  author: string;
  /** The field manager of a run of Helm, once a write has shown it. */
  program: string | undefined;
  /** Who has asked for its writes, if an audit log shows that for one of them. */
  requester: Requester | undefined;
  /** Whether an audit log shows that for all of them. */
  isFullyNamed = true;
  /** 0 if it is not known. */
  readonly unixMs: number;
  /** Of its last write. */
  lastMs: number;
  /** When its last write has happened at the latest. */
  end: Pick<Moment, "unixMs"> = { unixMs: undefined };
  /** What its last write did; equal for the writes of one sweep, and empty for a transaction. */
  signature = "";
  readonly isTimeExact: boolean;
  readonly isOfKubernetes: boolean;
  /** Whether no person has made it. */
  isRoutine = false;
  /** Whether it is a put of a key that a program keeps writing, and so probably that program's. */
  isRepeated = false;
  /** The namespaces of its objects, where an empty one is the cluster; or the prefixes of its keys. */
  readonly places = new Set<string>();
  /** By the key, as a binary string. */
  readonly effects = new Map<string, ChangeEffect>();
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

  /** The program that a list shows. An audit log also knows that of a delete. */
  get tool(): string {
    const agent = this.author.startsWith("(") ? this.requester?.agent : undefined;
    return agent || (this.program ?? this.author);
  }

  /** Such as `kubectl`, or with an audit log `alice, kubectl`. */
  get by(): string {
    const user = this.requester?.user.replace(/^system:serviceaccount:/, "");
    if (user === undefined) return this.tool;
    return [this.isFullyNamed ? user : `${user} (in part)`, this.tool].filter(Boolean).join(", ");
  }

  /** Whether an audit log shows that another user has made this write or change. */
  isOfOtherUser({ requester }: { readonly requester?: Requester | undefined }): boolean {
    const own = this.requester?.user;
    return own !== undefined && requester !== undefined && requester.user !== own;
  }

  /** Takes one of its own writes. */
  name({ requester }: { readonly requester?: Requester | undefined }): void {
    this.requester ??= requester;
    this.isFullyNamed &&= requester !== undefined;
  }
}

/** The records of Helm that a change has written itself. */
export function recordsOf({ effects }: Pick<Change, "effects">): ChangeEffect[] {
  return [
    ...effects.values().filter(({ label, isCascade }) => !isCascade && HELM_RELEASE.test(label)),
  ];
}

export type Verb = "created" | "changed" | "replaced" | "deleted";

/** Undefined for a key that the change has created, and deleted again. */
export function verbOf({ existed, exists, isReplaced }: ChangeEffect): Verb | undefined {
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

/** The fewest spans that have exactly these revisions. */
export function spansOf(revisions: readonly number[]): Revisions[] {
  const spans: { first: number; last: number }[] = [];
  for (const revision of revisions.toSorted((a, b) => a - b)) {
    const span = spans.at(-1);
    if (span?.last === revision - 1) span.last = revision;
    else spans.push({ first: revision, last: revision });
  }
  return spans;
}

/** Such as `5120-5125,5127`. */
export function revisionsText(revisions: readonly number[]): string {
  return spansOf(revisions).map(changeIdOf).join();
}

/** The longest prefix of all keys that ends with a slash. */
export function sharedFolder(names: Iterable<string>): string {
  let shared: string | undefined;
  for (const name of names) {
    shared ??= name.slice(0, name.lastIndexOf("/") + 1);
    while (!name.startsWith(shared))
      shared = shared.slice(0, shared.slice(0, -1).lastIndexOf("/") + 1);
  }
  return shared ?? "";
}
