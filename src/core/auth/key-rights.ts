// SPDX-License-Identifier: Apache-2.0

import { type Permission, Permission_Type as Type } from "../../api/gen/authpb.ts";
import { compareBytes } from "../../base/bytes.ts";
import { partitionPoint } from "../../base/partition-point.ts";
import { type Span, SpanTree } from "./span-tree.ts";

export type Access = "read" | "write";

/** The keys that a user may read and write: the union of its roles' permissions. */
export class KeyRights {
  readonly #read: Grants;
  readonly #write: Grants;

  constructor(permissions: readonly Permission[]) {
    this.#read = new Grants(permissions.filter((each) => allows(each, Type.READ)));
    this.#write = new Grants(permissions.filter((each) => allows(each, Type.WRITE)));
  }

  /** Whether all keys of a range, in the form used by requests, are included. */
  covers(access: Access, key: Uint8Array, rangeEnd: Uint8Array): boolean {
    return (access === "read" ? this.#read : this.#write).cover(key, rangeEnd);
  }

  /** The least key from `key` on that is not included; undefined if all are. */
  firstDenied(access: Access, key: Uint8Array): Uint8Array | undefined {
    return (access === "read" ? this.#read : this.#write).firstDenied(key);
  }
}

/** The permissions for one kind of access. */
class Grants {
  readonly #spans: readonly Span[];
  readonly #joined: readonly Span[];
  /** Only decides about ranges without keys, which hardly anybody requests. */
  #tree: SpanTree | undefined;

  constructor(permissions: readonly Permission[]) {
    this.#spans = permissions.map(spanOf);
    this.#joined = joined(this.#spans);
  }

  firstDenied(key: Uint8Array): Uint8Array | undefined {
    const span = lastUpTo(this.#joined, key);
    return span === undefined || !isBefore(key, span.end) ? key : span.end;
  }

  cover(key: Uint8Array, rangeEnd: Uint8Array): boolean {
    const isRange = rangeEnd.length > 0 && !isOpenEnd(rangeEnd);
    if (isRange && compareBytes(key, rangeEnd) >= 0) {
      this.#tree ??= new SpanTree(this.#spans);
      return this.#tree.covers({ start: key, end: rangeEnd });
    }
    const span = lastUpTo(this.#joined, key);
    if (span === undefined || !isBefore(key, span.end)) return false;
    if (isRange) return !isBefore(span.end, rangeEnd);
    return rangeEnd.length === 0 || span.end === undefined;
  }
}

/** Whether a range's end means no end: one zero byte. */
export function isOpenEnd(rangeEnd: Uint8Array): boolean {
  return rangeEnd.length === 1 && rangeEnd[0] === 0;
}

function allows({ permType }: Permission, type: Type): boolean {
  return permType === type || permType === Type.READWRITE;
}

/** Whether `a` is less than `b`, where undefined is greater than every key. */
function isBefore(a: Uint8Array | undefined, b: Uint8Array | undefined): boolean {
  if (a === undefined) return false;
  return b === undefined || compareBytes(a, b) < 0;
}

function spanOf({ key, rangeEnd }: Permission): Span {
  // A single key is a range up to its successor.
  if (rangeEnd.length === 0) return { start: key, end: Buffer.concat([key, Buffer.alloc(1)]) };
  return { start: key, end: isOpenEnd(rangeEnd) ? undefined : rangeEnd };
}

/** Ascending, with gaps between them: adjacent spans are merged. */
function joined(given: readonly Span[]): readonly Span[] {
  const spans: Span[] = [];
  for (const next of given.toSorted((a, b) => compareBytes(a.start, b.start))) {
    const last = spans.at(-1);
    if (last === undefined || isBefore(last.end, next.start)) spans.push(next);
    else if (isBefore(last.end, next.end)) spans[spans.length - 1] = { ...last, end: next.end };
  }
  return spans;
}

/** The last span that starts at or before a key. */
function lastUpTo(spans: readonly Span[], key: Uint8Array): Span | undefined {
  return spans[partitionPoint(spans, ({ start }) => compareBytes(start, key) <= 0) - 1];
}
