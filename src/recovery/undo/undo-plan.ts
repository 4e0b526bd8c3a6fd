// SPDX-License-Identifier: Apache-2.0

import type { KeyValue } from "../../api/gen/mvccpb.ts";
import { binaryString, bytesOf } from "../../base/binary-string.ts";
import { equalBytes } from "../../base/bytes.ts";
import { behind } from "../../base/key-range.ts";
import { leaseHex } from "../../base/lease-hex.ts";
import { commandDeadline } from "../../cli/connect.ts";
import type { UndoQuery } from "../../cli/keys/undo-query.ts";
import { withinRateLimits } from "../../client/index.ts";
import { clusterSource } from "../history/cluster-source.ts";
import { eachPair } from "../history/key-source.ts";
import type { KeyChange } from "./key-changes.ts";
import type { PrefixHistory } from "./prefix-history.ts";
import { hasExpired, isLockKey } from "./restore-key.ts";

export const LOCK = "a lock or election";

/** The leases that are looked up only for `staysDeleted`, since each takes a round trip. */
export const WARNING_LEASES_MAX = 32;

/** Of a key that was written after the history had been read. */
const UNKNOWN_CHANGE = { existed: false, before: undefined, revision: 0, isDeleted: false };

type Action = "restore" | "delete" | "keep" | "skip" | "exclude";

export interface Step {
  readonly name: string;
  readonly before: KeyChange["before"];
  /** The guard of the write; 0 for a key that does not exist. */
  readonly modRevision: number;
  /** Whether the key stays deleted, although `--deleted` would bring it back. */
  readonly staysDeleted: boolean;
  /**
   * Whether the key's lease was looked up. If not, `staysDeleted` assumes that the lease is alive.
   */
  readonly isLeaseKnown: boolean;
  /** The revision at which the mistake changed the key; 0 if it did not, or if the key is gone. */
  readonly mistakeRevision: number;
  action: Action;
  reason: string | undefined;
}

/** What to do with each key that differs from the target, in key order. */
export async function plan(query: UndoQuery, history: PrefixHistory): Promise<Step[]> {
  const { call, client, range, options, selection, isDeletedOnly } = query;
  const unseen = new Map(history.changes.keys);
  const steps: Step[] = [];
  const expired = new Map([[0n, false]]);
  // With `--until`, no warning needs `staysDeleted`.
  let lookupsLeft = query.until === undefined ? WARNING_LEASES_MAX : 0;
  const add = async (name: string, change: KeyChange, now?: KeyValue): Promise<void> => {
    const decideFor = isDeletedOnly ? decideDeleted : decide;
    if (!change.isSelected) {
      const decision = decideFor(change, now, history, false);
      // If no key is selected, no revision is the mistake.
      const isLeftOut = history.changes.untilRevision === 0 ? decision : isWrite(decision);
      if (isLeftOut) steps.push(excluded(query, name));
      return;
    }
    const lease = (now === undefined ? change.first : change.before)?.lease ?? 0n;
    if (!expired.has(lease) && (change.before !== undefined || lookupsLeft-- > 0))
      expired.set(lease, await hasExpired(client, lease, options()));
    const isExpired = expired.get(lease) === true;
    const dropsLease = isExpired && call.values.bool("drop-expired-leases");
    const before = change.before && dropsLease ? { ...change.before, lease: 0n } : change.before;
    const lacksLease = isExpired && !dropsLease;
    const decision = decideFor({ ...change, before }, now, history, lacksLease);
    if (decision === undefined) return;
    // Creating such a key blocks the lock, and deleting one gives it a second holder.
    const lockLease = now === undefined ? lease : before === undefined ? now.lease : 0n;
    const isLock = isLockKey(bytesOf(name), lockLease) && !call.values.bool("include-locks");
    const staysDeleted = now === undefined && decision.action === "keep" && !lacksLease && !isLock;
    const { revision: firstRevision = 0 } = change.first ?? {};
    const isMistake = !isDeletedOnly && firstRevision <= history.changes.untilRevision;
    const mistakeRevision = isMistake && (now || isWrite(decision)) ? firstRevision : 0;
    const facts = { name, before, staysDeleted, isLeaseKnown: expired.has(lease), mistakeRevision };
    const step = { ...facts, modRevision: now?.modRevision ?? 0, ...decision };
    if (isWrite(step) && isLock) steps.push({ ...step, action: "skip", reason: LOCK });
    else steps.push(step);
  };
  const patienceMs = commandDeadline(call.values) - Date.now();
  const source = await clusterSource({ client, range, revision: 0, patienceMs });
  let rest = range;
  // The client does not repeat streams by itself.
  await withinRateLimits({}, async () => {
    for await (const now of eachPair(source, rest)) {
      rest = { ...range, key: behind(now.key) };
      const name = binaryString(now.key);
      const change = unseen.get(name);
      unseen.delete(name);
      if (change !== undefined) await add(name, change, now);
      else if (now.modRevision > history.targetRevision)
        await add(name, { ...UNKNOWN_CHANGE, isSelected: selection.has(name) }, now);
    }
  });
  for (const [name, change] of unseen) await add(name, change);
  return steps.sort((a, b) => (a.name < b.name ? -1 : 1));
}

