// SPDX-License-Identifier: Apache-2.0

import { createSha256 } from "../../platform/sha256.ts";
import { runInShell } from "../../platform/shell.ts";
import { Archive, BackupDirectory, Backups, backupSpace, Uploads } from "../backups/index.ts";
import type { BackupConfig } from "../config/index.ts";
import { fetchLastBackup } from "../peers/index.ts";
import type { Assembly } from "./assembly.ts";

/** The scheduled backups of a member; nothing runs yet. */
export function buildBackups(assembly: Assembly, config: BackupConfig): Backups {
  const { client, state, peers, member, engines, paths, storage, disk, clock, timers, logger } =
    assembly;
  const { identity, membership } = state;
  const { memberId } = identity;
  const { intervalMs, command } = config;
  let isOnDataVolume = false;
  const spareBytes = (): number => {
    const space = backupSpace(config.directory, paths, storage.sizeInUseBytes());
    isOnDataVolume = space.isOnDataVolume;
    return space.spareBytes;
  };
  const files = { config, identity, spareBytes, digest: createSha256 };
  const directory = new BackupDirectory({ ...files, disk, timers, logger });
  const common = { directory, status: assembly.backupStatus, intervalMs, clock, logger };
  const uploads = new Uploads({
    ...common,
    pending: () => directory.pendingUpload((id) => id === memberId || !membership.member(id)),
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
    isOnDataVolume: () => isOnDataVolume,
    leader: () => member.loop.status().leader,
    open: () => assembly.exportStore("database", config.recipients),
  });
}

/** Starts the archive, if it is configured. */
export function startArchive(assembly: Assembly): Archive | undefined {
  const { state, paths, backend, engines, storage, clock, timers, logger } = assembly;
  const config = assembly.config.backups;
  if (config?.archiveIntervalMs === undefined) return undefined;
  return new Archive({
    job: { config, intervalMs: config.archiveIntervalMs, identity: state.identity, paths },
    appliedIndex: () => backend.boundary.consistentIndex,
    revision: () => engines.store.currentRevision,
    storeBytes: () => storage.sizeInUseBytes(),
    memberIds: () => state.membership.members().map(({ id }) => id),
    status: assembly.backupStatus,
    clock,
    timers,
    logger,
  });
}
