// SPDX-License-Identifier: Apache-2.0

import { BucketLag, type Position } from "../../core/archive/index.ts";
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
    const { state, paths, backend, backupStatus: status, clock, timers, logger } = parts;
    const applied = () => readLinearizably(parts);
    const job = { config, identity: state.identity, paths };
    const common = { job, applied, status, clock, timers, logger };
    const volume = new BackupVolume({
      ...common,
      storeBytes: () => backend.usedBytes,
      timeline: () => parts.timeline.id,
    });
    const uploading = {
      timeline: () => this.#timeline,
      origin: () => parts.timeline.origin,
      otherMemberIds: () => otherMemberIds(parts),
    };
    const { commit } = state.storage.initialState().hardState;
    const indexAtStart = Math.max(commit, backend.boundary.consistentIndex);
    const lag = config.bucket === "" ? undefined : new BucketLag(clock, indexAtStart);
    status.bucketLag = lag;
    const bucket = lag && new BucketUploads({ ...common, ...uploading, lag });
    this.#volume = volume;
    this.#bucket = bucket;
    this.#timeline = new MemberTimeline({
      ...common,
      file: parts.timeline,
      ofPeers: () => askPeers(parts, (urls) => fetchTimeline(parts.client, urls, state.identity)),
      ofDirectory: async () =>
        (await volume.scan(clock.unixMs(), false)).flatMap(({ record }) =>
          record === undefined || record.isSuperseded ? [] : record.timeline,
        ),
      continuesDirectory: (timeline) => volume.continues(timeline, parts.timeline.origin),
      continuesBucket: bucket && ((timeline) => bucket.continues(timeline)),
      position: () => positionOf(parts),
      ownTag: parts.config.isObserver ? parts.random.intBelow(2 ** 32) : undefined,
      firstRequestTag: () => volume.firstRequestTag(parts.engines.replica.storedIndex),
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
      behindSinceMs: () => this.#parts.upToDate.behindSinceMs,
      lastIndexAllowed: () =>
        this.#timeline.checked === undefined ? unchecked : engines.replica.durableIndexMax,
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
    this.#parts.backupStatus.bucketLag?.applied(this.#parts.backend.boundary.consistentIndex);
  }

  /** A Raft snapshot has replaced the data. */
  onRestored(): void {
    if (this.#archive === undefined) return;
    this.#archive.onRestored();
    this.#backups?.startCheck();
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
          // The voters do not take turns with an observer.
          if (parts.config.isObserver) return undefined;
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
  const { membership, identity } = parts.state;
  const responses = await Promise.all(
    membership.peersOf(identity.memberId).map(({ id }) => ask(transport.urlsOf(id), id)),
  );
  return responses.filter((response) => response !== undefined);
}

/** Undefined without a quorum, or with a stalled WAL: callers read the WAL up to this position. */
export async function readLinearizably(parts: Parts): Promise<Position | undefined> {
  const { member, config } = parts;
  const position = await new Promise<Position | undefined>((resolve) => {
    const serve = (): void => resolve(positionOf(parts));
    member.loop.read({ serve, unserved: () => resolve(undefined) });
  });
  const isStored = position && (await member.whenStored(config.requestTimeoutMs));
  return isStored ? position : undefined;
}

function positionOf({ backend, engines }: Parts): Position {
  return { index: backend.boundary.consistentIndex, revision: engines.store.currentRevision };
}
