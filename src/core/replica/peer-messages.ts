// SPDX-License-Identifier: Apache-2.0
//
// Checks the messages of other members before raft gets them: a peer must not be able to stop the
// process.

import { decodeRequest } from "../apply/index.ts";
import {
  APPEND_THREAD,
  APPLY_THREAD,
  decodeConfChange,
  type Entry,
  EntryType,
  type Message,
  MessageType,
  NONE,
  type StepRefusal,
} from "../raft/index.ts";
import { memberChangeOf } from "./conf-change.ts";
import { REFUSED_SENDERS_MAX } from "./limits.ts";

/**
 * Why a message of another member is refused.
 * - `removed-member`: its sender was removed for good.
 * - `impossible-sender`: the sender is the ID 0, this member or its storage.
 * - `wrong-addressee`: it is for another member.
 * - `malformed-request`: it proposes an entry that no member could apply.
 * - `other-log`: it contradicts an entry that this member has committed.
 * - or raft refuses it.
 */
export type MessageRefusal =
  | "removed-member"
  | "impossible-sender"
  | "wrong-addressee"
  | "malformed-request"
  | "other-log"
  | Exclude<StepRefusal, "dropped">;

/**
 * Messages that a follower forwards to its leader with the original sender. If that sender has
 * become leader meanwhile, it gets back its own message.
 */
const FORWARDED_TYPES: ReadonlySet<MessageType> = new Set([
  MessageType.MsgProp,
  MessageType.MsgReadIndex,
  MessageType.MsgTransferLeader,
]);

export interface PeerRules {
  readonly ownId: bigint;
  isRemoved(id: bigint): boolean;
}

/** The reason why raft must not get the message, if any. */
export function refusalOf(message: Message, rules: PeerRules): MessageRefusal | undefined {
  const { from, to, type, entries } = message;
  if (rules.isRemoved(from)) return "removed-member";
  if (from === NONE) return "impossible-sender";
  if (from === rules.ownId && !FORWARDED_TYPES.has(type)) return "impossible-sender";
  if (from === APPEND_THREAD || from === APPLY_THREAD) return "impossible-sender";
  if (to !== rules.ownId) return "wrong-addressee";
  if (type === MessageType.MsgApp) return firstRefusal(entries, confChangeRefusal);
  // These proposals end up in every member's log, so every member must be able to decode them.
  if (type === MessageType.MsgProp) return firstRefusal(entries, proposalRefusal);
  return undefined;
}

type EntryCheck = (entry: Entry) => MessageRefusal | undefined;

function firstRefusal(entries: readonly Entry[], check: EntryCheck): MessageRefusal | undefined {
  for (const entry of entries) {
    const refusal = check(entry);
    if (refusal !== undefined) return refusal;
  }
  return undefined;
}

function proposalRefusal(entry: Entry): MessageRefusal | undefined {
  if (entry.type !== EntryType.normal) return confChangeRefusal(entry);
  return succeeds(() => decodeRequest(entry.data).request.kind !== "unsupported")
    ? undefined
    : "malformed-request";
}

function confChangeRefusal(entry: Entry): MessageRefusal | undefined {
  if (entry.type === EntryType.normal) return undefined;
  // etcd's log never has joint changes.
  if (entry.type === EntryType.confChangeV2) return "malformed-conf-change";
  return succeeds(() => memberChangeOf(decodeConfChange(entry.data)) !== undefined)
    ? undefined
    : "malformed-conf-change";
}

/** Any decoding error means the same here: no member could apply this. */
function succeeds(check: () => boolean): boolean {
  try {
    return check();
  } catch {
    return false;
  }
}

/** Distinguishes the first refusal per cause and sender from repetitions. */
export class RefusedMessages {
  readonly #seen = new Set<string>();

  isFirst(cause: MessageRefusal, from: bigint): boolean {
    // Senders can be invented without end, causes cannot.
    const key = this.#seen.size < REFUSED_SENDERS_MAX ? `${cause} ${from}` : cause;
    if (this.#seen.has(key)) return false;
    this.#seen.add(key);
    return true;
  }
}
