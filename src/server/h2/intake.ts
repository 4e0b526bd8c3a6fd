// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";

/** Time for handling input in one pass of the event loop, which has other work too. */
const PASS_MS = 5;
/** Pieces up to this size never wait: small requests need not wait for large ones. */
const SMALL_BYTES = 1024;
/** Nor does a connection whose recent input, with this piece, is no more than this. */
const LIGHT_BYTES = 32 * 1024;
/** After this time, input counts half as recent input. */
const HALF_LIFE_MS = 250;
/** Interval between checks for room for more work. */
const LOOK_GAP_MS = 1;
/** While the server stays busy, one waiting piece at most is handled in this time. */
const BUSY_GAP_MS = 100;

/** An owner of input that has to wait. */
export interface Waiting {
  takeHeld(): void;
}

/** A connection's recent input. */
export class Usage {
  #bytes = 0;
  #atMs = 0;

  bytesAt(nowMs: number): number {
    return this.#bytes * 0.5 ** ((nowMs - this.#atMs) / HALF_LIFE_MS);
  }

  add(bytes: number, nowMs: number): number {
    this.#bytes = this.bytesAt(nowMs) + bytes;
    this.#atMs = nowMs;
    return this.#bytes;
  }

  isLight(nowMs: number): boolean {
    return this.bytesAt(nowMs) <= LIGHT_BYTES;
  }
}

/**
 * Keeps a flood of requests from blocking the event loop: each pass handles a limited amount of
 * input, and next to none while `isBusy`. The connections that have sent least recently come first.
 * An endpoint has one for reading from its sockets, and one for starting the requests that wait.
 */
export class Intake {
  readonly #clock: Clock;
  readonly isBusy: () => boolean;
  readonly #waiting: { readonly connection: Waiting; readonly usage: Usage }[] = [];
  #isInPass = false;
  #passUntilMs = 0;
  #nextWhileBusyMs = 0;

  constructor(clock: Clock, isBusy: () => boolean) {
    this.#clock = clock;
    this.isBusy = isBusy;
  }

  /** Whether a piece may be handled now; if not, `takeHeld` is called later. */
  admits(connection: Waiting, usage: Usage, bytes: number, nowMs: number): boolean {
    if (bytes <= SMALL_BYTES || usage.add(bytes, nowMs) <= LIGHT_BYTES) return true;
    this.#beginPass(nowMs);
    if (this.#waiting.length === 0 && nowMs < this.#passUntilMs && !this.isBusy()) return true;
    this.#waiting.push({ connection, usage });
    return false;
  }

  /** Has `takeHeld` called in a later pass. */
  wait(connection: Waiting, usage: Usage): void {
    this.#beginPass(this.#clock.monotonicMs());
    this.#waiting.push({ connection, usage });
  }

  #beginPass(nowMs: number): void {
    if (this.#isInPass) return;
    this.#isInPass = true;
    this.#passUntilMs = nowMs + PASS_MS;
    setImmediate(this.#nextPass);
  }

  readonly #nextPass = (): void => {
    if (this.isBusy()) this.#serveWhileBusy();
    else this.#serve();
    this.#isInPass = this.#waiting.length > 0;
    if (!this.#isInPass) return;
    // New input waits with the others.
    this.#passUntilMs = 0;
    if (this.isBusy()) setTimeout(this.#nextPass, LOOK_GAP_MS);
    else setImmediate(this.#nextPass);
  };

  /**
   * Light connections or a long entry can keep the server busy for any time. A connection that has
   * become light by waiting goes on, or it could wait forever.
   */
  #serveWhileBusy(): void {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs < this.#nextWhileBusyMs) return;
    this.#nextWhileBusyMs = nowMs + BUSY_GAP_MS;
    this.#sort(nowMs);
    const [lightest] = this.#waiting;
    if (lightest === undefined || !lightest.usage.isLight(nowMs)) return;
    this.#waiting.shift();
    lightest.connection.takeHeld();
  }

  /** The usage of a waiting connection decays, so none waits forever. */
  #sort(nowMs: number): void {
    this.#waiting.sort((a, b) => a.usage.bytesAt(nowMs) - b.usage.bytesAt(nowMs));
  }

  #serve(): void {
    this.#sort(this.#clock.monotonicMs());
    const untilMs = this.#clock.monotonicMs() + PASS_MS;
    do this.#waiting.shift()?.connection.takeHeld();
    while (this.#waiting.length > 0 && this.#clock.monotonicMs() < untilMs && !this.isBusy());
  }
}
