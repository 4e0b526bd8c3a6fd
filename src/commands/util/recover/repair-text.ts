// SPDX-License-Identifier: Apache-2.0
//
// What `util recover` says: what is left, what may be missing, and what to do next.

import { shellWord } from "../../../base/shell-word.ts";
import { clientUrls, serverCommand } from "../../../cli/ctl/start-command.ts";
import type { Repair } from "../../../offline/repair/choose-repair.ts";
import type { Remains } from "../../../offline/repair/inspect-data-dir.ts";
import type { RecoverRequest } from "../../../offline/repair/recover.ts";
import { isLossless, lossLines } from "../../../offline/salvage/losses.ts";
import type { Salvaged } from "../../../offline/salvage/salvage-store.ts";

type Member = Repair["members"][number];

export function memberName({ name, id }: Member): string {
  return name || id.toString(16);
}

/** A line for each directory, and one for each problem in it. */
export function remainsText(all: readonly Remains[], members: readonly Member[]): string {
  const lines = all.flatMap(({ dataDir, identity, last, problems }) => {
    const member = members.find(({ id }) => id === identity?.member);
    const who = member === undefined ? dataDir : `${dataDir} (${memberName(member)})`;
    const end = last ? `goes up to entry ${last.index} of term ${last.term}` : "is of no use";
    return [`${who} ${end}`, ...problems.map((problem) => `  ${problem}`)];
  });
  return `${lines.join("\n")}\n`;
}

/** Names the store and the WALs, if they are of several directories. */
function partsText({ plan: { store, steps }, used }: Repair): string[] {
  if (used.length === 1) return [];
  const entries = steps
    .filter(({ from, to }) => to > from)
    .map(({ run, from, to }) => `Applied entries ${from + 1} to ${to} of ${run.directory}.`);
  return store
    ? [`Used the store ${store.path}, up to entry ${store.index}.`, ...entries]
    : entries;
}

/** What a salvage has done, and one line for each loss. */
function salvageText(
  path: string,
  { losses, hasHistory, correctedPages, hasChecksums }: Salvaged,
): string[] {
  const lines = lossLines(losses);
  return [
    `Salvaged the corrupt store ${path}.`,
    ...correctedPages.map((page) => `Corrected a flipped bit in page ${page}.`),
    ...(hasChecksums ? [] : ["It lacks checksums, so its values could not be verified."]),
    ...(hasHistory ? [] : ["Its earlier revisions are incomplete, and are marked as compacted."]),
    ...(lines.length === 0 ? [] : ["Acknowledged writes are lost or in doubt:"]),
    ...lines.map((line) => `  ${line}`),
  ];
}

/** The writes that the directories have, and that this recovery would drop. */
export function droppedWrites({ plan, commit, salvageEnd }: Repair): string[] {
  const { index } = plan.end;
  if (salvageEnd !== undefined)
    return [
      `a corrupt store has entries ${index + 1} to ${salvageEnd}, which this recovery lacks; add --salvage to use what is intact of it`,
    ];
  if (commit <= index) return [];
  return [
    `entries ${index + 1} to ${commit} were committed, but no intact store or WAL leads up to them; name the directories of other members too, or restore a backup`,
  ];
}

/** Why the recovered keys are not, or may not be, those of the plan's last entry. */
export function inexactKeys({ plan: { store } }: Repair, salvaged: Salvaged | undefined): string[] {
  if (store?.hasPosition === false)
    return ["the store has lost its position, so no WAL was applied"];
  if (store?.mismatch) return [`the store's rows may be wrong: ${store.mismatch}`];
  if (salvaged === undefined) return [];
  if (!isLossless(salvaged.losses))
    return ["the salvage has lost the writes that are listed above"];
  return salvaged.hasChecksums ? [] : ["the salvaged values could not be verified"];
}

export function lossText(repair: Repair, salvaged: Salvaged | undefined): string {
  const { plan, commit, isComplete, dropped, canResume } = repair;
  const { store, end } = plan;
  const { index } = end;
  const lines = [
    ...partsText(repair),
    ...(store && salvaged ? salvageText(store.path, salvaged) : []),
  ];
  if (store?.mismatch)
    lines.push(`The store's rows were used, and may be wrong: ${store.mismatch}.`);
  const isExact = inexactKeys(repair, salvaged).length === 0;
  if (store?.hasPosition === false) {
    lines.push(
      "Acknowledged writes may be missing: the store has lost its position, so no WAL was applied.",
    );
    return `${lines.join("\n")}\n`;
  }
  if (!isComplete) lines.push(`Acknowledged writes may be missing: those after entry ${index}.`);
  else
    lines.push(
      isExact
        ? "No acknowledged write is missing, unless a directory is an older copy of its member's."
        : "Otherwise, all acknowledged writes were applied.",
    );
  for (const { run, from } of dropped) {
    lines.push(
      `Entries ${from} to ${run.last} in ${run.directory} are dropped: no intact store or WAL leads up to them.`,
    );
  }
  const open = index - commit;
  if (open > 0) {
    const which = open === 1 ? "The last entry" : `The last ${open} entries`;
    lines.push(`${which} may never have been acknowledged, and will be kept, as by a new leader.`);
  }
  if (canResume) {
    lines.push(
      "These directories are a quorum: if their members can start where they were, do that instead,",
      "and the old cluster resumes.",
    );
  }
  return `${lines.join("\n")}\n`;
}

export function nextSteps(
  { members }: Repair,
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
