// SPDX-License-Identifier: Apache-2.0
//
// Whether a cluster continues an archive. After a restore, a wipe or a rollback of its disks, a cluster can
// have the same ID, and use the same revisions for other writes. Only the keys can tell.
//
// The best proof is that both have the same pairs at the archive's last revision. If the cluster has compacted
// that revision, its present pairs serve instead: one that was last written by then must be in the archive, unchanged.

import { KVService } from "../../api/gen/etcdserverpb.ts";
import type { KeyValue } from "../../api/gen/mvccpb.ts";
import { rpcErrors } from "../../api/rpc-errors.ts";
import { equalBytes } from "../../base/bytes.ts";
import { escapeForTerminal } from "../../base/terminal-text.ts";
import { RpcError, withinRateLimits } from "../../client/index.ts";
import { type KeyRange, prefixRange } from "../key-range.ts";
import type { Archive } from "./archive.ts";
import { type ClusterReading, clusterSource } from "./cluster-source.ts";
import { eachPair, pairsByKey } from "./key-source.ts";
import { isReadable } from "./past.ts";

/** The first keys of the archive that are compared too, because the prefix may be empty in both histories. */
const SAMPLE_KEYS = 8;

export type Relation =
  | { readonly kind: "same" }
  | { readonly kind: "different"; readonly evidence: string }
  /** The cluster has compacted the archive's revision, and none of its present pairs contradicts the archive. */
  | {
      readonly kind: "compatible";
      /** The latest archived write that the cluster still has; 0 for none. */
      readonly sharedRevision: number;
      /** Whether the archive has keys, of which not one has lasted in the cluster. */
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
  archive: Archive,
  highest: number,
  cluster: Cluster,
  { oldest, current }: LiveRevisions,
): Promise<Relation> {
  const { revision } = archive;
  if (Math.max(highest, revision) > current)
    return different(
      `the archive reaches revision ${Math.max(highest, revision)}, but the cluster only ${current}`,
    );
  const { client, range, patienceMs } = cluster;
  const options = { deadlineMs: Date.now() + patienceMs };
  if (await isReadable(client, range.key, revision, options))
    return withinRateLimits({}, () => compareAtRevision(archive, cluster));
  if (revision >= oldest && (await isReadable(client, range.key, oldest, options)))
    return different(`a restore of the cluster has skipped revision ${revision}`);
  return withinRateLimits({}, () => compareWithPresent(archive, cluster));
}

async function compareAtRevision(archive: Archive, cluster: Cluster): Promise<Relation> {
  const { revision } = archive;
  for await (const { key, one, other } of compared(archive, cluster, revision))
    if (!isSamePair(one, other)) return differsAt(key, revision);
  return { kind: "same" };
}

async function compareWithPresent(archive: Archive, cluster: Cluster): Promise<Relation> {
  const { revision } = archive;
  let [sharedRevision, hasKeys, hasLasted] = [0, false, false];
  for await (const { key, one: archived, other: now } of compared(archive, cluster, 0)) {
    hasKeys ||= archived !== undefined;
    if (now === undefined || now.createRevision > revision) continue;
    const isUnchanged = now.modRevision <= revision;
    const fits = isUnchanged
      ? isSamePair(archived, now)
      : archived?.createRevision === now.createRevision && archived.version < now.version;
    if (!fits) return differsAt(key, revision);
    hasLasted = true;
    if (isUnchanged) sharedRevision = Math.max(sharedRevision, now.modRevision);
  }
  return { kind: "compatible", sharedRevision, isDisjoint: hasKeys && !hasLasted };
}

/** The pairs of the range in the archive and in the cluster, then those of a few other keys. */
async function* compared(archive: Archive, cluster: Cluster, revision: number) {
  const { client, range, patienceMs } = cluster;
  yield* pairsByKey(archive, await clusterSource({ ...cluster, revision }), range);
  const lastPut = await archive.lastPutKey();
  const samples = [
    ...(lastPut ? await firstPairs(archive, { key: lastPut }) : []),
    ...(await firstPairs(archive, prefixRange(""))),
  ];
  for (const one of samples) {
    const { key } = one;
    const options = { deadlineMs: Date.now() + patienceMs, repeatable: true, isOptional: true };
    try {
      const { kvs } = await client.call(KVService.range, { key, revision }, options);
      yield { key, one, other: kvs[0] };
    } catch (error) {
      const isDenied =
        error instanceof RpcError && error.details === rpcErrors.permissionDenied.message;
      if (!isDenied) throw error;
    }
  }
}

async function firstPairs(archive: Archive, range: KeyRange): Promise<KeyValue[]> {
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
