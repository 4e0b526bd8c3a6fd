// SPDX-License-Identifier: Apache-2.0

import type { DeleteRangeRequest, PutRequest } from "../../api/gen/etcdserverpb.ts";
import {
  AlarmRequest_AlarmAction as AlarmAction,
  type AlarmRequest,
  AlarmType,
} from "../../api/gen/etcdserverpb.ts";
import { invariant } from "../../base/invariant.ts";
import type { Steps } from "../../base/steps.ts";
import type { Alarm } from "../alarm/index.ts";
import { AlarmSet } from "../alarm/index.ts";
import { AuthStore, NOBODY } from "../auth/index.ts";
import type { Backend } from "../backend/index.ts";
import { Lessor } from "../lease/index.ts";
import type { ClusterMembership, MemberChange } from "../membership/index.ts";
import { KEYS_PER_STEP, type MvccStore, type StoredEvent, type WriteTxn } from "../mvcc/index.ts";
import { refusedByAlarm } from "./alarm-gate.ts";
import { ApplyContext } from "./apply-context.ts";
import { type AuthChanged, type EntrySource, executeAuth } from "./auth.ts";
import { checkpointLeases, grantLease, revokeLease } from "./lease.ts";
import { Permissions } from "./permission.ts";
import { executeRange } from "./range.ts";
import type { Request } from "./request.ts";
import type { AlarmResult } from "./result.ts";
import {
  type ApplyResult,
  failed,
  type MembersRefusedResult,
  type MembersResult,
} from "./result.ts";
import { type SpaceQuota, spaceCost } from "./space.ts";
import { executeTxn } from "./txn.ts";
import { mayOutgrowItsSize } from "./txn-contents.ts";
import { checkPut, executeDeleteRange, executePut } from "./write.ts";

export interface ApplierOptions {
  /** The leases of the backend; by default, with the times of a default configuration. */
  readonly leases?: Lessor;
  /** The alarms of the backend; by default, changes are not reported. */
  readonly alarms?: AlarmSet;
  /** The users and roles of the backend. */
  readonly auth?: AuthStore;
  readonly authChanged?: AuthChanged;
  /** By default, the store may grow without limit. */
  readonly quota?: SpaceQuota;
  /** Replaces `KEYS_PER_STEP`. */
  readonly keysPerStep?: number;
}

/** A request that has steps left. */
export interface InProgress {
  readonly kind: "inProgress";
  step(): Progress;
  /** Abandons the request. The store must then be replaced and reloaded. */
  discard(): void;
}

export type Progress = ApplyResult | InProgress;

function impossible(field: number): never {
  invariant(false, `the log holds a request (field ${field}) that this version cannot apply`);
}

const UNKNOWN_SOURCE: EntrySource = { caller: NOBODY, index: 0 };

/**
 * Applies committed requests to the state: same requests, same state on every member. Events of
 * what it wrote collect until `takeEvents`.
 */
export class Applier {
  readonly leases: Lessor;
  readonly alarms: AlarmSet;
  readonly auth: AuthStore;
  readonly permissions: Permissions;
  readonly #store: MvccStore;
  readonly #membership: ClusterMembership;
  readonly #quota: SpaceQuota | undefined;
  readonly #authChanged: AuthChanged | undefined;
  readonly #keysPerStep: number;
  #events: StoredEvent[] = [];
  #isOverQuota = false;

  constructor(
    store: MvccStore,
    backend: Backend,
    membership: ClusterMembership,
    options: ApplierOptions = {},
  ) {
    this.leases = options.leases ?? new Lessor(backend);
    this.alarms = options.alarms ?? new AlarmSet(backend);
    this.auth = options.auth ?? new AuthStore(backend);
    this.permissions = new Permissions(this.auth, store);
    this.#quota = options.quota;
    this.#authChanged = options.authChanged;
    this.#keysPerStep = options.keysPerStep ?? KEYS_PER_STEP;
    this.#store = store;
    this.#membership = membership;
  }

