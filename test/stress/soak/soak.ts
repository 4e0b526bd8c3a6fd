// SPDX-License-Identifier: Apache-2.0
// A server under mixed load for minutes: it must serve every call. Samples show its latency and memory.

import { setTimeout as delay } from "node:timers/promises";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import { SeededRandom } from "../../support/harness/seeded-random.ts";
import type { ServerCommand } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { CallLoad } from "./call-load.ts";
import { memoryOf, metricsOf, pageProblemsOf, type StoreSizes } from "./server-stats.ts";
import { StreamLoad } from "./stream-load.ts";
import { keyAt, Workload } from "./workload.ts";

export interface SoakOptions {
  readonly command: ServerCommand;
  readonly minutes: number;
  /** The load as a part of the peak, above 0 and at most 1. */
  readonly share: number;
  readonly seed: number;
  /** How long the peak is measured, after a warm-up of the same length. */
  readonly peakSeconds: number;
  /** Calls per second with values of mixed sizes, instead of a share of the peak. */
  readonly spaceRate?: number | undefined;
  readonly onSample?: (sample: SoakSample) => void;
}

/** One sample; memory in MiB, times in milliseconds. */
export interface SoakSample {
  readonly seconds: number;
  readonly requestsPerSecond: number;
  readonly latencyP99Ms: number;
  readonly residentMib: number;
  readonly anonymousMib: number;
  readonly loopDelayP99Ms: number | undefined;
  readonly store?: StoreSizes | undefined;
}

export interface SoakResult {
  readonly peakPerSecond: number;
  readonly requests: number;
  readonly refused: number;
  readonly events: number;
  readonly renewals: number;
  readonly samples: readonly SoakSample[];
  /** Of the store after the run; checked only with `spaceRate`. */
  readonly pageProblems: readonly string[];
}

/** A stall during a short measurement must not make the peak zero. */
const peakCallsMin = 1_000;
const sampleMs = 5_000;
/** Every second of these periods ends with a compaction, which keeps the history of that period. */
const compactionMs = 10_000;
/** A short run has at least this many of these periods, and of samples. */
const periodsMin = 8;
const replaceWatchersMs = 20_000;
const slowReaderMs = 30_000;
const slowReaderReadsMs = 500;

export async function runSoak(options: SoakOptions): Promise<SoakResult> {
  const server = await ServerProcess.start(options.command);
  try {
    const soak = await Soak.open(server, options);
    const result = await soak.run().finally(() => soak.close());
    if (options.spaceRate === undefined) return result;
    await server.kill("SIGTERM");
    return { ...result, pageProblems: pageProblemsOf(server) };
  } finally {
    await server.dispose();
  }
}

class Soak {
  readonly #server: ServerProcess;
  readonly #options: SoakOptions;
  readonly #workload: Workload;
  readonly #calls: CallLoad;
  readonly #streams: StreamLoad;
  readonly #client: GrpcClient;
  readonly #samples: SoakSample[] = [];
  readonly #stop = new AbortController();

  private constructor(
    server: ServerProcess,
    options: SoakOptions,
    load: { workload: Workload; calls: CallLoad; streams: StreamLoad },
  ) {
    this.#server = server;
    this.#options = options;
    this.#workload = load.workload;
    this.#calls = load.calls;
    this.#streams = load.streams;
    this.#client = new GrpcClient(server.endpoint);
  }

  static async open(server: ServerProcess, options: SoakOptions): Promise<Soak> {
    const random = new SeededRandom(options.seed);
    const workload = new Workload(random, options.spaceRate !== undefined);
    const calls = await CallLoad.open(server.ports.client, workload);
    await calls.preload();
    const streams = await StreamLoad.open(server.ports.client, random, workload);
    return new Soak(server, options, { workload, calls, streams });
  }

  async run(): Promise<SoakResult> {
    const chores = Promise.race([
      this.#calls.failed,
      this.#streams.failed,
      this.#every(this.#period(compactionMs), () => this.#compact()),
      this.#every(replaceWatchersMs, async () => this.#streams.replaceOne(await this.#revision())),
      this.#every(slowReaderMs, () => this.#streams.drainSlow(slowReaderReadsMs)),
    ]);
    const { spaceRate, share } = this.#options;
    const peakPerSecond = spaceRate ?? (await Promise.race([this.#peak(), chores]));
    if (peakPerSecond === undefined) throw new Error("the chores ended before the load");
    const before = this.#calls.answered;
    this.#calls.paced(spaceRate ?? peakPerSecond * share);
    await Promise.race([this.#hold(), chores]);
    const requests = this.#calls.answered - before;
    // A compaction fails if nothing was written since the one before.
    this.#stop.abort();
    await this.#calls.stop();
    await chores;
    const { refused } = this.#workload;
    const { events, renewals } = this.#streams;
    return {
      peakPerSecond,
      requests,
      refused,
      events,
      renewals,
      samples: this.#samples,
      pageProblems: [],
    };
  }

  close(): void {
    this.#stop.abort();
    this.#calls.close();
    this.#streams.close();
    this.#client.close();
  }

  #period(ms: number): number {
    return Math.min(ms, (this.#options.minutes * 60_000) / periodsMin);
  }

  /** Measures the maximum rate of requests per second. */
  async #peak(): Promise<number> {
    const { peakSeconds } = this.#options;
    this.#calls.unbounded();
    await delay(peakSeconds * 1000);
    const before = this.#calls.answered;
    const startedAt = performance.now();
    await Promise.all([delay(peakSeconds * 1000), this.#calls.reached(before + peakCallsMin)]);
    const seconds = (performance.now() - startedAt) / 1000;
    const answered = this.#calls.answered - before;
    await this.#calls.stop();
    return answered / seconds;
  }

  /** Takes samples until the time is over. */
  async #hold(): Promise<void> {
    const durationMs = this.#options.minutes * 60_000;
    const startedAt = performance.now();
    let answered = this.#calls.answered;
    let sampledAt = startedAt;
    this.#calls.takeLatencyP99Ms();
    for (let isOver = false; !isOver;) {
      await delay(Math.min(this.#period(sampleMs), durationMs - (sampledAt - startedAt)));
      const now = performance.now();
      const { resident, anonymous } = memoryOf(this.#server);
      const sample: SoakSample = {
        seconds: (now - startedAt) / 1000,
        requestsPerSecond: ((this.#calls.answered - answered) / (now - sampledAt)) * 1000,
        latencyP99Ms: this.#calls.takeLatencyP99Ms(),
        residentMib: resident,
        anonymousMib: anonymous,
        ...(await metricsOf(this.#server)),
      };
      this.#samples.push(sample);
      this.#options.onSample?.(sample);
      answered = this.#calls.answered;
      sampledAt = now;
      isOver = now - startedAt >= durationMs;
    }
  }

  /** Runs a task periodically until the end. */
  async #every(periodMs: number, chore: () => Promise<unknown>): Promise<undefined> {
    const { signal } = this.#stop;
    while (!signal.aborted) {
      await delay(periodMs, undefined, { signal }).catch(() => {});
      if (!signal.aborted) await chore();
    }
  }

  async #revision(): Promise<number> {
    const answer = await this.#client.unary(KVService.range, { key: keyAt(0) });
    return answer.header?.revision ?? 0;
  }

  /** Compacts to the revision that was current one period ago. */
  async #compact(): Promise<void> {
    const revision = await this.#revision();
    await delay(this.#period(compactionMs), undefined, { signal: this.#stop.signal }).catch(
      () => {},
    );
    if (!this.#stop.signal.aborted) await this.#client.unary(KVService.compact, { revision });
  }
}
