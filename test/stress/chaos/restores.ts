// SPDX-License-Identifier: Apache-2.0

import { spawnSync } from "node:child_process";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { listArchive, listBackups } from "../../../src/member/index.ts";
import { withSnapshotKeys } from "../../../src/offline/index.ts";
import { NodeDisk } from "../../../src/platform/node-disk.ts";
import type { SeededRandom } from "../../support/harness/seeded-random.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import type { EventLog } from "./event-log.ts";
import { Violation } from "./violation.ts";
import { UNWATCHED } from "./watchers.ts";

const RESTORES = 50;
const disk = new NodeDisk();

/** Restores random revisions. Each must equal what the watchers saw, or be in a gap of the archive. */
export async function checkRestores(
  backups: string,
  scratch: string,
  log: EventLog,
  random: SeededRandom,
): Promise<string> {
  const [node = "", ...words] = etcdxCommand().words;
  const program = words.find((word) => word.endsWith("etcdx")) ?? "";
  let gaps = 0;
  for (let count = 0; count < RESTORES; count++) {
    const revision = 2 + random.intBelow(log.seenByAll - 1);
    const flags = [`--from=${backups}`, `--to=${revision}`, `--data-dir=${scratch}`];
    const line = [
      program,
      "util",
      "snapshot",
      "restore",
      ...flags,
      "--format=go",
      "--bump-revision=0",
    ];
    const { status, stderr } = spawnSync(node, line, { encoding: "utf8" });
    if (status === 0) await checkState(join(scratch, "member/snap/db"), revision, log);
    else if (stderr.includes("the nearest recoverable point") && !isArchived(backups, revision))
      gaps++;
    else throw new Violation(`revision ${revision} was not restored: ${stderr}`);
    rmSync(scratch, { recursive: true, force: true });
  }
  if (gaps === RESTORES) throw new Violation("no revision was restored");
  return `${RESTORES - gaps} restored revisions equal the recorded state; ${gaps} are in a gap`;
}

async function checkState(path: string, revision: number, log: EventLog): Promise<void> {
  const range = { end: Buffer.from(UNWATCHED), limit: Number.MAX_SAFE_INTEGER, namesOnly: false };
  const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString();
  const [reached, ...state] = await withSnapshotKeys(
    { disk, path, lockWaitMs: 0 },
    0,
    async (keys) => [
      String(keys.revision),
      ...keys
        .read(0, range)
        .map(({ modRevision, key, value }) => `${modRevision} put ${text(key)} ${text(value)}`),
    ],
  );
  const [found, expected] = [state, log.stateAt(revision)].map((lines) => lines.sort().join("\n"));
  if (reached === String(revision) && found === expected) return;
  throw new Violation(
    `revision ${revision} was restored as ${reached}:\n${found}\ninstead of:\n${expected}`,
  );
}

/** Whether the files have every entry from some backup to the revision. */
function isArchived(backups: string, revision: number): boolean {
  const segments = listArchive(disk, join(backups, "archive"));
  return listBackups(disk, backups).some(({ record }) => {
    if (record === undefined || record.revision > revision) return false;
    let { index = 0, revision: reached } = record;
    for (const segment of segments) {
      if (segment.firstIndex > index + 1) break;
      [index, reached] = [Math.max(index, segment.lastIndex), Math.max(reached, segment.revision)];
    }
    return reached >= revision;
  });
}
