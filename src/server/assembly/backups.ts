// SPDX-License-Identifier: Apache-2.0

import {
  Archive,
  Backups,
  BackupVolume,
  BucketUploads,
  commandUploads,
  MemberTimeline,
  pendingBackup,
  Uploads,
} from "../backups/index.ts";
import type { BackupConfig } from "../config/index.ts";
import { fetchLastBackup, fetchTimeline } from "../peers/index.ts";
import type { MemberBase } from "./base.ts";
import type { Peers } from "./peers.ts";

type Parts = MemberBase & { readonly peers: Peers };

/** The scheduled backups, the archive and their uploads; nothing runs until it is started. */
export class BackupJobs {
  readonly #parts: Parts;
  readonly #config: BackupConfig;
  readonly #volume: BackupVolume;
  readonly #bucket: BucketUploads | undefined;
  readonly #timeline: MemberTimeline;
  #archive: Archive | undefined;
  #backups: Backups | undefined;

  constructor(parts: Parts, config: BackupConfig) {
    this.#parts = parts;
    this.#config = config;
    const { state, paths, storage, backend, backupStatus: status, clock, timers, logger } = parts;
    const common = { status, clock, timers, logger };
    const volume = new BackupVolume({
      ...common,
      job: { config, identity: state.identity, paths },
      storeBytes: () => storage.sizeInUseBytes(),
      timeline: () => parts.timeline.id,
    });
    const uploading = {
      config,
      timeline: () => this.#timeline,
      otherMemberIds: () => otherMemberIds(parts),
    };
    const bucket =
      config.bucket === "" ? undefined : new BucketUploads({ ...common, ...uploading });
    this.#volume = volume;
    this.#bucket = bucket;
    this.#timeline = new MemberTimeline({
      ...common,
      file: parts.timeline,
      ofPeers: () => askPeers(parts, (urls) => fetchTimeline(parts.client, urls, state.identity)),
      applied: () => readLinearizably(parts),
      ofDirectory: async () =>
        (await volume.scan(clock.unixMs(), false)).flatMap(({ record }) =>
          record === undefined || record.isSuperseded ? [] : record.timeline,
        ),
      directoryEnds: (timeline) => volume.logEnds(timeline),
      bucketEnds: bucket && ((timeline) => bucket.logEnds(timeline)),
      hasEnds: (ends, applied) => volume.hasEnds(ends, applied),
      firstRequestTag: () => volume.firstRequestTag(backend.boundary.consistentIndex),
      changed: () => this.#archive?.writeNow(),
    });
  }

  startArchive(): void {
    const { backend, engines, timeline, clock, timers, logger } = this.#parts;
    const intervalMs = this.#config.archiveIntervalMs;
    if (intervalMs === undefined) return;
    // What was committed before this start belongs to the stored timeline, whatever follows.
    const { commit } = this.#parts.state.storage.initialState().hardState;
    const unchecked = timeline.id === undefined ? 0 : commit;
    this.#archive = new Archive({
      intervalMs,
      send: (request) => this.#volume.archive(request),
      appliedIndex: () => backend.boundary.consistentIndex,
      revision: () => engines.store.currentRevision,
      lastIndexAllowed: () => (this.#timeline.checked === undefined ? unchecked : Infinity),
      timelineChecked: () => this.#timeline.idle(),
      responded: (hasNewSegments) => this.#bucket?.checkSegments(hasNewSegments),
      otherMemberIds: () => otherMemberIds(this.#parts),
      status: this.#parts.backupStatus,
      clock,
      timers,
      logger,
    });
  }

  /** Entries may have been applied. */
  onTurn(): void {
    this.#archive?.onTurn();
  }

  /** The member must have published its name, which is the first request of a new log. */
  startSchedule(): void {
    const [parts, directory] = [this.#parts, this.#volume];
    const { client, state, member, clock, timers, logger } = parts;
    const { intervalMs, command, recipients } = this.#config;
    const common = { directory, status: parts.backupStatus, intervalMs, clock, logger };
    const pending = () => pendingBackup(directory, otherMemberIds(parts));
    this.#backups = new Backups({
      ...common,
      recipients,
      memberId: state.identity.memberId,
      timeline: this.#timeline,
      others: () =>
        askPeers(parts, async (urls, id) => {
          const last = await fetchLastBackup(client, urls);
          return last && { id, ...last };
        }),
      isCurrent: async () => (await readLinearizably(parts)) !== undefined,
      timers,
      uploads: [
        ...(command === ""
          ? []
          : [new Uploads({ ...common, ...commandUploads(command), pending })]),
        ...(this.#bucket === undefined ? [] : [this.#bucket.backups]),
      ],
      usesReserve: () => directory.usesReserve,
      leader: () => member.loop.status().leader,
      open: () => parts.exportStore("database", recipients),
    });
    this.#backups.start();
  }

  async stop(): Promise<void> {
    // Stopping the processes ends whatever the scheduled backups still wait for.
    const stopProcesses = async (): Promise<void> => {
      await this.#archive?.stop();
      await Promise.all([this.#volume.stop(), this.#bucket?.stop()]);
    };
    await Promise.all([this.#backups?.stop(), stopProcesses()]);
  }
}

function otherMemberIds({ state }: Parts): bigint[] {
  const ids = state.membership.members().map(({ id }) => id);
  return ids.filter((id) => id !== state.identity.memberId);
}

/** The responses of those other members that have one. */
async function askPeers<T>(
  parts: Parts,
  ask: (urls: readonly string[], id: bigint) => Promise<T | undefined>,
): Promise<T[]> {
  const { transport } = parts.peers.links;
  const responses = await Promise.all(
    otherMemberIds(parts).map((id) => ask(transport.urlsOf(id), id)),
  );
  return responses.filter((response) => response !== undefined);
}

/** Undefined without a quorum. */
function readLinearizably({ member, backend, engines }: Parts) {
  return new Promise<{ index: number; revision: number } | undefined>((resolve) => {
    const serve = (): void =>
      resolve({ index: backend.boundary.consistentIndex, revision: engines.store.currentRevision });
    member.loop.read({ serve, unserved: () => resolve(undefined) });
  });
}
