// SPDX-License-Identifier: Apache-2.0
//
// Locks and elections are queues of keys: each participant puts one under the queue's name, attached
// to its lease, and the key created first holds the lock, or leads. All of etcd's clients name the
// keys in the same way, so they wait for each other.

import {
  type Compare,
  Compare_CompareTarget as CompareTarget,
  KVService,
  type RangeRequest,
  type RequestOp,
  type ResponseHeader,
  RangeRequest_SortOrder as SortOrder,
  RangeRequest_SortTarget as SortTarget,
} from "./gen/etcdserverpb.ts";
import { type Event, Event_EventType as EventType, type KeyValue } from "./gen/mvccpb.ts";
import type { Init, MethodDescriptor } from "./message-codec.ts";

const SLASH = Buffer.from("/");
/** The character after the slash: the end of the range of all keys with the prefix. */
const BEHIND_SLASH = Buffer.from("0");

export interface WatchedRange {
  readonly key: Uint8Array;
  readonly rangeEnd?: Uint8Array;
  readonly startRevision: number;
}

/** The events of one or more revisions. */
export interface Changes {
  readonly header: ResponseHeader | undefined;
  readonly events: readonly Event[];
}

/** What a queue needs from its caller. Whatever ends a wait is thrown by both. */
export interface KeyCalls {
  ask<Request, Answer>(
    method: MethodDescriptor<Request, Answer>,
    request: Init<Request>,
  ): Promise<Answer>;
  /** May end where events are missing: a queue then looks again. */
  watch(range: WatchedRange): AsyncIterable<Changes>;
}

/** A key in a queue. */
export interface Participant {
  readonly key: Uint8Array;
  /** At which the key was created. */
  readonly revision: number;
  readonly version: number;
  /** Whether nobody came before. */
  readonly isFirst: boolean;
  readonly header: ResponseHeader | undefined;
}

/** The range of all participants. */
export function queueRange(name: Uint8Array): { key: Uint8Array; rangeEnd: Uint8Array } {
  return { key: Buffer.concat([name, SLASH]), rangeEnd: Buffer.concat([name, BEHIND_SLASH]) };
}

/** The key of the participant with this lease. */
export function queueKey(name: Uint8Array, lease: bigint): Uint8Array {
  return Buffer.concat([name, SLASH, Buffer.from(lease.toString(16))]);
}

/** The participant that came first. */
export function firstIn(name: Uint8Array): Init<RangeRequest> {
  return {
    ...queueRange(name),
    limit: 1,
    sortTarget: SortTarget.CREATE,
    sortOrder: SortOrder.ASCEND,
  };
}

/** True if the key was created at this revision; for 0, if it does not exist. */
export function createdAt(key: Uint8Array, createRevision: number): Init<Compare> {
  return { key, target: CompareTarget.CREATE, createRevision };
}

/**
 * Joins a queue, or runs `ifPresent` and finds the place that this lease has in it: so it may be
 * sent twice.
 */
export async function joinQueue(
  calls: Pick<KeyCalls, "ask">,
  name: Uint8Array,
  lease: bigint,
  value: Uint8Array = Buffer.alloc(0),
  ifPresent: readonly Init<RequestOp>[] = [],
): Promise<Participant> {
  const key = queueKey(name, lease);
  const look = [{ requestRange: { key } }, { requestRange: firstIn(name) }];
  const { responses, header } = await calls.ask(KVService.txn, {
    compare: [createdAt(key, 0)],
    success: [{ requestPut: { key, value, lease } }, ...look],
    failure: [...ifPresent, ...look],
  });
  const [own, first] = responses.slice(-2).map(({ responseRange }) => responseRange?.kvs[0]);
  const revision = own?.createRevision ?? 0;
  const isFirst = first?.createRevision === revision;
  return { key, revision, version: own?.version ?? 0, isFirst, header };
}

/** Resolves when all participants from before this revision have left. */
export async function untilFirst(
  calls: KeyCalls,
  name: Uint8Array,
  revision: number,
): Promise<void> {
  const latestBefore = {
    ...firstIn(name),
    sortOrder: SortOrder.DESCEND,
    maxCreateRevision: revision - 1,
  };
  for (;;) {
    const { kvs, header } = await calls.ask(KVService.range, latestBefore);
    const [previous] = kvs;
    if (previous === undefined) return;
    await untilDeleted(calls, previous.key, header?.revision ?? 0);
  }
}

/** Waits until a key is deleted after this revision; false if the watch ended without telling. */
export async function untilDeleted(
  calls: Pick<KeyCalls, "watch">,
  key: Uint8Array,
  revision: number,
): Promise<boolean> {
  for await (const { events } of calls.watch({ key, startRevision: revision + 1 })) {
    if (events.some(isDeletion)) return true;
  }
  return false;
}

/** The one who leads, again for each new leader and each new value. */
export async function* leaders(
  calls: KeyCalls,
  name: Uint8Array,
): AsyncGenerator<{ readonly header: ResponseHeader | undefined; readonly kv: KeyValue }> {
  for (;;) {
    const { header, kvs } = await calls.ask(KVService.range, firstIn(name));
    const revision = header?.revision ?? 0;
    const leader = kvs[0] ? { header, kv: kvs[0] } : await firstPut(calls, name, revision);
    if (leader === undefined) continue;
    yield leader;
    yield* values(calls, leader.kv.key, leader.header?.revision ?? 0);
  }
}

/** Waits for somebody to come; undefined if somebody may have. */
async function firstPut(calls: KeyCalls, name: Uint8Array, revision: number) {
  const range = { ...queueRange(name), startRevision: revision + 1 };
  for await (const { header, events } of calls.watch(range)) {
    const kv = events.find((event) => !isDeletion(event))?.kv;
    // The answer may contain several revisions; the header gets that of this key.
    if (kv !== undefined) return { header: header && { ...header, revision: kv.modRevision }, kv };
  }
  return undefined;
}

/** The new values of a key after a revision, until it is deleted. */
async function* values(calls: KeyCalls, key: Uint8Array, revision: number) {
  for await (const { header, events } of calls.watch({ key, startRevision: revision + 1 })) {
    for (const event of events) {
      if (isDeletion(event)) return;
      if (event.kv !== undefined) yield { header, kv: event.kv };
    }
  }
}

function isDeletion({ type }: Event): boolean {
  return type === EventType.DELETE;
}