  /** Adopts a state that has replaced the previous one. */
  reload(): void {
    this.#store.reload();
    this.leases.reload();
    this.alarms.reload();
    this.auth.reload();
    this.#membership.reload();
    this.#membership.requireServed();
  }

  /** Returns the events since the last call, by revision. */
  takeEvents(): StoredEvent[] {
    const events = this.#events;
    if (events.length > 0) this.#events = [];
    return events;
  }

  /**
   * Whether a request was applied since the last call that this member's store has no room for. All
   * members have to apply it all the same; an alarm prevents further ones.
   */
  takeOverQuota(): boolean {
    const isOver = this.#isOverQuota;
    this.#isOverQuota = false;
    return isOver;
  }

  /** Whether a request in progress has written to the backend. */
  get hasPartialWrite(): boolean {
    return this.#store.hasPartialWrite;
  }

  /** Events of the request in progress; `takeEvents` returns at least one more when it has ended. */
  takeEarlyEvents(): StoredEvent[] {
    return this.#store.takeEarlyEvents();
  }

  /** Whether a request writes little more than its own bytes, if it is applied next. */
  isSmall(request: Request): boolean {
    switch (request.kind) {
      case "deleteRange":
        return request.deleteRange.rangeEnd.length === 0;
      case "leaseRevoke":
        return this.#store.sizeOfLease(request.id).keys <= this.#keysPerStep;
      case "txn":
        return !mayOutgrowItsSize(request.txn);
      default:
        return true;
    }
  }

  /** Executes one request without interruption, with its whole response by default. */
  apply(
    request: Request,
    nowMs: number,
    source: EntrySource = UNKNOWN_SOURCE,
    responseBytesMax: number = Number.POSITIVE_INFINITY,
  ): ApplyResult {
    let progress = this.begin(request, nowMs, source, responseBytesMax);
    while (progress.kind === "inProgress") progress = progress.step();
    return progress;
  }

  /**
   * Executes the first step of a request whose entry is not yet reflected in the backend. No other
   * request may begin before it has ended. The monotonic time is used only for the start of granted
   * leases and tokens.
   *
   * @param responseBytesMax memory for the pairs in the result; 0 if no client waits for it
   */
  begin(request: Request, nowMs: number, source: EntrySource, responseBytesMax: number): Progress {
    const { counters } = this.#store;
    const before = counters.ranges;
    const context = new ApplyContext(this.#keysPerStep, responseBytesMax);
    const begun = this.#execute(request, nowMs, source, context);
    counters.entryRanges += counters.ranges - before;
    if ("kind" in begun) return this.#checked(begun, context);
    const result = this.#step(begun, context);
    if (result !== undefined) return result;
    const progress: InProgress = {
      kind: "inProgress",
      step: () => this.#step(begun, context) ?? progress,
      discard: () => void begun.return({ kind: "done" }),
    };
    return progress;
  }

  #step(steps: Steps<ApplyResult>, context: ApplyContext): ApplyResult | undefined {
    const { counters } = this.#store;
    const before = counters.ranges;
    const next = steps.next();
    counters.entryRanges += counters.ranges - before;
    return next.done === true ? this.#checked(next.value, context) : undefined;
  }

  #checked(result: ApplyResult, context: ApplyContext): ApplyResult {
    if (!context.isResponseTooLarge) return result;
    const bytesMax = context.responseBytesMax;
    return { kind: "responseTooLarge", storeRevision: this.#store.currentRevision, bytesMax };
  }

