// SPDX-License-Identifier: Apache-2.0
// Takes three members, each with its store and its WAL on one small volume, through what can fill it.

import { globSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { KVService, MaintenanceService } from "../../../src/api/gen/etcdserverpb.ts";
import { secondCopyBytes } from "../../../src/base/space.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import type { ServerCommand } from "../../support/harness/server-command.ts";
import type { ServerProcess } from "../../support/harness/server-process.ts";
import { SmallDisk } from "../../support/harness/small-disk.ts";
import { alarmsOf, compact, defragment, disarm, MIB, sizesOf } from "./calls.ts";
import { DataSet, type DataSetName } from "./data.ts";

export const STEPS = ["fill", "defrag", "backup", "snapshot"] as const;
export type Step = (typeof STEPS)[number];

/**
 * From best to worst. `no space`: the copy did not fit, and writes continued. `alarm`: writes stopped until a
 * compaction and a disarm; for `fill` that is `ok`. `defrag`: they needed a defragmentation too.
 * `disk`: they needed more disk space. `stuck`: nothing helped.
 */
export type Outcome = "ok" | "no space" | "alarm" | "defrag" | "disk" | "stuck" | "exit";

export interface StepResult {
  readonly outcome: Outcome;
  /** Whether a member had no space for a second copy before the step, by the rule of the alert. */
  readonly wasWarned: boolean;
  /** After the step: the least free space on any volume, and the data. */
  readonly freeBytes: number;
  readonly dataBytes: number;
}

export interface VolumeCase {
  readonly data: DataSetName;
  readonly quotaBytes: number;
  readonly volumeBytes: number;
}

const MEMBERS = [0, 1, 2];
const LAGGING = 2;
const LIVE_SHARE = 0.85;
/** What is written beside each defragmentation, of the quota. A slow copy must not get more. */
const BESIDE_COPY_SHARE = 0.02;
const PURGE_MS_MAX = 120_000;
const DELETED_SHARE = 0.1;
/** The history between two compactions, of the quota. */
const HISTORY_SHARE = 0.1;
const SNAPSHOT_COUNT = 100;
/** Another file on each volume, which the operator deletes if nothing else helps. */
const BALLAST_BYTES = 64 * MIB;
/** What the volume needs for that file: ext4's inode tables take a 64th. */
const BALLAST_VOLUME_BYTES = 65 * MIB;
const RETRIES = 300;
const RETRY_MS = 10;
/** A member that lacks space raises its alarm again within this time. */
export const ALARM_MS = 1500;
const FAILED_SNAPSHOTS_MAX = 3;
const CATCH_UP_MS = 900_000;

export const SNAPSHOT_FLAGS = [
  `--snapshot-count=${SNAPSHOT_COUNT}`,
  `--snapshot-catchup-entries=${SNAPSHOT_COUNT}`,
];
/** A busy machine causes no warnings. */
export const QUIET_FLAGS = ["--warning-apply-duration=1m", "--warning-unary-request-duration=1m"];

/** Appends entries that change nothing, until the running members have recorded a Raft snapshot. */
function causeSnapshots(cluster: TestCluster): Promise<void> {
  return cluster.ask(0, async (client) => {
    for (let entry = 0; entry < 4 * SNAPSHOT_COUNT; entry++)
      await client.unary(KVService.deleteRange, { key: Buffer.from("absent") });
  });
}

/** Members purge WAL segments every 30 s, and one segment can decide whether a copy fits. */
async function awaitPurge(cluster: TestCluster): Promise<void> {
  const isPurged = async () =>
    cluster.members.every(({ dataDir }) => globSync(`${dataDir}/member/wal/*.wal`).length === 1) ||
    undefined;
  if (await isPurged()) return;
  await causeSnapshots(cluster);
  await cluster.until("purge of the WAL", isPurged, PURGE_MS_MAX);
}

/** Stops a follower until it needs a Raft snapshot. False if it cannot save that. */
export async function catchUp(cluster: TestCluster, at: number): Promise<boolean> {
  // At full size on a busy machine, a graceful stop can take longer than the harness waits.
  await cluster.kill(at);
  await causeSnapshots(cluster);
  const { raftIndex } = await cluster.status(0);
  await cluster.begin(at);
  const lagging = cluster.member(at).process as ServerProcess;
  const hasCaughtUp = async (): Promise<boolean | undefined> => {
    const failures = lagging.log.split("failed to save incoming database snapshot").length - 1;
    if (lagging.hasExited || failures >= FAILED_SNAPSHOTS_MAX) return false;
    return (await cluster.status(at)).raftAppliedIndex >= raftIndex || undefined;
  };
  if (!(await cluster.until("end of the snapshot", hasCaughtUp, CATCH_UP_MS))) return false;
  if (!((await sizesOf(lagging)).snapshots > 0)) throw new Error("no snapshot was needed");
  return true;
}

export class VolumeRun {
  readonly #case: VolumeCase;
  readonly #cluster: TestCluster;
  readonly #disks: readonly SmallDisk[];
  readonly #client: GrpcClient;
  readonly #data: DataSet;

  private constructor(given: VolumeCase, cluster: TestCluster, disks: readonly SmallDisk[]) {
    this.#case = given;
    this.#cluster = cluster;
    this.#disks = disks;
    this.#client = new GrpcClient(cluster.endpoints[0] ?? "");
    this.#data = new DataSet(given.data, LIVE_SHARE * given.quotaBytes);
  }

  static async start(
    server: ServerCommand,
    given: VolumeCase,
    directory: string,
    cleanup: AsyncDisposableStack,
  ): Promise<VolumeRun> {
    const disks: SmallDisk[] = [];
    for (const at of MEMBERS) {
      const disk = await SmallDisk.mount(
        join(directory, `volume-${at}`),
        given.volumeBytes + BALLAST_VOLUME_BYTES,
      );
      cleanup.defer(() => disk.unmount());
      await disk.fill((await disk.freeBytes()) - BALLAST_BYTES);
      disks.push(disk);
    }
    const cluster = await TestCluster.start(Array(MEMBERS.length).fill(server), directory, {
      args: [
        `--quota-backend-bytes=${given.quotaBytes}`,
        ...SNAPSHOT_FLAGS,
        "--max-wals=1",
        ...QUIET_FLAGS,
      ],
      prepare: async (members) => {
        for (const [at, member] of members.entries())
          member.dataDir = join(disks[at]?.path ?? "", "data");
      },
    });
    cleanup.defer(() => cluster.dispose());
    await cluster.lead(0);
    const run = new VolumeRun(given, cluster, disks);
    cleanup.defer(() => run.#client.close());
    await run.#data.grantLease(run.#client);
    return run;
  }

  get logs(): string[] {
    return this.#cluster.processes.map(({ log }) => log);
  }

  async take(step: Step): Promise<StepResult> {
    await awaitPurge(this.#cluster);
    const before = await Promise.all(this.#cluster.processes.map(sizesOf));
    const wasWarned = before.some((each) => each.freeBytes < secondCopyBytes(each.pagesBytes));
    const steps = {
      fill: () => this.#fill(),
      defrag: () => this.#defragmentAll(BESIDE_COPY_SHARE * this.#case.quotaBytes),
      backup: () => this.#stallBackup(),
      snapshot: () => catchUp(this.#cluster, LAGGING),
    };
    const hasExited = (): boolean => this.#cluster.processes.some((each) => each.hasExited);
    try {
      const hasFitted = await steps[step]();
      const repair = await this.#resumeWrites();
      if (hasExited()) throw new Error("a member has exited");
      const isUsual = repair === "ok" || (repair === "alarm" && step === "fill");
      const outcome = isUsual ? (hasFitted ? "ok" : "no space") : repair;
      const { dbSizeInUse: dataBytes } = await this.#cluster.status(0);
      const free = await Promise.all(this.#disks.map((disk) => disk.freeBytes()));
      return { outcome, wasWarned, freeBytes: Math.min(...free), dataBytes };
    } catch (error) {
      await delay(ALARM_MS);
      if (!hasExited()) throw error;
      console.error(String(error).split("\n")[0]);
      return { outcome: "exit", wasWarned, freeBytes: 0, dataBytes: 0 };
    }
  }

  /** What one transaction has added; 0 if it was rejected for lack of space. */
  #write(): Promise<number> {
    return this.#data.write(this.#client).catch(async (error: unknown) => {
      if (/space exceeded/.test(String(error))) return 0;
      if (!/too many requests|timed out/.test(String(error))) throw error;
      await delay(RETRY_MS);
      return 1;
    });
  }

  /** Overwrites keys and compacts, so that the data does not grow, until `isDone` or an alarm. */
  async #overwrite(isDone: (bytes: number) => boolean, pauseMs = 0): Promise<void> {
    for (let [bytes, compactedBytes] = [0, 0]; !isDone(bytes); await delay(pauseMs)) {
      const added = await this.#write();
      if (added === 0) return;
      bytes += added;
      if (bytes - compactedBytes < HISTORY_SHARE * this.#case.quotaBytes) continue;
      compactedBytes = bytes;
      await compact(this.#client);
    }
  }

  /** The client still retries while the operator deletes and compacts. */
  async #fill(): Promise<boolean> {
    const writer = async (): Promise<void> => {
      while ((await this.#write()) > 0);
    };
    await Promise.all([writer(), writer()]);
    for (let retry = 0; retry < RETRIES; retry++, await delay(RETRY_MS)) await this.#write();
    await this.#data.shrink(this.#client, DELETED_SHARE);
    return true;
  }

  async #defragmentAll(besideBytes = 0): Promise<boolean> {
    const results: boolean[] = [];
    for (const at of MEMBERS) {
      const [hasFitted] = await Promise.all([
        this.#cluster.ask(at, defragment),
        this.#overwrite((bytes) => bytes >= besideBytes, 100),
      ]);
      results.push(hasFitted);
    }
    return !results.includes(false);
  }

  async #stallBackup(): Promise<boolean> {
    await this.#cluster.ask(0, async (reader) => {
      const stream = reader.serverStream(
        MaintenanceService.snapshot,
        {},
        { deadlineMs: CATCH_UP_MS },
      );
      await stream
        .on("error", () => {})
        [Symbol.asyncIterator]()
        .next();
      await this.#overwrite((bytes) => bytes >= this.#case.quotaBytes / 2);
      stream.cancel();
    });
    return true;
  }

  /** Does the least that lets writes continue. */
  async #resumeWrites(): Promise<Outcome> {
    const client = this.#client;
    const isWritable = async (): Promise<boolean> => {
      if ((await this.#write()) === 0) return false;
      await delay(ALARM_MS);
      return (await alarmsOf(client)).length === 0;
    };
    if (await isWritable()) return "ok";
    await compact(client);
    // The other members compact in the background.
    for (const at of MEMBERS) await this.#cluster.ask(at, (each) => this.#compacted(each));
    await disarm(client);
    if (await isWritable()) return "alarm";
    await this.#defragmentAll();
    await disarm(client);
    if (await isWritable()) return "defrag";
    for (const disk of this.#disks) disk.free();
    await delay(ALARM_MS);
    await disarm(client);
    return (await isWritable()) ? "disk" : "stuck";
  }

  async #compacted(client: GrpcClient): Promise<void> {
    const { dbSizeInUse } = await this.#cluster.status(0);
    const isCompacted = async () =>
      (await client.unary(MaintenanceService.status, {})).dbSizeInUse < 1.05 * dbSizeInUse + MIB ||
      undefined;
    // A member that cannot catch up never is.
    await this.#cluster.until("compaction", isCompacted, 10_000).catch(() => {});
  }
}
