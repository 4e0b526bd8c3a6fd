// SPDX-License-Identifier: Apache-2.0

import type { Member, StatusResponse } from "../../api/gen/etcdserverpb.ts";
import { isListedAsObserver } from "../../base/observer.ts";
import { escapeForScreen } from "../../base/terminal-text.ts";
import type { Client } from "../../client/index.ts";
import type { MemberFacts } from "../diagnosis/index.ts";
import type { Metrics } from "./metrics.ts";

/** A member that answers, and calls to it alone. */
export interface MemberAccess {
  readonly name: string;
  readonly call: Client["call"];
}

export interface Measurement {
  readonly atMs: number;
  readonly metrics: Metrics;
}

/** The last known state of a member. */
export interface MemberState {
  readonly id: bigint;
  name: string;
  isLearner: boolean;
  urls: readonly string[];
  peerUrls: readonly string[];
  /** After each round, `up` if it `hasAnswered`; if not, `isRemote` chooses `unreachable` or `down`. */
  presence: MemberFacts["state"];
  /** Whether the last request was answered; undefined before the first. */
  hasAnswered: boolean | undefined;
  /** The last answer, of any age. */
  status: StatusResponse | undefined;
  /** Whether it has applied nothing between its last two responses. */
  isIdle?: boolean;
  answerMs: number;
  /** Since when it has not answered. */
  lostAtMs: number;
  problem: string;
  /** Whether it should respond from here: the user has given its endpoint. */
  isExpected: boolean;
  measured: Measurement | undefined;
  measuredBefore: Measurement | undefined;
}

export function newMember(member: Member): MemberState {
  return {
    id: member.ID,
    name: nameOf(member),
    isLearner: member.isLearner,
    urls: member.clientURLs,
    peerUrls: member.peerURLs,
    presence: member.name === "" ? "unstarted" : "unknown",
    hasAnswered: undefined,
    status: undefined,
    answerMs: 0,
    lostAtMs: 0,
    problem: "",
    isExpected: false,
    measured: undefined,
    measuredBefore: undefined,
  };
}

/** A member that was added and has not started yet has no name, but it has an address. */
export function nameOf({ ID, name, peerURLs }: Member): string {
  const address = peerURLs[0]?.replace(/^\w+:\/\//, "") ?? ID.toString(16);
  return escapeForScreen(name || address);
}

export function isObserver({ isLearner, name, urls, presence }: MemberState): boolean {
  return presence !== "unstarted" && isListedAsObserver({ isLearner, name, clientUrls: urls });
}

export type Role = "leader" | "follower" | "learner" | "observer" | "no leader";

/** The member's role at its last answer. */
export function roleOf(member: MemberState): Role | undefined {
  const { id, status } = member;
  if (isObserver(member)) return "observer";
  if (status === undefined) return undefined;
  if (status.leader === 0n) return "no leader";
  if (status.leader === id) return "leader";
  return status.isLearner ? "learner" : "follower";
}

/** The member's quota in bytes; undefined if neither its status nor its metrics include it. */
export function quotaOf({ status, measured }: MemberState): number | undefined {
  return status?.dbSizeQuota || measured?.metrics.quotaBytes || undefined;
}

/**
 * What a member holds against its quota: etcdx what is in use, Go etcd the whole file. Until its
 * metrics say which it is, the smaller one.
 */
export function countedBytes({ status, measured }: MemberState): number {
  const isGoEtcd = measured?.metrics.isEtcdx === false;
  return (isGoEtcd ? status?.dbSize : status?.dbSizeInUse) ?? 0;
}

/** The size of the store's file. */
export function fileBytesOf({ status, measured }: MemberState): number | undefined {
  return status && (measured?.metrics.fileBytes ?? status.dbSize);
}

/** The ID is missing if it is 0, which etcd 3.5 uses for all corruption. */
const ALARM = /^(?:memberID:(\d+)\s+)?alarm:(\w+)/;

/** What a status complains about besides alarms. */
export function errorsIn(status: StatusResponse): readonly string[] {
  return status.errors.filter((text) => !ALARM.test(text));
}

/** The alarms in a status, of all members. */
export function alarmsIn(status: StatusResponse): { readonly id: bigint; readonly name: string }[] {
  return status.errors.flatMap((text) => {
    const [, id = "0", name] = ALARM.exec(text) ?? [];
    return name === undefined ? [] : [{ id: BigInt(id), name }];
  });
}
