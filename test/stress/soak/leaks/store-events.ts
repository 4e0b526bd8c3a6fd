// SPDX-License-Identifier: Apache-2.0
//
// Events that maintain or copy the store.

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { KVService, MaintenanceService } from "../../../../src/api/gen/etcdserverpb.ts";
import { CHECKSUM_FILE, DATA_FILE } from "../../../../src/core/backend/pages/format.ts";
import { JOINING } from "../../../support/harness/cluster.ts";
import { fill } from "../../../support/harness/cluster-load.ts";
import { S3Server } from "../../../support/harness/s3-server.ts";
import { pathsBelow } from "./sample.ts";
import type { Repeater, Stage } from "./stage.ts";

const BUCKET = "s3://bucket/cluster";
const KEPT_SEGMENTS = 8;
const SHA256_BYTES = 32;
/** An observer compares 5 s after a compaction, and members keep the hashes of ten. */
const COMPARISONS_PER_WAIT = 8;

export async function compaction(stage: Stage): Promise<Repeater> {
  await stage.start(1);
  return {
    once: async () => {
      const revision = await stage.compact();
      await assert.rejects(
        stage.client().unary(KVService.compact, { revision }),
        /has been compacted/,
      );
    },
  };
}

export async function scrub(stage: Stage): Promise<Repeater> {
  await stage.start(1, { args: ["--scrub-interval=200ms"] });
  return { once: () => stage.logged("scrubbed the store; it is intact") };
}

export async function defragmentation(stage: Stage): Promise<Repeater> {
  const { dataDir } = (await stage.start(1)).member(0);
  await fill(stage.client(), 200, 1024);
  const checksums = pathsBelow(dataDir).find((path) => path.endsWith(`/${CHECKSUM_FILE}`)) ?? "";
  const file = join(checksums, "..", DATA_FILE);
  const list = { key: Buffer.of(0), rangeEnd: Buffer.of(0) };
  return {
    once: async () => {
      const { ino } = statSync(file);
      await stage.put();
      await stage.client().unary(MaintenanceService.defragment, {});
      assert.notEqual(statSync(file).ino, ino);
      assert.equal((await stage.client().unary(KVService.range, list)).kvs.length, 201);
    },
  };
}

export async function snapshot(stage: Stage): Promise<Repeater> {
  await stage.start(1);
  // The store exceeds the client's window, so the member is still sending when the client aborts.
  await fill(stage.client(), 100, 8192);
  const open = () => stage.client().serverStream(MaintenanceService.snapshot, {});
  return {
    once: async () => {
      const aborted = open();
      await once(aborted, "readable");
      aborted.cancel();
      assert.match(String(await once(aborted, "error")), /CANCELLED/);
      await stage.put();
      const file = Buffer.concat(
        await open()
          .map(({ blob }) => blob)
          .toArray(),
      );
      const digest = createHash("sha256").update(file.subarray(0, -SHA256_BYTES)).digest();
      assert.deepEqual(file.subarray(-SHA256_BYTES), digest);
    },
  };
}

/** Writes, and waits until `list` has a new file. */
async function writeUntilNew(stage: Stage, list: () => string[]): Promise<void> {
  const before = new Set(list());
  await stage.put();
  await stage.until("new file", () => list().some((path) => !before.has(path)));
}

const backupsIn = (directory: string) =>
  pathsBelow(directory).filter((path) => path.endsWith(".db"));
const segmentsIn = (directory: string) =>
  pathsBelow(directory).filter((path) => /\/archive\/.*\.seg$/.test(path));

/** Segments stay until a later backup replaces them, so they are outside the directory whose files are counted. */
const archiveFlags = (stage: Stage) => [
  "--archive",
  "--archive-interval=100ms",
  `--backup-dir=${join(stage.directory, "backups")}`,
];

async function startWithBucket(stage: Stage, flags: readonly string[]): Promise<S3Server> {
  const s3 = stage.cleanup.use(
    await S3Server.start(join(stage.directory, "s3"), "bucket", 3_600_000),
  );
  const variables = Object.entries(s3.environment).map((pair) => pair.join("="));
  stage.command = { ...stage.command, words: ["env", ...variables, ...stage.command.words] };
  await stage.start(1, { args: [...flags, `--backup-to=${BUCKET}`] });
  return s3;
}

/** Includes the upload, and the deletion of old backups and segments. */
export async function backup(stage: Stage): Promise<Repeater> {
  const s3 = await startWithBucket(stage, [
    "--archive",
    "--archive-interval=1s",
    "--backup-interval=1s",
    "--backup-keep=2",
  ]);
  return {
    once: () => writeUntilNew(stage, () => backupsIn(s3.pathOf(BUCKET))),
    // Both child processes cache the WAL's entry of each backup and segment, up to 50,000 (`OwnLog`).
    cachedObjects: 2,
  };
}

export async function segment(stage: Stage): Promise<Repeater> {
  await stage.start(1, { args: archiveFlags(stage) });
  return { once: () => writeUntilNew(stage, () => segmentsIn(join(stage.directory, "backups"))) };
}

/** The uploader keeps the name of each local segment, so this takes the place of the retention after an hourly backup. */
async function uploadSegment(stage: Stage, s3: S3Server): Promise<void> {
  await writeUntilNew(stage, () => segmentsIn(s3.pathOf(BUCKET)));
  for (const path of segmentsIn(join(stage.directory, "backups")).sort().slice(0, -KEPT_SEGMENTS))
    rmSync(path);
}

export async function upload(stage: Stage): Promise<Repeater> {
  const s3 = await startWithBucket(stage, archiveFlags(stage));
  return { once: () => uploadSegment(stage, s3) };
}

/** A repetition is a failed upload and its retry, since the pauses of a lasting outage grow to 15 s. */
export async function bucketDown(stage: Stage): Promise<Repeater> {
  const s3 = await startWithBucket(stage, archiveFlags(stage));
  const faults = ["throttle", "deny", "lose response"] as const;
  return {
    once: async (serial) => {
      s3.fault = () => faults[serial % faults.length];
      await stage.logged("upload to the bucket failed", () => stage.put());
      s3.heal();
      await uploadSegment(stage, s3);
    },
  };
}

export async function comparison(stage: Stage): Promise<Repeater> {
  const cluster = await stage.start(1);
  const observer = await cluster.announce(stage.command, { isLearner: true });
  // As `observe` does. Without an archive, an observer keeps the time of each of its last 1,000 reads.
  const archive = [...archiveFlags(stage), "--archive-interval=1s"];
  await cluster.begin(observer, [...JOINING, "--observer", "--rejoin=false", ...archive]);
  await stage.until(
    "observer",
    () => cluster.member(observer).process?.log.includes("ready to serve") === true,
  );
  let compactions = 0;
  const settle = () =>
    stage.exceeded("etcdx_observer_comparisons_total", compactions - 1, observer, {
      result: "equal",
    });
  return {
    once: async () => {
      await stage.compact();
      // A compaction that the next one overtakes has no hash.
      await stage.exceeded(
        "etcd_debugging_mvcc_db_compaction_total_duration_milliseconds_count",
        compactions,
        observer,
      );
      if (++compactions % COMPARISONS_PER_WAIT === 0) await settle();
    },
    settle,
  };
}
