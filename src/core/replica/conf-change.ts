// SPDX-License-Identifier: Apache-2.0
//
// Conf changes of the log, as seen by raft and by membership.

import { EMPTY_BYTES } from "../../base/bytes.ts";
import { invariant } from "../../base/invariant.ts";
import {
  type Applier,
  decodeChangeContext,
  encodeChangeContext,
  type MemberChange,
  type MembersRefusedResult,
  type MembersResult,
} from "../apply/index.ts";
import {
  type ConfChange,
  ConfChangeType,
  type ConfState,
  decodeConfChange,
  type Entry,
  EntryType,
  NONE,
  type RawNode,
} from "../raft/index.ts";

/** Raft gets this in place of a refused change, because it must process every conf change. */
const NO_CHANGE: ConfChange = {
  id: 0n,
  type: ConfChangeType.addNode,
  nodeId: NONE,
  context: EMPTY_BYTES,
};
interface AppliedConfChange {
  readonly result: MembersResult | MembersRefusedResult;
  readonly confState: ConfState;
}

const textEncoder = new TextEncoder();
const textDecoder = new TextDecoder();

function typeOf(change: MemberChange): ConfChangeType {
  switch (change.kind) {
    case "add":
      return change.member.isLearner ? ConfChangeType.addLearner : ConfChangeType.addNode;
    case "promote":
      return ConfChangeType.addNode;
    case "remove":
      return ConfChangeType.removeNode;
    case "update":
      return ConfChangeType.updateNode;
  }
}

/** The conf change of a request. */
export function confChangeOf(id: bigint, change: MemberChange): ConfChange {
  const nodeId = change.kind === "add" ? change.member.id : change.id;
  return {
    id,
    type: typeOf(change),
    nodeId,
    context: textEncoder.encode(encodeChangeContext(change)),
  };
}

/** The membership change that a conf change of the log stands for. */
export function memberChangeOf({ type, nodeId, context }: ConfChange): MemberChange {
  if (type === ConfChangeType.removeNode) return { kind: "remove", id: nodeId };
  const isUpdate = type === ConfChangeType.updateNode;
  const change = decodeChangeContext(textDecoder.decode(context), isUpdate);
  const id = change.kind === "add" ? change.member.id : change.id;
  invariant(id === nodeId, `a conf change of ${nodeId.toString(16)} describes ${id.toString(16)}`);
  return change;
}

/**
 * Applies a conf change of the log to the stored membership and to raft. If the membership refuses
 * it, raft gets an empty change.
 */
export function applyConfChange(
  entry: Entry,
  raft: RawNode,
  applier: Applier,
): { readonly id: bigint; readonly change: MemberChange; readonly applied: AppliedConfChange } {
  invariant(entry.type === EntryType.confChange, "a joint conf change in etcd's log");
  const confChange = decodeConfChange(entry.data);
  const change = memberChangeOf(confChange);
  const result = applier.changeMembers(change);
  const confState = raft.applyConfChange(result.kind === "members" ? confChange : NO_CHANGE);
  return { id: confChange.id, change, applied: { result, confState } };
}
