// SPDX-License-Identifier: Apache-2.0
//
// A client does not say whether it has other endpoints. One that has none repeats a rejected call here
// every 25 ms, and fails after 100 attempts, where it would have waited for much longer. So the member
// follows one rejected call of each connection, its *sample*. If the sample keeps returning, the
// connection has no better member, and its calls are admitted.
//
// A returning call has the same bytes, and at least one backoff less time left. Calls that only look
// like that, such as a fast loop of equal calls without deadlines, are admitted, and wait as in etcd.

import { crc32c } from "../../../base/crc32c.ts";
import type { CallInfo } from "../../h2/index.ts";

/** With three endpoints a call returns by chance, in about a third of its attempts. */
const RETURNS_MAX = 8;
/** Fewer suffice once this much of its time has passed: others have delayed it too. */
const LONG_SAMPLE = { returns: 3, ms: 1200 };
/** While the sample seems to have no other member, younger calls wait, and save their attempts. */
const SLOWED = { afterReturns: 2, byMs: 400 };
/** Less than the 25 ms ± 10 % of etcd's client. */
const BACKOFF_MS = 20;
/** A call with less time left is admitted, since it could not return that often. */
const TIME_LEFT_MS_MIN = { usually: 300, withOthers: 100 };
/** etcd's client opens its next keep-alive stream after 500 ms. */
const REOPEN_MS = 550;
/** See `onKeepAliveRejected`. */
const UNDELAYED_CALLS_MAX = 2;
/**
 * A sample that has not returned after this long is served by another member. Two others may each have
 * delayed it by `REOPEN_MS`. Without a deadline, so long a time would mistake polling for returning.
 */
const RETURN_MS_MAX = { withDeadline: 1300, without: 600 };
/** For this long afterwards, the connection counts as one with other members. */
const HAS_OTHERS_MS = 5000;
/** gRPC repeats a refused `RangeStream` only once, so those that follow within this time are admitted. */
const REFUSAL_INTERVAL_MS = 100;
/** Calls are admitted for this long. Then they are redirected again, since another member may be back. */
const ADMITTED_MS = 60_000;

class Sample {
  admittedUntilMs = 0;
  /** When the sample counts as gone; undefined without one. */
  expiresMs: number | undefined;
  #last = { key: 0, leftMs: 0, atMs: 0 };
  #returns = 0;
  #first = this.#last;

  isGone(nowMs: number): boolean {
    return this.expiresMs !== undefined && this.expiresMs < nowMs;
  }

