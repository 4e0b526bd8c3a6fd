// SPDX-License-Identifier: Apache-2.0

import { createHistogram, type RecordableHistogram } from "node:perf_hooks";
import { UnaryConnection } from "../../support/harness/unary-connection.ts";
import { frameBytesMax, LargeCalls } from "./large-calls.ts";
import { keyAt, keyCount, type LoadCall, type Workload } from "./workload.ts";

const connectionCount = 10;
const inFlightPerConnection = 10;
/** Calls are released in batches at this interval. */
const portionMs = 5;
/** A paced load catches up after a stall of the server, but at most for this long. */
const backlogMs = 200;

/** As many calls as the server answers, or a fixed rate. */
type Pace = { readonly kind: "unbounded" | "stopped" } | { kind: "paced"; perSecond: number };

/** Unary calls over ten connections, at a given pace. */
export class CallLoad {
  readonly #workload: Workload;
  readonly #latency: RecordableHistogram = createHistogram();
  readonly #failure = Promise.withResolvers<never>();
  #connections: UnaryConnection<LoadCall>[] = [];
  #large: LargeCalls | undefined;
  #pace: Pace = { kind: "stopped" };
  #allowed = 0;
  #lastPortionAt = 0;
  #timer: NodeJS.Timeout | undefined;
  #preload = 0;
  #answered = 0;

  private constructor(workload: Workload) {
    this.#workload = workload;
    // Callers of `failed` see the rejection; without any, it must not count as unhandled.
    this.#failure.promise.catch(() => {});
  }

  static async open(port: number, workload: Workload): Promise<CallLoad> {
    const load = new CallLoad(workload);
    const source = {
      next: () => load.#nextSmall(),
      ended: (call: LoadCall, micros: number, answerBytes: number) => {
        call.ended(answerBytes > 0);
        load.#answered += 1;
        load.#latency.record(Math.max(1, Math.round(micros)));
      },
      failed: load.#failure.reject,
    };
    load.#large = new LargeCalls(port, source);
    const opening = Array.from({ length: connectionCount }, () =>
      UnaryConnection.open(port, inFlightPerConnection, source),
    );
    load.#connections = await Promise.all(opening);
    return load;
  }

  /** Never resolves; rejects if a connection fails. */
  get failed(): Promise<never> {
    return this.#failure.promise;
  }

  get answered(): number {
    return this.#answered;
  }

  /** The 99th percentile of the latencies since the last call, in milliseconds. */
  takeLatencyP99Ms(): number {
    const p99 = this.#latency.percentile(99) / 1000;
    this.#latency.reset();
    return p99;
  }

  /** Stores every key once. */
  async preload(): Promise<void> {
    this.#preload = keyCount;
    this.unbounded();
    await this.reached(keyCount);
    await this.stop();
  }

  /** Waits until this many calls in all were answered. */
  reached(count: number): Promise<void> {
    return this.#until(() => this.#answered >= count);
  }

  unbounded(): void {
    this.#start({ kind: "unbounded" });
  }

  paced(perSecond: number): void {
    this.#allowed = 0;
    this.#start({ kind: "paced", perSecond });
  }

  /** Stops making calls and waits for those in flight. */
  async stop(): Promise<void> {
    this.#pace = { kind: "stopped" };
    await this.#until(() => [...this.#connections, this.#large].every((each) => !each?.inFlight));
    clearInterval(this.#timer);
  }

  close(): void {
    clearInterval(this.#timer);
    for (const connection of this.#connections) connection.close();
    this.#large?.close();
  }

  #start(pace: Pace): void {
    this.#pace = pace;
    this.#lastPortionAt = performance.now();
    clearInterval(this.#timer);
    this.#timer = setInterval(() => this.#portion(), portionMs);
    for (const connection of this.#connections) connection.pump();
  }

  #portion(): void {
    const now = performance.now();
    if (this.#pace.kind === "paced") {
      const { perSecond } = this.#pace;
      const more = ((now - this.#lastPortionAt) / 1000) * perSecond;
      this.#allowed = Math.min(this.#allowed + more, (backlogMs / 1000) * perSecond);
    }
    this.#lastPortionAt = now;
    for (const connection of this.#connections) connection.pump();
  }

  #nextSmall(): LoadCall | undefined {
    const large = this.#large;
    while (large !== undefined && large.inFlight < inFlightPerConnection) {
      const call = this.#next();
      if (call === undefined || call.message.length <= frameBytesMax) return call;
      large.send(call);
    }
    return undefined;
  }

  #next(): LoadCall | undefined {
    if (this.#pace.kind === "stopped") return undefined;
    if (this.#preload > 0) {
      this.#preload -= 1;
      return this.#workload.put(keyAt(this.#preload));
    }
    if (this.#pace.kind === "paced") {
      if (this.#allowed < 1) return undefined;
      this.#allowed -= 1;
    }
    return this.#workload.next();
  }

  async #until(holds: () => boolean): Promise<void> {
    while (!holds()) {
      const turn = new Promise<void>((resolve) => setTimeout(resolve, portionMs));
      await Promise.race([turn, this.#failure.promise]);
    }
  }
}
