// SPDX-License-Identifier: Apache-2.0
// What each client does during a schedule, whatever its library.

import { setTimeout as delay } from "node:timers/promises";
import { errorText } from "../../../src/base/error-text.ts";
import { type ClientView, errorKind } from "./differences.ts";
import { type Driver, ENDLESS_MS, type Queue, REQUEST_MS } from "./driver.ts";

const REQUEST_INTERVAL_MS = 1000;
const QUEUE_INTERVAL_MS = 3000;
const VALUE = "v".repeat(4096);
export const QUEUES: readonly Queue[] = ["lock", "campaign"];
/** All clients write and watch this key. */
const BUSY_KEY = "busy";
/** Written only after the faults, so that a watch on it is behind the last compaction. */
export const QUIET_KEY = "quiet";
export const QUEUE_PREFIX = "queues/";

export class Workload {
  readonly name: string;
  /** Events that a watch has skipped or repeated. */
  readonly violations: string[] = [];
  readonly #driver: Driver;
  readonly #errors = new Set<string>();
  readonly #lastSuccessMs = new Map<string, number>();
  readonly #gapsMs: Record<string, number> = {};
  readonly #queueCalls: Promise<unknown>[] = [];
  readonly #quietEvent = Promise.withResolvers<void>();
  #isLeaseLost = false;
  #isStopped = false;

  constructor(name: string, driver: Driver) {
    this.name = name;
    this.#driver = driver;
  }

  /** The queue in which this client waits throughout the faults, behind a key of the trial. */
  heldQueue(queue: Queue): string {
    return `${QUEUE_PREFIX}${this.name}: held ${queue}`;
  }

  /** Resolves when the streams are open. */
  async open(): Promise<void> {
    const [busy, quiet, renewed] = [0, 1, 2].map(() => Promise.withResolvers<void>());
    this.#driver
      .holdLease(() => renewed?.resolve())
      .catch((error: unknown) => this.#failed("lease", error))
      .finally(() => {
        this.#isLeaseLost = true;
      });
    void this.#watchBusy(() => busy?.resolve());
    let responses = 0;
    this.#driver
      .watch(QUIET_KEY, () => (++responses === 1 ? quiet : this.#quietEvent)?.resolve())
      .catch((error: unknown) => this.#failed("quiet watch", error))
      .finally(this.#quietEvent.resolve);
    for (const queue of QUEUES)
      this.#queueCalls.push(this.#acquire(queue, this.heldQueue(queue), ENDLESS_MS));
    await Promise.all([busy?.promise, quiet?.promise, renewed?.promise]);
  }

  /** Starts requests at a fixed rate, without waiting for earlier ones. */
  start(): void {
    for (const what of ["put", "get", "watch"]) this.#lastSuccessMs.set(what, performance.now());
    void this.#every(REQUEST_INTERVAL_MS, () => {
      this.#request("put", this.#driver.put(BUSY_KEY, VALUE));
      this.#request("get", this.#driver.get(QUIET_KEY));
    });
    void this.#every(QUEUE_INTERVAL_MS, (round) => {
      const queue = QUEUES[round % QUEUES.length] ?? "lock";
      const name = `${QUEUE_PREFIX}${this.name}: free ${queue}/${round}`;
      this.#queueCalls.push(this.#acquire(queue, name, REQUEST_MS));
    });
  }

  /** Call this when the trial has written the quiet key and released its locks. */
  async finish(patience: Promise<unknown>): Promise<ClientView> {
    for (const what of this.#lastSuccessMs.keys()) this.#succeeded(what);
    this.#isStopped = true;
    const isLeaseLost = this.#isLeaseLost;
    const awaited = {
      "quiet watch": [this.#quietEvent.promise],
      "lock or campaign": this.#queueCalls,
    };
    for (const [what, calls] of Object.entries(awaited)) {
      const isDone = await Promise.race([Promise.all(calls), patience.then(() => false)]);
      if (isDone === false) this.#errors.add(`${what}: still waits after the faults`);
    }
    return { errors: [...this.#errors], gapsMs: this.#gapsMs, isLeaseLost };
  }

  async #every(intervalMs: number, act: (round: number) => void): Promise<void> {
    await delay(Math.random() * intervalMs);
    for (let round = 0; !this.#isStopped; await delay(intervalMs)) act(round++);
  }

  #request(what: string, request: Promise<unknown>): void {
    request.then(
      () => this.#succeeded(what),
      (error: unknown) => this.#failed(what, error),
    );
  }

  async #watchBusy(onResponse: () => void): Promise<void> {
    for (; !this.#isStopped; await delay(REQUEST_INTERVAL_MS)) {
      let last: number | undefined;
      await this.#driver
        .watch(BUSY_KEY, (version) => {
          if (last !== undefined && version !== last + 1)
            this.violations.push(`the watch of ${this.name} got version ${version} after ${last}`);
          last = version;
          onResponse();
          this.#succeeded("watch");
        })
        .catch((error: unknown) => this.#failed("watch", error));
    }
  }

  /** Like most programs, it does not clean up after a failed call, but it insists on its release. */
  async #acquire(queue: Queue, name: string, timeoutMs: number): Promise<void> {
    const release = await this.#driver
      .acquire(queue, name, timeoutMs)
      .catch((error: unknown) => this.#failed(queue, error));
    const isReleased = () =>
      release?.().then(
        () => true,
        () => false,
      );
    while ((await isReleased()) === false) await delay(REQUEST_INTERVAL_MS);
  }

  #succeeded(what: string): void {
    const [lastMs, nowMs] = [this.#lastSuccessMs.get(what), performance.now()];
    if (lastMs === undefined || this.#isStopped) return;
    this.#gapsMs[what] = Math.max(this.#gapsMs[what] ?? 0, Math.round(nowMs - lastMs));
    this.#lastSuccessMs.set(what, nowMs);
  }

  #failed(what: string, error: unknown): undefined {
    const isStream = what.includes("watch");
    this.#errors.add(`${isStream ? what : "request"}: ${errorKind(errorText(error))}`);
  }
}
