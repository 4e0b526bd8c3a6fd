// SPDX-License-Identifier: Apache-2.0

import {
  LeaseService as Descriptors,
  LeaseGrantRequest,
  LeaseGrantResponse,
  LeaseLeasesRequest,
  LeaseLeasesResponse,
  LeaseRevokeResponse,
  LeaseTimeToLiveRequest,
  LeaseTimeToLiveResponse,
} from "../../../api/gen/etcdserverpb.ts";
import { type RpcError, rpcErrors } from "../../../api/rpc-errors.ts";
import type { Clock } from "../../../base/contracts/clock.ts";
import type { Logger } from "../../../base/contracts/logger.ts";
import { invariant } from "../../../base/invariant.ts";
import type { ApplyResult, RequestKind } from "../../../core/apply/index.ts";
import type { UnaryCall } from "../../h2/index.ts";
import type { ReplicaHandle, Slices, Step } from "../../replica/index.ts";
import type { Access } from "../auth/access.ts";
import { refusalStatus } from "../error-status.ts";
import { failing } from "../failed-work.ts";
import type { SpaceCheck } from "../kv/space-check.ts";
import { proposeFor } from "../propose.ts";
import { responseHeader } from "../response-header.ts";
import { refuse, type UnaryMethods } from "../service.ts";
import { answersForLeases, type LeaderLeases } from "./leader-leases.ts";

/** The TTL in the answer for a lease that does not exist. */
const TTL_UNKNOWN = -1;
/** Leases whose keys are checked in one slice, for callers without permission for all keys. */
const LEASES_PER_PIECE = 100;
const KEYS_PER_PIECE = 1000;

export interface LeaseOptions {
  readonly replica: ReplicaHandle;
  readonly clock: Clock;
  readonly space: SpaceCheck;
  readonly access: Access;
  readonly slices: Slices;
  /** Used while another member leads; unnecessary for a single member. */
  readonly leader?: LeaderLeases;
  readonly logger: Logger;
}

/** A leader's answer about a lease, without a header; undefined if it does not exist. */
export function leaseTimeToLive(
  { leases, store }: ReplicaHandle,
  clock: Clock,
  id: bigint,
  wantsKeys: boolean,
): LeaseTimeToLiveResponse | undefined {
  const lease = leases.get(id);
  if (lease === undefined) return undefined;
  return LeaseTimeToLiveResponse.create({
    ID: id,
    TTL: Math.trunc(leases.remaining(lease, clock.monotonicMs())),
    grantedTTL: lease.ttl,
    keys: wantsKeys ? store.keysOfLease(id) : [],
  });
}

/** The unary methods of `etcdserverpb.Lease`; `lease-keep-alive.ts` has the renewals. */
export class LeaseService {
  readonly #replica: ReplicaHandle;
  readonly #clock: Clock;
  readonly #space: SpaceCheck;
  readonly #access: Access;
  readonly #slices: Slices;
  readonly #leader: LeaderLeases | undefined;
  readonly #logger: Logger;

  constructor({ replica, clock, space, access, slices, leader, logger }: LeaseOptions) {
    this.#access = access;
    this.#slices = slices;
    this.#leader = leader;
    this.#logger = logger;
    this.#replica = replica;
    this.#clock = clock;
    this.#space = space;
  }

