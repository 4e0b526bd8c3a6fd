// SPDX-License-Identifier: Apache-2.0

import { AlarmType } from "../../api/gen/etcdserverpb.ts";
import { shareOf } from "../../base/space.ts";
import { QUOTA_EXCESS_MAX } from "../../core/backend/index.ts";
import { SpaceCheck } from "../grpc/index.ts";
import type { MemberBase } from "./base.ts";

/** With less of the quota in use, an alarm has another cause, or is about to be disarmed anyway. */
const FULL_SHARE = 0.9;

/**
 * Under NOSPACE, kube-apiserver could never compact, since it writes a key first. All members must apply
 * that write alike, so the alarm is disarmed by the entries just before it. The next write that has
 * no room raises the alarm again (ADR 60).
 */
export function spaceCheck({ config, member, engines }: MemberBase): SpaceCheck {
  const { quota, alarms } = engines;
  const liftAlarm = (): boolean => {
    const { space } = quota;
    const share = space === undefined ? 0 : shareOf(space);
    if (share < FULL_SHARE || share >= QUOTA_EXCESS_MAX || member.quotaGate.isDiskLow) return false;
    // etcd 3.5 stops enforcing both alarms once either is disarmed.
    if (alarms.list().some(({ alarm }) => alarm === AlarmType.CORRUPT)) return false;
    for (const id of member.noSpace.raisedBy) member.noSpace.disarm(id);
    return true;
  };
  return new SpaceCheck(member.quotaGate, config.watchesSpace ? liftAlarm : undefined);
}
