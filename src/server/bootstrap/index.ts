// SPDX-License-Identifier: Apache-2.0
/**
 * Opening a data directory: from whatever it contains to a store and a WAL that match.
 *
 * `openMember` bootstraps a cluster, joins one, restarts from the WAL, or rejoins under a new ID.
 * Before that, `installReceivedStore` finishes installing a Raft snapshot from the leader, and
 * `takeOverGoDirectory` converts etcd's files into ours.
 *
 * Invariants:
 * - The store's last applied entry is in the WAL; raft delivers what follows it.
 * - Whatever is interrupted is continued or undone by the next start.
 * - Files that do not fit are left as they are: a `DataDirError` names the cause and the remedy.
 * - Only a `CorruptDataDirError` leads to a rejoin (ADR 47).
 *
 * Not here: finding the other members (`server/peers/bootstrap-mode`), repairs of corrupt files
 * (`offline`), formats (`core/wal`, `core/snap`, `core/backend`, `core/etcd-db`).
 */

export { checkStore } from "./check-store.ts";
export { CORRECTED_TEXT, markCorrupt, recordCorruption } from "./corruption-record.ts";
export { checkKind, DataDirError, type DataPaths, dataPaths, prepareDataDir } from "./data-dir.ts";
export { dnsMembers, registryMembers } from "./discovery/index.ts";
export { localData } from "./local-data.ts";
export type { FoundingOptions, Joining, MemberState } from "./member-state.ts";
export {
  type BootstrapMode,
  type OpenedMember,
  openMember,
  openReceivedStore,
} from "./open-member.ts";
export { type ArrivingState, installReceivedStore, receiveStore } from "./received-store.ts";
export type { LocalDisk, Rejoining, StartPlan } from "./rejoin.ts";
export { type UnstartedMember, unstartedMember, writeHistory } from "./restored-data.ts";
export {
  isAuthEnabled,
  isGoDataDirectory,
  takeOverGoDirectory,
  version2Problem,
} from "./takeover/index.ts";
