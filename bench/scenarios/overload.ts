// SPDX-License-Identifier: Apache-2.0

import { mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { KVService, LeaseService } from "../../src/api/gen/etcdserverpb.ts";
import { TestCluster } from "../../test/support/harness/cluster.ts";
import { GrpcClient } from "../../test/support/harness/grpc-client.ts";
import type { ServerCommand } from "../../test/support/harness/server-command.ts";
import { anonymousMegabytes } from "../process-memory.ts";
import { greedyLoads, runInThread } from "./greedy-loads.ts";
import { LoopProbe } from "./loop-probe.ts";
import type { Figure, Scenario, Size } from "./scenario.ts";

const MEMBERS = 3;
const LIMIT_MIB = 512;
const LEASE_SECONDS = 5;
const FULL_KEYS = 1_000_000;
const SMOKE_KEYS_MAX = 10_000;
/** A flood lasts this many times the length of a burst. */
const BURSTS = 4;
const REQUEST_GAP_MS = 10;
const RENEWAL_GAP_MS = 1000;
const LOOK_GAP_MS = 20;
const KEY = Buffer.from("small");

interface Latencies {
  readonly p99Ms: number;
  readonly slowestMs: number;
  readonly errors: number;
}

/** One request at a time until `over` resolves. */
async function repeat(over: Promise<unknown>, request: () => Promise<unknown>): Promise<Latencies> {
  const state = { isOver: false };
  void over.then(() => Object.assign(state, { isOver: true }));
  const times: number[] = [];
  let errors = 0;
  do {
    const beganMs = performance.now();
    await request().catch(() => errors++);
    times.push(performance.now() - beganMs);
    await delay(REQUEST_GAP_MS);
  } while (!state.isOver);
  times.sort((a, b) => a - b);
  return {
    p99Ms: times[Math.floor(times.length * 0.99)] ?? 0,
    slowestMs: times.at(-1) ?? 0,
    errors,
  };
}

function smallClient(
  client: GrpcClient,
  lease: bigint,
  over: Promise<unknown>,
): Promise<[Latencies, Latencies]> {
  return Promise.all([
    repeat(over, () => client.unary(KVService.put, { key: KEY, lease })),
    repeat(over, () => client.unary(KVService.range, { key: KEY, serializable: true })),
  ]);
}

/** Runs one load next to the small client, which talks to the leader. */
async function measure(
  cluster: TestCluster,
  probes: readonly LoopProbe[],
  name: string,
  size: Size,
): Promise<Figure[]> {
  const ports = async () => {
    const leader = await cluster.leader();
    const port = (at: number): number => cluster.member(at % MEMBERS).ports.client;
    return { leader, leaderPort: port(leader), followerPort: port(leader + 1) };
  };
  const order = { name, scale: size.keys / FULL_KEYS, seconds: size.seconds * BURSTS };
  await runInThread({ ...order, ...(await ports()), phase: "prepare" });
  const { leader, ...where } = await ports();
  const client = new GrpcClient(cluster.endpoints[leader] ?? "");
  const { ID } = await client.unary(LeaseService.leaseGrant, { TTL: LEASE_SECONDS });
  const renewals = client.bidi(LeaseService.leaseKeepAlive).on("error", () => {});
  renewals.resume();
  const renewing = setInterval(() => renewals.write({ ID }), RENEWAL_GAP_MS);
  const pids = cluster.processes.map(({ pid }) => pid);
  let peak = 0;
  const looking = setInterval(() => {
    peak = Math.max(peak, ...pids.map(anonymousMegabytes));
  }, LOOK_GAP_MS);
  try {
    const [quiet] = await smallClient(client, ID, delay(size.seconds * 1000));
    const { raftTerm } = await cluster.status(leader);
    await Promise.all(probes.map((probe) => probe.read()));
    const loaded = runInThread({ ...order, ...where, phase: "run" });
    const settled = loaded.then(() => delay(size.seconds * 1000));
    const [puts, reads] = await smallClient(client, ID, loaded);
    await settled;
    const pauses = await Promise.all(probes.map((probe) => probe.read().catch(() => undefined)));
    const after = await cluster.status(leader).catch(() => undefined);
    const lease = await client.unary(LeaseService.leaseTimeToLive, { ID }).catch(() => undefined);
    const figures: readonly [string, number, Figure["unit"]][] = [
      ["members that crashed", pids.filter((pid) => anonymousMegabytes(pid) === 0).length, ""],
      ["elections", Number(after?.raftTerm ?? raftTerm) - Number(raftTerm), ""],
      ["lost leases", (lease?.TTL ?? -1) < 0 ? 1 : 0, ""],
      ["errors of the small client", puts.errors + reads.errors, ""],
      ["its put p99, quiet", quiet.p99Ms, "ms"],
      ["its put p99", puts.p99Ms, "ms"],
      ["its slowest put", puts.slowestMs, "ms"],
      ["its serializable read p99", reads.p99Ms, "ms"],
      ["peak anonymous memory", peak, "MB"],
      ["longest pause", Math.max(0, ...pauses.map((each) => each?.ownTurn ?? 0)), "ms"],
    ];
    return figures.map(([row, value, unit]) => ({
      row: `${name}: ${row}`,
      value,
      unit,
      wants: "less",
    }));
  } finally {
    clearInterval(renewing);
    clearInterval(looking);
    renewals.cancel();
    client.close();
  }
}

async function runLoads(
  command: ServerCommand,
  threads: number,
  names: readonly string[],
  size: Size,
): Promise<Figure[]> {
  const directory = mkdtempSync(join(size.parentDir, "etcdx-overload-"));
  const all = Array.from({ length: MEMBERS }, () => LoopProbe.into(command, directory));
  const probes = all.filter((probe) => probe !== undefined);
  const own = [`--memory-limit=${LIMIT_MIB}MiB`, `--client-threads=${threads}`];
  const commands = all.map((probe) => probe?.command ?? command);
  const cluster = await TestCluster.start(commands, directory, {
    args: probes.length > 0 ? own : [],
  });
  try {
    const figures: Figure[] = [];
    for (const name of names) figures.push(...(await measure(cluster, probes, name, size)));
    return figures;
  } finally {
    await cluster.dispose();
    rmSync(directory, { recursive: true, force: true });
  }
}

/** One greedy client next to a small one with a lease. `OVERLOAD_LOADS` selects loads by a pattern. */
function scenario(name: string, threads: number): Scenario {
  const wanted = new RegExp(process.env["OVERLOAD_LOADS"] ?? "");
  const loads = Object.keys(greedyLoads).filter((load) => wanted.test(load));
  const targets = [
    ["members that crashed", "0"],
    ["elections", "0"],
    ["lost leases", "0"],
    ["errors of the small client", "0"],
    ["peak anonymous memory", `< ${LIMIT_MIB}`],
  ] as const;
  return {
    name,
    asked: Object.fromEntries(
      loads.flatMap((load) => targets.map(([row, target]) => [`${load}: ${row}`, target])),
    ),
    open: async (command, size) => ({
      round: async () => {
        // Each load gets a new cluster, except in a smoke run.
        const groups = size.keys < SMOKE_KEYS_MAX ? [loads] : loads.map((load) => [load]);
        const figures: Figure[] = [];
        for (const group of groups)
          figures.push(...(await runLoads(command, threads, group, size)));
        return figures;
      },
      dispose: async () => {},
    }),
  };
}

export const overload: Scenario = scenario("overload", 0);
export const overloadThreads: Scenario = scenario("overload-threads", 4);
