// SPDX-License-Identifier: Apache-2.0
//
// What `--check-config` adds for a data directory of etcd, and for a new member. It only reads, so etcd may be running.

import { existsSync, statSync } from "node:fs";
import { CLUSTER_VERSION, withoutPatch } from "../../api/versions.ts";
import { siBytes } from "../../base/si-bytes.ts";
import { plannedDiskBytes, secondCopyBytes } from "../../base/space.ts";
import { escapeForTerminal } from "../../base/terminal-text.ts";
import { BoltReader } from "../../core/bolt/index.ts";
import { isBefore35, tooOldFor } from "../../core/membership/index.ts";
import { QUOTA_BYTES_DEFAULT } from "../../core/quota/index.ts";
import {
  type AuthFacts,
  mixedClusterWarnings,
  unpatchedPeerProblem,
} from "../../doctor/diagnosis/index.ts";
import { diskSpace } from "../../platform/disk-space.ts";
import { NodeDisk } from "../../platform/node-disk.ts";
import {
  type DataPaths,
  dataPaths,
  isAuthEnabled,
  isGoDataDirectory,
  version2Problem,
} from "../bootstrap/index.ts";
import { joinUrls, parseInitialCluster, type ServerConfig } from "../config/index.ts";
import { fetchCluster, fetchVersions } from "../peers/index.ts";
import { largeLeaseProblem } from "./imported-leases.ts";
import { memoryBudget } from "./memory-budget.ts";
import { oldPeerText } from "./old-peers.ts";
import { configuredPeerClient } from "./ports.ts";

const TIMEOUT_MS = 3000;
/** Recommended free space, in sizes of the database: the store, the import's sorted runs, an export. */
const SPACE_FACTOR = 3;
/** The imported store takes up to this multiple of the database, since the index repeats small pairs. */
const STORE_FACTOR = 2;
/** The end of a lease needs at most this multiple of the bytes that its keys take in the database. */
const LEASE_MEMORY_FACTOR = 12;
/** What no check can see. */
const unchecked = ({ goDatabase }: DataPaths): string =>
  `after the migration there is no ${goDatabase}, and this check sees neither the scripts and backup agents ` +
  "that use it, nor the service's sandbox: see docs/reference/migration.md#hardened-units";

export interface PreflightFinding {
  readonly level: "note" | "warning" | "problem";
  readonly text: string;
}

export interface PeerFacts {
  readonly name: string;
  readonly urls: readonly string[];
  readonly isSelf: boolean;
  /** Undefined if it does not respond. */
  readonly versions: { readonly server: string; readonly cluster: string } | undefined;
}

/** Whether the next start would import a database of etcd. */
export function isMigration({ dataDir, walDir }: ServerConfig): boolean {
  return isGoDataDirectory(new NodeDisk(), dataPaths(dataDir, walDir));
}

/** Empty unless the next start would import a database of etcd, or join a cluster. */
export async function migrationFindings(config: ServerConfig): Promise<PreflightFinding[]> {
  const paths = dataPaths(config.dataDir, config.walDir);
  if (!isMigration(config)) return existsSync(paths.wal) ? [] : joinFindings(config);
  const { usedBytes, limitBytes } = diskSpace(paths.snap);
  const peers = config.forceNewCluster ? [] : await askPeers(config);
  const releases = peers.map(releaseOf);
  // A single member matters too: the import applies the end of etcd's WAL.
  const auth = storedAuthFacts(paths.goDatabase);
  const differences = mixedClusterWarnings(releases, auth);
  const others = releases.filter((_, at) => peers[at]?.isSelf === false);
  const refusals = [
    auth.isEnabled && !config.allowsUnpatchedPeers ? unpatchedPeerProblem(others) : undefined,
    config.dropsV2Keys ? undefined : storedVersion2Problem(paths),
    storedLeaseProblem(paths.goDatabase, memoryBudget(config).entryBytesMax),
  ];
  return [
    ...spaceFindings(statSync(paths.goDatabase).size, limitBytes - usedBytes),
    ...quotaFindings(
      reportedBytes(paths.goDatabase),
      config.quotaBackendBytes || QUOTA_BYTES_DEFAULT,
      limitBytes,
    ),
    ...peerFindings(peers, config.clusterVersionMax),
    ...refusals.flatMap((text): PreflightFinding[] => (text ? [{ level: "problem", text }] : [])),
    ...differences.map((text): PreflightFinding => ({ level: "warning", text })),
    { level: "warning", text: unchecked(paths) },
  ];
}

/** Only the cluster's data shows whether authentication is enabled, so this can only warn. */
async function joinFindings(config: ServerConfig): Promise<PreflightFinding[]> {
  if (config.initialClusterState !== "existing" || config.allowsUnpatchedPeers) return [];
  const others = (await askPeers(config)).filter(({ isSelf }) => !isSelf);
  const problem = unpatchedPeerProblem(others.map(releaseOf));
  if (problem === undefined) return [];
  const text = `this member refuses to join if the cluster has authentication enabled: ${problem}`;
  return [{ level: "warning", text }];
}

function releaseOf({ name, versions }: PeerFacts) {
  return { name: escapeForTerminal(name), version: versions && escapeForTerminal(versions.server) };
}

