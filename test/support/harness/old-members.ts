// SPDX-License-Identifier: Apache-2.0

import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { DIRECTORY_MODE, FILE_MODE } from "../../../src/base/file-modes.ts";
import { restoreDatabase } from "../../../src/core/etcd-db/index.ts";
import { encodeMember } from "../../../src/core/membership/index.ts";
import { confStateOf } from "../../../src/core/replica/index.ts";
import { encodeMembershipV2, Snapshotter } from "../../../src/core/snap/index.ts";
import { Wal } from "../../../src/core/wal/index.ts";
import { bootstrapCluster, dataPaths, encodeMetadata } from "../../../src/member/index.ts";
import { NodeDisk } from "../../../src/platform/node-disk.ts";
import { createSha256 } from "../../../src/platform/sha256.ts";
import type { ClusterMember } from "./cluster.ts";
import { etcdxCommand } from "./server-command.ts";
import { ServerProcess } from "./server-process.ts";

const ETCDCTL = join(import.meta.dirname, "../../../bin/etcdctl");
const disk = new NodeDisk();

export interface Counters {
  readonly revision: number;
  readonly index: number;
  readonly term: number;
}

/**
 * Writes the data directories of a cluster that has these counters and no keys, in etcd's format.
 * A restore cannot do that, since it begins a new Raft log.
 */
export async function writeOldMembers(
  all: readonly ClusterMember[],
  parentDir: string,
  { revision, index, term }: Counters,
): Promise<void> {
  using files = new DisposableStack();
  const close = (file: { close(): void }): void => file.close();
  const source = files.adopt(disk.open(await saveEmptySnapshot(parentDir), "read"), close);
  const initial = all.map(({ name, peerUrl }) => ({ name, peerUrls: [peerUrl] }));
  for (const { name, dataDir } of all) {
    const paths = dataPaths(dataDir, undefined);
    const { members, identity } = bootstrapCluster(initial, name, "etcd-cluster");
    disk.makeDirectory(paths.snap, DIRECTORY_MODE);
    restoreDatabase(
      source,
      files.adopt(disk.open(paths.goDatabase, "create-exclusive", FILE_MODE), close),
      {
        createSha256,
        skipsHashCheck: true,
        members: members.map((member) => ({ id: member.id, json: encodeMember(member) })),
        consistentIndex: index,
        term,
        bumpRevision: revision,
      },
    );
    const confState = confStateOf(members);
    const data = encodeMembershipV2({ members, removedIds: [], version: undefined });
    await new Snapshotter(disk, paths.snap).save({ data, metadata: { confState, index, term } });
    const wal = files.adopt(Wal.create(disk, paths.wal, encodeMetadata(identity)), close);
    wal.saveSnapshot(index, term, confState);
    wal.append({ term, vote: 0n, commit: index }, []);
    wal.syncNow();
  }
}

async function saveEmptySnapshot(parentDir: string): Promise<string> {
  const path = join(parentDir, "empty.db");
  const server = await ServerProcess.start(etcdxCommand(), { parentDir });
  const words = [
    ETCDCTL,
    `--endpoints=${server.endpoint}`,
    "--dial-timeout=60s",
    "snapshot",
    "save",
    path,
  ];
  await promisify(execFile)(process.execPath, words).finally(() => server.dispose());
  return path;
}
