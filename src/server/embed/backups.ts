// SPDX-License-Identifier: Apache-2.0

import { reserveBytes } from "../../core/recovery/index.ts";
import { diskSpace, isSameVolume } from "../../platform/disk-space.ts";
import { createSha256 } from "../../platform/sha256.ts";
import { runInShell } from "../../platform/shell.ts";
import { BackupDirectory, Backups, Uploads } from "../backups/index.ts";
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
    isOnDataVolume = [paths.member, paths.wal].some((path) => isSameVolume(path, config.directory));
    return spareBytesIn(config.directory, isOnDataVolume ? storage.sizeInUseBytes() : undefined);
  };
  const files = { config, identity, spareBytes, digest: createSha256 };
  const directory = new BackupDirectory({ ...files, disk, timers, logger });
  const common = { directory, status: assembly.backupStatus, intervalMs, clock, logger };
  const uploads = new Uploads({
    ...common,
    isResponsibleFor: (id) => id === memberId || membership.member(id) === undefined,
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
    ...{ ...common, memberId, others, revision, timers },
    uploads: command === "" ? undefined : uploads,
    isOnDataVolume: () => isOnDataVolume,
    leader: () => member.loop.status().leader,
    open: () => assembly.exportStore("database"),
  });
}

/** `storeBytes` is undefined on a volume without the store and the WAL, which needs no reserve. */
function spareBytesIn(directory: string, storeBytes: number | undefined): number {
  const { usedBytes, limitBytes } = diskSpace(directory);
  // Some network file systems report no size.
  if (limitBytes === 0) return Number.POSITIVE_INFINITY;
  return (
    limitBytes - usedBytes - (storeBytes === undefined ? 0 : reserveBytes(limitBytes, storeBytes))
  );
}