export function spaceFindings(databaseBytes: number, freeBytes: number): PreflightFinding[] {
  const sizes = `etcd's database has ${siBytes(databaseBytes)}, and ${siBytes(freeBytes)} of its disk are free`;
  const wanted = SPACE_FACTOR * databaseBytes;
  const text = `${sizes}; the migration needs up to ${siBytes(wanted)}: free space, or defragment etcd`;
  const findings: PreflightFinding[] =
    freeBytes >= wanted
      ? [{ level: "note", text: `the start imports the data: ${sizes}` }]
      : [{ level: freeBytes < databaseBytes ? "problem" : "warning", text }];
  const storeBytes = STORE_FACTOR * databaseBytes;
  const withCopyBytes = storeBytes + secondCopyBytes(storeBytes);
  if (freeBytes >= withCopyBytes) return findings;
  const noCopy = `the store and a second copy of it, for a defragmentation or a Raft snapshot, need up to ${siBytes(withCopyBytes)} of free space: enlarge the disk, or delete db.imported after the migration and run etcdx doctor`;
  return [...findings, { level: "warning", text: noCopy }];
}

/** etcd's `dbSize`, which its quota counts. The file is allocated ahead. */
function reportedBytes(path: string): number {
  const file = new NodeDisk().open(path, "read");
  try {
    const { highWater, pageBytes } = new BoltReader(file).meta;
    return highWater * pageBytes;
  } catch {
    // etcd may be writing. If the database is really corrupt, the import says so.
    return 0;
  } finally {
    file.close();
  }
}

function storedVersion2Problem(paths: DataPaths): string | undefined {
  try {
    return version2Problem(new NodeDisk(), paths);
  } catch {
    // etcd may be writing. The takeover checks again.
    return undefined;
  }
}

function storedLeaseProblem(path: string, bytesMax: number): string | undefined {
  const file = new NodeDisk().open(path, "read");
  try {
    const reader = new BoltReader(file);
    // The scan reads the whole database, beside an etcd that may be serving.
    const mayExceed = reader.sizeBytes * LEASE_MEMORY_FACTOR > bytesMax;
    return mayExceed ? largeLeaseProblem(reader, bytesMax) : undefined;
  } catch {
    // etcd may be writing. The takeover checks again.
    return undefined;
  } finally {
    file.close();
  }
}

function storedAuthFacts(path: string): AuthFacts & { readonly isEnabled: boolean } {
  const file = new NodeDisk().open(path, "read");
  try {
    const reader = new BoltReader(file);
    const hasRoot = reader.bucket("authUsers")?.get(Buffer.from("root")) !== undefined;
    return { hasRoot, isEnabled: isAuthEnabled(reader) };
  } catch {
    // etcd may be writing. The takeover checks again.
    return { hasRoot: true, isEnabled: false };
  } finally {
    file.close();
  }
}

/** The data never counts more than `databaseBytes`. `quotaBytes` is below zero for none. */
export function quotaFindings(
  databaseBytes: number,
  quotaBytes: number,
  diskBytes: number,
): PreflightFinding[] {
  if (quotaBytes < 0) return [];
  const quota = `the quota of ${siBytes(quotaBytes)}`;
  const plannedBytes = plannedDiskBytes(quotaBytes);
  const texts = [
    databaseBytes >= quotaBytes &&
      `etcd's database of ${siBytes(databaseBytes)} exceeds ${quota}, so this member may raise NOSPACE for the cluster: pass etcd's --quota-backend-bytes, or compact and defragment etcd`,
    diskBytes < plannedBytes &&
      `the disk has ${siBytes(diskBytes)}, but small values that fill ${quota} need up to ${siBytes(plannedBytes)}: enlarge the disk before the data grows that far`,
  ];
  return texts.flatMap((text) => (text === false ? [] : { level: "warning", text }));
}

export function peerFindings(
  peers: readonly PeerFacts[],
  versionMax: string | undefined,
): PreflightFinding[] {
  const findings = peers.flatMap(({ name, urls, isSelf, versions }): PreflightFinding[] => {
    const member = `member ${name} at ${urls.join()}`;
    if (versions === undefined) {
      const text = `${member} does not respond: its version is unknown, and stopping this member may cost the quorum`;
      return isSelf ? [] : [{ level: "warning", text }];
    }
    if (!isSelf && isBefore35(versions.server)) {
      return [{ level: "problem", text: oldPeerText(urls, versions.server) }];
    }
    return [{ level: "note", text: `${member} reports version ${versions.server}` }];
  });
  const cluster = peers
    .map(({ versions }) => versions?.cluster ?? "")
    .find((one) => /^\d/.test(one));
  const [tooNew, minor] = [tooOldFor(cluster), withoutPatch(cluster ?? CLUSTER_VERSION)];
  if (tooNew !== undefined) findings.push({ level: "problem", text: tooNew });
  if (["3.5", "3.6"].includes(minor) && versionMax !== `${minor}.0`) {
    const text =
      `the cluster version is ${minor}, and rises after the last member's migration: to keep a ` +
      `rolling rollback possible, set --max-cluster-version=${minor} on every member`;
    findings.push({ level: "warning", text });
  }
  return findings.map(({ level, text }) => ({ level, text: escapeForTerminal(text) }));
}

async function askPeers(config: ServerConfig): Promise<PeerFacts[]> {
  const client = configuredPeerClient(config);
  const own = joinUrls(config.advertisePeerUrls).split(",");
  const parsed = parseInitialCluster(config.initialCluster);
  const named = [...(parsed.ok ? parsed.members : [])].map(([name, urls]) => ({
    name,
    peerUrls: urls.map(({ text }) => text),
  }));
  // A running member knows the current list; --initial-cluster may be years old.
  const sources = [...new Set([...own, ...named.flatMap(({ peerUrls }) => peerUrls)])];
  const members = (await fetchCluster(client, sources, TIMEOUT_MS, () => {}))?.members ?? named;
  return Promise.all(
    members.map(async ({ name, peerUrls: urls }) => ({
      name,
      urls,
      isSelf: name === config.name || urls.some((url) => own.includes(url)),
      versions: await fetchVersions(client, urls, TIMEOUT_MS),
    })),
  );
}
