// SPDX-License-Identifier: Apache-2.0

import { runInShell } from "../../platform/shell.ts";
import { Archive, Backups, BackupVolume, pendingBackup, Uploads } from "../backups/index.ts";
import type { BackupConfig } from "../config/index.ts";
import { fetchLastBackup } from "../peers/index.ts";
import type { MemberBase } from "./base.ts";
import type { Peers } from "./peers.ts";

type Parts = MemberBase & { readonly peers: Peers };

export interface BackupJobs {
  startArchive(): void;
  /** Entries may have been applied. */
  onTurn(): void;
  startSchedule(): void;
  stop(): Promise<void>;
}

/** The scheduled backups and the archive, if they are configured; nothing runs yet. */
export function buildBackupJobs(parts: Parts): BackupJobs | undefined {
  const { state, paths, storage, backupStatus: status, timers, logger } = parts;
  const config = parts.config.backups;
  if (config === undefined) return undefined;
  const volume = new BackupVolume({
    job: { config, identity: state.identity, paths },
    storeBytes: () => storage.sizeInUseBytes(),
    status,
    timers,
    logger,
  });
  let archive: Archive | undefined;
  let backups: Backups | undefined;
  return {
    startArchive: () => {
      archive = startArchive(parts, config, volume);
    },
    onTurn: () => archive?.onTurn(),
    startSchedule: () => {
      backups = buildBackups(parts, config, volume);
      backups.start();
    },
    stop: async () => {
      // Stopping the volume ends whatever the scheduled backups still wait for.
      const stopVolume = async (): Promise<void> => {
        await archive?.stop();
        await volume.stop();
      };
      await Promise.all([backups?.stop(), stopVolume()]);
    },
  };
}

function otherMemberIds({ state }: Parts): bigint[] {
  const ids = state.membership.members().map(({ id }) => id);
  return ids.filter((id) => id !== state.identity.memberId);
}

function buildBackups(parts: Parts, config: BackupConfig, directory: BackupVolume): Backups {
  const { client, state, peers, member, engines, clock, timers, logger } = parts;
  const { identity, membership } = state;
  const { memberId } = identity;
  const { intervalMs, command } = config;
  const common = { directory, status: parts.backupStatus, intervalMs, clock, logger };
  const uploads = new Uploads({
    ...common,
    pending: () => pendingBackup(directory, otherMemberIds(parts)),
    run: (path, signal) => runInShell(command, { BACKUP: path }, signal),
  });
  const others = async () => {
    const responses = membership.members().map(async ({ id }) => {
      const urls = id === memberId ? [] : peers.links.transport.urlsOf(id);
      const last = await fetchLastBackup(client, urls);
      return last === undefined ? [] : [{ id, ...last }];
    });
    return (await Promise.all(responses)).flat();
  };
  const revision = (): Promise<number | undefined> =>
    new Promise((resolve) => {
      const serve = (): void => resolve(engines.store.currentRevision);
      member.loop.read({ serve, unserved: () => resolve(undefined) });
    });
  return new Backups({
    ...common,
    memberId,
    others,
    revision,
    timers,
    uploads: command === "" ? undefined : uploads,
    usesReserve: () => directory.usesReserve,
    leader: () => member.loop.status().leader,
    open: () => parts.exportStore("database", config.recipients),
  });
}

function startArchive(
  parts: Parts,
  config: BackupConfig,
  volume: BackupVolume,
): Archive | undefined {
  const { backend, engines, clock, timers, logger } = parts;
  if (config.archiveIntervalMs === undefined) return undefined;
  return new Archive({
    intervalMs: config.archiveIntervalMs,
    send: (request) => volume.archive(request),
    appliedIndex: () => backend.boundary.consistentIndex,
    revision: () => engines.store.currentRevision,
    otherMemberIds: () => otherMemberIds(parts),
    status: parts.backupStatus,
    clock,
    timers,
    logger,
  });
}
