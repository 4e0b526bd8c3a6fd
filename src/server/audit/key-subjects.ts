// SPDX-License-Identifier: Apache-2.0

import {
  type DeleteRangeRequest,
  type PutRequest,
  type TxnRequest,
  TxnResponse,
} from "../../api/gen/etcdserverpb.ts";
import { behind, ZERO_BYTE } from "../../base/prefix-end.ts";
import type { ApplyResult } from "../../core/apply/index.ts";
import { idField, type Keys, keyFields, span } from "../../core/audit/index.ts";
import { unlessUnreadable } from "../../core/backend/index.ts";
import type { MvccStore } from "../../core/mvcc/index.ts";
import { type Outcome, oneLine, opField, type Subject } from "./subject.ts";

/** Further operations of a transaction are recorded as one range for each kind. */
export const TXN_LINES_MAX = 1000;
/** `endpoint health` reads this key. */
const HEALTH_FIELDS = keyFields({ key: Buffer.from("health") });
const VIA_TXN = ',"via":"txn"';

/** Whether reads of a range are recorded. */
export type IsAudited = (keys: Keys) => boolean;

export const leaseField = (id: bigint): string => idField("lease", id, 16);

function putFields(put: PutRequest): string {
  return put.lease === 0n ? keyFields(put) : keyFields(put) + leaseField(put.lease);
}

export function putSubject(put: PutRequest): Subject {
  return oneLine("write", "put", putFields(put));
}

function deletedField(result: Branch | ApplyResult | undefined): string {
  return result !== undefined && "deleted" in result ? `,"deleted":${result.deleted}` : "";
}

export function deleteSubject(request: DeleteRangeRequest): Subject {
  const line = opField("delete") + keyFields(request);
  return { kind: "write", lines: ({ applied }) => [line + deletedField(applied)] };
}

export function readSubject(op: "get" | "watch", keys: Keys, isAudited: IsAudited): Subject {
  const fields = keyFields(keys);
  const subject = oneLine(isAudited(keys) ? "read" : "other", op, fields);
  return fields === HEALTH_FIELDS ? { ...subject, isEssential: true } : subject;
}

/** An operation or a compare; a read outside the prefixes is listed only in a denial. */
interface Step {
  readonly line: string;
  readonly isAudited: boolean;
}

/** The steps of a transaction, at the positions of its operations. */
interface Plan {
  readonly compares: readonly (Step | undefined)[];
  readonly success: readonly (Step | Plan | undefined)[];
  readonly failure: readonly (Step | Plan | undefined)[];
}

/** What a result or a response says about an operation. */
interface Branch {
  readonly kind: string;
  readonly succeeded?: boolean;
  readonly responses?: readonly (Branch | undefined)[];
  readonly deleted?: number;
}

function branchOf({ succeeded, responses }: TxnResponse): Branch {
  const nested = responses.map(({ responseTxn }) => responseTxn && branchOf(responseTxn));
  return { kind: "txn", succeeded, responses: nested };
}

/** One line for each operation that ran; if that is not known, for each that may have. */
export class TxnSubject implements Subject {
  kind: Subject["kind"] = "other";
  readonly #plan: Plan;
  readonly #excess: Step[] = [];

  constructor(txn: TxnRequest, isAudited: IsAudited) {
    const excess = new Map<"put" | "delete" | "get", Keys>();
    let count = 0;
    const step = (op: "put" | "delete" | "get", keys: Keys, put?: PutRequest): Step | undefined => {
      const isRecorded = op !== "get" || isAudited(keys);
      if (op !== "get") this.kind = "write";
      else if (isRecorded && this.kind === "other") this.kind = "read";
      if (++count <= TXN_LINES_MAX) {
        const line = opField(op) + (put ? putFields(put) : keyFields(keys)) + VIA_TXN;
        return { line, isAudited: isRecorded };
      }
      if (isRecorded) excess.set(op, span(excess.get(op) ?? keys, keys));
      return undefined;
    };
    const steps = (operations: TxnRequest["success"]): Plan["success"] =>
      operations.map(({ requestTxn, requestPut, requestDeleteRange, requestRange }) => {
        if (requestTxn !== undefined) return plan(requestTxn);
        if (requestPut !== undefined) return step("put", requestPut, requestPut);
        if (requestDeleteRange !== undefined) return step("delete", requestDeleteRange);
        return requestRange && step("get", requestRange);
      });
    const plan = ({ compare, success, failure }: TxnRequest): Plan => ({
      success: steps(success),
      failure: steps(failure),
      // A compare tells its caller about the key, as a read does.
      compares: compare.map((each) => step("get", each)),
    });
    this.#plan = plan(txn);
    for (const [op, keys] of excess) {
      this.#excess.push({ line: opField(op) + keyFields(keys, true) + VIA_TXN, isAudited: true });
    }
  }

  lines({ result, applied, response }: Outcome): string[] {
    const lines: string[] = [];
    const add = (step: Step | Plan | undefined, branch?: Branch): void => {
      if (step === undefined) return;
      if ("line" in step) {
        if (step.isAudited || result === "denied") lines.push(step.line + deletedField(branch));
        return;
      }
      for (const compare of step.compares) add(compare);
      const from = lines.length;
      if (branch?.succeeded !== undefined) {
        const taken = branch.succeeded ? step.success : step.failure;
        for (const [at, each] of taken.entries()) add(each, branch.responses?.[at]);
        return;
      }
      for (const each of [...step.success, ...step.failure]) add(each);
      if (result !== "ok" || step !== this.#plan) return;
      // The response was too large to tell the branch.
      for (let at = from; at < lines.length; at++) lines[at] += ',"branch":"unknown"';
    };
    const isRead = applied === undefined && response !== undefined;
    add(this.#plan, isRead ? branchOf(TxnResponse.decode(response)) : (applied as Branch));
    for (const step of this.#excess) add(step);
    return lines.length === 0 && result === "denied" ? [opField("txn")] : lines;
  }
}

/** A line for the lease, and one for each key that went with it. */
export function leaseEndSubject(
  op: "lease.revoke" | "lease.expire",
  id: bigint,
  store: Pick<MvccStore, "listOfLease">,
): Subject {
  const lease = leaseField(id);
  const deletion = (keys: Keys, isInexact = false): string =>
    `${opField("delete")}${keyFields(keys, isInexact)}${lease},"via":"${op}"`;
  const lines = ({ result, applied }: Outcome): string[] => {
    const revoked = applied?.kind === "leaseRevoke" ? applied.keys : undefined;
    // The entry may still commit, and delete the keys that the lease has now.
    const keys = result === "unknown" ? unlessUnreadable(() => store.listOfLease(id)) : revoked;
    const count = result === "ok" ? `,"deleted":${revoked?.count ?? 0}` : "";
    const { first = [], count: all = 0, last } = keys ?? {};
    const lines = [opField(op) + lease + count, ...first.map((key) => deletion({ key }))];
    const listed = first.at(-1);
    if (listed === undefined || all <= first.length) return lines;
    const rest = { key: behind(listed), rangeEnd: last === undefined ? ZERO_BYTE : behind(last) };
    return [...lines, deletion(rest, true)];
  };
  return { kind: "write", lines };
}
