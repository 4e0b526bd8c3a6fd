// SPDX-License-Identifier: Apache-2.0
//
// The two ways in which an observer can stop a cluster's writes. These rules see all members.

import { shellWord } from "../../base/shell-word.ts";
import type { Facts } from "./facts.ts";
import {
  type DoctorFinding,
  ifCommits,
  isEtcd,
  isUp,
  MEMBER_LIST,
  spareVoters,
} from "./finding.ts";

/** A new member exits unless its `--initial-cluster` has every member, and an inventory has no observer. */
export function blockedJoins(facts: Facts): DoctorFinding[] {
  const observers = facts.members.filter(({ isObserver }) => isObserver);
  const [first] = observers;
  if (first === undefined) return [];
  const entries = observers.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join();
  return facts.members
    .filter(({ state }) => state === "unstarted")
    .map((member) => ({
      severity: !member.isLearner && spareVoters(facts) < 0 ? "critical" : "warning",
      member,
      summary: "may be unable to join beside an observer",
      evidence: `it has not started, and exits with "member count is unequal" if its --initial-cluster lacks the observer`,
      advice: `Add ${entries} to the new member's --initial-cluster, and start it again. That needs no quorum. The members:`,
      command: MEMBER_LIST,
      remedy: ifCommits(
        facts,
        "Or remove the observer, which ends its backups, and then start the new member unchanged:",
        `etcdx ctl member remove ${shellWord(first.id)}`,
      ),
      page: "reference/observer.md#a-new-member-cannot-join",
    }));
}

/** etcd keeps a read transaction open until a Raft snapshot is sent, and a defragmentation waits for it. */
export function hungTransfers({ leader, members, blockedTransfers = [] }: Facts): DoctorFinding[] {
  const memberOf = (id: string) => members.find((member) => member.id === id);
  const finding = (from: string, to: string, isBlocked: boolean): DoctorFinding => {
    const [sender, receiver] = [memberOf(from)?.name ?? `member ${from}`, memberOf(to)];
    const target = receiver ? `${receiver.name} at ${receiver.peerUrl}` : `member ${to}`;
    return {
      severity: isBlocked ? "critical" : "warning",
      summary: `${sender} ${isBlocked ? "is blocked by" : "waits in"} the transfer of a Raft snapshot`,
      evidence: isBlocked
        ? `it sends no status, and its defragmentation waits for the snapshot to ${target}`
        : `${target} sends nothing, so the sender's database grows, and a defragmentation would block it`,
      advice: `If this lasts, kill the receiver, ${target}, with SIGKILL; for an observer's unit, run systemctl kill --signal=KILL etcdx-observer. Removing the member does not end the transfer. To see the connection, on the machine of ${sender}:`,
      command: "ss -tnp state established",
      remedy: {
        text: `Only if the receiver's machine is out of reach, kill and restart ${sender}. It loses no acknowledged write:`,
        command: "systemctl kill --signal=KILL etcd; systemctl restart etcd",
      },
      page: "reference/observer.md#a-hung-transfer-blocks-the-leader",
    };
  };
  // A learner responds only to the leader, and the sender may be a former leader.
  const heard = members.find(({ id }) => id === leader)?.sample?.senders;
  const waiting = members
    .filter((member) => isUp(member) && isEtcd(member))
    .flatMap(({ id, metrics }) =>
      (metrics?.snapshotReceivers ?? [])
        .filter((to) => memberOf(to)?.isObserver && heard?.includes(to) === false)
        .map((to) => finding(id, to, false)),
    );
  return [...blockedTransfers.map(({ from, to }) => finding(from, to, true)), ...waiting];
}
