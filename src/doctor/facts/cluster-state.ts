// SPDX-License-Identifier: Apache-2.0

import type { Member, StatusResponse } from "../../api/gen/etcdserverpb.ts";
import { withoutCredentials } from "../../base/bucket-url.ts";
import { escapeForScreen } from "../../base/terminal-text.ts";
import {
  diagnose,
  type EndpointFacts,
  FACTS_FORMAT,
  type Facts,
  titleOf,
} from "../diagnosis/index.ts";
import { type Comparison, isIdleBetween } from "./divergence.ts";
import { EventLog } from "./event-log.ts";
import { memberFacts } from "./facts.ts";
import { History } from "./history.ts";
import { alarmsIn, type MemberState, nameOf, newMember } from "./member-state.ts";
import type { Metrics } from "./metrics.ts";

// Other members notice a hanging peer after five seconds, and metrics are read every five.
const PEERS_NOTICE_MS = 6000;

/** The checks whose findings are events. Members, leaders and alarms have events of their own. */
const LOGGED_CHECKS = ["endpoints", "space", "clocks"];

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
  /** The term of the last leader, or the first term seen. */
  #term: number | undefined;
  /** The findings that are current and were logged, by what they concern. */
  #logged = new Set<string>();
  /** What came since the last round ended. */
  #heard = { isAnswered: false, isFailed: false, refusal: "" };
  /** Why nothing is known of the members; empty once something is. */
  problem = "";
  revision = 0;
  /** The cluster whose members are listed. */
  clusterId: bigint | undefined;
  /** The rise of the term in the last round. */
  newTerms = 0;
  /** Whatever their ID is: an alarm of ID 0 or of a removed member stops writes too. */
  alarms: readonly { readonly id: bigint; readonly name: string }[] = [];
  endpoints: readonly EndpointFacts[] = [];
  comparison: Comparison | undefined;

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
    return this.alarms.filter((alarm) => alarm.id === id).map(({ name }) => name);
  }

  /** What polling has found, for a diagnosis. */
  facts(atMs: number): Facts {
    const { problem, members } = this;
    return {
      format: FACTS_FORMAT,
      atMs,
      problem: withoutCredentials(
        problem || (members.length === 0 ? "no member has responded" : ""),
      ),
      clusterId: this.clusterId?.toString(16),
      leader: this.leader?.id.toString(16),
      newTerms: this.newTerms,
      endpoints: this.endpoints,
      alarms: this.alarms.map(({ id, name }) => ({ memberId: id.toString(16), name })),
      revision: this.revision,
      members: members.map((member) => memberFacts(member, this.alarmsOf(member.id))),
      diverged: this.comparison?.diverged,
      hashProblem: this.comparison?.problem,
      load: undefined,
      certificates: [],
      auth: undefined,
      protection: undefined,
      scan: undefined,
      blockedTransfers: undefined,
    };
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
      if (known.presence === "unstarted" && member.name !== "") {
        this.events.add(nowMs, `${nameOf(member)} has started`, "good");
        known.presence = "unknown";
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
      const versions = `${escapeForScreen(status.version)}, was ${escapeForScreen(before)}`;
      this.events.add(nowMs, `${member.name} runs ${versions}`);
    }
    this.#heard.isAnswered = true;
    member.isIdle = member.status !== undefined && isIdleBetween(member.status, status);
    Object.assign(member, { hasAnswered: true, status, answerMs, problem: "" });
    this.revision = Math.max(this.revision, status.header?.revision ?? 0);
  }

  /** Records that a member answers, but not to this caller: it is not down. */
  refused(reason: string): void {
    this.#heard.refusal = reason;
  }

  /** Records that a member did not answer. `isExpected`: at an address where it should. */
  failed(id: bigint, problem: string, nowMs: number, isExpected = false): void {
    const member = this.#members.get(id);
    if (member === undefined) return;
    this.#heard.isFailed = true;
    if (member.hasAnswered !== false) member.lostAtMs = nowMs;
    member.hasAnswered = false;
    member.problem = problem;
    member.isExpected ||= isExpected;
  }

  /** Records that a load balancer now leads to another member, which says nothing about this one. */
  replaced(id: bigint): void {
    const member = this.#members.get(id);
    const problem = "its endpoint leads to another member";
    if (member) Object.assign(member, { hasAnswered: false, status: undefined, problem });
    // No later reading may come that shows the end of a redirect.
    if (member?.measured?.metrics.redirectReason !== undefined) member.measured = undefined;
  }

  measured(id: bigint, metrics: Metrics, nowMs: number): void {
    const member = this.#members.get(id);
    if (member === undefined) return;
    member.measuredBefore = member.measured;
    member.measured = { metrics, atMs: nowMs };
  }

  compared(comparison: Comparison, nowMs: number): void {
    const { diverged } = comparison;
    if (diverged.length > 0 && diverged.join() !== this.comparison?.diverged.join()) {
      const text = `data has diverged on ${diverged.join(", ")}: run etcdx ctl endpoint hashkv --cluster`;
      this.events.add(nowMs, text, "bad");
    }
    this.comparison = comparison;
  }

  /** Ends a round of requests: updates reachability, the leader and the alarms. */
  settle(nowMs: number): void {
    this.#settleRefusal(nowMs);
    const answering = this.members.filter(({ hasAnswered }) => hasAnswered === true);
    for (const member of this.members) this.#settlePresence(member, nowMs);
    if (answering.length === 0) return;
    this.#settleLeader(answering, nowMs);
    this.#settleAlarms(answering, nowMs);
    this.#logFindings(nowMs);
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

  #logFindings(nowMs: number): void {
    const before = this.#logged;
    this.#logged = new Set();
    for (const finding of diagnose(this.facts(nowMs)).findings) {
      const { check, severity, member, page } = finding;
      if (severity === "info" || !LOGGED_CHECKS.includes(check)) continue;
      const key = `${member?.id} ${page} ${severity}`;
      if (!before.has(key)) this.events.add(nowMs, titleOf(finding), "bad");
      this.#logged.add(key);
    }
  }

  #settlePresence(member: MemberState, nowMs: number): void {
    const { hasAnswered, presence: before, name } = member;
    if (hasAnswered === undefined || before === "unstarted") return;
    const absence = isRemote(member, this.members, nowMs) ? "unreachable" : "down";
    member.presence = hasAnswered ? "up" : absence;
    if (member.presence === before) return;
    if (member.presence === "down") {
      const text = `${name} does not respond: ${member.problem} (? for help)`;
      this.events.add(nowMs, text, "bad");
    } else if (before === "down") {
      const text = hasAnswered ? "answers again" : "is not reachable from here";
      this.events.add(nowMs, `${name} ${text}`, hasAnswered ? "good" : "plain");
    }
  }

  #settleLeader(answering: readonly MemberState[], nowMs: number): void {
    const term = Math.max(...answering.map(({ status }) => status?.raftTerm ?? 0));
    const newest = answering.filter(({ status }) => status?.raftTerm === term);
    const id = newest.map(({ status }) => status?.leader ?? 0n).find((leader) => leader !== 0n);
    const leader = id === undefined ? undefined : this.#members.get(id);
    this.#term ??= term;
    if (leader === undefined) {
      if (this.#hasLeader && id === undefined) this.events.add(nowMs, "no leader", "bad");
      this.#hasLeader = id !== undefined;
      return;
    }
    this.newTerms = term - this.#term;
    this.#term = term;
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
    const textOf = ({ id, name }: ClusterState["alarms"][number]): string =>
      `${this.#members.get(id)?.name ?? id.toString(16)} alarm ${name}`;
    const all = answering.flatMap(({ status }) => (status ? alarmsIn(status) : []));
    const found = new Map(all.map((alarm) => [textOf(alarm), alarm]));
    const before = this.alarms.map(textOf);
    for (const [title, { name }] of found) {
      const help = name in ALARM_HELP ? `: ${ALARM_HELP[name]}` : "";
      if (!before.includes(title)) this.events.add(nowMs, title + help, "bad");
    }
    for (const title of before)
      if (!found.has(title)) this.events.add(nowMs, `${title} is over`, "good");
    this.alarms = [...found.values()];
  }
}

/**
 * Whether the cluster can reach a member that we cannot: the metrics of any member say so or, without
 * metrics, the others have a leader and the member was never expected to respond here.
 */
function isRemote(member: MemberState, all: readonly MemberState[], nowMs: number): boolean {
  const views = all.flatMap(({ id, hasAnswered, measured }) => {
    const isCurrent = measured && (hasAnswered || nowMs - measured.atMs <= PEERS_NOTICE_MS);
    const peers = isCurrent ? measured.metrics.peers : undefined;
    return measured && peers ? { ids: [id.toString(16), ...peers], atMs: measured.atMs } : [];
  });
  if (views.length === 0) {
    const hasLeader = all.some(({ hasAnswered, status }) => hasAnswered && status?.leader !== 0n);
    return member.status === undefined && !member.isExpected && hasLeader;
  }
  const sinceMs = member.status === undefined ? 0 : member.lostAtMs + PEERS_NOTICE_MS;
  return views.some(({ ids, atMs }) => atMs >= sinceMs && ids.includes(member.id.toString(16)));
}
