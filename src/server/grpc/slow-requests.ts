// SPDX-License-Identifier: Apache-2.0

import { AuthService, LeaseService, MaintenanceService } from "../../api/gen/etcdserverpb.ts";
import type { SlowRequest } from "../../api/gen/etcdx.ts";
import { ElectionService } from "../../api/gen/v3electionpb.ts";
import { LockService } from "../../api/gen/v3lockpb.ts";
import type { Clock } from "../../base/contracts/clock.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { durationText } from "../../base/duration-text.ts";
import { type ApplyResult, isReadOnly, type Request } from "../../core/apply/index.ts";
import type { Role, TurnTimes } from "../replica/index.ts";
import { describeRequest } from "../replica/index.ts";
import { type RequestKind, type RequestTimes, type TimeSpent, timeSpent } from "./time-spent.ts";

const PASSWORD =
  "hashing a password takes CPU time, and passwords are hashed one after another: log in once and " +
  "reuse the token, or lower --bcrypt-cost";
const WHOLE_STORE = "it reads the whole store: the larger the store, the longer it takes";

const causes: ReadonlyMap<string, string> = new Map([
  ...[AuthService.authenticate, AuthService.userAdd, AuthService.userChangePassword].map(
    ({ path }) => [path, PASSWORD] as const,
  ),
  ...[MaintenanceService.defragment, MaintenanceService.hash, MaintenanceService.hashKV].map(
    ({ path }) => [path, WHOLE_STORE] as const,
  ),
  [LockService.lock.path, "another client held the lock"],
  [ElectionService.campaign.path, "another client was the leader of the election"],
]);

/** Why a call that neither reads nor writes keys was slow. */
function causeOfWork(path: string): string {
  return (
    causes.get(path) ??
    "a member was slow to respond: check the members' CPU, and the network between them"
  );
}

const CALLER = "grpc/slow-requests.ts";
/** Log texts for the messages of services other than KV. */
const UNKNOWN = -1;
/** Slow requests that are kept; the oldest makes room. */
const RECENT_MAX = 100;
/** What is kept of a request's text. */
const REQUEST_CHARACTERS_MAX = 1000;
/** Requests of the other services that mainly wait for the log. */
const WRITES: ReadonlySet<string> = new Set([
  LeaseService.leaseGrant.path,
  LeaseService.leaseRevoke.path,
  MaintenanceService.alarm.path,
]);

/** One answered KV request, for the log line about slow ones. */
export interface FinishedRequest {
  readonly path: string;
  readonly peerAddress: string;
  readonly times: RequestTimes;
  readonly request: Request;
  readonly requestBytes: number;
  readonly result: ApplyResult;
  readonly responseBytes: number;
}

type CallName = Pick<FinishedRequest, "path" | "peerAddress">;

/** The names in metrics of reads, which do not go through the log. */
export type ReadType = "Range" | "ReadonlyTxn";

export interface SlowRequestOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  /** `--warning-unary-request-duration` */
  readonly requestMs: number;
  /** `--warning-apply-duration`, which also applies to local reads. */
  readonly applyMs: number;
  readonly turns: TurnTimes;
  readonly role: () => Role;
  /** Called with the duration of every read, in milliseconds. */
  readonly observeRead: (type: ReadType, isOk: boolean, tookMs: number) => void;
  /** Called for every range with the time in the key space, in milliseconds. */
  readonly observeRange: (isOk: boolean, tookMs: number) => void;
}

/** Warns about slow unary requests and slow local reads, and keeps the latest. */
export class SlowRequests {
  readonly turns: TurnTimes;
  /** Newest last. */
  readonly recent: SlowRequest[] = [];
  /** Reads that took longer than `applyMs`. */
  slowReads = 0;
  readonly #options: SlowRequestOptions;
  readonly #thresholdMs: number;

  constructor(options: SlowRequestOptions) {
    this.#options = options;
    this.turns = options.turns;
    this.#thresholdMs = Math.min(options.requestMs, options.applyMs);
  }

  now(): number {
    return this.#options.clock.monotonicMs();
  }

  /** Records that a request has arrived, for the next turn. */
  begin(): RequestTimes {
    return { startedMs: this.now(), turn: this.turns.upcoming, reachedMs: Number.NaN };
  }

  /** A range was read since then. */
  rangeDone(isOk: boolean, beganMs: number): void {
    this.#options.observeRange(isOk, this.now() - beganMs);
  }

  /** A request was answered, a read if it has a type; returns whether it may need a warning. */
  isSlow(type: ReadType | undefined, isOk: boolean, startedMs: number): boolean {
    const spentMs = this.now() - startedMs;
    if (type !== undefined) this.#options.observeRead(type, isOk, spentMs);
    return spentMs > this.#thresholdMs;
  }

