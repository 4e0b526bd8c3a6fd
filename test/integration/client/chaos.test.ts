// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

// Processes compete for one lock through the library, on both transports, while connections are
// black-holed, members restart, and holders are paused beyond their TTL.

import { type ChildProcess, fork } from "node:child_process";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { Etcd } from "../../../src/library/client.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { TcpRelay } from "../../support/harness/tcp-relay.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { isThorough } from "../../support/harness/thorough.ts";
import type { Section } from "./lock-worker.ts";

const PATIENT = { timeout: 60_000 };
const WORKERS = [
  ["grpc-js", "lock"],
  ["builtin", "lock"],
  ["grpc-js", "election"],
];

class Worker {
  readonly sections: Section[] = [];
  readonly process: ChildProcess;
  isFrozen = false;

  constructor(words: readonly string[]) {
    this.process = fork(join(import.meta.dirname, "lock-worker.ts"), words, { execArgv: [] });
    this.process.on("message", (message) => {
      if (message === "freezing") this.isFrozen = true;
      else this.sections.push(message as Section);
    });
    onTestFinished(() => void this.process.kill("SIGKILL"));
  }

  get completed(): number {
    return this.sections.filter(({ outcome }) => outcome === "completed").length;
  }
}

/** Waits until each worker has completed more critical sections. */
async function progress(workers: readonly Worker[]): Promise<void> {
  const goals = workers.map(({ completed }) => completed + 3);
  const isDone = () => workers.every(({ completed }, at) => completed >= (goals[at] ?? 0));
  await expect.poll(isDone, PATIENT).toBe(true);
}

/** Pauses a worker while it holds the lock, until the others have taken over. */
async function pauseHolder(worker: Worker, others: readonly Worker[]): Promise<void> {
  worker.process.send("freeze");
  await expect.poll(() => worker.isFrozen, PATIENT).toBe(true);
  const { length } = worker.sections;
  await progress(others);
  worker.isFrozen = false;
  worker.process.kill("SIGCONT");
  await expect.poll(() => worker.sections[length]?.outcome, PATIENT).toBe("lost");
}

/** Sections that believed they held the lock, or reported success, after a higher token began. */
function violations(sections: readonly Section[]): unknown[] {
  return sections.flatMap((one) => {
    const claimedMs = one.outcome === "completed" ? one.leftMs : one.heldMs;
    const rival = sections.find(
      (other) => other !== one && other.token >= one.token && other.enteredMs < claimedMs,
    );
    return rival === undefined ? [] : [{ one, rival }];
  });
}

test("the check finds two holders, but accepts a loss that was reported", () => {
  const first = { token: 1, enteredMs: 1, heldMs: 2, leftMs: 9, outcome: "lost" } as const;
  const second = { token: 2, enteredMs: 5, heldMs: 6, leftMs: 7, outcome: "completed" } as const;
  expect(violations([first, second])).toEqual([]);
  expect(violations([{ ...first, outcome: "completed" }, second])).toHaveLength(1);
  expect(violations([{ ...first, heldMs: 8 }, second])).toHaveLength(1);
});

test.runIf(orLeftOut(isThorough, "the library's chaos test takes a minute"))(
  "a lock has one holder at a time, every loss is reported, and a watch misses nothing",
  { timeout: 400_000 },
  async () => {
    const command = etcdxCommand();
    if (command === undefined) throw new Error("not built: node scripts/build.ts");
    const cluster = await TestCluster.start([command, command, command], tempDir(), {
      hasDefaultTimeouts: true,
    });
    onTestFinished(() => cluster.dispose());
    const relays = await Promise.all(cluster.endpoints.map((each) => TcpRelay.open(each)));
    for (const relay of relays) onTestFinished(() => relay[Symbol.dispose]());
    const endpoints = relays.map(({ endpoint }) => endpoint).join();
    await using etcd = new Etcd(endpoints, { timeoutMs: 60_000 });
    const watch = etcd.watch("holder");
    await watch.started;
    const versions: number[] = [];
    const watching = (async () => {
      for await (const { version } of watch) versions.push(version);
    })();
    // The first worker knows one address, that of a load balancer.
    using service = await TcpRelay.open(...relays.map(({ endpoint }) => endpoint));
    const workers = WORKERS.map(
      (words, at) => new Worker([at === 0 ? service.endpoint : endpoints, ...words]),
    );
    await progress(workers);

    for (const at of [0, 1, 2]) {
      await cluster.kill(at, at === 1 ? "SIGKILL" : "SIGTERM");
      await progress(workers);
      await cluster.run(at);
    }
    // Each black hole is survived only if the connections before it were redialled.
    for (const [at, worker] of workers.entries()) {
      relays[at]?.blackHole();
      await progress(workers);
      await pauseHolder(worker, workers.toSpliced(at, 1));
      relays[at]?.heal();
    }
    await progress(workers);

    expect(violations(workers.flatMap(({ sections }) => sections))).toEqual([]);
    const { version = 0 } = (await etcd.get("holder")) ?? {};
    await expect.poll(() => versions.length, PATIENT).toBeGreaterThanOrEqual(version);
    watch.close();
    await watching;
    expect(versions).toEqual(versions.map((_, at) => at + 1));
  },
);
