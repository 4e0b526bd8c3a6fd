// SPDX-License-Identifier: Apache-2.0
//
// Whether a cluster continues an archive. After a restore, a wipe or a rollback of its disks, a cluster can
// have the same ID, and use the same revisions for other writes. Only the keys can tell.
//
// The best proof is that both have the same pairs at an undo's target and at the archive's last revision, and the same
// last put. If the cluster has compacted the last revision, its present pairs serve instead: one that was last written by then must be in the archive, unchanged.

import { KVService } from "../../api/gen/etcdserverpb.ts";
import { Event_EventType, type KeyValue } from "../../api/gen/mvccpb.ts";
import { rpcErrors } from "../../api/rpc-errors.ts";
import { equalBytes } from "../../base/bytes.ts";
import { type KeyRange, prefixRange } from "../../base/key-range.ts";
import { escapeForTerminal } from "../../base/terminal-text.ts";
import { isRpcError, withinRateLimits } from "../../client/index.ts";
import { digestOf, revisionRequest } from "../../core/archive/index.ts";
import { createSha256 } from "../../platform/sha256.ts";
import type { ArchiveReader } from "./archive.ts";
import type { ClusterHistory } from "./cluster-history.ts";
import { type ClusterReading, clusterSource } from "./cluster-source.ts";
import { eachPair, pairsByKey } from "./key-source.ts";
import { isReadable } from "./past.ts";

/** The first keys of the archive that are compared too, because the prefix may be empty in both histories. */
const SAMPLE_KEYS = 8;

export type Relation =
  | { readonly kind: "different"; readonly evidence: string }
  | {
      /** `compatible`: the cluster has compacted the archive's revision, and no present pair contradicts the archive. */
      readonly kind: "same" | "compatible";
      /** The latest archived put that was found in the cluster; 0 for none, and infinite if it is the archive's last. */
      readonly sharedRevision: number;
      /** Whether the archive has keys, and the cluster still has none of them. */
      readonly isDisjoint: boolean;
    };

type Cluster = Omit<ClusterReading, "revision">;

/** The revisions of the cluster's own history, read after the archive was listed. */
export interface LiveRevisions {
  readonly oldest: number;
  readonly current: number;
}

/** @param highest the last revision of the archive's timeline, which a gap may separate from `archive` */
export async function relationOf(
  archive: ArchiveReader,
  highest: number,
  cluster: Cluster,
  { oldest, current }: LiveRevisions,
): Promise<Relation> {
  const { revision } = archive;
  if (Math.max(highest, revision) > current)
    return different(
      `the archive reaches revision ${Math.max(highest, revision)}, but the cluster only ${current}`,
    );
  if (await canRead(cluster, revision))
    return withinRateLimits({}, () => compareAtEnd(archive, cluster));
  if (revision >= oldest && (await canRead(cluster, oldest)))
    return different(`a restore of the cluster has skipped revision ${revision}`);
  return withinRateLimits({}, () => compareWithPresent(archive, cluster));
}

/** Whether the cluster has the same changes in a revision as the transaction with this hash. */
export async function hasRevision(
  history: ClusterHistory,
  { revision, lastHash }: { readonly revision: number; readonly lastHash: Uint8Array },
  { oldest, current }: LiveRevisions,
): Promise<boolean> {
  if (revision <= oldest || revision > current || !(await history.mayWatch(revision - 1, current)))
    return false;
  for await (const batch of history.changes(prefixRange(""), revision - 1)) {
    if (batch.length === 0) continue;
    const events = batch
      .filter(({ kv }) => kv.modRevision === revision)
      .map(({ kv, isDeleted }) => ({
        kv,
        type: isDeleted ? Event_EventType.DELETE : Event_EventType.PUT,
        prevKv: undefined,
      }));
    return equalBytes(digestOf(revisionRequest(events).message, createSha256), lastHash);
  }
  return false;
}

/** Compares the range at the revision that the archive has reached; undefined if the cluster cannot read that one. */
export async function relationAt(
  archive: ArchiveReader,
  cluster: Cluster,
  { current }: LiveRevisions,
): Promise<Relation | undefined> {
  const { revision } = archive;
  if (revision > current || !(await canRead(cluster, revision))) return undefined;
  return withinRateLimits({}, () => compareExactly(pairsOfRange(archive, cluster, revision)));
}

