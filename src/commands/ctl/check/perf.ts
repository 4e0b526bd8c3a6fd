// SPDX-License-Identifier: Apache-2.0

import { type Call, command } from "../../../cli/command.ts";
import { openSession } from "../../../cli/connect.ts";
import { ExitCode } from "../../../cli/failures/exit-code.ts";
import type { Terminal } from "../../../cli/terminal/terminal.ts";
import { type Client, RpcError } from "../../../client/index.ts";
import { checkFlags } from "./check-flags.ts";
import {
  cleanUpDeadline,
  compactTo,
  defragmentAll,
  deletePrefix,
  errorLines,
  type LoadName,
  pickLoad,
  randomPuts,
  requireNoKeys,
  withClients,
} from "./check-load.ts";
import { ProgressBar } from "./progress-bar.ts";
import { type LoadReport, PutLoad, SteadyPace } from "./put-load.ts";

const THROUGHPUT_SHARE_MIN = 0.9;

const SLOWEST_SECONDS_MAX = 0.5;

const DEVIATION_SECONDS_MAX = 0.1;

export const checkPerf = command({
  words: ["check", "perf"],
  summary: "Tests whether the cluster sustains a rate of writes for a minute",
  description: `Tests whether the cluster sustains a rate of writes for a minute.

    s    150 writes per second from 50 clients
    m    1,000 from 200
    l    8,000 from 500
    xl   15,000 from 1,000

The check passes if the cluster reaches 90% of the rate without errors, no request takes longer than
0.5 seconds, and the standard deviation is at most 0.1 seconds. The keys are deleted at the end.`,
  examples: ["check perf --load=m"],
  synopsis: "perf [options]",
  flags: checkFlags("/etcdctl-check-perf/"),
  run,
});

/** The rate and the duration of the writes. */
interface PerfLoad {
  readonly perSecond: number;
  readonly clients: number;
  readonly seconds: number;
}

const loads: Readonly<Record<LoadName, PerfLoad>> = {
  s: { perSecond: 150, clients: 50, seconds: 60 },
  m: { perSecond: 1000, clients: 200, seconds: 60 },
  l: { perSecond: 8000, clients: 500, seconds: 60 },
  xl: { perSecond: 15_000, clients: 1000, seconds: 60 },
};

const SIZES = { keyBytes: 256, valueBytes: 1024 };

async function run(call: Call): Promise<number> {
  return runPerf(call, pickLoad(loads, call.values.text("load")));
}

async function runPerf(call: Call, load: PerfLoad): Promise<number> {
  const { terminal, values } = call;
  const prefix = values.text("prefix");
  const session = await openSession(call);
  const report = await withClients(session, load.clients, async (clients) => {
    const durationMs = load.seconds * 1000;
    const shown = `'${call.program.name} del --prefix ${prefix}'`;
    const pace = new SteadyPace(load.perSecond, performance.now() + durationMs);
    await requireNoKeys(clients[0], prefix, shown, Date.now() + durationMs);
    const written = await write(clients, pace, load, call);
    await cleanUp(clients[0], call);
    return written;
  });
  if (values.bool("auto-defrag")) await defragmentAll(session, terminal);
  const { lines, passed } = perfVerdict(report, load.perSecond);
  terminal.out(lines.map((line) => `${line}\n`).join(""));
  return passed ? ExitCode.success : ExitCode.error;
}

/** Writes until the time is over, or until an interrupt. */
async function write(
  clients: readonly Client[],
  pace: SteadyPace,
  load: PerfLoad,
  { terminal, values }: Call,
): Promise<LoadReport> {
  const bar = new ProgressBar(terminal, load.seconds);
  const steps = setInterval(() => bar.add(1), 1000);
  const interrupted = (): void => pace.stop();
  process.once("SIGINT", interrupted);
  try {
    const report = await new PutLoad(clients, randomPuts(values.text("prefix"), SIZES)).run(pace);
    // The last second ends with the load, or a moment later.
    if (report.seconds >= load.seconds) bar.add(1);
    return report;
  } finally {
    process.removeListener("SIGINT", interrupted);
    clearInterval(steps);
    bar.finish();
  }
}

async function cleanUp(client: Client, { terminal, values }: Call): Promise<void> {
  const revision = await deleteKeys(client, values.text("prefix"), terminal);
  if (revision !== undefined && values.bool("auto-compact")) {
    await compactTo(client, revision, terminal);
  }
}

async function deleteKeys(
  client: Client,
  prefix: string,
  terminal: Terminal,
): Promise<number | undefined> {
  try {
    const { header } = await deletePrefix(client, prefix, cleanUpDeadline());
    return header?.revision ?? 0;
  } catch (error) {
    if (!(error instanceof RpcError)) throw error;
    terminal.out(`FAIL: Cleanup failed during key deletion: ERROR(${error.message})\n`);
    return undefined;
  }
}

/** The evaluation of the figures as output lines. */
export function perfVerdict(
  report: LoadReport,
  perSecond: number,
): { readonly lines: readonly string[]; readonly passed: boolean } {
  const rate = report.count / report.seconds;
  const fast = rate / perSecond > THROUGHPUT_SHARE_MIN;
  const shown = Math.floor(rate) + 1;
  const [slowest, deviation] = [report.slowest.toFixed(6), report.deviation.toFixed(6)];
  const slow = report.slowest > SLOWEST_SECONDS_MAX;
  const uneven = report.deviation > DEVIATION_SECONDS_MAX;
  const passed = report.errors.size === 0 && fast && !slow && !uneven;
  const lines = [
    ...errorLines(report),
    fast ? `PASS: Throughput is ${shown} writes/s` : `FAIL: Throughput too low: ${shown} writes/s`,
    slow ? `Slowest request took too long: ${slowest}s` : `PASS: Slowest request took ${slowest}s`,
    uneven ? `Stddev too high: ${deviation}s` : `PASS: Stddev is ${deviation}s`,
    passed ? "PASS" : "FAIL",
  ];
  return { lines, passed };
}
