// SPDX-License-Identifier: Apache-2.0

import { LeaseCheckpointRequest, LeaseRevokeRequest } from "../../api/gen/etcdserverpb.ts";
import type { Clock } from "../../base/contracts/clock.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import type { Cancel, Timers } from "../../base/contracts/timers.ts";
import type { ApplyResult } from "../../core/apply/index.ts";
import { EXPIRY_INTERVAL_MS, Revocations } from "../../core/lease/index.ts";
import type { Refusal, ReplicaHandle } from "../replica/index.ts";

const CALLER = "jobs/lease-expiry.ts";

export interface LeaseExpiryOptions {
  readonly replica: Pick<ReplicaHandle, "leases" | "prepare" | "ownCaller" | "proposeAsLeader">;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  /** An expired lease was revoked. */
  readonly revoked: () => void;
  /** A proposed revoke has ended, with or without a result. */
  readonly ended?: ((id: bigint, end: ApplyResult | Refusal) => void) | undefined;
}

/**
 * Proposes revokes of expired leases, and checkpoints of long ones, on the leader. A member that
 * was paused may believe it is leader while others renew leases: its decisions must not reach the
 * log through them.
 */
export class LeaseExpiry {
  readonly #options: LeaseExpiryOptions;
  readonly #revocations = new Revocations();
  #cancel: Cancel | undefined;
  #isPumping = false;

  constructor(options: LeaseExpiryOptions) {
    this.#options = options;
  }

  start(): void {
    this.#cancel = this.#options.timers.every(EXPIRY_INTERVAL_MS, () => this.tick());
  }

  stop(): void {
    this.#cancel?.();
    this.#revocations.clear();
  }

  /** One check, called by the timer. */
  tick(): void {
    const { replica, clock } = this.#options;
    const { leases } = replica;
    if (!leases.isPrimary) {
      this.#revocations.clear();
      return;
    }
    const nowMs = clock.monotonicMs();
    if (this.#revocations.hasRoom) this.#revocations.offer(leases.takeExpired(nowMs));
    this.#pump();
    const checkpoints = leases.takeCheckpoints(nowMs);
    if (checkpoints.length > 0) this.#checkpoint(checkpoints);
  }

  /** Proposes revokes up to the limit. */
  #pump(): void {
    if (this.#isPumping) return;
    this.#isPumping = true;
    const { leases } = this.#options.replica;
    for (let next = this.#revocations.take(); next; next = this.#revocations.take()) {
      // It was revoked otherwise meanwhile, or another member has led in between.
      if (!leases.isExpired(next.id, this.#options.clock.monotonicMs())) next.done();
      else if (!this.#revoke(next)) break;
    }
    this.#isPumping = false;
  }

  /** False if the proposal was refused at once: the others would be too. */
  #revoke({ id, done }: { readonly id: bigint; readonly done: () => void }): boolean {
    const { replica, logger, revoked, ended } = this.#options;
    let isRefused = false;
    const message = LeaseRevokeRequest.encode({ ID: id });
    replica.proposeAsLeader(replica.prepare("leaseRevoke", message, replica.ownCaller()), {
      applied: (result) => {
        done();
        ended?.(id, result);
        if (result.kind === "leaseRevoke") revoked();
        this.#pump();
      },
      unserved: (reason) => {
        isRefused = true;
        done();
        ended?.(id, reason);
        // It is returned again after the retry time.
        const fields = { "lease-id": BigInt.asUintN(64, id).toString(16), error: reason };
        logger.log("warn", CALLER, "failed to revoke lease", fields);
      },
    });
    return !isRefused;
  }

  #checkpoint(
    checkpoints: readonly { readonly id: bigint; readonly remainingTtl: number }[],
  ): void {
    const { replica, logger } = this.#options;
    const message = LeaseCheckpointRequest.encode({
      checkpoints: checkpoints.map(({ id, remainingTtl }) => ({
        ID: id,
        remainingTTL: remainingTtl,
      })),
    });
    replica.proposeAsLeader(replica.prepare("leaseCheckpoint", message), {
      applied: () => {},
      unserved: (reason) => {
        const fields = { count: checkpoints.length, error: reason };
        logger.log("warn", CALLER, "failed to checkpoint leases", fields);
      },
    });
  }
}
