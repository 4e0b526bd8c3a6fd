// SPDX-License-Identifier: Apache-2.0
//
// Finds the request in an audit log that has made a write. If two users could have made it, it names nobody.
//
// The log of etcdx has the revision. That of kube-apiserver usually has only the object, the verb and the time:
//
//   write                  request of that object    result
//   10:00:01  changed      10:00:01  alice, patch    alice
//   10:00:09  deleted      10:00:40  bob, delete     nobody: the request may be in another server's log
//   10:00:50  changed      10:00:50  alice and bob   nobody: one of the two has changed nothing
//
// An API server puts its own time into most objects, so its clock need not agree with any other. Each match
// shows how far it is from the archive's clock, which is the only time that a delete has.

import { bytesOf } from "../../base/binary-string.ts";
import { compareBytes } from "../../base/bytes.ts";
import { spanOf } from "../../base/key-range.ts";
import { addressOf, type ObjectAddress } from "../../kubernetes/kinds.ts";
import {
  type ApiLog,
  type ApiRequest,
  type AuditIndex,
  type Requester,
  requestKey,
} from "./audit-index.ts";
import { DIRECT, type ObjectWrite, type Write } from "./object-write.ts";

/** How far a request may be from the time of its write. A member knows only the second of a write. */
const SLACK_MS = { recorded: 100, exact: 1500, estimated: 2000 };
/** Without leader election, only the API server's own lease shows the time, at this interval. */
const ESTIMATE_AGE_MS_MAX = 11_000;
/** The API server ends each request within this time. */
const REQUEST_MS_MAX = 60_000;
/** A log whose times differ from those in the objects is followed up to this far, once enough commands agree. */
const SHIFT = { msMax: 3_600_000, commands: 3, commandMs: 10_000, toleranceMs: 1500 };
/** The latest observations of a clock that count. */
const SAMPLES_MAX = 15;

/** What a reading has learned of one log's clock. */
class LogClock {
  /** From the times that are recorded in objects to those of the log. */
  shiftMs = 0;
  /** From the times of the archive to those of the log, according to the last match. */
  lagMs: number | undefined;
  /** By user and period, so that one command with many writes is one observation. */
  readonly #samples = new Map<string, number>();

  observe({ requester, endMs }: ApiRequest, recordedMs: number): void {
    const samples = this.#samples;
    const command = `${Math.floor(endMs / SHIFT.commandMs)} ${requester.user}`;
    // A recorded time has whole seconds.
    samples.set(command, endMs - recordedMs - 500);
    for (const oldest of samples.keys().take(Math.max(samples.size - SAMPLES_MAX, 0)))
      samples.delete(oldest);
    const sorted = [...samples.values()].sort((a, b) => a - b);
    const median = sorted[sorted.length >> 1] ?? 0;
    const agreeing = sorted.filter((each) => Math.abs(each - median) <= SHIFT.toleranceMs).length;
    if (agreeing < SHIFT.commands || 2 * agreeing <= sorted.length) return;
    this.shiftMs = Math.abs(median) > SHIFT.toleranceMs ? median : 0;
  }

  /** When the write's request was running, by this clock; undefined if the write has no time at all. */
  periodOf({ recordedMs, timeMs }: ObjectWrite, estimatedMs: number): Period | undefined {
    const around = (centreMs: number, slackMs: number): Period => ({
      fromMs: centreMs - slackMs,
      toMs: centreMs + slackMs,
    });
    const { shiftMs, lagMs = shiftMs } = this;
    if (recordedMs > 0)
      return around(recordedMs + 500 + shiftMs, 500 + (shiftMs ? 1000 : SLACK_MS.recorded));
    if (timeMs > 0) return around(timeMs + lagMs, SLACK_MS.exact);
    // The control plane renews a lease every two seconds, so the write is shortly after the last time shown.
    return estimatedMs > 0 ? around(estimatedMs + 1000 + shiftMs, SLACK_MS.estimated) : undefined;
  }

  /**
   * When the request of a write that records no time can have run at all. An archive or a member that catches up
   * gives each write the time of its arrival, and `lagMs` then holds a delay that differs from write to write.
   */
  widestPeriodOf({ timeMs }: ObjectWrite, estimatedMs: number, earliestMs: number): Period {
    const { shiftMs, lagMs = shiftMs } = this;
    return timeMs > 0
      ? { fromMs: earliestMs + shiftMs, toMs: timeMs + Math.max(lagMs, shiftMs) + SLACK_MS.exact }
      : { fromMs: estimatedMs + shiftMs, toMs: estimatedMs + shiftMs + ESTIMATE_AGE_MS_MAX };
  }
}

interface Period {
  readonly fromMs: number;
  readonly toMs: number;
}

interface Candidate {
  readonly request: ApiRequest;
  readonly clock: LogClock;
}

