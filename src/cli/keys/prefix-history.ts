// SPDX-License-Identifier: Apache-2.0
//
// What has happened to a prefix since a point in time: from the cluster's history, and before that
// from the archive.

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { KVService } from "../../api/gen/etcdserverpb.ts";
import type { Client } from "../../client/index.ts";
import { readCatalog } from "../../offline/archive/catalog.ts";
import { type ArchiveSource, timelineOfCluster } from "../../offline/archive/choose-timeline.ts";
import { addChange, type KeyChanges } from "../../offline/archive/key-changes.ts";
import { absenceWarnings, pointText, type Target } from "../../offline/archive/target.ts";
import { runInWorker } from "../../offline/build/build-in-worker.ts";
import type { ArchivedChanges } from "../../offline/build/replay-archive.ts";
import { NodeDisk } from "../../platform/node-disk.ts";
import type { Call } from "../command.ts";
import type { Session } from "../connect.ts";
import { CommandFailure, ExitCode } from "../failures/exit-code.ts";
import type { KeyRange } from "../key-range.ts";
import { offline, offlineNow } from "../util/database.ts";
import { longWork } from "../util/long-work.ts";
import {
  compactedMeanwhile,
  oldestRevision,
  type PastOptions,
  warnOfEarlyProgress,
  watchPast,
} from "./past.ts";
import { RevisionTimes } from "./revision-times.ts";
import { endOf } from "./snapshot-source.ts";

const DELETE = 1;
/** Releases that report progress too early serve a watch that is behind every 100 ms. */
const EARLY_PROGRESS_QUIET_MS = 2000;

type Archive = Omit<ArchiveSource, "target">;

/** The cluster, and the revisions of its own history. */
interface Live {
  readonly clusterId: bigint;
  readonly oldest: number;
  readonly current: number;
}

export interface HistoryQuery {
  readonly call: Call;
  readonly session: Session;
  readonly client: Client;
  readonly options: () => PastOptions;
  readonly range: KeyRange;
  readonly target: Exclude<Target, { kind: "latest" }>;
  /** 0 for the first change after the target. */
  readonly untilRevision: number;
  /** `--deleted`: only keys that do not exist now are written. */
  readonly isDeletedOnly: boolean;
  /** Undefined to use only the cluster's history. */
  readonly archive:
    | {
        readonly location: string;
        readonly timeline: string;
        readonly identities: readonly string[];
      }
    | undefined;
}

export interface PrefixHistory extends KeyChanges {
  readonly targetRevision: number;
  /** What is uncertain about the target or the changes. */
  readonly warnings: readonly string[];
}

async function forServerVersion(query: HistoryQuery): Promise<HistoryQuery> {
  const { call, client, options } = query;
  if (!(await warnOfEarlyProgress(call, client, options(), true))) return query;
  return { ...query, options: () => ({ ...options(), quietMs: EARLY_PROGRESS_QUIET_MS }) };
}

export async function prefixHistory(given: HistoryQuery): Promise<PrefixHistory> {
  const { client, range, archive, target } = given;
  const reading = { ...given.options(), repeatable: true };
  const { header } = await client.call(KVService.range, { key: range.key }, reading);
  const { clusterId = 0n, revision: current = 0 } = header ?? {};
  const query = await forServerVersion(given);
  const oldest = await oldestRevision(client, range.key, query.options());
  const live = { clusterId, oldest, current };
  if (archive === undefined) {
    const advice = "set --from to a backup directory with an archive";
    return liveHistory(query, live, advice);
  }
  const { location, timeline, identities } = archive;
  const all = await offline(readCatalog(new NodeDisk(), location));
  const catalog = offlineNow(() => timelineOfCluster(all, clusterId, timeline));
  const isArchived = catalog.bases.some(({ window }) =>
    target.kind === "time" ? window.unixMs >= target.unixMs : window.revision >= target.revision,
  );
  // The archive has the more precise times.
  if (isArchived && (target.kind === "time" || target.revision < oldest))
    return archivedHistory(query, { catalog, identities }, live);
  const [end] = catalog.bases.map(({ window }) => window).sort((a, b) => b.revision - a.revision);
  const extent = end ? `ends at ${pointText(end)}` : "has no backup yet";
  const advice = catalog.segments.some((each) => each.timeline === catalog.timeline)
    ? `${location} ${extent}: try again after the next segment (--archive-interval), or with another member's directory`
    : `${location} ${extent}, and has no segments: try again after the next one if the members have --archive, else load the keys from a backup`;
  return liveHistory(query, live, advice);
}

