// SPDX-License-Identifier: Apache-2.0

import {
  AlarmRequest_AlarmAction as AlarmAction,
  AlarmRequest,
  AlarmType,
} from "../../api/gen/etcdserverpb.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import type { Cancel, Timers } from "../../base/contracts/timers.ts";
import type { AlarmSet } from "../../core/alarm/index.ts";
import type { ReplicaHandle } from "../replica/index.ts";

const CALLER = "jobs/removed-member-alarms.ts";
const INTERVAL_MS = 2000;

export interface RemovedMemberAlarmsOptions {
  readonly replica: Pick<ReplicaHandle, "prepare" | "propose">;
  readonly alarms: Pick<AlarmSet, "list">;
  readonly isRemoved: (memberId: bigint) => boolean;
  readonly timers: Timers;
  readonly logger: Logger;
}

/**
 * Disarms the CORRUPT alarm of a member that was removed: its data has left the cluster, and its ID
 * never returns. An ID that is merely unknown is no such evidence: it may stand for the whole
 * cluster, or for the member from whose snapshot this cluster was restored.
 */
export function disarmRemovedMembers(options: RemovedMemberAlarmsOptions): Cancel {
  const { replica, alarms, isRemoved, timers, logger } = options;
  return timers.every(INTERVAL_MS, () => {
    for (const { memberID, alarm } of alarms.list()) {
      if (alarm !== AlarmType.CORRUPT || !isRemoved(memberID)) continue;
      const fields = { alarm: "CORRUPT", "member-id": memberID.toString(16) };
      logger.log("info", CALLER, "the corrupt member was removed; disarming alarm", fields);
      const request = AlarmRequest.encode({ action: AlarmAction.DEACTIVATE, memberID, alarm });
      // If the proposal fails, the next interval repeats it.
      replica.propose(replica.prepare("alarm", request), { applied: () => {}, unserved: () => {} });
    }
  });
}