async function compareAtEnd(archive: ArchiveReader, cluster: Cluster): Promise<Relation> {
  const lastPut = await archive.lastPut();
  async function* pairs() {
    yield* pairsOfRange(archive, cluster, archive.revision);
    yield* samples(await otherPairs(archive), cluster, archive.revision);
    // Locks and queues leave no key at the end.
    if (lastPut && (await canRead(cluster, lastPut.modRevision)))
      yield* samples([lastPut], cluster, lastPut.modRevision);
  }
  return compareExactly(pairs(), lastPut);
}

async function compareExactly(pairs: AsyncIterable<Compared>, lastPut?: KeyValue) {
  let shared = 0;
  for await (const { key, one, other, revision, isDenied } of pairs) {
    if (isDenied) continue;
    if (!isSamePair(one, other)) return differsAt(key, revision);
    shared = Math.max(shared, one?.modRevision ?? 0);
  }
  return { kind: "same", sharedRevision: upTo(shared, lastPut), isDisjoint: false } as const;
}

async function compareWithPresent(archive: ArchiveReader, cluster: Cluster): Promise<Relation> {
  const { revision } = archive;
  async function* pairs() {
    yield* pairsOfRange(archive, cluster, 0);
    yield* samples(await otherPairs(archive), cluster, 0);
  }
  let [shared, hasKeys, mayHaveLasted] = [0, false, false];
  for await (const { key, one: archived, other: now, isDenied = false } of pairs()) {
    hasKeys ||= archived !== undefined;
    mayHaveLasted ||= isDenied;
    if (now === undefined || now.createRevision > revision) continue;
    const isUnchanged = now.modRevision <= revision;
    const fits = isUnchanged
      ? isSamePair(archived, now)
      : archived?.createRevision === now.createRevision && archived.version < now.version;
    if (!fits) return differsAt(key, revision);
    mayHaveLasted = true;
    if (isUnchanged) shared = Math.max(shared, now.modRevision);
  }
  const sharedRevision = upTo(shared, await archive.lastPut());
  return { kind: "compatible", sharedRevision, isDisjoint: hasKeys && !mayHaveLasted };
}

function upTo(sharedRevision: number, lastPut: KeyValue | undefined): number {
  return sharedRevision === lastPut?.modRevision ? Infinity : sharedRevision;
}

function canRead({ client, range, patienceMs }: Cluster, revision: number): Promise<boolean> {
  return isReadable(client, range.key, revision, { deadlineMs: Date.now() + patienceMs });
}

/** A key in the archive (`one`), and in the cluster at a revision (`other`). */
interface Compared {
  readonly key: Uint8Array;
  readonly one: KeyValue | undefined;
  readonly other: KeyValue | undefined;
  readonly revision: number;
  readonly isDenied?: boolean;
}

async function* pairsOfRange(archive: ArchiveReader, cluster: Cluster, revision: number) {
  const source = await clusterSource({ ...cluster, revision });
  for await (const pair of pairsByKey(archive, source, cluster.range))
    yield { ...pair, revision } as Compared;
}

async function* samples(pairs: readonly KeyValue[], cluster: Cluster, revision: number) {
  for (const one of pairs) {
    const { key } = one;
    const deadlineMs = Date.now() + cluster.patienceMs;
    const options = { deadlineMs, repeatable: true, isOptional: true };
    const response = await cluster.client
      .call(KVService.range, { key, revision }, options)
      .catch((error: unknown) => {
        if (!isRpcError(error, rpcErrors.permissionDenied)) throw error;
      });
    yield { key, one, other: response?.kvs[0], revision, isDenied: !response } as Compared;
  }
}

/** The key of the last put, and the first keys, as the archive has them now. */
async function otherPairs(archive: ArchiveReader): Promise<KeyValue[]> {
  const lastPut = await archive.lastPut();
  return [
    ...(lastPut ? await firstPairs(archive, { key: lastPut.key }) : []),
    ...(await firstPairs(archive, prefixRange(""))),
  ];
}

async function firstPairs(archive: ArchiveReader, range: KeyRange): Promise<KeyValue[]> {
  const pairs: KeyValue[] = [];
  for await (const pair of eachPair(archive, range)) if (pairs.push(pair) === SAMPLE_KEYS) break;
  return pairs;
}

function isSamePair(one: KeyValue | undefined, other: KeyValue | undefined): boolean {
  if (one === undefined || other === undefined) return false;
  return (
    one.modRevision === other.modRevision &&
    one.createRevision === other.createRevision &&
    one.version === other.version &&
    one.lease === other.lease &&
    equalBytes(one.value, other.value)
  );
}

function differsAt(key: Uint8Array, revision: number): Relation {
  return different(`${escapeForTerminal(key)} differs between them at revision ${revision}`);
}

function different(evidence: string): Relation {
  return { kind: "different", evidence };
}
