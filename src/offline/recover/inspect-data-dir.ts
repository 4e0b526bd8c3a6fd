// SPDX-License-Identifier: Apache-2.0

import { join } from "node:path";
import { META_KEYS } from "../../api/storage-schema.ts";
import { openMemoryBackend } from "../../core/backend/index.ts";
import { ClusterMembership, type Member } from "../../core/membership/index.ts";
import { memberChangeOf } from "../../core/replica/index.ts";
import { type DataPaths, dataPaths } from "../../member/index.ts";
import { bigEndian } from "../check/check-position.ts";
import { withStore } from "../check/check-store.ts";
import { attempt } from "../disk-problem.ts";
import { OfflineError } from "../errors.ts";
import { Findings } from "../finding.ts";
import { memberPaths, refuseRunning, segmentsIn } from "../wal/member-paths.ts";
import { surveyWal, type WalSurvey } from "../wal/survey.ts";
import type { WalLocation } from "../wal/verify.ts";

/** What the directory of a stopped member still has. */
export interface Remains {
  /** The directory as given. */
  readonly dataDir: string;
  readonly paths: DataPaths;
  /**
   * What a new cluster can be made of: the store with the WAL applied, or the store alone if the WAL
   * is corrupt, missing, or adds nothing; undefined if neither is possible.
   */
  readonly source: "log" | "store" | undefined;
  /** The file of etcdx's store, or etcd's database; undefined if it is corrupt or missing. */
  readonly store: string | undefined;
  /** Whether everything is there that the member has ever acknowledged. */
  readonly isWhole: boolean;
  /** The last entry, and the last one that the member knew to be committed. */
  readonly term: number;
  readonly index: number;
  readonly commit: number;
  /** From the WAL; undefined without one. */
  readonly identity: { readonly member: bigint; readonly cluster: bigint } | undefined;
  /** The members of the cluster at the last entry. */
  readonly members: readonly Member[];
  /** What is corrupt or missing. */
  readonly problems: readonly string[];
}

interface StoredState {
  readonly path: string;
  readonly index: number;
  readonly term: number;
  readonly rows: readonly (readonly [Uint8Array, Uint8Array])[];
}

const NOTHING: Omit<StoredState, "path"> = { index: 0, term: 0, rows: [] };

/**
 * Reads the WAL and the store of a stopped member; changes nothing. Damage is part of the result.
 * Throws an `OfflineError` if there is no such directory, or a process is using it.
 */
export async function inspectDataDir({ disk, dataDir, walDir }: WalLocation): Promise<Remains> {
  const paths = dataPaths(dataDir, walDir === "" ? undefined : walDir);
  const places = memberPaths(disk, dataDir, walDir);
  if (attempt(() => disk.stat(paths.member))?.isDirectory !== true) {
    const text = `${dataDir} is not a data directory: there is no directory member in it`;
    throw new OfflineError(`${text}; name the data directories of members`);
  }
  const findings = new Findings();
  const segments = listed(findings, places.wal, () => segmentsIn(disk, places.wal));
  await refuseRunning(places, segments);
  const survey = segments.length > 0 ? surveyWal(disk, places.wal, segments, findings) : undefined;
  let stored: StoredState | undefined;
  const found = await withStore(disk, paths.snap, findings, "all-pages", async (store) => {
    const numberAt = (key: Uint8Array): number => bigEndian(store.get("meta", key)) ?? 0;
    const rows: [Uint8Array, Uint8Array][] = [];
    store.each("members", (key, value) => {
      rows.push([Uint8Array.from(key), Uint8Array.from(value)]);
      return undefined;
    });
    const [index, term] = [META_KEYS.consistentIndex, META_KEYS.term].map(numberAt);
    stored = { path: store.path, index: index ?? 0, term: term ?? 0, rows };
  });
  if (found === "none") findings.error(paths.snap, "the store is missing", "");
  const log = survey?.isWhole === true ? survey.log : undefined;
  const { index, term } = stored ?? NOTHING;
  const isLogLonger = log !== undefined && log.lastIndex >= index;
  const commit = Math.max(log?.hardState.commit ?? 0, index);
  const end = isLogLonger
    ? { index: log.lastIndex, term: log.terms.at(log.lastIndex) ?? term }
    : { index, term };
  const hasForgotten = disk.stat(join(paths.member, "lost-entries")) !== undefined;
  return {
    dataDir,
    paths,
    store: stored?.path,
    ...end,
    commit,
    source:
      isLogLonger && (stored !== undefined || isFromBeginning(log)) ? "log" : stored && "store",
    isWhole: isLogLonger && commit <= end.index && !hasForgotten,
    identity: survey?.log.metadata,
    members: await membersAt(stored ?? NOTHING, log),
    problems: findings.list
      .filter(({ severity }) => severity === "error")
      .map(({ file, problem }) => `${file}: ${problem}`),
  };
}

/** Such a WAL has everything that a store could have. */
function isFromBeginning({ firstIndex, snapshots }: WalSurvey["log"]): boolean {
  return firstIndex === 1 && snapshots.every(({ index }) => index === 0);
}

function listed<T>(findings: Findings, path: string, list: () => readonly T[]): readonly T[] {
  try {
    return list();
  } catch (cause) {
    if (!(cause instanceof OfflineError)) throw cause;
    findings.error(path, "there is no readable WAL", "");
    return [];
  }
}

/** The stored members, after the changes that only the WAL has. */
async function membersAt(
  { rows, index }: Omit<StoredState, "path">,
  log: WalSurvey["log"] | undefined,
): Promise<readonly Member[]> {
  const backend = openMemoryBackend();
  try {
    for (const [key, value] of rows) backend.put("members", key, value);
    const membership = new ClusterMembership(backend);
    for (const made of log?.changes ?? []) {
      if (made.index <= index || made.change === undefined) continue;
      const change = memberChangeOf(made.change);
      if (membership.check(change) === undefined) membership.change(change);
    }
    return membership.members();
  } finally {
    await backend.close();
  }
}
