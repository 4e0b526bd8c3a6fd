// SPDX-License-Identifier: Apache-2.0
//
// The log lines of the replica's loop.

import type { Logger } from "../../base/contracts/logger.ts";
import { durationText } from "../../base/duration-text.ts";
import { decodeRequest } from "../../core/apply/index.ts";
import { type BasicStatus, messageTypeName, NONE } from "../../core/raft/index.ts";
import type {
  RefusedMessageEffect,
  SlowApplyEffect,
  StalledTransferEffect,
} from "../../core/replica/index.ts";
import { describeEntry } from "./describe-request.ts";

const CALLER = "replica/loop.ts";

/** In etcd's words. */
export function logLeaderChange(logger: Logger, status: BasicStatus, before: bigint): void {
  const { leader, term, id } = status;
  const [own, now, old] = [id, leader, before].map((each) => each.toString(16));
  const change =
    leader === NONE
      ? `lost leader ${old}`
      : before === NONE
        ? `elected leader ${now}`
        : `changed leader from ${old} to ${now}`;
  logger.log("info", CALLER, `raft.node: ${own} ${change} at term ${term}`);
}

export function logLateHeartbeat(logger: Logger, intervalMs: number, lateMs: number): void {
  logger.log("warn", CALLER, "leader failed to send out heartbeat on time", {
    "heartbeat-interval": durationText(intervalMs),
    "exceeded-duration": durationText(lateMs),
    cause: "this member was overloaded or paused for that long: check its CPU and disk",
  });
}

export function logSlowApply(logger: Logger, effect: SlowApplyEffect, expectedMs: number): void {
  logger.log("warn", CALLER, "apply request took too long", {
    took: durationText(effect.tookMs),
    "expected-duration": durationText(expectedMs),
    prefix: "",
    request: describeEntry(decodeRequest(effect.data).id, effect.request),
  });
}

export function logRefusedMessage(logger: Logger, effect: RefusedMessageEffect): void {
  const { type, from, term } = effect.message;
  logger.log("warn", CALLER, "dropped a message from another member", {
    cause: effect.refusal,
    "message-type": messageTypeName(type),
    "remote-peer-id": from.toString(16),
    term,
    note: "logged once per cause and member",
  });
}

export function logStalledTransfer(
  logger: Logger,
  from: bigint,
  { to, waitsFor }: StalledTransferEffect,
): void {
  logger.log("warn", CALLER, "transferring leadership because this member is stalled", {
    "local-member-id": from.toString(16),
    "transferee-member-id": to.toString(16),
    "waits-for": waitsFor,
  });
}

export function logRepeatedWrites(logger: Logger, status: BasicStatus, count: number): void {
  logger.log("info", CALLER, "proposed writes again that were lost with the previous leader", {
    "local-member-id": status.id.toString(16),
    count,
    term: status.term,
  });
}
