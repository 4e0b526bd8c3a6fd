// SPDX-License-Identifier: Apache-2.0
//
// Each round partitions a follower until it needs a Raft snapshot, which it then installs while a random
// set of jobs runs. Its scrubs, backups and slow compactions run all the time.

import assert from "node:assert/strict";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { GrpcCode } from "../../../src/api/rpc-errors.ts";
import { runEtcdx } from "../../interop/etcdx-process.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import { readMetric } from "../../support/harness/metrics.ts";
import { SeededRandom } from "../../support/harness/seeded-random.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { BLOCKS, writeRevision } from "./data.ts";
import { hash, JOBS, type Job, type Known, list } from "./jobs.ts";

const FOLLOWER = 2;
const ANY_KEY = { key: Uint8Array.of(0) };
const WRITES_PER_ROUND = 12;
const JOB_PERCENT = 45;
/** It pauses after each slice, and a busy machine has short slices. */
const COMPACTION_MS_MAX = 180_000;
const SHOWN_LOG_CHARACTERS = 8000;
const ERROR_PAUSE_MS = 50;
const FEW_ENTRIES = ["--snapshot-count=5", "--snapshot-catchup-entries=2"];
/** The harness keeps only the end of a log, which slow requests must not fill. */
const LOG = [
  "--log-level=info",
  "--warning-apply-duration=1m",
  "--warning-unary-request-duration=1m",
];
const BUSY_FOLLOWER = [
  "--scrub-interval=2s",
  "--compact-hash-check-time=500ms",
  "--compaction-batch-limit=300",
  "--compaction-sleep-interval=50ms",
  "--archive",
  "--archive-interval=1s",
  "--backup-interval=3s",
  "--backup-keep=3",
];

export interface SnapshotRunOptions {
  readonly snapshots: number;
  readonly seed: number;
  readonly clientThreads: number;
  readonly directory: string;
}

interface Period {
  readonly name: string;
  readonly fromMs: number;
  readonly toMs: number;
}

class Run {
  /** How often a snapshot was installed, in all and during each job; and how often each error occurred. */
  readonly counts = new Map<string, number>();
  readonly #known: Known = { revision: 1, compactRevision: 0, hashes: new Map() };
  readonly #cluster: TestCluster;
  readonly #random: SeededRandom;
  readonly #clients: readonly [leader: GrpcClient, follower: GrpcClient];
  #periods: Period[] = [];

  constructor(cluster: TestCluster, seed: number) {
    this.#cluster = cluster;
    this.#random = new SeededRandom(seed);
    const client = (at: number) => new GrpcClient(cluster.endpoints[at] ?? "");
    this.#clients = [client(0), client(FOLLOWER)];
  }