/** For one reading of a history, whose writes it must get in their order. */
export class Requesters {
  readonly #index: AuditIndex;
  readonly #clocks: ReadonlyMap<ApiLog, LogClock>;
  /** The requests that explain an earlier write. */
  readonly #used = new Set<ApiRequest>();
  /** When the last matched request with a recorded time began, as objects record it. No later write precedes that. */
  #earliestMs = 0;

  constructor(index: AuditIndex) {
    this.#index = index;
    this.#clocks = new Map(index.apiLogs.map((log) => [log, new LogClock()]));
  }

  /** From the log of etcdx. Its record must have the key too, or it is of another cluster or history. */
  ofKey({ revision, name }: Write): Requester | undefined {
    const key = bytesOf(name);
    const records = this.#index.records.get(revision)?.filter(({ keys }) => {
      if (keys === undefined) return false;
      const { end } = spanOf(keys);
      return compareBytes(keys.key, key) <= 0 && (end === undefined || compareBytes(key, end) < 0);
    });
    return onlyUser(records?.map(({ requester }) => requester) ?? []);
  }

  /** @param estimatedMs the latest time that any write has shown, for one that has none */
  ofObject(write: ObjectWrite, estimatedMs: number): Requester | undefined {
    // To etcd, every other write is one of the API server.
    if (write.author === DIRECT) return this.ofKey(write);
    const address = addressOf(write.name, write.object?.apiVersion);
    if (address === undefined || write.action === "status" || write.action === "ending")
      return undefined;
    if (write.recordedMs > 0) this.#observeClocks(write, address);
    const candidates = this.#candidates(write, address, (clock) =>
      clock.periodOf(write, estimatedMs),
    );
    // The write may be late, and the request in its period may be that of another write, or have changed nothing.
    const isDoubtful = candidates.length > 0 && write.recordedMs === 0;
    const rivals = isDoubtful
      ? this.#candidates(write, address, (clock) =>
          clock.widestPeriodOf(write, estimatedMs, this.#earliestMs),
        )
      : [];
    const requester = onlyUser([...candidates, ...rivals].map(({ request }) => request.requester));
    const [first] = candidates.filter(({ request }) => !request.isOfCollection);
    if (requester === undefined || first === undefined) return requester;
    this.#used.add(first.request);
    if (write.recordedMs > 0) {
      this.#earliestMs = Math.max(this.#earliestMs, first.request.startMs - first.clock.shiftMs);
      if (write.timeMs > 0) first.clock.lagMs = first.request.endMs - write.timeMs;
    }
    return first.request.requester;
  }

  #observeClocks(write: ObjectWrite, address: ObjectAddress): void {
    const { recordedMs } = write;
    const period = { fromMs: recordedMs - SHIFT.msMax, toMs: recordedMs + SHIFT.msMax };
    const [only, other] = this.#candidates(write, address, () => period, 2);
    if (other === undefined) only?.clock.observe(only.request, recordedMs);
  }

  #candidates(
    write: ObjectWrite,
    address: ObjectAddress,
    periodOf: (clock: LogClock) => Period | undefined,
    countMax = Infinity,
  ): Candidate[] {
    const isGenerated = write.action === "created" && write.object?.metadata.generateName;
    const names = write.action === "deleted" || isGenerated ? [address.name, ""] : [address.name];
    const keys = names.map((name) => requestKey({ ...address, name }));
    return this.#clocks
      .entries()
      .flatMap(([log, clock]) => {
        const period = periodOf(clock);
        return keys
          .values()
          .flatMap((key) => (period ? during(log.requests.get(key) ?? [], period) : []))
          .filter((request) => !this.#used.has(request) && fits(request, write, address))
          .map((request) => ({ request, clock }));
      })
      .take(countMax)
      .toArray();
  }
}

function fits(request: ApiRequest, write: ObjectWrite, { group }: ObjectAddress): boolean {
  if (request.group !== (group ?? request.group)) return false;
  if (request.revision !== 0 && request.revision !== write.revision) return false;
  // With finalizers, a delete begins as an edit, which encryption hides.
  const mayBeDelete = write.object === undefined && write.action === "changed";
  return request.effect === write.action || (mayBeDelete && request.effect === "deleted");
}

/** @param requests in the order of their ends */
function* during(requests: readonly ApiRequest[], { fromMs, toMs }: Period): Generator<ApiRequest> {
  let [low, high] = [0, requests.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((requests[middle]?.endMs ?? 0) < fromMs) low = middle + 1;
    else high = middle;
  }
  for (let at = low; at < requests.length; at++) {
    const request = requests[at];
    if (request === undefined || request.endMs > toMs + REQUEST_MS_MAX) return;
    if (request.startMs <= toMs) yield request;
  }
}

function onlyUser([first, ...others]: readonly Requester[]): Requester | undefined {
  return others.every(({ user }) => user === first?.user) ? first : undefined;
}
