// SPDX-License-Identifier: Apache-2.0
//
// The entries of `etcdx backup`, which sees a cluster only through a watch (ADR 84). They are ordinary
// requests, so every reader of an archive can replay them:
//
// - A transaction for each revision, with a put or a delete for each event.
// - Before it, a grant for each lease that it uses, since any entry can be the first after a backup.
// - A compaction, some time after the cluster has made it.
// - A *marker*: a range, which changes nothing. It has the revision so far and the digest of that
//   revision's transaction, so that the log can be resumed without the entries before it.
//
// No watch reports users and roles. The *term* shows when they have changed: it is `RECORDED_TERM_MIN`,
// plus twice the auth revision, plus 1 while authentication is enabled. Names and records of backups
// have their term, so a reader knows what the files lack without opening one.

import {
  CompactionRequest,
  Compare_CompareTarget,
  LeaseGrantRequest,
  RangeRequest,
  TxnRequest,
} from "../../api/gen/etcdserverpb.ts";
import { type Event, Event_EventType } from "../../api/gen/mvccpb.ts";
import { EMPTY_BYTES } from "../../base/bytes.ts";
import type { CreateDigest } from "../../base/contracts/digest.ts";
import { WireWriter } from "../../base/wire-writer.ts";
import { decodeRequest, peekRequest, type RequestKind, writeRequest } from "../apply/index.ts";
import type { Entry } from "../raft/index.ts";

/** No cluster has this many elections: at ten per second, they would take 3,000 years. */
export const RECORDED_TERM_MIN = 1e12;
/**
 * Passes a replay's permission check, whatever users its backup has: with authentication, root exists.
 * With the fields in the order of `NOBODY`, this large number would retire that object's hidden class, and V8
 * would compile the applying of entries again and again, only to discard each result.
 */
const ROOT = { authRevision: Number.MAX_SAFE_INTEGER, username: "root" };

export interface RecordedRequest {
  readonly kind: RequestKind;
  readonly message: Uint8Array;
}

/** What a client has found out about authentication; undefined for what it has not. */
export interface AuthState {
  readonly isEnabled: boolean | undefined;
  readonly revision: number | undefined;
}

export function isRecordedTerm(term: number): boolean {
  return term >= RECORDED_TERM_MIN;
}

/** Whether authentication was enabled in this recorded term. */
export function hasAuthentication(term: number): boolean {
  return term % 2 === 1;
}

/** Never lower than `term`, since a member that lags reports an earlier auth revision. */
export function termAfter(term: number, state: AuthState): number {
  const { isEnabled = hasAuthentication(term), revision = 0 } = state;
  const switched = isEnabled === hasAuthentication(term) ? term : term + 1;
  return Math.max(switched, RECORDED_TERM_MIN + 2 * revision + Number(isEnabled));
}

/**
 * Each put compares its key's previous version, so that a replay onto another state makes no revision.
 * @param events are read up to twice, and not kept: a delete can have millions
 */
export function revisionRequest(events: Iterable<Event>): RecordedRequest {
  const success = new WireWriter();
  const putKeys = new Set<string>();
  for (const { type, kv } of events) {
    if (kv === undefined) continue;
    const { key, value, lease } = kv;
    const isPut = type === Event_EventType.PUT;
    if (isPut) putKeys.add(nameOf(key));
    const change = isPut ? { requestPut: { key, value, lease } } : { requestDeleteRange: { key } };
    success.raw(TxnRequest.encode({ success: [change] }));
  }
  if (putKeys.size === 0) return { kind: "txn", message: success.view() };
  const compare = [];
  for (const { type, kv } of events) {
    // Comparisons see the state before the transaction, which only the first change of a key starts from.
    if (kv === undefined || !putKeys.delete(nameOf(kv.key)) || type !== Event_EventType.PUT)
      continue;
    compare.push({ key: kv.key, target: Compare_CompareTarget.VERSION, version: kv.version - 1 });
  }
  // Encoded messages merge when they are joined.
  return { kind: "txn", message: Buffer.concat([TxnRequest.encode({ compare }), success.view()]) };
}

function nameOf(key: Uint8Array): string {
  return Buffer.from(key.buffer, key.byteOffset, key.length).toString("latin1");
}

/** The grant of a lease that exists has no effect. */
export function grantRequest(ID: bigint, TTL: number): RecordedRequest {
  return { kind: "leaseGrant", message: LeaseGrantRequest.encode({ ID, TTL }) };
}

export function compactionRequest(revision: number): RecordedRequest {
  return { kind: "compaction", message: CompactionRequest.encode({ revision }) };
}

/** @param digest of the revision's transaction; empty if its events are unknown */
export function markerRequest(revision: number, digest: Uint8Array): RecordedRequest {
  return { kind: "range", message: RangeRequest.encode({ key: digest, revision }) };
}

/** @param id random, so that the fingerprints of two copies of a log differ after their fork */
export function recordedData({ kind, message }: RecordedRequest, id: number): Uint8Array {
  const writer = new WireWriter(message.length + 64);
  writeRequest(writer, kind, message, { low: id, high: 0 }, ROOT);
  return writer.view();
}

/** Whether the replay of this entry must make a revision. */
export function isRecordedRevision({ term, data }: Entry): boolean {
  return isRecordedTerm(term) && peekRequest(data).txn !== undefined;
}

export function digestOf(transaction: Uint8Array, create: CreateDigest): Uint8Array {
  const digest = create();
  digest.update(transaction);
  return digest.finish();
}

/** The last revision of these entries, and its digest; undefined if they have no marker. */
export function recordedEnd(entries: readonly Entry[], create: CreateDigest) {
  let digest: Uint8Array | undefined;
  let revisions = 0;
  for (const { data } of entries.toReversed()) {
    const { txn } = peekRequest(data);
    if (txn !== undefined) {
      digest ??= digestOf(txn, create);
      revisions++;
      continue;
    }
    const { request } = decodeRequest(data);
    if (request.kind === "range") {
      const { revision, key } = request.range;
      return {
        revision: revision + revisions,
        digest: digest ?? Uint8Array.from(key ?? EMPTY_BYTES),
      };
    }
  }
  return undefined;
}