  methods(): UnaryMethods {
    return new Map([
      [Descriptors.leaseGrant.path, this.#grant],
      [Descriptors.leaseRevoke.path, this.#revoke],
      [Descriptors.leaseTimeToLive.path, this.#timeToLive],
      [Descriptors.leaseLeases.path, this.#leases],
    ]);
  }

  readonly #grant = (call: UnaryCall, message: Uint8Array): void => {
    const { ID, TTL } = LeaseGrantRequest.decode(message);
    const complete = ID === 0n ? LeaseGrantRequest.encode({ ID: this.#newId(), TTL }) : message;
    this.#propose(call, "leaseGrant", complete, (result) => {
      invariant(result.kind === "leaseGrant", `a grant was answered with ${result.kind}`);
      const header = responseHeader(this.#replica, result.storeRevision);
      call.respond(LeaseGrantResponse.encode({ header, ID: result.id, TTL: result.ttl }));
    });
  };

  readonly #revoke = (call: UnaryCall, message: Uint8Array): void => {
    this.#propose(call, "leaseRevoke", message, (result) => {
      invariant(result.kind === "leaseRevoke", `a revoke was answered with ${result.kind}`);
      call.respond(
        LeaseRevokeResponse.encode({ header: responseHeader(this.#replica, result.storeRevision) }),
      );
    });
  };

  /** A positive, unused ID. */
  #newId(): bigint {
    for (;;) {
      const id = BigInt.asUintN(63, this.#replica.newId());
      if (id !== 0n) return id;
    }
  }

  #propose(
    call: UnaryCall,
    kind: RequestKind,
    message: Uint8Array,
    answer: (result: ApplyResult) => void,
  ): void {
    const prepared = this.#replica.prepare(kind, message, this.#access.caller(call));
    const propose = (): void => proposeFor(call, this.#replica, prepared, answer);
    if (this.#space.admits(prepared.request)) propose();
    else this.#space.wait(call, prepared.request, propose);
  }

  readonly #timeToLive = (call: UnaryCall, message: Uint8Array): void => {
    const { ID, keys } = LeaseTimeToLiveRequest.decode(message);
    const answer = (found: LeaseTimeToLiveResponse | undefined): void => {
      if (call.ended) return call.release();
      const respond = (): void => {
        const header = responseHeader(this.#replica, this.#replica.store.currentRevision);
        const lease = found ?? { ID, TTL: TTL_UNKNOWN };
        call.respond(LeaseTimeToLiveResponse.encode({ ...lease, header }));
      };
      if (!keys) return respond();
      // Permissions are checked for the keys in the answer: another member may know more keys than
      // this one.
      const check = (piece: readonly Uint8Array[]) => this.#access.keys(call, piece);
      this.#ifPermitted(call, found?.keys ?? [], KEYS_PER_PIECE, check, respond);
    };
    const refused = (error: RpcError): void => refuse(call, error);
    if (this.#leader !== undefined && !answersForLeases(this.#replica)) {
      this.#leader
        .timeToLive(ID, keys)
        .then((outcome) => {
          if (outcome.kind === "answer") answer(outcome.answer);
          else refused(outcome.error);
        })
        .catch(failing(call, this.#logger));
      return;
    }
    // Only a leader measures time, and its time is valid only while a quorum follows it.
    this.#replica.read({
      serve: () => {
        if (!this.#replica.leases.isPrimary) refused(rpcErrors.leaderChanged);
        else answer(leaseTimeToLive(this.#replica, this.#clock, ID, keys));
      },
      unserved: (reason) => refused(refusalStatus[reason]),
    });
  };

  readonly #leases = (call: UnaryCall, message: Uint8Array): void => {
    LeaseLeasesRequest.decode(message);
    const { leases, store } = this.#replica;
    const ids = leases.ids();
    const answer = (): void => {
      const header = responseHeader(this.#replica, store.currentRevision);
      call.respond(LeaseLeasesResponse.encode({ header, leases: ids.map((ID) => ({ ID })) }));
    };
    if (this.#access.refusal(call, "root") === undefined) return answer();
    // Listing needs read permission for all keys of all listed leases.
    const check = (piece: readonly bigint[]): RpcError | undefined => {
      let refusal = this.#access.refusal(call, "user");
      for (const id of piece) refusal ??= this.#access.leaseKeys(call, id);
      return refusal;
    };
    this.#ifPermitted(call, ids, LEASES_PER_PIECE, check, answer);
  };

  /** Checks the items in slices, at least once; then answers, or fails the call. */
  #ifPermitted<T>(
    call: UnaryCall,
    items: readonly T[],
    itemsPerPiece: number,
    check: (piece: readonly T[]) => RpcError | undefined,
    answer: () => void,
  ): void {
    let next = 0;
    const step: Step = () => {
      if (call.ended) {
        call.release();
        return true;
      }
      const refusal = check(items.slice(next, next + itemsPerPiece));
      next += itemsPerPiece;
      if (refusal !== undefined) refuse(call, refusal);
      else if (next < items.length) return false;
      else answer();
      return true;
    };
    const failed = (): void => refuse(call, refusalStatus.unreadable);
    if (items.length <= itemsPerPiece) step();
    else if (!this.#slices.run(step, call.peerAddress, failed)) {
      refuse(call, rpcErrors.requestTooManyRequests);
    }
  }
}
