// SPDX-License-Identifier: Apache-2.0

import {
  AlarmRequest_AlarmAction as AlarmAction,
  AlarmRequest,
  AlarmType,
} from "../../api/gen/etcdserverpb.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import type { AlarmSet } from "../../core/alarm/index.ts";
import type { ReplicaHandle } from "./replica-handle.ts";

export interface NoSpaceAlarmDependencies {
  readonly replica: Pick<ReplicaHandle, "memberId" | "prepare" | "propose">;
  readonly alarms: AlarmSet;
  readonly logger: Logger;
}

/** The NOSPACE alarm of this member, which is raised with one proposal at a time. */
export class NoSpaceAlarm {
  readonly #dependencies: NoSpaceAlarmDependencies;
  /** Callers that wait for the current proposal; their streams limit their number. */
  #waiting: (() => void)[] | undefined;

  constructor(dependencies: NoSpaceAlarmDependencies) {
    this.#dependencies = dependencies;
  }

  get isActive(): boolean {
    const { replica, alarms } = this.#dependencies;
    return alarms.has(replica.memberId, AlarmType.NOSPACE);
  }

  /** The members whose NOSPACE alarm is active. */
  get raisedBy(): bigint[] {
    const all = this.#dependencies.alarms.list();
    return all.filter(({ alarm }) => alarm === AlarmType.NOSPACE).map(({ memberID }) => memberID);
  }

  /** Disarms a member's alarm. The caller checks again later: a proposal may fail. */
  disarm(memberId: bigint): void {
    const { replica } = this.#dependencies;
    const proposal = replica.prepare("alarm", this.#request(AlarmAction.DEACTIVATE, memberId));
    // After a wait, the space may be gone again.
    replica.propose(proposal, { cannotWait: true, applied: () => {}, unserved: () => {} });
  }

  /**
   * Raises the alarm unless it is active. Calls back when it is active, or when the proposal has
   * failed: then the next write without space retries.
   */
  raise(done: () => void = () => {}): void {
    const { replica, logger } = this.#dependencies;
    const { memberId } = replica;
    if (this.isActive) return done();
    if (this.#waiting !== undefined) {
      this.#waiting.push(done);
      return;
    }
    this.#waiting = [done];
    logger.log(
      "warn",
      "replica/no-space-alarm.ts",
      "the database has reached its quota; raising alarm",
      {
        alarm: "NOSPACE",
        "local-member-id": memberId.toString(16),
      },
    );
    const settle = (): void => this.#settle();
    replica.propose(replica.prepare("alarm", this.#request(AlarmAction.ACTIVATE, memberId)), {
      applied: settle,
      unserved: settle,
    });
  }

  #request(action: AlarmAction, memberID: bigint): Uint8Array {
    return AlarmRequest.encode({ action, memberID, alarm: AlarmType.NOSPACE });
  }

  #settle(): void {
    const waiting = this.#waiting ?? [];
    this.#waiting = undefined;
    for (const done of waiting) done();
  }
}
