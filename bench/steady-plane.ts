// SPDX-License-Identifier: Apache-2.0
// A cluster under the fixed-rate load of a control plane. Several such clusters can run at the same
// time, so that they meet the same noise. A list takes a whole CPU, and would delay the requests of the
// other clusters. So the clusters list in turn, after a time without lists, and the latencies during
// another cluster's list are discarded.

import { setTimeout as delay } from "node:timers/promises";
import { TestCluster } from "../test/support/harness/cluster.ts";
import type { ServerCommand } from "../test/support/harness/server-command.ts";
import { startGoLoad } from "./cluster/go-load.ts";
import { connectionFlags, issueCertificate } from "./cluster/security.ts";
import { memberMegabytes, usageOf } from "./day/usage.ts";
import type { LineProcess } from "./line-process.ts";
import type { Options } from "./options.ts";
import { newDirectory } from "./starts.ts";
import { balancedOrder, mean, sum } from "./statistics.ts";

export const WINDOW_SECONDS = 10;
/** Requests that a list has delayed end within this time after it. */
const AFTER_LIST_MS = 100;

/** In nanoseconds. */
interface Latencies {
  readonly writes: readonly number[];
  readonly reads: readonly number[];
  readonly events: readonly number[];
  readonly failures: number;
}

export interface Window extends Latencies {
  readonly listNanos: number;
  readonly writesInList: readonly number[];
  readonly megabytes: number;
  readonly cpuMicros: number;
  readonly millis: number;
}

export class Plane {
  readonly windows: Window[] = [];
  readonly pids: readonly number[];
  readonly #cluster: TestCluster;
  readonly #load: LineProcess;

  private constructor(cluster: TestCluster, load: LineProcess) {
    this.#cluster = cluster;
    this.#load = load;
    this.pids = cluster.processes.map(({ pid }) => pid);
  }

  static async create(
    command: ServerCommand,
    nodes: number,
    { parentDir }: Options,
    cleanup: AsyncDisposableStack,
    { members, isSecure } = { members: 3, isSecure: false },
  ): Promise<Plane> {
    const directory = newDirectory(parentDir, cleanup);
    const security = isSecure ? await issueCertificate(directory) : undefined;
    const cluster = await TestCluster.start(Array(members).fill(command), directory, {
      ...(security && { security }),
      hasDefaultTimeouts: true,
    });
    cleanup.defer(() => cluster.dispose());
    return new Plane(
      cluster,
      await startGoLoad([...connectionFlags(cluster, security), `-nodes=${nodes}`], cleanup),
    );
  }

  /** Adds windows to each plane. The first call starts the load, and `turn` chooses the order of lists. */
  static async run(planes: readonly Plane[], windows: number, options: Options, turn = 0) {
    const idle = planes.filter((plane) => plane.windows.length === 0);
    await Promise.all(idle.map((plane) => plane.#load.request("start")));
    const [beginMs, windowMs] = [performance.now(), options.isSmoke ? 0 : WINDOW_SECONDS * 1000];
    // Lists that take longer than a window follow each other at once, so there are fewer of them.
    const endMs = beginMs + windows * WINDOW_SECONDS * 1000;
    for (let window = 1; window <= windows && performance.now() < endMs; window++) {
      const order = balancedOrder(planes, turn + window);
      await Plane.#measureWindow(order, beginMs + window * windowMs, options.signal);
    }
  }

  /** A window is a time without lists, which ends at `listsAtMs`, and then one list of each plane. */
  static async #measureWindow(planes: readonly Plane[], listsAtMs: number, signal: AbortSignal) {
    const [beginMs, cpuBefore] = [performance.now(), planes.map((plane) => plane.#cpuMicros())];
    await delay(Math.max(0, listsAtMs - beginMs), undefined, { signal });
    const takeAll = () => Promise.all(planes.map((plane) => plane.#take()));
    const takes = [await takeAll()];
    const lists: number[] = [];
    for (const plane of planes) {
      lists.push(Number(await plane.#load.request("list")));
      await delay(AFTER_LIST_MS);
      takes.push(await takeAll());
    }
    for (const [at, plane] of planes.entries()) {
      const own = takes.flatMap((take) => take[at] ?? []);
      const counted = own.filter((_, turn) => turn === 0 || turn === at + 1);
      plane.windows.push({
        writes: counted.flatMap(({ writes }) => writes),
        reads: counted.flatMap(({ reads }) => reads),
        events: counted.flatMap(({ events }) => events),
        failures: sum(own.map((take) => take.failures)),
        listNanos: lists[at] ?? Number.NaN,
        writesInList: own[at + 1]?.writes ?? [],
        megabytes: mean(plane.pids.map(memberMegabytes)),
        cpuMicros: plane.#cpuMicros() - (cpuBefore[at] ?? 0),
        millis: performance.now() - beginMs,
      });
    }
  }

  get endpoints(): string[] {
    return this.#cluster.endpoints;
  }

  endLoad(): Promise<void> {
    return this.#load.kill();
  }

  /** Throws unless the members have the same data. */
  async verify(): Promise<void> {
    await this.#cluster.sameHash();
  }

  async #take(): Promise<Latencies> {
    return JSON.parse(await this.#load.request("take"));
  }

  #cpuMicros(): number {
    return usageOf(this.pids, undefined).cpuMicros;
  }
}
