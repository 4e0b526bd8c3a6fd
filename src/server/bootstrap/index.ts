// SPDX-License-Identifier: Apache-2.0
/**
 * Opening a data directory: from whatever it contains to a store and a WAL that match.
 *
 * `openMember` founds a cluster, joins one, continues a log, or rejoins under a new ID. Before that, `installReceivedStore`
 * finishes the change to a state that a leader has sent, and `takeOverGoDirectory` converts etcd's
 * files into ours.
 *
 * Invariants:
 * - The store's last applied entry is in the log; raft delivers what follows it.
 * - Whatever is interrupted is continued or undone by the next start.
 * - Files that do not fit are left as they are: a `DataDirError` names the cause and the way out.
 *
 * Not here: finding the other members (`server/peers/founding`), repairs of damaged files
 * (`offline`), formats (`core/wal`, `core/snap`, `core/backend`, `core/etcd-db`).
 */
export { checkKind, DataDirError, type DataPaths, dataPaths, prepareDataDir } from "./data-dir.ts";
export { dnsMembers, registryMembers } from "./discovery/index.ts";
export { localData } from "./local-data.ts";
export { mark, unmark } from "./marks.ts";
export type { FoundingOptions, Joining, MemberState } from "./member-state.ts";
export { type Beginning, type OpenedMember, openMember, openReceivedStore } from "./open-member.ts";
export { readOrigin, writeOrigin } from "./origin-file.ts";
export { type ArrivingState, installReceivedStore, receiveStore } from "./received-store.ts";
export type { LocalDisk, Rejoining, StartPlan } from "./rejoin.ts";
export { replayEntries } from "./replay-entries.ts";
export { takeOverGoDirectory } from "./takeover/index.ts";
