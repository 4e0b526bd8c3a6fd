// SPDX-License-Identifier: Apache-2.0

import type { Member, StatusResponse } from "../../api/gen/etcdserverpb.ts";
import { SpaceWarnings, shareOf } from "../../base/space.ts";
import { CLOCKS_APART_MS } from "../../core/diagnosis/index.ts";
import { escapeForTerminal, spanText } from "../text.ts";
import { EventLog } from "./event-log.ts";
import { History } from "./history.ts";
import {
  alarmsIn,
  countedBytes,
  type MemberState,
  nameOf,
  newMember,
  quotaOf,
} from "./member-state.ts";
import type { Metrics } from "./metrics.ts";

// Other members notice a hanging peer after five seconds, and metrics are read every five.
const PEERS_NOTICE_MS = 6000;

const ALARM_HELP: Readonly<Record<string, string>> = {
  NOSPACE: "free space (? for help)",
  CORRUPT: "its data differs from the others' (? for help)",
};

/** The state of the cluster, derived from the members' answers. */
export class ClusterState {
  readonly events: EventLog;
  readonly history = new History();
  readonly #members = new Map<bigint, MemberState>();
  #leader: MemberState | undefined;
  #hasLeader = true;
  #alarms = new Map<string, string>();
  #areClocksApart = false;
  readonly #warnings = new SpaceWarnings();
  /** What came since the last round ended. */
  #heard = { isAnswered: false, isFailed: false, refusal: "" };
  /** Why nothing is known of the members; empty once something is. */
  problem = "";
  revision = 0;
  /** The names of the members whose data differs from that of the others. */
  diverged: readonly string[] = [];

  constructor(nowMs: number) {
    this.events = new EventLog(nowMs);
  }

  /** Sorted by name. */
  get members(): readonly MemberState[] {
    return [...this.#members.values()].sort((one, other) =>
      one.name === other.name ? 0 : one.name < other.name ? -1 : 1,
    );
  }

  /** The leader according to the members that answer. */
  get leader(): MemberState | undefined {
    return this.#hasLeader ? this.#leader : undefined;
  }

