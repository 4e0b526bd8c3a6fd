// SPDX-License-Identifier: Apache-2.0

import { join } from "node:path";
import { MaintenanceService } from "../../api/gen/etcdserverpb.ts";
import type { Clock } from "../../base/contracts/clock.ts";
import { pause, type Timers } from "../../base/contracts/timers.ts";
import { siBytes } from "../../base/si-bytes.ts";
import { threadUrl } from "../../base/thread-url.ts";
import { snapshotTimeoutMs } from "../../client/index.ts";
import { hasAuthentication, reserveBytes, termAfter } from "../../core/archive/index.ts";
import { diskSpace } from "../../platform/disk-space.ts";
import { WorkerThread } from "../../platform/worker-thread.ts";
import type { BackupChunk, BackupSource } from "../save/index.ts";
import type { ChangeLog, EntryId } from "./change-log.ts";
import { headOf, OtherHistory, type Source, soon } from "./connect.ts";
import { NURSERY_MIB, PLACE_MS_MAX, SYNC_MS } from "./limits.ts";
import type { SnapshotCalls } from "./snapshot-thread.ts";
import type { WitnessFile } from "./witness-file.ts";

export interface SnapshotsOptions {
  readonly log: ChangeLog;
  readonly witnesses: WitnessFile;
  /** Where a snapshot is until it has been saved. */
  readonly directory: string;
  readonly recipients: readonly string[];
  /** Whether the cluster's history is known to continue the log. */
  readonly isVerified: () => boolean;
  readonly clock: Clock;
  readonly timers: Timers;
}

/** Fetches a member's snapshots, one at a time, as backups that have a position in the change log. */
export class Snapshots {
  /** The size of the member's database when it was last asked. */
  dbSize = 0;
  readonly #options: SnapshotsOptions;
  #thread: WorkerThread<SnapshotCalls> | undefined;
  #isStopped = false;

  constructor(options: SnapshotsOptions) {
    this.#options = options;
  }

  /** The space that the next download needs, and does not have already. */
  get reservedBytes(): number {
    return this.#thread?.isRunning ? 0 : this.dbSize;
  }

  /** Rejects with `OtherHistory` unless the snapshot continues the earlier backups. */
  async open({ client, options, clusterId }: Source): Promise<BackupSource> {
    const { log, witnesses, directory, recipients } = this.#options;
    // This renews an expired token, which the status of etcd 3.5 rejects with an error of its own.
    await headOf(client);
    this.dbSize = (await client.call(MaintenanceService.status, {}, soon())).dbSize;
    this.#requireSpace();
    if (this.#isStopped) throw new Error("the command is stopping");
    const url = threadUrl("snapshot-thread", import.meta.url);
    const thread = new WorkerThread<SnapshotCalls>(url, {
      name: "snapshot",
      resourceLimits: { maxYoungGenerationSizeMb: NURSERY_MIB },
    });
    const close = (): void => void thread.stop().catch(() => {});
    this.#thread = thread;
    try {
      const [{ term }, { doubts }] = [log, witnesses];
      log.trackPositions();
      const [timeoutMs, path] = [snapshotTimeoutMs(this.dbSize), join(directory, "download.db")];
      const download = { options, clusterId, timeoutMs, path, witnesses: witnesses.all };
      const { revision, isEnabled, witnessResult, sample } = await thread.call(
        "download",
        download,
      );
      const objection = witnesses.objectionTo(witnessResult);
      if (objection !== undefined) throw new OtherHistory(objection);
      if (witnesses.doubts === doubts) witnesses.confirm(sample);
      // A restore reports the term's state as the file's, and the probe can miss a change.
      if (isEnabled !== hasAuthentication(term)) {
        if (log.term === term) log.raiseTerm(termAfter(term, { revision: undefined, isEnabled }));
        throw new Error(
          "authentication was enabled or disabled before the snapshot; another backup follows",
        );
      }
      const metadata = await this.#positionOf(revision);
      if (metadata.term !== term)
        throw new Error("users or roles have changed during the snapshot");
      await log.sync();
      const sizeBytes = await thread.call("place", metadata, recipients);
      return {
        sizeBytes,
        revision,
        snapshot: { metadata },
        next: chunkReader(thread),
        close,
      };
    } catch (error) {
      close();
      throw error;
    } finally {
      log.positions = undefined;
    }
  }

  /** A backup that is being fetched or saved fails. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#thread?.stop();
  }

  /** A full disk would end the WAL, and with it the recording. */
  #requireSpace(): void {
    const { directory } = this.#options;
    const { usedBytes, limitBytes } = diskSpace(directory);
    const lacking = usedBytes + reserveBytes(limitBytes, this.dbSize) - limitBytes;
    if (limitBytes === 0 || lacking <= 0) return;
    throw new Error(
      `${directory} lacks ${siBytes(lacking)} for a snapshot and the WAL: free space there, or enlarge its volume`,
    );
  }

  async #positionOf(revision: number): Promise<EntryId> {
    const { log, isVerified, clock, timers } = this.#options;
    const endMs = clock.monotonicMs() + PLACE_MS_MAX;
    const isReached = (): boolean => isVerified() && log.revision >= revision;
    while (!isReached() && !this.#isStopped && clock.monotonicMs() < endMs)
      await pause(timers, SYNC_MS);
    const position = isReached() ? log.positions?.get(revision) : undefined;
    if (position !== undefined) return position;
    throw new Error(`the watch has not delivered revision ${revision}, which the snapshot has`);
  }
}

/** Frees each chunk when the next one is requested. The garbage collector would let 60 MB of them gather. */
function chunkReader(thread: WorkerThread<SnapshotCalls>): BackupSource["next"] {
  let chunk: BackupChunk | undefined;
  return async () => {
    if (chunk?.kind === "chunk") (chunk.bytes.buffer as ArrayBuffer).transfer(0);
    chunk = await thread.call("next");
    return chunk;
  };
}
