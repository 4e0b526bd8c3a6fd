// SPDX-License-Identifier: Apache-2.0

import { join } from "node:path";
import { META_KEYS } from "../../api/storage-schema.ts";
import type { Disk } from "../../base/contracts/disk.ts";
import { compareEnds, type EntryId, endOf } from "../../core/recovery/index.ts";
import { type LogRun, readRuns } from "../../core/wal/index.ts";
import { dataPaths } from "../../member/index.ts";
import { bigEndian } from "../check/check-position.ts";
import { storeFileIn, withStoreFile } from "../check/check-store.ts";
import { attempt } from "../disk-problem.ts";
import { OfflineError } from "../errors.ts";
import { Findings } from "../finding.ts";
import { memberPaths, refuseRunning, segmentsIn } from "../wal/member-paths.ts";
import { surveyWal } from "../wal/survey.ts";
import type { WalLocation } from "../wal/verify.ts";

/** An intact store of etcdx, or database of etcd, with its last applied entry. */
export interface FoundStore extends EntryId {
  readonly path: string;
  readonly memberRows: readonly (readonly [Uint8Array, Uint8Array])[];
}

/** What the directory of a stopped member still has. */
export interface Remains {
  /** The directory as given. */
  readonly dataDir: string;
  /** The member's store, and those that it has received from a leader and not used yet. */
  readonly stores: readonly FoundStore[];
  readonly runs: readonly LogRun[];
  /** The most up-to-date entry in its stores and runs; undefined if it has none. */
  readonly last: EntryId | undefined;
  /** The last entry that the member has acknowledged; undefined if its files do not prove that. */
  readonly end: EntryId | undefined;
  /** From the WAL; undefined without one. */
  readonly identity: { readonly member: bigint; readonly cluster: bigint } | undefined;
  /** What is corrupt or missing. */
  readonly problems: readonly string[];
}

/**
 * Reads the WAL and the stores of a stopped member; changes nothing. Corruption is part of the result.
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
  const { runs, hasEnd } = survey ? readRuns(disk, paths.wal) : { runs: [], hasEnd: false };
  const stores = await storesIn(disk, paths.snap, findings);
  const last = runs.at(-1);
  const hasForgotten =
    disk.stat(join(paths.member, "lost-entries")) !== undefined ||
    stores.some(({ index }) => index > (last?.last ?? 0));
  return {
    dataDir,
    stores,
    runs,
    last: [...stores, ...runs.map(endOf)].sort(compareEnds).at(-1),
    end: hasEnd && !hasForgotten && last !== undefined ? endOf(last) : undefined,
    identity: survey?.log.metadata,
    problems: findings.list
      .filter(({ severity }) => severity === "error")
      .map(({ file, problem }) => `${file}: ${problem}`),
  };
}

async function storesIn(disk: Disk, snap: string, findings: Findings): Promise<FoundStore[]> {
  const own = attempt(() => storeFileIn(disk, snap));
  if (own === undefined) findings.error(snap, "the store is missing", "");
  const received = (attempt(() => disk.list(snap)) ?? []).flatMap((name) => {
    if (name.endsWith(".snap.db")) return join(snap, name);
    return name.startsWith("store.received-") ? join(snap, name, "data.mdb") : [];
  });
  const stores: FoundStore[] = [];
  for (const path of own === undefined ? received : [own, ...received]) {
    await withStoreFile(disk, path, findings, "all-pages", async (store) => {
      const numberAt = (key: Uint8Array): number => bigEndian(store.get("meta", key)) ?? 0;
      const memberRows: [Uint8Array, Uint8Array][] = [];
      store.each("members", (key, value) => {
        memberRows.push([Uint8Array.from(key), Uint8Array.from(value)]);
        return undefined;
      });
      const [index, term] = [numberAt(META_KEYS.consistentIndex), numberAt(META_KEYS.term)];
      stores.push({ path, index, term, memberRows });
    });
  }
  return stores;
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
