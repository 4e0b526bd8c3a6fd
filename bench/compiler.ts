// SPDX-License-Identifier: Apache-2.0
// Finds functions that V8 compiles again and again, only to discard the result. No timing shows such a
// loop reliably, since it costs a few percent of the CPU time, on threads of its own.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { listWorkloads, type Workload } from "./cluster/go-load.ts";
import { LoadedCluster } from "./cluster/loaded-cluster.ts";
import { FIRST_MINUTE } from "./cluster/rounds.ts";
import type { Options } from "./options.ts";
import { table } from "./pages.ts";
import { newDirectory } from "./starts.ts";

/** Each new kind of request may cost a function its code, so only this many losses under one workload are a loop. */
const LOSSES_MAX = 8;
/** Each round has four times the operations of the one before, until one has taken this long. */
const ROUND_SECONDS = 0.7;
/** They repeat other workloads, or need root. */
const OMITTED = [FIRST_MINUTE, "put-index-flush", "put-leader", "put-follower", "list-cold"];
/** The size of the store changes no path of the code. */
const KEYS_MAX = 20_000;
const SHOWN_FUNCTIONS = 10;
const LOSS =
  /^\[(?:aborted optimizing|bailout \(kind: deopt-eager).*?<JSFunction (.*?)\(sfi = (\w+)\)>/gm;

export const listCompiler = () => [
  { name: "compiler-plain", text: "the code that V8 discards under each workload" },
  { name: "compiler-secure", text: "the same with mutual TLS and authentication" },
];

/** How often each function of a trace was deoptimized or compiled in vain, the highest count first. */
export function lossesIn(trace: string): { name: string; count: number }[] {
  const byFunction = Map.groupBy(trace.matchAll(LOSS), ([, name, address]) => `${name}${address}`);
  return [...byFunction.values()]
    .map((losses) => ({ name: losses[0]?.[1]?.trim() || "(anonymous)", count: losses.length }))
    .toSorted((a, b) => b.count - a.count);
}

async function exercise(cluster: LoadedCluster, { name, callers }: Workload, { signal }: Options) {
  for (let [operations, tookSeconds] = [callers, 0]; tookSeconds < ROUND_SECONDS; operations *= 4) {
    signal.throwIfAborted();
    const startMs = performance.now();
    await cluster.run({ name, operations, isWarmUp: true });
    tookSeconds = (performance.now() - startMs) / 1000;
  }
}

async function trace(isSecure: boolean, options: Options) {
  const [subject] = options.commands;
  if (subject === undefined) throw new Error("the part needs a subject");
  await using cleanup = new AsyncDisposableStack();
  const file = join(newDirectory(options.parentDir, cleanup), "trace");
  const [node = "", ...rest] = subject.words;
  const redirect = ["sh", "-c", 'exec "$@" >"$0.$$"', file];
  const words = [...redirect, node, "--trace-opt", "--trace-deopt", ...rest];
  const plan = { ...options, keys: Math.min(options.keys, KEYS_MAX), isSecure, hasUsers: isSecure };
  const cluster = await LoadedCluster.start({ ...subject, words }, plan, cleanup);
  const traces = () => cluster.pids.map((pid) => readFileSync(`${file}.${pid}`, "latin1"));
  const found = [];
  for (const workload of listWorkloads()) {
    if (OMITTED.includes(workload.name)) continue;
    const before = traces();
    await exercise(cluster, workload, options);
    const losses = traces().flatMap((text, at) => lossesIn(text.slice(before[at]?.length)));
    found.push(...losses.map((loss) => ({ ...loss, workload: workload.name })));
  }
  if (!traces().every((text) => text.includes("completed compiling")))
    throw new Error("a member has written no trace of the compiler");
  return found.toSorted((a, b) => b.count - a.count);
}

export async function runCompiler(names: readonly string[], options: Options): Promise<void> {
  const loops: string[] = [];
  for (const row of names) {
    const found = await trace(row === "compiler-secure", options);
    const rows = found.map(({ workload, name, count }) => [workload, name, `${count}`]);
    console.log(
      `\n${table([row, "function", "losses at one member"], rows.slice(0, SHOWN_FUNCTIONS))}`,
    );
    loops.push(...found.filter(({ count }) => count > LOSSES_MAX).map(({ name }) => name));
  }
  if (loops.length > 0)
    throw new Error(
      `V8 discards the code of ${[...new Set(loops)].join(", ")} again and again; node --trace-opt --trace-deopt prints why`,
    );
}