  alarmsOf(id: bigint): readonly string[] {
    return [...this.#alarms].filter(([key]) => key.startsWith(`${id} `)).map(([, name]) => name);
  }

  get alarms(): readonly string[] {
    return [...new Set(this.#alarms.values())];
  }

  /** Updates the member list. */
  list(members: readonly Member[], nowMs: number): void {
    if (this.#members.size === 0) this.problem = "";
    const isFirst = this.#members.size === 0;
    for (const member of members) {
      const known = this.#members.get(member.ID);
      if (known === undefined) {
        this.#members.set(member.ID, newMember(member));
        if (!isFirst) this.events.add(nowMs, `${nameOf(member)} is a new member`);
        continue;
      }
      if (known.presence === "new" && member.name !== "") {
        this.events.add(nowMs, `${nameOf(member)} has started`, "good");
        known.presence = "asked";
      }
      known.name = nameOf(member);
      known.urls = member.clientURLs;
      known.peerUrls = member.peerURLs;
      if (known.isLearner && !member.isLearner) {
        this.events.add(nowMs, `${known.name} votes now, was a learner`);
      }
      known.isLearner = member.isLearner;
    }
    for (const [id, { name }] of this.#members) {
      if (members.some((member) => member.ID === id)) continue;
      this.#members.delete(id);
      this.events.add(nowMs, `${name} is no longer a member`);
    }
  }

  answered(id: bigint, status: StatusResponse, answerMs: number, nowMs: number): void {
    const member = this.#members.get(id);
    if (member === undefined) return;
    const before = member.status?.version ?? status.version;
    if (before !== status.version) {
      const versions = `${escapeForTerminal(status.version)}, was ${escapeForTerminal(before)}`;
      this.events.add(nowMs, `${member.name} runs ${versions}`);
    }
    this.#heard.isAnswered = true;
    Object.assign(member, { hasAnswered: true, status, answerMs, problem: "" });
    this.revision = Math.max(this.revision, status.header?.revision ?? 0);
  }

  /** Records that a member answers, but not to this caller: it is not down. */
  refused(reason: string): void {
    this.#heard.refusal = reason;
  }

  /** Records that a member did not answer. */
  failed(id: bigint, problem: string, nowMs: number): void {
    const member = this.#members.get(id);
    if (member === undefined) return;
    this.#heard.isFailed = true;
    if (member.hasAnswered !== false) member.lostAtMs = nowMs;
    Object.assign(member, { hasAnswered: false, problem });
  }

  measured(id: bigint, metrics: Metrics, nowMs: number): void {
    const member = this.#members.get(id);
    if (member === undefined) return;
    member.measuredBefore = member.measured;
    member.measured = { metrics, atMs: nowMs };
  }

  compared(diverged: readonly string[], nowMs: number): void {
    if (diverged.length > 0 && diverged.join() !== this.diverged.join()) {
      const text = `data has diverged on ${diverged.join(", ")}: run etcdx ctl endpoint hashkv --cluster`;
      this.events.add(nowMs, text, "bad");
    }
    this.diverged = diverged;
  }

  /** Ends a round of requests: updates reachability, the leader and the alarms. */
  settle(nowMs: number): void {
    this.#settleRefusal(nowMs);
    const answering = this.members.filter(({ hasAnswered }) => hasAnswered === true);
    for (const member of this.members) this.#settlePresence(member, answering, nowMs);
    if (answering.length === 0) return;
    this.#settleLeader(answering, nowMs);
    this.#settleAlarms(answering, nowMs);
    this.#settleClocks(answering, nowMs);
    for (const member of answering) this.#settleSpace(member, nowMs);
  }

  /** One member that tells its status is enough to know the cluster. */
  #settleRefusal(nowMs: number): void {
    const { isAnswered, isFailed, refusal } = this.#heard;
    this.#heard = { isAnswered: false, isFailed: false, refusal: "" };
    if (isAnswered) this.problem = "";
    else if (refusal !== "") {
      if (this.problem !== refusal) this.events.add(nowMs, refusal, "bad");
      this.problem = refusal;
    } else if (isFailed) this.problem = "";
  }

  #settleClocks(answering: readonly MemberState[], nowMs: number): void {
    const clocks = answering.flatMap(({ name, measured }) => {
      const aheadMs = measured?.metrics.clockAheadMs;
      return aheadMs === undefined ? [] : [{ name, aheadMs }];
    });
    clocks.sort((one, other) => other.aheadMs - one.aheadMs);
    const [first, last] = [clocks[0], clocks.at(-1)];
    const apartMs = (first?.aheadMs ?? 0) - (last?.aheadMs ?? 0);
    const isApart = apartMs >= CLOCKS_APART_MS;
    if (isApart === this.#areClocksApart) return;
    this.#areClocksApart = isApart;
    const text = isApart
      ? `the clock of ${first?.name} is ${spanText(apartMs)} ahead of ${last?.name}: synchronize them`
      : "the clocks agree again";
    this.events.add(nowMs, text, isApart ? "bad" : "good");
  }

  #settlePresence(member: MemberState, answering: readonly MemberState[], nowMs: number): void {
    const { hasAnswered, presence: before, name } = member;
    if (hasAnswered === undefined || before === "new") return;
    const absence = isRemote(member, answering) ? "remote" : "silent";
    member.presence = hasAnswered ? "answers" : absence;
    if (member.presence === before) return;
    if (member.presence === "silent") {
      const text = `${name} does not respond: ${member.problem} (? for help)`;
      this.events.add(nowMs, text, "bad");
    } else if (before === "silent") {
      const text = hasAnswered ? "answers again" : "is not reachable from here";
      this.events.add(nowMs, `${name} ${text}`, hasAnswered ? "good" : "plain");
    }
  }

  #settleLeader(answering: readonly MemberState[], nowMs: number): void {
    const terms = answering.map(({ status }) => status?.raftTerm ?? 0);
    const newest = answering.filter(({ status }) => status?.raftTerm === Math.max(...terms));
    const id = newest.map(({ status }) => status?.leader ?? 0n).find((leader) => leader !== 0n);
    const leader = id === undefined ? undefined : this.#members.get(id);
    if (leader === undefined) {
      if (this.#hasLeader && id === undefined) this.events.add(nowMs, "no leader", "bad");
      this.#hasLeader = id !== undefined;
      return;
    }
    const before = this.#leader;
    if (before === undefined) this.events.add(nowMs, `${leader.name} is the leader`);
    else if (before.id !== leader.id) {
      this.events.add(nowMs, `${leader.name} is the leader, was ${before.name}`);
    } else if (!this.#hasLeader) {
      this.events.add(nowMs, `${leader.name} is the leader again`, "good");
    }
    this.#leader = leader;
    this.#hasLeader = true;
  }

  #settleAlarms(answering: readonly MemberState[], nowMs: number): void {
    const found = new Map<string, string>();
    for (const { status } of answering) {
      if (status === undefined) continue;
      for (const { id, name } of alarmsIn(status)) found.set(`${id} ${name}`, name);
    }
    for (const [key, name] of found) {
      if (this.#alarms.has(key)) continue;
      const help = ALARM_HELP[name];
      const text = `${this.#nameOfAlarmed(key)} alarm ${name}`;
      this.events.add(nowMs, help === undefined ? text : `${text}: ${help}`, "bad");
    }
    for (const [key, name] of this.#alarms) {
      if (found.has(key)) continue;
      this.events.add(nowMs, `${this.#nameOfAlarmed(key)} alarm ${name} is over`, "good");
    }
    this.#alarms = found;
  }

  /** Says while there is time that a member's quota or disk fills up. */
  #settleSpace(member: MemberState, nowMs: number): void {
    const quota = quotaOf(member);
    const spaces = {
      quota:
        quota === undefined ? undefined : { usedBytes: countedBytes(member), limitBytes: quota },
      disk: member.measured?.metrics.disk,
    };
    for (const [name, space] of Object.entries(spaces)) {
      if (space === undefined || !this.#warnings.areDue(`${member.id} ${name}`, space)) continue;
      const used = `${Math.floor(shareOf(space) * 100)} % of its ${name}`;
      this.events.add(nowMs, `${member.name} uses ${used} (? for help)`, "bad");
    }
  }

  #nameOfAlarmed(key: string): string {
    const id = BigInt(key.split(" ")[0] ?? 0);
    return this.#members.get(id)?.name ?? id.toString(16);
  }
}

/**
 * Whether the cluster can reach a member that we cannot: the other members say so or, if they do
 * not, the member never answered here while they have a leader.
 */
function isRemote(member: MemberState, answering: readonly MemberState[]): boolean {
  const views = answering.flatMap(({ measured }) => {
    const peers = measured?.metrics.peers;
    return measured === undefined || peers === undefined ? [] : [{ peers, atMs: measured.atMs }];
  });
  if (views.length === 0) {
    return member.status === undefined && answering.some(({ status }) => status?.leader !== 0n);
  }
  const sinceMs = member.status === undefined ? 0 : member.lostAtMs + PEERS_NOTICE_MS;
  return views.some(({ peers, atMs }) => atMs >= sinceMs && peers.has(member.id));
}
