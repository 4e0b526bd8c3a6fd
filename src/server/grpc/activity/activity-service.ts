// SPDX-License-Identifier: Apache-2.0

import {
  ActivityService as Descriptors,
  type Load,
  LoadRequest,
  LoadResponse,
  TimesRequest,
  TimesResponse,
} from "../../../api/gen/etcdx.ts";
import { GrpcCode } from "../../../api/rpc-errors.ts";
import { bytesOf } from "../../../base/binary-string.ts";
import type { Clock } from "../../../base/contracts/clock.ts";
import type { Timers } from "../../../base/contracts/timers.ts";
import type { HeavyHitters } from "../../../base/heavy-hitters.ts";
import type { CallInfo, Observe, UnaryCall } from "../../h2/index.ts";
import type { ReplicaHandle } from "../../replica/index.ts";
import type { Access } from "../auth/access.ts";
import type { UnaryMethods } from "../service.ts";
import type { SlowRequests } from "../slow-requests.ts";
import { LoadMeter, type Tally } from "./load-meter.ts";
import { RevisionTimes } from "./revision-times.ts";

/** Folders, and clients, in an answer. */
const SHOWN_MAX = 20;
/** Revisions and times in one request. */
const ASKED_MAX = 1000;

export interface ActivityOptions {
  readonly replica: Pick<ReplicaHandle, "store">;
  readonly slowRequests: Pick<SlowRequests, "recent">;
  /** Whether the entries that the member applies now may be seconds old. */
  readonly isBehind: () => boolean;
  readonly access: Pick<Access, "caller">;
  readonly clock: Clock;
  readonly timers: Timers;
}

/** `etcdx.Activity`: who keeps this member busy, and when revisions came. */
export class ActivityService {
  readonly #replica: ActivityOptions["replica"];
  readonly #slowRequests: ActivityOptions["slowRequests"];
  readonly #meter: LoadMeter;
  readonly #times: RevisionTimes;

  constructor({ replica, slowRequests, access, isBehind, clock, timers }: ActivityOptions) {
    this.#replica = replica;
    this.#slowRequests = slowRequests;
    this.#meter = new LoadMeter(access, clock, timers);
    this.#times = new RevisionTimes(clock, isBehind);
  }

  methods(): UnaryMethods {
    return new Map([
      [Descriptors.load.path, this.#load],
      [Descriptors.times.path, this.#answerTimes],
    ]);
  }

  /** Counts the calls that begin from now on, as soon as somebody asks. */
  get observe(): Observe {
    return this.#meter.observe;
  }

  overLimit(call: CallInfo): void {
    this.#meter.overLimit(call);
  }

  /** The member has caught up and serves clients. */
  begin(): void {
    this.#times.begin(this.#replica.store.currentRevision);
  }

  onTurn(): void {
    this.#times.reached(this.#replica.store.currentRevision);
  }

  stop(): void {
    this.#meter.stop();
  }

  readonly #load = (call: UnaryCall, message: Uint8Array): void => {
    LoadRequest.decode(message);
    const [{ total, folders, clients }, periodMs] = this.#meter.ask();
    const response = LoadResponse.encode({
      periodMs: Math.round(periodMs),
      total: loadOf("", total),
      folders: heaviest(folders),
      clients: heaviest(clients),
      slowRequests: [...this.#slowRequests.recent],
    });
    call.respond(response);
  };

  readonly #answerTimes = (call: UnaryCall, message: Uint8Array): void => {
    const { revisions, timesMs } = TimesRequest.decode(message);
    if (revisions.length + timesMs.length > ASKED_MAX) {
      return call.fail(
        GrpcCode.invalidArgument,
        `etcdx: more than ${ASKED_MAX} revisions and times`,
      );
    }
    const times = this.#times;
    const response = TimesResponse.encode({
      timesMs: revisions.map((revision) => times.timeOf(revision)),
      revisions: timesMs.map((unixMs) => times.revisionAt(unixMs)),
      latestRevisions: timesMs.map((unixMs) => times.latestRevisionAt(unixMs)),
      sinceMs: times.sinceMs,
    });
    call.respond(response);
  };
}

function heaviest(hitters: HeavyHitters<Tally>): Load[] {
  const all = [...hitters].map(([name, tally]) => loadOf(name, tally));
  return all.sort((a, b) => b.cost - a.cost).slice(0, SHOWN_MAX);
}

function loadOf(name: string, { reads, writes, bytes, cost, overLimit }: Tally): Load {
  return { name: bytesOf(name), reads, writes, bytes, cost, overLimit };
}