  close(): void {
    for (const client of this.#clients) client.close();
  }

  async write(count: number): Promise<void> {
    for (let left = count; left > 0; left--)
      await writeRevision(this.#clients[0], ++this.#known.revision);
  }

  async caughtUp(): Promise<void> {
    await this.#cluster.until("catch-up", () => this.#clients[1].unary(KVService.range, ANY_KEY));
  }

  async round(): Promise<void> {
    const [[leader, follower], known, random] = [this.#clients, this.#known, this.#random];
    await this.#restartLeader();
    known.compactRevision = known.revision - 1;
    const physical = { revision: known.compactRevision, physical: true };
    const compaction = this.#attempt("compaction", () =>
      follower.unary(KVService.compact, physical, { deadlineMs: COMPACTION_MS_MAX }),
    );
    const old = { ...ANY_KEY, serializable: true, revision: known.compactRevision - 1 };
    const isCompacted = () => follower.unary(KVService.range, old).then(() => undefined, String);
    await this.#cluster.until("compaction", isCompacted);
    await hash(leader, known);
    await this.#cluster.cutOff(FOLLOWER);
    await this.write(WRITES_PER_ROUND);
    // The snapshot then also removes the revisions that the jobs are reading.
    if (random.chance(30)) await leader.unary(KVService.compact, { revision: known.revision - 2 });

    let isOver = false;
    const repeat = async (name: string, job: Job, client: GrpcClient): Promise<void> => {
      while (!isOver) await this.#attempt(name, () => job(client, known));
    };
    const jobs = Object.entries(JOBS)
      .filter(() => random.chance(JOB_PERCENT))
      .map(([name, job]) => repeat(name, job, follower));
    if (random.chance(20))
      jobs.push(repeat("leader's defragmentation", JOBS.defragmentation, leader));
    this.#cluster.rejoin();
    const catchUp = this.caughtUp().finally(() => (isOver = true));
    await Promise.all([catchUp, compaction, ...jobs]);
    for (const client of this.#clients) await hash(client, known);
    await list(follower, known);
    this.#readLog();
  }

  /** A member that has sent a snapshot keeps its log for the next 30 s, and so would send no other. */
  async #restartLeader(): Promise<void> {
    await this.#cluster.lead(1);
    await this.#cluster.kill(0);
    await this.#cluster.run(0);
    await this.#cluster.lead(0);
    await this.#cluster.until("connection", () => this.#clients[0].unary(KVService.range, ANY_KEY));
  }

  /** A job may fail with the error of a server, but must neither hang nor be wrong. */
  async #attempt(name: string, job: () => Promise<unknown>): Promise<void> {
    const fromMs = Date.now();
    const error = await job().then(
      () => undefined,
      (failure: { code?: unknown; details?: string }) => failure,
    );
    this.#periods.push({ name, fromMs, toMs: Date.now() });
    if (error === undefined) return;
    const isExpected = error.code === GrpcCode.outOfRange || error.code === GrpcCode.unavailable;
    if (!isExpected) throw new Error(`${name} has failed`, { cause: error });
    this.#count(`error of ${name}: ${error.details}`);
    await delay(ERROR_PAUSE_MS);
  }

  #readLog(): void {
    const server = this.#cluster.member(FOLLOWER).process;
    const lines = (server?.log.match(/^\{.*\}$/gm) ?? []).map((line) => JSON.parse(line));
    server?.clearLog();
    for (const { level, msg, ts, error } of lines) {
      if (level === "error") this.#count(`logged: ${msg}: ${error}`);
      if (msg === "made a backup" || msg === "scrubbed the store; it is intact") this.#count(msg);
      if (msg !== "applying snapshot") continue;
      this.#count("snapshots");
      const atMs = Date.parse(ts);
      const running = this.#periods.filter(({ fromMs, toMs }) => fromMs <= atMs && atMs <= toMs);
      for (const name of new Set(running.map((each) => each.name))) this.#count(`during ${name}`);
    }
    this.#periods = [];
  }

  #count(name: string): void {
    this.counts.set(name, (this.counts.get(name) ?? 0) + 1);
  }
}

/** The scrubber and the backups of the follower still work, and its data was never in doubt. */
async function checkFollower(cluster: TestCluster, backups: string, target: string): Promise<void> {
  const metric = (name: string) => readMetric(cluster.endpoints[FOLLOWER], name);
  const nowSeconds = Date.now() / 1000;
  const isLater = async (name: string) => (await metric(name)) > nowSeconds || undefined;
  await cluster.until("scrub", () => isLater("etcdx_last_scrub_seconds"));
  await cluster.until("backup", () => isLater("etcdx_last_backup_seconds"));
  assert.equal(await metric("etcdx_store_corrupt"), 0);
  const [expected, directory] = [await cluster.sameHash(), `--data-dir=${target}`];
  await cluster.kill(FOLLOWER, "SIGTERM");
  const restore = ["snapshot", "restore", `--from=${backups}`, "--bump-revision=0", directory];
  const restored = await runEtcdx(["util", ...restore]);
  assert.equal(restored.status, 0, restored.stderr);
  const { stdout } = await runEtcdx(["util", "hashkv", "--write-out=json", directory]);
  assert.equal(JSON.parse(stdout).hash, expected, "the hash of the restored backups");
}

/** Returns the counts of the run. Throws at the first hang or wrong result. */
export async function runSnapshots(options: SnapshotRunOptions): Promise<Map<string, number>> {
  const { snapshots, seed, clientThreads, directory } = options;
  const backups = join(directory, "backups");
  const follower = [
    ...BUSY_FOLLOWER,
    `--backup-dir=${backups}`,
    `--client-threads=${clientThreads}`,
  ];
  const cluster = await TestCluster.start(Array(3).fill(etcdxCommand()), directory, {
    isGated: true,
    args: [...FEW_ENTRIES, ...LOG],
    argsOf: (at) => (at === FOLLOWER ? follower : []),
  });
  const run = new Run(cluster, seed);
  try {
    await run.write(BLOCKS + WRITES_PER_ROUND);
    await run.caughtUp();
    for (let round = 0; (run.counts.get("snapshots") ?? 0) < snapshots; round++) {
      assert(round < 2 * snapshots, "the partitions cause too few snapshots");
      await run.round();
    }
    await checkFollower(cluster, backups, join(directory, "restored"));
    return run.counts;
  } catch (error) {
    console.error(run.counts, cluster.member(FOLLOWER).process?.log.slice(-SHOWN_LOG_CHARACTERS));
    throw error;
  } finally {
    run.close();
    await cluster.dispose();
  }
}