  /** A sample that was admitted here must not count as gone. */
  drop(key: number): void {
    if (key === this.#last.key) this.expiresMs = undefined;
  }

  /** Older calls are not slowed: if all members redirect, the oldest of their samples must get through. */
  slowsUntilMs(deadlineMs = 0): number {
    const { leftMs, atMs } = this.#last;
    const slows = this.#returns >= SLOWED.afterReturns && deadlineMs > atMs + leftMs;
    return slows ? atMs + SLOWED.byMs : 0;
  }

  /** Takes a call: it becomes the `new` sample, is the sample that has `returned`, or is an `other`. */
  follow(key: number, deadlineMs: number | undefined, nowMs: number): "new" | "returned" | "other" {
    const last = this.#last;
    const leftMs = (deadlineMs ?? 0) - nowMs;
    if (this.expiresMs === undefined || this.isGone(nowMs)) this.#returns = 0;
    else if (key !== last.key || leftMs >= last.leftMs) return "other";
    else if (leftMs <= last.leftMs - BACKOFF_MS) this.#returns++;
    // With several endpoints, only some attempts follow a backoff.
    else return nowMs - last.atMs < 2 * BACKOFF_MS ? "returned" : "other";
    this.#last = { key, leftMs, atMs: nowMs };
    this.expiresMs = nowMs + RETURN_MS_MAX[deadlineMs === undefined ? "without" : "withDeadline"];
    if (this.#returns === 0) this.#first = this.#last;
    // Either time alone could come from other calls with the same bytes.
    const ageMs = Math.min(this.#first.leftMs - leftMs, nowMs - this.#first.atMs);
    const isLong = deadlineMs !== undefined && ageMs >= LONG_SAMPLE.ms;
    if (this.#returns >= (isLong ? LONG_SAMPLE.returns : RETURNS_MAX)) {
      this.admittedUntilMs = nowMs + ADMITTED_MS;
      this.expiresMs = undefined;
    }
    return this.#returns === 0 ? "new" : "returned";
  }
}

/** What a member that redirects has learned about one connection. */
export class RedirectedConnection {
  readonly #unary = new Sample();
  /** By method. All its streams look alike, so they are no evidence for other calls. */
  readonly #streams = new Map<string, Sample>();
  #hasOthersUntilMs = 0;
  #nextRefusalMs = 0;
  readonly #keepAlive = { rejections: 0, reopenedMs: 0, undelayedCalls: 0 };

  /** Whether the client has shown that it has no better member. */
  isAdmitted(nowMs: number): boolean {
    return nowMs < this.#unary.admittedUntilMs;
  }

  /** After how many milliseconds to reject a unary call; undefined to admit it. */
  rejectionDelayMs(
    { path, deadlineMs }: Pick<CallInfo, "path" | "deadlineMs">,
    request: Uint8Array,
    nowMs: number,
  ): number | undefined {
    if (this.isAdmitted(nowMs)) return undefined;
    const sample = this.#unary;
    const leftMs = (deadlineMs ?? Number.POSITIVE_INFINITY) - nowMs;
    const spareMs = leftMs - TIME_LEFT_MS_MIN.usually;
    const key = crc32c(request, crc32c(Buffer.from(path)));
    if (spareMs < 0) {
      sample.drop(key);
      return nowMs < this.#hasOthersUntilMs && leftMs > TIME_LEFT_MS_MIN.withOthers ? 0 : undefined;
    }
    if (sample.isGone(nowMs)) this.#hasOthersUntilMs = nowMs + HAS_OTHERS_MS;
    const role = sample.follow(key, deadlineMs, nowMs);
    if (sample.expiresMs === undefined) return undefined;
    const delayMs = Math.max(this.#keepAlive.reopenedMs, sample.slowsUntilMs(deadlineMs)) - nowMs;
    if (delayMs <= 0 || delayMs > spareMs || role === "returned") return 0;
    if (this.#keepAlive.undelayedCalls-- > 0) return 0;
    if (role === "new") sample.expiresMs += delayMs;
    return delayMs;
  }

  /** The rejection of other calls makes the round robin give this member more than its share of these. */
  rejectsRangeStream(nowMs: number): boolean {
    const hasOthers = nowMs < this.#hasOthersUntilMs && !this.isAdmitted(nowMs);
    if (!hasOthers || nowMs < this.#nextRefusalMs) return false;
    this.#nextRefusalMs = nowMs + REFUSAL_INTERVAL_MS;
    return true;
  }

  /** Whether to reject a new watch or keep-alive stream, which the client opens again without a limit. */
  rejectsStream(path: string, nowMs: number): boolean {
    if (this.isAdmitted(nowMs)) return false;
    if (nowMs < this.#hasOthersUntilMs) return true;
    const sample = this.#streams.get(path) ?? new Sample();
    this.#streams.set(path, sample);
    if (nowMs >= sample.admittedUntilMs) sample.follow(0, undefined, nowMs);
    return nowMs >= sample.admittedUntilMs;
  }

  /**
   * A rejection makes the client's round robin skip this member, so under an even load it always rests
   * just before it, and the next keep-alive stream would come here. Rejections wait until that is open.
   * If it comes here all the same, a few do not wait, so that the round robin is elsewhere the next time.
   */
  onKeepAliveRejected(nowMs: number): void {
    const keepAlive = this.#keepAlive;
    keepAlive.reopenedMs = nowMs + REOPEN_MS;
    keepAlive.undelayedCalls = keepAlive.rejections++ % (UNDELAYED_CALLS_MAX + 1);
  }
}
