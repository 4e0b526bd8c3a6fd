// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import type { Timers } from "../../base/contracts/timers.ts";
import { SHORTAGES } from "../../base/space.ts";
import { type Backend, spaceLeft } from "../../core/backend/index.ts";
import type { MemberState } from "../bootstrap/index.ts";
import { FileWatch } from "../jobs/index.ts";
import { fetchDefragmentation, type PeerClient } from "../peers/index.ts";
import type { Member } from "../replica/index.ts";
import type { MetricRegistry } from "../telemetry/index.ts";
import type { BackendStorage } from "./backend-storage.ts";
import type { Engines } from "./engines.ts";

interface Parts {
  readonly backend: Backend;
  readonly state: MemberState;
  readonly client: PeerClient;
  readonly paths: { readonly member: string };
  readonly engines: Engines;
  readonly member: Member;
  readonly storage: BackendStorage;
  readonly metrics: MetricRegistry;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

/** The job that bounds the store's file, and the metrics of the store's background work. */
export function buildFileWatch(parts: Parts): FileWatch {
  const { backend, state, client, paths, engines, member, storage, metrics } = parts;
  const { clock, timers, logger } = parts;
  const { memberId } = state.identity;
  const others = () => state.membership.peersOf(memberId);
  const watch = new FileWatch({
    backend,
    quotaBytes: () => engines.quota.bytes,
    diskFreeBytes: () => spaceLeft(paths.member),
    defragment: () => storage.defragment(),
    askPeers: () =>
      Promise.all(others().map(({ peerUrls }) => fetchDefragmentation(client, peerUrls))),
    rank: () => others().filter(({ id }) => id < memberId).length,
    reportDisk: (isFull, isLow) => member.quotaGate.reportDisk(isFull, isLow),
    clock,
    timers,
    logger,
  });
  metrics.collect("etcdx_store_file_bytes", () => backend.fileUsage.fileBytes);
  // Alerts compare the bound with the reported size, so it leaves out the same bytes.
  metrics.collect(
    "etcdx_store_file_bound_bytes",
    () => watch.boundBytes - backend.fileUsage.fileBytes + storage.sizeBytes(),
  );
  metrics.collectEach("etcdx_disk_shortage", (emit) => {
    for (const kind of SHORTAGES) emit(Number(kind === watch.shortage), kind);
  });
  metrics.collect("etcdx_compaction_backlog_rows", () => engines.store.compactionBacklog);
  metrics.collect("etcdx_index_backlog_bytes", () => backend.indexBacklogBytes);
  metrics.collect("etcdx_quota_waiting_writes", () => member.quotaGate.waitingWrites);
  return watch;
}
