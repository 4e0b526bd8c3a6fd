// SPDX-License-Identifier: Apache-2.0

import { execFile } from "node:child_process";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { withSnapshotKeys } from "../../../src/offline/index.ts";
import { NodeDisk } from "../../../src/platform/node-disk.ts";
import { listArchive, listBackups, positionInName } from "../../../src/recovery/files/index.ts";
import type { SeededRandom } from "../../support/harness/seeded-random.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import type { EventLog } from "./event-log.ts";
import { Violation } from "./violation.ts";
import { UNWATCHED } from "./watchers.ts";

const disk = new NodeDisk();

export interface Backups {
  /** The value of `--from`, and the directory that has its files. */
  readonly from: string;
  readonly directory: string;
  /** Of the cluster under test. */
  readonly timeline: string;
}

/** No fault forks the log, so the members must have stayed in one timeline. */
export function onlyTimeline(directory: string): string {
  const timelines = new Set(
    listArchive(disk, join(directory, "archive")).map((each) => each.timeline),
  );
  const [timeline, other] = timelines;
  if (timeline !== undefined && other === undefined) return timeline;
  throw new Violation(`the cluster's segments have the timelines ${[...timelines].join(", ")}`);
}

/** Runs `snapshot restore`; `offered` has the values of `--timeline` in its error. */
export function restore(dataDir: string, ...flags: readonly string[]) {
  const [node = "", program = ""] = etcdxCommand().words;
  const words = [program, "util", "snapshot", "restore", `--data-dir=${dataDir}`, ...flags];
  rmSync(dataDir, { recursive: true, force: true });
  return new Promise<{ isDone: boolean; stderr: string; offered: string[] }>((resolve) =>
    execFile(node, words, (error, _, stderr) => {
      const lines = error === null ? [] : [...stderr.matchAll(/^ {2}--timeline (\S+)/gm)];
      resolve({ isDone: error === null, stderr, offered: lines.map(([, id = ""]) => id) });
    }),
  );
}

/** With these, the result is a database of etcd that has the original revisions. */
export const READABLE = ["--format=go", "--bump-revision=0"];

/** The revision and the watched keys of such a restore. */
export function restoredKeys(dataDir: string) {
  const range = { end: Buffer.from(UNWATCHED), limit: Number.MAX_SAFE_INTEGER, namesOnly: false };
  const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString();
  const path = join(dataDir, "member/snap/db");
  return withSnapshotKeys({ disk, path, lockWaitMs: 0 }, 0, async (keys) => ({
    revision: keys.revision,
    lines: keys
      .read(0, range)
      .map(({ modRevision, key, value }) => `${modRevision} put ${text(key)} ${text(value)}`),
  }));
}

/** Restores random revisions. Each must equal what the watchers saw, or be in a gap of the archive. */
export async function checkRestores(
  backups: Backups,
  count: number,
  scratch: string,
  log: EventLog,
  random: SeededRandom,
): Promise<string> {
  let [gaps, doubts] = [0, 0];
  for (let done = 0; done < count; done++) {
    // Another cluster in the bucket has only low revisions.
    const revision = 2 + random.intBelow(done === 0 ? 1 : log.seenByAll - 1);
    const flags = [`--from=${backups.from}`, `--to=${revision}`, ...READABLE];
    let result = await restore(scratch, ...flags);
    if (result.offered.includes(backups.timeline)) {
      doubts++;
      result = await restore(scratch, ...flags, `--timeline=${backups.timeline}`);
    }
    const { isDone, stderr } = result;
    if (isDone) await checkState(scratch, revision, log);
    else if (stderr.includes("the nearest recoverable point") && !isArchived(backups, revision))
      gaps++;
    else throw new Violation(`revision ${revision} was not restored: ${stderr}`);
  }
  if (gaps === count) throw new Violation("no revision was restored");
  return `${backups.from}: ${count - gaps} restored revisions equal the recorded state; ${gaps} are in a gap; ${doubts} needed --timeline`;
}

async function checkState(dataDir: string, revision: number, log: EventLog): Promise<void> {
  const { revision: reached, lines } = await restoredKeys(dataDir);
  const [found, expected] = [lines, log.stateAt(revision)].map((each) => each.sort().join("\n"));
  if (reached === revision && found === expected) return;
  throw new Violation(
    `revision ${revision} was restored as ${reached}:\n${found}\ninstead of:\n${expected}`,
  );
}

/** Whether the files have every entry from some backup to the revision. */
function isArchived({ directory, timeline }: Backups, revision: number): boolean {
  const segments = listArchive(disk, join(directory, "archive")).filter(
    (each) => each.timeline === timeline,
  );
  return listBackups(disk, directory).some(({ name, record }) => {
    const backup = record ?? positionInName(name);
    if (backup?.timeline !== timeline || backup.revision > revision) return false;
    let { index = 0, revision: reached } = backup;
    for (const segment of segments) {
      if (segment.firstIndex > index + 1) break;
      [index, reached] = [Math.max(index, segment.lastIndex), Math.max(reached, segment.revision)];
    }
    return reached >= revision;
  });
}