function excluded({ selection }: UndoQuery, name: string): Step {
  const reason = selection.isClusterWide(name) ? "cluster-wide" : undefined;
  const facts = { modRevision: 0, mistakeRevision: 0, staysDeleted: false, isLeaseKnown: false };
  return { ...facts, name, before: undefined, action: "exclude", reason };
}

/** Undefined for a key that already is as it was, such as after an interrupted run. */
function decide(
  { before, existed, revision, isDeleted }: KeyChange,
  now: KeyValue | undefined,
  { changes: { untilRevision } }: PrefixHistory,
  isLeaseExpired: boolean,
): Pick<Step, "action" | "reason"> | undefined {
  if (now === undefined && !existed) return undefined;
  if (now && before && now.lease === before.lease && equalBytes(now.value, before.value))
    return undefined;
  if (now !== undefined && (now.modRevision !== revision || revision > untilRevision))
    return { action: "keep", reason: `written at revision ${now.modRevision}` };
  if (now === undefined && (!isDeleted || revision > untilRevision))
    return { action: "keep", reason: `deleted ${isDeleted ? "at" : "after"} revision ${revision}` };
  if (isLeaseExpired) return { action: "skip", reason: "its lease has expired" };
  if (before === undefined) return { action: "delete", reason: undefined };
  const reason = before.lease === 0n ? undefined : `with lease ${leaseHex(before.lease)}`;
  return { action: "restore", reason };
}

/** Like `decide`, for `--deleted`. The reasons have the revisions from which a user chooses `--to`. */
function decideDeleted(
  change: KeyChange,
  now: KeyValue | undefined,
  history: PrefixHistory,
  isLeaseExpired: boolean,
): ReturnType<typeof decide> {
  const { existed, first, revision, isDeleted } = change;
  const decision = decide(
    { ...change, isDeleted: isDeleted || history.wantsAllKeys },
    now,
    history,
    isLeaseExpired,
  );
  if (now !== undefined) {
    const isReplaced = decision && existed && now.createRevision > history.targetRevision;
    const reason = `created again at revision ${now.createRevision}`;
    return isReplaced ? { action: "keep", reason } : undefined;
  }
  if (decision?.action !== "restore") return decision;
  const changed = first && first.revision < revision && `changed at revision ${first.revision}`;
  const deleted = `deleted ${isDeleted ? "at" : "after"} revision ${revision}`;
  return { ...decision, reason: [changed, deleted, decision.reason].filter(Boolean).join(", ") };
}

export function isWrite(step: Pick<Step, "action"> | undefined): boolean {
  return step?.action === "restore" || step?.action === "delete";
}
