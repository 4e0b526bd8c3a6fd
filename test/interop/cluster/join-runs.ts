// SPDX-License-Identifier: Apache-2.0
//
// Measures how long a new member takes to get all keys under concurrent puts, and until it serves
// them, and how much the puts slow down: ours and Go's as sender and as joining member, and Go's
// alone for comparison.
//
//   npm run interop:build && npm run stress -- joins --keys 1000000 --writers 4

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { ClusterService, KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { JOINING, TestCluster } from "../../support/harness/cluster.ts";
import { ClusterLoad, fill } from "../../support/harness/cluster-load.ts";
import { summarize } from "../../support/harness/latency.ts";
import { readMetric } from "../../support/harness/metrics.ts";
import { processCpuMicros } from "../../support/harness/process-cpu.ts";
import {
  etcdxCommand,
  genuineCommand,
  type ServerCommand,
} from "../../support/harness/server-command.ts";
import { problemsOf, writeSome } from "../member-swap.ts";

const usage = `node test/interop/cluster/join-runs.ts [options]
  --keys N      keys that are there before (1000000)
  --bytes N     of each value (100)
  --writers N   who put one key after the other meanwhile, at most 100 a second each (4)
  --pairs a,b   from-to: go-go, ours-ours, ours-go, go-ours (all)`;
/** The keys are written in few, large entries, which would otherwise all still be in the log. */
const SHORT_LOG = ["--snapshot-catchup-entries=1000"];
const PAUSE_MS = 10;
/** Before and after the new member joins. */
const PUTS_AROUND = 300;
const CATCH_UP_MS_MAX = 15 * 60_000;
const LOOK_GAP_MS = 50;

interface Setting {
  readonly keys: number;
  readonly bytes: number;
  readonly writers: number;
}

interface Outcome {
  /** Until its promotion, which Go's members get before they have opened what they received. */
  readonly promotedMs: number;
  /** Until its first linearizable read. */
  readonly servesMs: number;
  /** CPU time of both members until then. */
  readonly cpuMs: number;
  /** The latencies of the puts that ended meanwhile. */
  readonly putsMs: readonly number[];
}

function server(name: string | undefined): ServerCommand {
  const command = name === "ours" ? etcdxCommand() : name === "go" ? genuineCommand() : undefined;
  if (command !== undefined) return command;
  throw new Error(`no server ${name}; npm run build and npm run interop:build make ours and go`);
}

/** Promotes the learner as soon as it has caught up. */
async function promote(cluster: TestCluster, at: number): Promise<void> {
  const ID = await cluster.id(at);
  const deadlineMs = performance.now() + CATCH_UP_MS_MAX;
  for (;;) {
    try {
      await cluster.ask(0, (client) => client.unary(ClusterService.memberPromote, { ID }));
      return;
    } catch (error) {
      const isWaiting = /in sync with leader|unhealthy cluster/.test(String(error));
      if (!isWaiting || performance.now() > deadlineMs) throw error;
    }
    await new Promise((resolve) => {
      setTimeout(resolve, LOOK_GAP_MS);
    });
  }
}

/** Reads from the new member as soon as it can answer with everything. */
function read(cluster: TestCluster, at: number): Promise<unknown> {
  const key = Uint8Array.of(0);
  return cluster.until("read from the new member", () =>
    cluster.ask(at, (client) => client.unary(KVService.range, { key })),
  );
}

function cpuMs(cluster: TestCluster, at: number): number {
  return processCpuMicros(cluster.member(at).process?.pid ?? 0) / 1000;
}

/** With too few keys the member would have caught up from the log alone. */
async function checkSent(cluster: TestCluster): Promise<void> {
  await cluster.until("database that was sent", async () => {
    const sent = await readMetric(cluster.endpoints[0], "etcd_network_snapshot_send_success");
    return sent > 0 || undefined;
  });
}

async function run(pair: string, setting: Setting, parentDir: string): Promise<Outcome> {
  const [from, to] = pair.split("-");
  const cluster = await TestCluster.start([server(from)], parentDir, { args: SHORT_LOG });
  try {
    await cluster.ask(0, (client) => fill(client, setting.keys, setting.bytes));
    const load = new ClusterLoad(cluster.endpoints, setting.writers, { pauseMs: PAUSE_MS });
    await writeSome(cluster, load, PUTS_AROUND);
    const joined = await cluster.announce(server(to), { isLearner: true });
    const [beganMs, putsBefore, cpuBefore] = [performance.now(), load.puts, cpuMs(cluster, 0)];
    await cluster.begin(joined, JOINING);
    await promote(cluster, joined);
    const promotedMs = performance.now() - beganMs;
    await read(cluster, joined);
    const [servesMs, putsThen] = [performance.now() - beganMs, load.puts];
    const usedMs = cpuMs(cluster, 0) - cpuBefore + cpuMs(cluster, joined);
    await writeSome(cluster, load, PUTS_AROUND);
    await checkSent(cluster);
    const result = await load.stop();
    const problems = await problemsOf(cluster, result);
    if (problems.length > 0) throw new Error(problems.slice(0, 20).join("\n"));
    const putsMs = result.tookMs.slice(putsBefore, putsThen);
    return { promotedMs, servesMs, cpuMs: usedMs, putsMs };
  } finally {
    await cluster.dispose();
  }
}

function describe(pair: string, { putsMs, ...times }: Outcome): string {
  const { count, meanMicros, p99Micros, maxMicros } = summarize(
    Float64Array.from(putsMs, (tookMs) => tookMs * 1000),
  );
  const [mean, p99, longest] = [meanMicros, p99Micros, maxMicros].map((micros) =>
    (micros / 1000).toFixed(1),
  );
  const [promoted, serves, cpu] = [times.promotedMs, times.servesMs, times.cpuMs].map((ms) =>
    (ms / 1000).toFixed(1),
  );
  return (
    `${pair.padEnd(10)} promoted after ${promoted} s, serves after ${serves} s, ` +
    `${cpu} s of CPU time; ${count} puts ` +
    `meanwhile: mean ${mean} ms, p99 ${p99} ms, longest ${longest} ms`
  );
}

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: {
      keys: { type: "string", default: "1000000" },
      bytes: { type: "string", default: "100" },
      writers: { type: "string", default: "4" },
      pairs: { type: "string", default: "go-go,ours-ours,ours-go,go-ours" },
      help: { type: "boolean", default: false },
    },
  });
  if (values.help) {
    console.log(usage);
    return;
  }
  const [keys, bytes, writers] = [values.keys, values.bytes, values.writers].map(Number);
  const setting = { keys: keys ?? 0, bytes: bytes ?? 0, writers: writers ?? 0 };
  for (const pair of values.pairs.split(",")) {
    const parentDir = mkdtempSync(join(tmpdir(), "etcdx-joins-"));
    try {
      console.log(describe(pair, await run(pair, setting, parentDir)));
    } finally {
      rmSync(parentDir, { recursive: true, force: true });
    }
  }
}

await main();
