// SPDX-License-Identifier: Apache-2.0

import { resolve } from "node:path";
import { withoutCredentials } from "../../base/bucket-url.ts";
import { shellWord } from "../../base/shell-word.ts";
import type { Call } from "../../cli/command.ts";
import { CommandFailure, ExitCode } from "../../cli/failures/exit-code.ts";
import { isConfirmed } from "../../cli/terminal/confirmation.ts";
import type { Member } from "../../core/membership/index.ts";
import { dataPaths, type InitialMember } from "../../member/index.ts";
import { ReplacedMember } from "../../offline/replaced-member.ts";
import type { RestoreRequest } from "../../offline/restore.ts";
import { NodeDisk } from "../../platform/node-disk.ts";
import { systemClock } from "../../platform/system-clock.ts";
import { readIdentities } from "../../recovery/read/identities.ts";
import { targetText } from "../../recovery/read/target.ts";
import type { ServerConfig } from "../../server/config/index.ts";
import { buildDirectory, checkedMembers, DEFAULT_TOKEN } from "../util/snapshot/restore.ts";
import { defaultBump, sourceReport } from "../util/snapshot/restore-source.ts";
import { readMemberConfig } from "./member-config.ts";
import { chooseSource, type Source } from "./source.ts";

export async function runRestore(call: Call): Promise<number> {
  const { values, terminal } = call;
  const config = readMemberConfig(values);
  const label = new Date(systemClock.unixMs()).toISOString().replaceAll(/[-:]/g, "");
  const paths = dataPaths(config.dataDir, config.walDir);
  await using old = await ReplacedMember.lock(new NodeDisk(), paths, label);
  const remains = old.remains();
  const source = await chooseSource(values, call.positional, config);
  const { snapshot, backup } = source;
  const request: RestoreRequest = {
    snapshot,
    archive: backup?.target && { target: backup.target, catalog: backup.catalog },
    identities: readIdentities(values.text("identity")),
    ...old.staging,
    format: "etcdx",
    name: config.name,
    initialCluster: config.initialCluster,
    // All members need the same, and those that were added later often have none.
    token: DEFAULT_TOKEN,
    advertisePeerUrls: config.advertisePeerUrls.map(({ text }) => text).join(),
    skipsHashCheck: false,
    keepsHistory: true,
    ...defaultBump(snapshot, backup, remains.revision),
  };
  const members = await checkedMembers(call, request);
  const print = (lines: readonly string[]): void => {
    for (const line of lines) terminal.out(`${line}\n`);
  };
  const report = sourceReport(request, backup);
  print([...report.lines, ...planLines(source, config, members, old)]);
  call.reporter.refuseUnlessForced(
    ...report.doubts,
    ...source.doubts,
    ...unsharedBackups(source, members),
    ...omittedVoters(remains.members, members, "the old data"),
  );
  confirm(call, config.name);
  old.prepare();
  // Without old data, only a backup of this member's cluster shows how far that has grown.
  const doubtsAbout = (saved: readonly Member[]): string[] =>
    remains.members.length === 0 && saved.some(({ name }) => name === config.name)
      ? omittedVoters(saved, members, "the backup")
      : [];
  const options = { print, logsSteps: false, doubtsAbout };
  const { state } = await buildDirectory(call, request, members, options);
  const kept = old.moves.map(({ aside }) => aside).join(" and ");
  await old.exchange();
  print([
    `Restored ${config.name} to the state of revision ${state}.`,
    ...(kept === "" ? [] : [`The old data is in ${kept}. Delete it once your applications work.`]),
    ...nextSteps(call, source, members.length, state),
  ]);
  return ExitCode.success;
}

function planLines(
  { snapshot, backup }: Source,
  { name, dataDir }: ServerConfig,
  members: readonly InitialMember[],
  old: ReplacedMember,
): string[] {
  const until = backup?.target === undefined ? "" : `, up to ${targetText(backup.target)}`;
  const list = members.map((each) => `${each.name} (${each.peerUrls.join()})`).join(", ");
  return [
    `The plan for ${name}:`,
    `- restore ${withoutCredentials(snapshot)}${until}; the cluster loses all later writes`,
    `- make ${resolve(dataDir)} the directory of ${name} in a new cluster of ${list}`,
    ...old.moves.map(({ path, aside }) => `- move ${path} to ${aside}`),
  ];
}

/** Members take turns to save backups, so only an archive lets them reach one state. */
function unsharedBackups({ isOwn, backup }: Source, members: readonly InitialMember[]): string[] {
  if (!isOwn || members.length === 1 || backup?.catalog.segments.length !== 0) return [];
  return [
    "each member has other backups in its directory, but all need the same: copy one to every machine, and add " +
      `its path to this command. If the members share the directory, add --from ${backup.catalog.location}`,
  ];
}

/** The first members of a grown cluster may name only themselves, and would each become a cluster. */
function omittedVoters(
  stored: readonly Member[],
  members: readonly InitialMember[],
  place: string,
): string[] {
  const voters = stored.filter(({ isLearner, name }) => !isLearner && name !== "");
  const omitted = voters.filter(({ name }) => !members.some((each) => each.name === name));
  if (omitted.length === 0) return [];
  const list = voters.flatMap(({ name, peerUrls }) => peerUrls.map((url) => `${name}=${url}`));
  return [
    `the configuration omits ${omitted.map(({ name }) => name).join(", ")}, which ${place} lists: ` +
      `on every member, set initial-cluster: ${list.join()}`,
  ];
}

function confirm({ values, terminal }: Call, name: string): void {
  if (values.bool("yes")) return;
  if (!terminal.inIsTerminal())
    throw new CommandFailure(ExitCode.error, "not changed: without a terminal, confirm with --yes");
  if (!isConfirmed(terminal, undefined, `Replace the data of ${name}?`))
    throw new CommandFailure(ExitCode.error, "not changed");
}

function nextSteps(call: Call, source: Source, count: number, revision: number): string[] {
  const start = "as with systemctl start --no-block etcdx, and verify with etcdx ctl endpoint";
  if (count === 1) return [`Next, start the member, ${start} health.`];
  const { point } = source.backup ?? {};
  // A duration, or a time in the local zone, may mean another moment in the next run.
  const to = point?.kind === "time" ? targetText(point) : call.values.text("to");
  const differing = [
    `Each must print revision ${revision}. If they differ, run this on every member, with the lowest revision:`,
    `  ${commandLine(call, source, `${revision}`)}`,
  ];
  return [
    "Next, run this on each member that is not restored yet, with its own configuration file:",
    `  ${commandLine(call, source, to)}`,
    ...(source.isOwn || call.values.changed("from") ? differing : []),
    `Then start all members, ${start} hashkv.`,
  ];
}

/** The command that restores the same state, also after a restored member has saved a backup. */
function commandLine({ values, positional }: Call, { backup }: Source, to: string): string {
  const given = ["config-file", "from", "identity", "environment-file"].flatMap((name) =>
    values.changed(name) ? [`--${name}`, withoutCredentials(values.text(name))] : [],
  );
  const timeline = values.text("timeline") || backup?.catalog.timeline;
  const state = backup === undefined ? positional : ["--to", to];
  const words = [...given, ...state, ...(timeline ? ["--timeline", timeline] : [])];
  return `etcdx restore ${words.map((word) => shellWord(word)).join(" ")}`;
}
