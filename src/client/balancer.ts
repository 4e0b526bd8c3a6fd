// SPDX-License-Identifier: Apache-2.0

import type { Connection } from "./connection.ts";
import { timerAt } from "./deadline.ts";
import type { CallOptions } from "./options.ts";

const TICK_MS_MAX = 500;
const TICKS_PER_SILENCE = 6;
/** Ticks between probes of each endpoint; fewer while one of them has no leader. */
const PROBE_TICKS = 6;
const LEADERLESS_PROBE_TICKS = 1;
/** Dials that no call waits for get this long, and then as long a pause. */
const SPARE_DIAL_MS = 2000;
/** A client without calls for this long stops probing and redialling until its next call. */
const IDLE_MS = 300_000;
/** How long one wait for a connection lasts before it is renewed. */
const STATE_WAIT_MS = 60_000;

/** Keeps every endpoint connected, and rotates through the healthy ones. */
export class Balancer {
  /** The balancers of this thread that may dial. */
  static readonly #ticking = new Set<Balancer>();
  readonly #connections: readonly Connection[];
  readonly #silenceMs: number;
  readonly #tickMs: number;
  #next = 0;
  #idleTicks = 0;
  #waiters = 0;
  /** For how long dials have been pending that no call waits for; negative during a pause. */
  #spareDialMs = 0;
  #ticker: NodeJS.Timeout | undefined;

  constructor(connections: readonly Connection[], silenceMs: number) {
    this.#connections = connections;
    this.#silenceMs = silenceMs;
    this.#tickMs = Math.min(silenceMs / TICKS_PER_SILENCE, TICK_MS_MAX);
  }

  get hasHealthy(): boolean {
    return this.#connections.some(isHealthy);
  }

  /** The next healthy connection, else a ready one, else one that has failed with a reason. */
  pick(): Connection | undefined {
    this.#idleTicks = 0;
    if (this.#ticker === undefined) {
      this.#ticker = setInterval(() => this.#tick(), this.#tickMs).unref();
      Balancer.#ticking.add(this);
    }
    return this.#nextThat(isHealthy) ?? this.#nextThat(isReady) ?? this.#nextThat(isFailing);
  }

  #nextThat(matches: (connection: Connection) => boolean): Connection | undefined {
    const connections = this.#connections;
    for (let step = 0; step < connections.length; step++) {
      const at = (this.#next + step) % connections.length;
      const connection = connections[at];
      if (connection === undefined || !matches(connection)) continue;
      this.#next = at + 1;
      return connection;
    }
    return undefined;
  }

  /** Dials more often for a few seconds, unless a connection is healthy. */
  hurry(): void {
    if (!this.hasHealthy) for (const connection of this.#connections) connection.hurry();
  }

  /** Dials, and waits until a connection changes its state or the call's time is up. */
  async stateChange({ signal, deadlineMs = Infinity, isBackground }: CallOptions): Promise<void> {
    if (signal?.aborted === true || this.#connections.some(isReady)) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    const wake = (): void => resolve();
    const stops = this.#connections.map((connection) => connection.observe(wake));
    signal?.addEventListener("abort", wake);
    // It also keeps the process alive, which attempts to connect do not.
    const timer = timerAt(Math.min(deadlineMs, Date.now() + STATE_WAIT_MS), wake);
    if (isBackground === true) timer?.unref();
    for (const connection of this.#connections)
      connection.connect({ isNeeded: true, isAwaited: true });
    this.#waiters++;
    await promise;
    this.#waiters--;
    clearTimeout(timer);
    signal?.removeEventListener("abort", wake);
    for (const stop of stops) stop();
  }

  #tick(): void {
    const connections = this.#connections;
    this.#idleTicks = connections.some(({ busy }) => busy) ? 0 : this.#idleTicks + 1;
    if (this.#idleTicks * this.#tickMs > IDLE_MS) return this.#stopTicker();
    const silenceTicks = this.#silenceMs / this.#tickMs;
    const isElecting = connections.some(({ leaderless }) => leaderless);
    // A single healthy endpoint is checked only while it is in use.
    const isChecked = connections.length > 1 || this.#idleTicks === 0 || !this.hasHealthy;
    const usualTicks = isChecked ? PROBE_TICKS : Infinity;
    const limits = {
      quietTicks: Math.round(silenceTicks / 3),
      probeTicks: Math.round((silenceTicks * 2) / 3),
      intervalTicks: isElecting ? LEADERLESS_PROBE_TICKS : usualTicks,
    };
    for (const connection of connections) connection.check(limits);
    this.#redial();
    if (this.hasHealthy) for (const connection of connections) connection.moveCalls();
  }

  /**
   * A pending TCP connect keeps the process alive, even on an unreferenced socket. So unless a call
   * waits, there are regular pauses without any dial, in which a finished program can exit. The
   * pauses of all clients begin together.
   */
  #redial(): void {
    const connections = this.#connections;
    const isPaused = this.#spareDialMs < 0;
    const isSpare = this.#waiters === 0 && connections.some(({ dialling }) => dialling);
    this.#spareDialMs = isPaused || isSpare ? this.#spareDialMs + this.#tickMs : 0;
    if (this.#spareDialMs >= SPARE_DIAL_MS) {
      for (const balancer of Balancer.#ticking) balancer.#pauseDials();
      return;
    }
    if (isPaused) return;
    const demand = { isNeeded: !this.hasHealthy, isAwaited: this.#waiters > 0 };
    for (const connection of connections) connection.connect(demand);
  }

  /** A client that searches for a healthy member may lose its leases, and continues at its next tick. */
  #pauseDials(): void {
    if (this.#waiters > 0) return;
    this.#spareDialMs = this.hasHealthy || !this.#connections.some(isReady) ? -SPARE_DIAL_MS : 0;
    for (const connection of this.#connections) connection.pauseDials();
  }

  #stopTicker(): void {
    clearInterval(this.#ticker);
    this.#ticker = undefined;
    Balancer.#ticking.delete(this);
    for (const connection of this.#connections) connection.pauseDials();
  }

  close(): void {
    this.#stopTicker();
    for (const connection of this.#connections) connection.close();
  }
}

const isHealthy = ({ healthy }: Connection): boolean => healthy;
const isReady = ({ ready }: Connection): boolean => ready;
const isFailing = ({ failing }: Connection): boolean => failing;