  #execute(
    request: Request,
    nowMs: number,
    source: EntrySource,
    context: ApplyContext,
  ): ApplyResult | Steps<ApplyResult> {
    const refusal =
      refusedByAlarm(this.alarms, request) ?? this.permissions.refusalOf(request, source.caller);
    if (refusal !== undefined) return failed(refusal);
    if (this.#quota?.hasRoomFor(spaceCost(request)) === false) this.#isOverQuota = true;
    switch (request.kind) {
      case "put":
        return this.#put(request.put, context);
      case "txn":
        return executeTxn(this.#store, this.leases, request.txn, context, this.#end);
      case "deleteRange":
        return this.#deleteRange(request.deleteRange, context);
      case "range":
        return context.wantsPairs ? executeRange(this.#store, request.range) : { kind: "done" };
      case "compaction":
        return this.#compact(request.compaction.revision);
      case "leaseGrant":
        return grantLease(this.#store, this.leases, request.grant, nowMs);
      case "leaseRevoke":
        return revokeLease(this.#store, this.leases, request.id, this.#keysPerStep, this.#end);
      case "leaseCheckpoint": {
        const { clusterVersion } = this.#membership;
        checkpointLeases(this.leases, request.checkpoint, nowMs, clusterVersion);
        return { kind: "done" };
      }
      case "alarm":
        return executeAlarm(this.alarms, request.alarm);
      case "clusterVersionSet":
        this.#membership.setClusterVersion(request.version);
        return { kind: "done" };
      case "clusterMemberAttrSet": {
        const { memberID, memberAttributes } = request.attributes;
        const { name = "", clientUrls = [] } = memberAttributes ?? {};
        this.#membership.setAttributes(memberID, name, clientUrls);
        return { kind: "done" };
      }
      case "downgradeInfoSet": {
        const { enabled, ver: targetVersion } = request.downgrade;
        this.#membership.setDowngrade({ enabled, targetVersion });
        return { kind: "done" };
      }
      case "downgradeVersionTest":
      case "v2Keys":
      case "v2Read":
        return { kind: "done" };
      case "memberChange":
        return this.changeMembers(request.change);
      case "unsupported":
        return impossible(request.field);
      default:
        return executeAuth(this.auth, request, source, nowMs, this.#authChanged);
    }
  }

  /** Whether this ID belonged to a member that was removed. */
  isRemovedMember(id: bigint): boolean {
    return this.#membership.isRemoved(id);
  }

  /** Makes the change unless the stored membership forbids it. */
  changeMembers(change: MemberChange): MembersResult | MembersRefusedResult {
    const refusal = this.#membership.check(change);
    if (refusal !== undefined) return { kind: "membersRefused", refusal };
    this.#membership.change(change);
    return { kind: "members", members: this.#membership.members() };
  }

  *#deleteRange(request: DeleteRangeRequest, context: ApplyContext): Steps<ApplyResult> {
    const txn = this.#store.write();
    const result = yield* executeDeleteRange(txn, request, context);
    this.#end(txn);
    return result;
  }

  #put(put: PutRequest, context: ApplyContext): ApplyResult {
    const error = checkPut(this.#store, this.leases, put);
    if (error !== undefined) return failed(error);
    const txn = this.#store.write();
    const result = executePut(txn, put, context);
    this.#end(txn);
    return result;
  }

  #compact(revision: number): ApplyResult {
    const outcome = this.#store.compact(revision);
    if (outcome === "compacted") return failed("compacted");
    if (outcome === "future") return failed("futureRevision");
    return { kind: "compaction", revision: this.#store.currentRevision };
  }

  readonly #end = (txn: WriteTxn): void => {
    for (const event of txn.end().events) this.#events.push(event);
  };
}

/** Lists, raises or disarms alarms; an unknown action does nothing. */
function executeAlarm(alarms: AlarmSet, request: AlarmRequest): AlarmResult {
  return { kind: "alarm", alarms: affected(alarms, request) };
}

function affected(alarms: AlarmSet, { action, memberID, alarm }: AlarmRequest): readonly Alarm[] {
  switch (action) {
    case AlarmAction.GET:
      return alarms.list(alarm);
    case AlarmAction.ACTIVATE:
      return alarm === AlarmType.NONE ? [] : [alarms.activate(memberID, alarm)];
    case AlarmAction.DEACTIVATE: {
      const removed = alarms.deactivate(memberID, alarm);
      return removed === undefined ? [] : [removed];
    }
    default:
      return [];
  }
}
