// SPDX-License-Identifier: Apache-2.0
// Short forms of the alarm calls, and a way to fill a store.

import {
  AlarmRequest_AlarmAction as AlarmAction,
  type AlarmMember,
  AlarmType,
  MaintenanceService,
} from "../../../../src/api/gen/etcdserverpb.ts";
import { type Refusal, refusalOf } from "./refusal.ts";
import type { MemberCalls } from "./store.ts";

/** Small enough to be reached with a few puts, and larger than an empty store of either server. */
export const SMALL_QUOTA_BYTES = 2 * 1024 * 1024;
const FILLER_BYTES = 128 * 1024;
const FILLERS_MAX = 64;

async function alarmCall(
  store: MemberCalls,
  action: AlarmAction,
  alarm: AlarmType,
  memberID: bigint,
): Promise<AlarmMember[]> {
  const request = { action, alarm, memberID };
  return (await store.client.unary(MaintenanceService.alarm, request)).alarms;
}

export function listAlarms(
  store: MemberCalls,
  type: AlarmType = AlarmType.NONE,
): Promise<AlarmMember[]> {
  return alarmCall(store, AlarmAction.GET, type, 0n);
}

export function activate(
  store: MemberCalls,
  type: AlarmType,
  memberID: bigint,
): Promise<AlarmMember[]> {
  return alarmCall(store, AlarmAction.ACTIVATE, type, memberID);
}

export function deactivate(
  store: MemberCalls,
  type: AlarmType,
  memberID: bigint,
): Promise<AlarmMember[]> {
  return alarmCall(store, AlarmAction.DEACTIVATE, type, memberID);
}

export async function disarmAll(store: MemberCalls): Promise<void> {
  for (const { alarm, memberID } of await listAlarms(store)) {
    await deactivate(store, alarm, memberID);
  }
}

export async function memberId(store: MemberCalls): Promise<bigint> {
  const { header } = await store.client.unary(MaintenanceService.status, {});
  if (header === undefined) throw new Error("a status without a header");
  return header.memberId;
}

/** Puts until a put is refused; returns the error. */
export async function fill(store: MemberCalls): Promise<Refusal> {
  const value = new Uint8Array(FILLER_BYTES).fill(0x61);
  for (let at = 0; at < FILLERS_MAX; at += 1) {
    try {
      await store.put(`filler-${at}`, value);
    } catch (error) {
      return refusalOf(error);
    }
  }
  throw new Error(`${FILLERS_MAX} fillers were taken by a store with a quota`);
}
