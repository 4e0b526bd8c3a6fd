// SPDX-License-Identifier: Apache-2.0
// A cluster with mutual TLS on a device of its own, which is probed and scraped.

import { get } from "node:http";
import { join } from "node:path";
import type { ServerCommand } from "../../test/support/harness/server-command.ts";
import { mayMount, SmallDisk } from "../../test/support/harness/small-disk.ts";
import { DEVICE_ROWS } from "../device-writes.ts";
import type { Options } from "../options.ts";
import type { Figure } from "../report.ts";
import { newDirectory } from "../starts.ts";
import { sum } from "../statistics.ts";
import { Plane } from "../steady-plane.ts";
import { figuresOf, STEADY_ROWS } from "../steady-state.ts";
import { memberMegabytes, type Usage, usageOf } from "./usage.ts";

const DISK_BYTES = 16 * 2 ** 30;
/** The periods of kubeadm's probes, and of a scrape. */
const SECONDS_OF_PATH = { "/readyz": 1, "/livez": 10, "/metrics": 30 };
const PROBE_TIMEOUT_MS = 15_000;
const { writeMedian, writeP99, readP99, eventP99, list } = STEADY_ROWS;
const LATENCY_ROWS: readonly string[] = [writeMedian, writeP99, readP99, eventP99, list];

export const DAY_ROWS = {
  memory: "peak anonymous memory of a member, MiB",
  ...DEVICE_ROWS,
};

/** The state at the start, or at the end of a minute. */
interface Mark {
  readonly usage: Usage;
  readonly windows: number;
  /** Since the mark before. */
  readonly peakMegabytes: number;
  readonly failedProbes: number;
}

export class ProbedCluster {
  readonly plane: Plane;
  readonly #directory: string;
  readonly #marks: Mark[] = [];
  #current = { peakMegabytes: 0, failedProbes: 0 };
  #seconds = 0;

  private constructor(plane: Plane, directory: string) {
    this.plane = plane;
    this.#directory = directory;
  }

  static async create(
    command: ServerCommand,
    { members, nodes }: { readonly members: number; readonly nodes: number },
    options: Options,
    cleanup: AsyncDisposableStack,
  ): Promise<ProbedCluster> {
    let parentDir = newDirectory(options.parentDir, cleanup);
    if (mayMount) {
      const disk = await SmallDisk.mount(join(parentDir, "disk"), DISK_BYTES);
      cleanup.defer(() => disk.unmount());
      parentDir = disk.path;
    }
    const shape = { members, isSecure: true };
    const plane = await Plane.create(command, nodes, { ...options, parentDir }, cleanup, shape);
    const cluster = new ProbedCluster(plane, parentDir);
    cleanup.use(setInterval(() => cluster.#eachSecond(), 1000));
    return cluster;
  }

  /** Call it before the first minute, and after each. */
  mark(): void {
    const { pids, windows } = this.plane;
    this.#sampleMemory();
    const usage = usageOf(pids, mayMount ? this.#directory : undefined);
    this.#marks.push({ ...this.#current, usage, windows: windows.length });
    this.#current = { peakMegabytes: 0, failedProbes: 0 };
  }

  /** Of the time between two marks. */
  figures(from: number, to: number): Figure[] {
    const [first, ...marks] = this.#marks.slice(from, to + 1);
    const last = marks.at(-1);
    if (first === undefined || last === undefined) return [];
    const perMs = (of: keyof Usage) =>
      (last.usage[of] - first.usage[of]) / (last.usage.ms - first.usage.ms);
    const windows = this.plane.windows.slice(first.windows, last.windows);
    const failures = [...windows.map((it) => it.failures), ...marks.map((it) => it.failedProbes)];
    return [
      { row: STEADY_ROWS.cpu, value: perMs("cpuMicros") },
      { row: "wake-ups of all members, 1/s", value: 1000 * perMs("wakeUps") },
      ...figuresOf(windows).filter(({ row }) => LATENCY_ROWS.includes(row)),
      { row: DAY_ROWS.memory, value: Math.max(...marks.map((mark) => mark.peakMegabytes)) },
      { row: DAY_ROWS.deviceBytes, value: perMs("deviceBytes") },
      { row: "`write_bytes` of all members, kB/s", value: perMs("countedBytes") },
      { row: DAY_ROWS.flushes, value: 1000 * perMs("flushes") },
      { row: "failed requests and probes", value: sum(failures) },
    ];
  }

  #sampleMemory(): void {
    const { peakMegabytes } = this.#current;
    this.#current.peakMegabytes = Math.max(peakMegabytes, ...this.plane.pids.map(memberMegabytes));
  }

  #eachSecond(): void {
    this.#sampleMemory();
    for (const [path, period] of Object.entries(SECONDS_OF_PATH)) {
      if (this.#seconds % period !== 0) continue;
      for (const endpoint of this.plane.endpoints) this.#probe(`http://${endpoint}${path}`);
    }
    this.#seconds++;
  }

  /** On a new connection without TLS, as from a kubelet. */
  #probe(url: string): void {
    get(url, { agent: false, signal: AbortSignal.timeout(PROBE_TIMEOUT_MS) }, (response) => {
      if (response.resume().statusCode !== 200) this.#current.failedProbes++;
    }).on("error", () => this.#current.failedProbes++);
  }
}