  warn(finished: FinishedRequest): void {
    const { requestMs, applyMs } = this.#options;
    const { times } = finished;
    const spentMs = this.now() - times.startedMs;
    const isRead = isLocalRead(finished);
    const isSlowRead = spentMs > applyMs && isRead;
    const isSlow = spentMs > requestMs && finished.result.kind !== "error";
    if (isSlowRead) this.slowReads++;
    if (!isSlowRead && !isSlow) return;
    const spent = this.#timeSpent(times, isRead ? "read" : "write");
    this.#keep(finished, spentMs, describeRequest(finished.request), spent);
    if (isSlowRead) this.#warnRead(finished, spentMs, spent);
    if (!isSlow) return;
    const counts = countsOf(finished);
    this.#warnRequest(finished, spentMs, {
      "request count": counts.request,
      "request size": finished.request.kind === "compaction" ? UNKNOWN : finished.requestBytes,
      "response count": counts.response,
      "response size": finished.request.kind === "compaction" ? UNKNOWN : finished.responseBytes,
      "request content":
        finished.request.kind === "compaction" ? "" : describeRequest(finished.request),
      ...spent,
    });
  }

  #timeSpent(times: RequestTimes, way: RequestKind, work?: string): TimeSpent {
    return timeSpent(times, way, this.turns, this.#options.role(), this.now(), work);
  }

  /** Warns about a slow call of a service other than KV, of which only the duration is known. */
  warnOther(path: string, peerAddress: string, times: RequestTimes): void {
    const spentMs = this.now() - times.startedMs;
    if (spentMs <= this.#options.requestMs) return;
    const spent = WRITES.has(path)
      ? this.#timeSpent(times, "write")
      : this.#timeSpent(times, "other", causeOfWork(path));
    this.#keep({ path, peerAddress }, spentMs, "", spent);
    this.#warnRequest({ path, peerAddress }, spentMs, {
      "request count": UNKNOWN,
      "request size": UNKNOWN,
      "response count": UNKNOWN,
      "response size": UNKNOWN,
      "request content": "",
      ...spent,
    });
  }

  #keep({ path, peerAddress }: CallName, spentMs: number, text: string, spent: TimeSpent): void {
    if (this.recent.length === RECENT_MAX) this.recent.shift();
    this.recent.push({
      beganMs: Math.round(this.#options.clock.unixMs() - spentMs),
      tookMs: Math.round(spentMs),
      method: path,
      // A copy: a mere slice would keep the whole text in memory.
      request: Buffer.from(text.slice(0, REQUEST_CHARACTERS_MAX)).toString(),
      client: peerAddress,
      ...spent,
    });
  }

  #warnRequest(
    { path, peerAddress }: CallName,
    spentMs: number,
    fields: Readonly<Record<string, unknown>>,
  ): void {
    const { clock, logger } = this.#options;
    logger.log("warn", CALLER, "request stats", {
      "start time": new Date(clock.unixMs() - spentMs).toISOString(),
      "time spent": durationText(spentMs),
      remote: peerAddress,
      "response type": path,
      ...fields,
    });
  }

  #warnRead(
    { request, result, responseBytes }: FinishedRequest,
    spentMs: number,
    spent: TimeSpent,
  ): void {
    const count = result.kind === "range" ? `range_response_count:${result.pairs} ` : "";
    this.#options.logger.log("warn", CALLER, "apply request took too long", {
      took: durationText(spentMs),
      "expected-duration": durationText(this.#options.applyMs),
      prefix: request.kind === "range" ? "read-only range " : "read-only txn ",
      request: describeRequest(request),
      response: `${count}size:${responseBytes}`,
      ...spent,
    });
  }
}

function isLocalRead({ request }: FinishedRequest): boolean {
  return request.kind === "range" || (request.kind === "txn" && isReadOnly(request.txn));
}

/** The sizes of request and response, counted as in etcd. */
function countsOf({ request, result }: FinishedRequest): { request: number; response: number } {
  switch (result.kind) {
    case "range":
      return { request: 0, response: result.count };
    case "put":
      return { request: 1, response: 0 };
    case "deleteRange":
      return { request: 0, response: result.deleted };
    case "txn": {
      if (request.kind !== "txn") return { request: UNKNOWN, response: 0 };
      const { success, failure } = request.txn;
      return { request: (result.succeeded ? success : failure).length, response: 0 };
    }
    default:
      return { request: UNKNOWN, response: UNKNOWN };
  }
}