/** @param advice what to do if the cluster's history does not have the target */
async function liveHistory(query: HistoryQuery, live: Live, advice: string) {
  const { target, session, untilRevision } = query;
  const { oldest, current } = live;
  const other = query.archive
    ? `--to REVISION; ${advice}`
    : "--to REVISION or --from BACKUP_DIRECTORY";
  const { revision: targetRevision, latest } =
    target.kind === "revision"
      ? { revision: target.revision, latest: target.revision }
      : await RevisionTimes.with(session.options, (times) =>
          times.revisionsAt(target.unixMs, other),
        );
  if (targetRevision > current)
    throw failure(`revision ${targetRevision} is after the current one, ${current}`);
  if (targetRevision < oldest) {
    throw failure(
      `revision ${targetRevision} has been compacted; the oldest one available is ${oldest}; ${advice}`,
    );
  }
  const changes = { untilRevision, keys: new Map(), bytes: 0 };
  await addLiveChanges(query, changes, targetRevision);
  return { ...changes, targetRevision, warnings: absenceWarnings(target, targetRevision, latest) };
}

async function archivedHistory(query: HistoryQuery, archive: Archive, live: Live) {
  const { oldest } = live;
  const { target, changes, lastRevision, problem } = await fromArchive(query, archive, oldest);
  const { warnings } = target;
  const history = { ...changes, targetRevision: target.revision, warnings };
  if (problem === undefined) {
    await addLiveChanges(query, history, lastRevision);
    return history;
  }
  // It has every key of the target. The cluster's history would add keys that were created in the gap.
  if (wantsAllKeys(query)) return history;
  const unknown = `the changes in revisions ${lastRevision + 1} to ${oldest} are unknown: ${problem}`;
  if (changes.untilRevision === 0 || changes.untilRevision > lastRevision)
    throw failure(
      `${unknown}; try again after the next segment, or with another member's archive. --deleted without --until needs only the state at --to`,
    );
  await addLiveChanges(query, history, oldest);
  return {
    ...history,
    warnings: [...warnings, `${unknown}; a key that was deleted again in them is restored`],
  };
}

/** Whether every missing key comes back, so that it does not matter when it was deleted. */
export function wantsAllKeys({ isDeletedOnly, untilRevision }: HistoryQuery): boolean {
  return isDeletedOnly && untilRevision === Number.POSITIVE_INFINITY;
}

async function fromArchive(
  query: HistoryQuery,
  archive: Archive,
  liveRevision: number,
): Promise<ArchivedChanges> {
  const { call, range, target, untilRevision } = query;
  const wanted = { key: range.key, end: endOf(range.key, range.rangeEnd), untilRevision };
  const source = { ...archive, target };
  let result: unknown;
  await longWork(call, { isOfEtcd: false }, async (hooks) => {
    const directory = mkdtempSync(join(tmpdir(), "etcdx-undo-"));
    const job = { kind: "changes", spelling: [], source, directory, liveRevision } as const;
    try {
      result = await runInWorker({ ...job, ...wanted, wantsAllKeys: wantsAllKeys(query) }, hooks);
    } finally {
      rmSync(directory, { recursive: true, force: true });
    }
  });
  return result as ArchivedChanges;
}

async function addLiveChanges(query: HistoryQuery, changes: KeyChanges, after: number) {
  const { client, range, options } = query;
  const request = { ...range, startRevision: after + 1, prevKv: true };
  for await (const { events, compactRevision } of watchPast(client, request, options())) {
    if (compactRevision !== 0) throw compactedMeanwhile(compactRevision);
    for (const { type, kv, prevKv } of events) {
      if (kv === undefined) continue;
      const change = { key: kv.key, revision: kv.modRevision, isDeleted: type === DELETE };
      const previous = () => {
        // A compaction removes it without an error.
        if (prevKv === undefined && kv.version !== 1) throw compactedMeanwhile(kv.modRevision);
        return prevKv;
      };
      offlineNow(() => addChange(changes, change, previous));
    }
  }
}

function failure(text: string): CommandFailure {
  return new CommandFailure(ExitCode.error, text);
}
