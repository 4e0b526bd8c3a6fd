// SPDX-License-Identifier: Apache-2.0
// @module-tag store
//
// A backup directory after a year with the default retention and a restore in every month, and a
// member that has seen a removal on every day. strace counts the files that each program touches.

import { spawnSync } from "node:child_process";
import { linkSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { ClusterService, KVService } from "../../../src/api/gen/etcdserverpb.ts";
import type { RecordedBackup } from "../../../src/core/archive/index.ts";
import { branchPointRecordName, writeBranchPoint } from "../../../src/member/index.ts";
import { NodeDisk } from "../../../src/platform/node-disk.ts";
import {
  archiveSegmentName,
  backupNameWith,
  listArchive,
  listBackups,
  recordsDirectory,
  writeRecord,
} from "../../../src/recovery/files/index.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

const [TIMELINES, BACKUPS_KEPT, SEGMENTS_PER_BACKUP, REMOVALS] = [12, 48, 360, 365];
const SEGMENT_MS = 10_000;
const MONTH_MS = 30 * 86_400_000;
const TIMEOUT_MS = 900_000;
const ETCDX = join(import.meta.dirname, "../../../bin/etcdx");
const disk = new NodeDisk();
const hasStrace = spawnSync("strace", ["true"]).status === 0;

/** The backups are links to `model`, and the segments are empty, since nothing may read them. */
function writeTimeline(directory: string, month: number, model: RecordedBackup): void {
  const [timeline, memberId] = [`c1.${month + 1}.a`, BigInt(month + 1)];
  const startMs = model.unixMs - (TIMELINES - month) * MONTH_MS;
  const empty = join(directory, `../empty-${month}`);
  writeFileSync(empty, "");
  const origin = { timeline, parent: undefined, index: 0, revision: 1, unixMs: startMs };
  writeBranchPoint(disk, join(recordsDirectory(directory), branchPointRecordName(timeline)), {
    ...origin,
    cause: "restored",
  });
  for (let index = 1; index <= BACKUPS_KEPT * SEGMENTS_PER_BACKUP; index++) {
    const [unixMs, position] = [
      startMs + index * SEGMENT_MS,
      { timeline, memberId, term: 2, index, revision: index },
    ];
    const segment = { ...position, unixMs, firstIndex: index, lastIndex: index, fingerprint: 1 };
    linkSync(empty, join(directory, "archive", archiveSegmentName(segment)));
    if (index % SEGMENTS_PER_BACKUP !== 1) continue;
    const name = backupNameWith(position, unixMs);
    linkSync(join(directory, model.name), join(directory, name));
    writeRecord(
      disk,
      directory,
      name,
      { ...model.record, ...position, clusterId: 0xc1n },
      memberId,
    );
  }
}

async function addAndRemoveMembers(client: GrpcClient): Promise<void> {
  for (let day = 1; day <= REMOVALS; day++) {
    const request = {
      peerURLs: [`http://127.1.${day >> 7}.${1 + (day & 127)}:1`],
      isLearner: true,
    };
    const { member } = await client.unary(ClusterService.memberAdd, request);
    await client.unary(ClusterService.memberRemove, { ID: member?.ID ?? 0n });
  }
}

/** Words that run a program and its children under strace, and the calls that they have made so far. */
function newTrace() {
  const path = join(tempDir(), "trace");
  const count = (pattern: RegExp): number => readFileSync(path, "utf8").match(pattern)?.length ?? 0;
  return {
    words: ["strace", "-D", "-f", "--seccomp-bpf", "-e", "trace=%file,connect", "-o", path],
    counts: () => ({
      listings: count(/open.*\/archive", .*O_DIRECTORY/g),
      opensPerBackup: count(/open.*-c1\..*\.db"/g) / (TIMELINES * BACKUPS_KEPT),
      oldSegments: count(/-c1\..*\.seg"/g),
      removedMembers: count(/"127\.1\./g),
    }),
  };
}

function runTraced(...args: string[]) {
  const { words, counts } = newTrace();
  const all = [...words.slice(1), process.execPath, ETCDX, ...args];
  return { ...spawnSync("strace", all, { encoding: "utf8", timeout: 200_000 }), counts: counts() };
}

test.runIf(orLeftOut(hasStrace, "strace is missing"))(
  "a year's files cost their names, and removed members nothing",
  async () => {
    const directory = tempDir();
    const backups = join(directory, "backups");
    const args = [
      `--backup-dir=${backups}`,
      "--archive",
      "--archive-interval=1s",
      "--strict-reconfig-check=false",
    ];
    const options = { dataDir: join(directory, "data"), args };
    const command = etcdxCommand();
    const young = await ServerProcess.start(command, options);
    onTestFinished(() => young.dispose());
    const client = new GrpcClient(young.endpoint);
    onTestFinished(() => client.close());
    await expect.poll(() => listBackups(disk, backups)).toHaveLength(1);
    await addAndRemoveMembers(client);
    await client.unary(KVService.put, { key: Buffer.from("k") });
    await expect.poll(() => listArchive(disk, join(backups, "archive")).at(-1)?.revision).toBe(2);
    await young.kill("SIGTERM");
    const own = listBackups(disk, backups)[0] as RecordedBackup;
    for (let month = 0; month < TIMELINES; month++) writeTimeline(backups, month, own);

    const trace = newTrace();
    const old = await ServerProcess.start(
      { ...command, words: [...trace.words, ...command.words] },
      { ...options, ports: young.ports },
    );
    onTestFinished(() => old.dispose());
    const metrics = async () => (await fetch(`${old.url}/metrics`)).text();
    // The last step of the first check of the directory finds that a restore would need --timeline.
    await expect
      .poll(metrics, { interval: 500, timeout: 200_000 })
      .toMatch(/^etcdx_\w*ambiguous.* 1$/m);
    const doctor = runTraced(
      "doctor",
      `--endpoints=${old.endpoint}`,
      "--command-timeout=60s",
      "--dial-timeout=60s",
    );
    expect(doctor.stdout).toMatch(/^WARNING: m1 has backups of another timeline/m);
    const none = { listings: 0, opensPerBackup: 0, oldSegments: 0, removedMembers: 0 };
    expect(doctor.counts).toEqual(none);
    // Only the member itself is a known peer.
    expect((await metrics()).match(/\b(To|From|Remote)="[0-9a-f]{8}/g)).toHaveLength(1);
    await old.kill("SIGTERM");
    const start = trace.counts();
    expect(start).toMatchObject({ oldSegments: 0, removedMembers: 0 });
    // Each step of the start lists the directory. How many have run depends on when the archive resumes.
    expect(start.listings).toBeLessThanOrEqual(16);
    expect(start.opensPerBackup).toBeLessThanOrEqual(32);

    const once = { ...none, listings: 1, opensPerBackup: 2 };
    const list = runTraced("util", "snapshot", "list", backups, "-w", "json");
    expect(JSON.parse(list.stdout).at(-1).recoverableTo.revision).toBe(
      BACKUPS_KEPT * SEGMENTS_PER_BACKUP,
    );
    expect(list.counts).toEqual(once);
    const restore = runTraced(
      "util",
      "snapshot",
      "restore",
      `--from=${backups}`,
      "--to=2",
      `--timeline=${own.record.timeline}`,
      `--data-dir=${directory}/restored`,
    );
    expect(restore.status, restore.stderr).toBe(0);
    expect(restore.counts).toEqual(once);
  },
  TIMEOUT_MS,
);
