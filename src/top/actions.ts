// SPDX-License-Identifier: Apache-2.0

import {
  AlarmRequest_AlarmAction,
  AlarmType,
  KVService,
  MaintenanceService,
} from "../api/gen/etcdserverpb.ts";
import { decodeBytes } from "../base/byte-text.ts";
import { BROKEN_JSON, editValue } from "../cli/keys/value-editor.ts";
import { isConfirmed } from "../cli/terminal/confirmation.ts";
import { processTerminal } from "../cli/terminal/terminal.ts";
import type { Client } from "../client/index.ts";
import type { ClusterState, MemberState } from "../doctor/facts/index.ts";
import { type Access, callOptions } from "./access.ts";
import type { Key } from "./terminal/keys.ts";
import { escapeForTerminal, isReadable } from "./text.ts";

/** The member copies its whole store meanwhile. */
const DEFRAGMENT_MS = 10 * 60_000;

/** A change of the cluster that needs confirmation. */
export interface Action {
  /** The question that describes the change. */
  readonly question: string;
  /** Makes the change, and returns a message about the result. */
  readonly run: () => Promise<string>;
}

/** What `x` does to the process of a member, by the member's name. */
export type Power = (name: string) => Action | undefined;

/**
 * The change for a key on a member: `m` makes it the leader, `d` defragments it, `a` disarms its
 * alarms.
 */
export function memberChange(
  key: Key,
  member: MemberState,
  state: ClusterState,
  clientOf: (id: bigint) => Client | undefined,
): Action | undefined {
  const { id, name } = member;
  const call: Client["call"] = (method, request, options) => {
    // Only the leader can transfer the leadership, and a member defragments only itself.
    const client = clientOf(key === "m" ? (state.leader?.id ?? 0n) : id);
    if (client === undefined) throw new Error(`${name} or its leader does not respond`);
    return client.call(method, request, options);
  };
  if (key === "m" && state.leader !== undefined && state.leader.id !== id && !member.isLearner) {
    const run = async (): Promise<string> => {
      await call(MaintenanceService.moveLeader, { targetID: id }, callOptions());
      return `${name} is the leader`;
    };
    return { question: `Transfer leadership from ${state.leader.name} to ${name}?`, run };
  }
  if (key === "d") {
    const run = async (): Promise<string> => {
      await call(MaintenanceService.defragment, {}, callOptions(DEFRAGMENT_MS));
      return `defragmented ${name}`;
    };
    return { question: `Defragment ${name}? It may not respond until done.`, run };
  }
  const alarms = state.alarmsOf(id);
  if (key !== "a" || alarms.length === 0) return undefined;
  const run = async (): Promise<string> => {
    for (const alarm of [AlarmType.NOSPACE, AlarmType.CORRUPT]) {
      const action = AlarmRequest_AlarmAction.DEACTIVATE;
      await call(MaintenanceService.alarm, { action, memberID: id, alarm }, callOptions());
    }
    return `disarmed ${name}`;
  };
  return { question: `Disarm ${alarms.join(" and ")} of ${name}?`, run };
}

/** Deletes a key. */
export function deletion({ call }: Access, key: Uint8Array): Action {
  const run = async (): Promise<string> => {
    const { deleted } = await call(KVService.deleteRange, { key }, callOptions());
    return deleted === 0
      ? `${escapeForTerminal(key)} does not exist any more`
      : `deleted ${escapeForTerminal(key)}`;
  };
  return { question: `Delete ${escapeForTerminal(key)}?`, run };
}

/** Opens the value of a key in the user's editor; its lease stays. */
export async function edition({ call, context }: Access, key: Uint8Array): Promise<string> {
  const [before] = (await call(KVService.range, { key }, callOptions())).kvs;
  if (before === undefined) return `${escapeForTerminal(key)} does not exist any more`;
  if (!isReadable(decodeBytes(before.value))) return "the value is not text, and cannot be edited";
  const write = async (request: object): Promise<boolean> =>
    (await call(KVService.txn, request, callOptions())).succeeded;
  const acceptsBrokenJson = () =>
    isConfirmed(processTerminal(), context, `${BROKEN_JSON} Save it?`);
  const isChanged = await editValue({
    key,
    before,
    environment: process.env,
    write,
    acceptsBrokenJson,
  });
  return isChanged ? `updated ${escapeForTerminal(key)}` : "no changes";
}
