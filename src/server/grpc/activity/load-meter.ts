// SPDX-License-Identifier: Apache-2.0

import { LeaseService, WatchService } from "../../../api/gen/etcdserverpb.ts";
import { binaryString } from "../../../base/binary-string.ts";
import type { Clock } from "../../../base/contracts/clock.ts";
import type { Cancel, Timers } from "../../../base/contracts/timers.ts";
import { folderLength } from "../../../base/folder-sizes.ts";
import { HeavyHitters } from "../../../base/heavy-hitters.ts";
import type { CallInfo, CallObserver, Observe } from "../../h2/index.ts";
import type { Access } from "../auth/access.ts";
import { workOf } from "./request-work.ts";

const PERIOD_MS = 5000;
/** Counting ends when nobody has asked for this long. */
const ASKED_MS_MAX = 30_000;
/** Folders, and clients, that are counted at once; lighter ones make room for new ones. */
const COUNTERS_MAX = 256;
/** A small request costs a member about as much as so many bytes of a list. */
const REQUEST_BYTES = 16 * 1024;
/** Streams that last: they are observed from their beginning, in case somebody asks later. */
const LASTING: ReadonlySet<string> = new Set([
  WatchService.watch.path,
  LeaseService.leaseKeepAlive.path,
]);

/** Requests and their bytes, both ways. */
export class Tally {
  reads = 0;
  writes = 0;
  bytes = 0;
  overLimit = 0;

  get cost(): number {
    return this.bytes + REQUEST_BYTES * (this.reads + this.writes);
  }
}

/** What was counted since a time. The names are binary strings. */
export class Period {
  readonly beganMs: number;
  readonly total = new Tally();
  readonly folders = new HeavyHitters(COUNTERS_MAX, () => new Tally());
  readonly clients = new HeavyHitters(COUNTERS_MAX, () => new Tally());

  constructor(beganMs: number) {
    this.beganMs = beganMs;
  }

  tallies(folder: string | undefined, client: string, cost: number): readonly Tally[] {
    const both = [this.total, this.clients.add(client, cost)];
    if (folder !== undefined) both.push(this.folders.add(folder, cost));
    return both;
  }
}

/** Counts requests by folder and by client, while somebody asks. */
export class LoadMeter {
  readonly #access: Pick<Access, "caller">;
  readonly #clock: Clock;
  readonly #timers: Timers;
  #askedMs = 0;
  #stopTurning: Cancel = () => {};
  #last: Period | undefined;
  /** Undefined while nobody asks. */
  current: Period | undefined;

  constructor(access: Pick<Access, "caller">, clock: Clock, timers: Timers) {
    this.#access = access;
    this.#clock = clock;
    this.#timers = timers;
  }

  readonly observe: Observe = (call) =>
    this.current === undefined && !LASTING.has(call.path) ? undefined : new CallMeter(this, call);

  /** A call was over a rate limit. */
  overLimit(call: CallInfo): void {
    const tally = this.current?.clients.add(this.clientOf(call), 0);
    if (tally !== undefined) tally.overLimit++;
  }

  /** The last full period with its length; at first, what has been counted so far. */
  ask(): readonly [period: Period, lengthMs: number] {
    const nowMs = this.#clock.monotonicMs();
    this.#askedMs = nowMs;
    if (this.current === undefined) {
      this.current = new Period(nowMs);
      this.#stopTurning = this.#timers.every(PERIOD_MS, this.#turn);
    }
    if (this.#last === undefined) return [this.current, nowMs - this.current.beganMs];
    return [this.#last, this.current.beganMs - this.#last.beganMs];
  }

  readonly #turn = (): void => {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#askedMs > ASKED_MS_MAX) return this.stop();
    this.#last = this.current;
    this.current = new Period(nowMs);
  };

  stop(): void {
    this.#stopTurning();
    this.#last = undefined;
    this.current = undefined;
  }

  /** Address and user as a binary string; the port only says which connection it is. */
  clientOf(call: CallInfo): string {
    const { peerAddress } = call;
    const port = peerAddress.lastIndexOf(":");
    const address = port < 0 ? peerAddress : peerAddress.slice(0, port);
    const { username } = this.#access.caller(call);
    return username === "" ? address : binaryString(Buffer.from(`${address} ${username}`));
  }
}

/** Adds up one call. */
class CallMeter implements CallObserver {
  readonly #meter: LoadMeter;
  readonly #call: CallInfo;
  #client: string | undefined;
  #folder: string | undefined;

  constructor(meter: LoadMeter, call: CallInfo) {
    this.#meter = meter;
    this.#call = call;
  }

  received(message: Uint8Array): void {
    const period = this.#meter.current;
    if (period === undefined) return;
    const { isWrite, key } = workOf(this.#call.path, message);
    if (key !== undefined) this.#folder = binaryString(key, 0, folderLength(key));
    for (const tally of this.#tallies(period, REQUEST_BYTES + message.length)) {
      if (isWrite) tally.writes++;
      else tally.reads++;
      tally.bytes += message.length;
    }
  }

  sent(bytes: number): void {
    const period = this.#meter.current;
    if (period === undefined) return;
    for (const tally of this.#tallies(period, bytes)) tally.bytes += bytes;
  }

  #tallies(period: Period, cost: number): readonly Tally[] {
    this.#client ??= this.#meter.clientOf(this.#call);
    return period.tallies(this.#folder, this.#client, cost);
  }
}
