// SPDX-License-Identifier: Apache-2.0

import { AlarmRequest, AlarmRequest_AlarmAction, AlarmType } from "../../api/gen/etcdserverpb.ts";
import type { StoredHash } from "../../core/mvcc/index.ts";
import { lastCorruption, recordCorruption } from "../bootstrap/index.ts";
import { CorruptionCheck, isContradicted, type PeerHash, Scrubber } from "../jobs/index.ts";
import { fetchHash } from "../peers/index.ts";
import { proposeOwn } from "../replica/index.ts";
import type { Assembly } from "./assembly.ts";

const CALLER = "assembly/corruption.ts";

/** Stops the member when its store is corrupt, and exports the metrics. The result is not running yet. */
export function watchStore(assembly: Assembly): Scrubber {
  const { config, backend, member, engines, metrics, disk, paths, clock, logger } = assembly;
  backend.onCorruption((corruption) => member.fail(corruption));
  let last = lastCorruption(disk, paths);
  const repaired = (pages: readonly number[]): void => {
    const text =
      "pages of the store were corrupt on the disk, and were rewritten from memory; check the disk";
    logger.log("error", CALLER, text, { path: paths.storeFile, pages: pages.join() });
    recordCorruption(disk, paths, new Error(text));
    last = lastCorruption(disk, paths);
  };
  const scrubber = new Scrubber({
    intervalMs: config.corruptionChecks.scrubMs,
    backend,
    store: engines.store,
    repaired,
    work: member.background.register(() => 0),
    clock,
    logger,
  });
  metrics.collectEach("etcdx_corruption_detected_seconds", (emit) => {
    if (last !== undefined) emit(last.timeMs / 1000, config.name, last.file);
  });
  metrics.collect("etcdx_last_scrub_seconds", () => scrubber.finishedMs / 1000);
  metrics.collect("etcdx_store_checksums_complete", () => Number(backend.hasAllChecksums));
  return scrubber;
}

/** Compares the data of this member, while it leads, with that of the others. */
export function corruptionCheck(assembly: Assembly): CorruptionCheck {
  const { config, member, state, timers, logger, engines } = assembly;
  const { memberId } = state.identity;
  const raise = async (id: bigint): Promise<void> => {
    if (engines.alarms.has(id, AlarmType.CORRUPT)) return;
    const action = AlarmRequest_AlarmAction.ACTIVATE;
    const request = { action, memberID: id, alarm: AlarmType.CORRUPT };
    await proposeOwn(member.loop, "alarm", AlarmRequest.encode(request));
  };
  const { corruptionChecks } = config;
  const { comparesCompactions, compactionsMs } = corruptionChecks;
  return new CorruptionCheck(
    {
      memberId,
      isLeader: () => member.loop.isReadyLeader,
      currentHash: () => currentHash(assembly),
      compactionHashes: () => member.loop.store.compactionHashes(),
      peerHashes: (revision) => peerHashes(assembly, revision),
      raise: (id) => void raise(id),
      timers,
      logger,
    },
    { ...corruptionChecks, compactionsMs: comparesCompactions ? compactionsMs : 0 },
  );
}

/** The error if other members have different data at the same revision. */
export async function initialCorruption(assembly: Assembly): Promise<string | undefined> {
  const own = await currentHash(assembly);
  if (own === undefined) return undefined;
  const peers = await peerHashes(assembly, own.hashRevision);
  if (!isContradicted(own, peers)) return undefined;
  const id = assembly.state.identity.memberId.toString(16);
  return `${id} found data inconsistency with peers; replace this member (etcdctl member remove, add)`;
}

function currentHash({ hashes }: Assembly): Promise<StoredHash | undefined> {
  return new Promise((resolve) => {
    hashes.ofRevision(0, { isOver: false, done: resolve, refused: () => resolve(undefined) });
  });
}

function peerHashes(assembly: Assembly, revision: number): Promise<PeerHash[]> {
  const { client, config, state } = assembly;
  const { clusterId, memberId } = state.identity;
  const others = state.membership.members().filter(({ id }) => id !== memberId);
  const question = { clusterId, revision, timeoutMs: config.requestTimeoutMs };
  return Promise.all(
    others.map(async ({ id, peerUrls }) => ({
      id,
      hash: await fetchHash(client, peerUrls, question),
    })),
  );
}
