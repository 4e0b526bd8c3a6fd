// SPDX-License-Identifier: Apache-2.0
//
// What `util recover` says: what is left, what may be missing, and what to do next.

import { majorityOf } from "../../base/majority.ts";
import { shellWord } from "../../base/shell-word.ts";
import type { Remains } from "../../offline/recover/inspect-data-dir.ts";
import { type RecoverRequest, votersOf, wholeVoters } from "../../offline/recover/recover.ts";
import { clientUrls, serverCommand } from "../ctl/start-command.ts";

type Member = Remains["members"][number];

export function memberName({ name, id }: Member): string {
  return name || id.toString(16);
}

/** A line for each directory, and one for each problem in it. */
export function remainsText(all: readonly Remains[]): string {
  const lines = all.flatMap(({ dataDir, identity, members, source, term, index, problems }) => {
    const member = members.find(({ id }) => id === identity?.member);
    const who = member === undefined ? dataDir : `${dataDir} (${memberName(member)})`;
    const end = source === undefined ? "is of no use" : `goes up to entry ${index} of term ${term}`;
    return [`${who} ${end}`, ...problems.map((problem) => `  ${problem}`)];
  });
  return `${lines.join("\n")}\n`;
}

export function lossText(best: Remains, all: readonly Remains[]): string {
  const voters = votersOf(best).length;
  const whole = wholeVoters(best, all);
  const isComplete = whole > voters - majorityOf(voters);
  const lines = [
    isComplete
      ? "No acknowledged write is missing."
      : `Acknowledged writes may be missing: those after entry ${best.index}.`,
  ];
  const open = best.index - best.commit;
  if (open > 0) {
    const which = open === 1 ? "The last entry" : `The last ${open} entries`;
    lines.push(`${which} may never have been acknowledged, and will be kept, as by a new leader.`);
  }
  if (whole >= majorityOf(voters)) {
    lines.push(
      "These directories are a quorum: if their members can start where they were, do that instead,",
      "and the old cluster resumes.",
    );
  }
  return `${lines.join("\n")}\n`;
}

export function nextSteps(
  { members }: Remains,
  old: Member | undefined,
  { name, dataDir, peerUrls }: RecoverRequest,
): string {
  const peers = peerUrls.split(",");
  const isAtOldPlace = old?.peerUrls.join() === peerUrls && old.clientUrls.length > 0;
  const known = members.map((member) => ({
    clientURLs: member.clientUrls,
    peerURLs: member.peerUrls,
  }));
  const clients = isAtOldPlace ? old.clientUrls : clientUrls(peers, known);
  const start = serverCommand({ name, dataDir, peers, clients });
  const endpoints = shellWord(clients.join());
  const adds = members
    .filter(({ id }) => id !== old?.id)
    .map((member) => {
      const word = shellWord(memberName(member));
      const urls = shellWord(member.peerUrls.join());
      return `etcdx ctl --endpoints ${endpoints} member add ${word} --peer-urls ${urls}\n`;
    })
    .sort();
  const others =
    "\nThen add the others. Each command prints how to start the new member; wait ten seconds after that,\n" +
    "before you add the next one:\n\n";
  return (
    `Start the new member, and from then on none on an old directory:\n\n${start}` +
    (adds.length === 0 ? "" : others + adds.join(""))
  );
}
