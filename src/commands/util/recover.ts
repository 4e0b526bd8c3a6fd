// SPDX-License-Identifier: Apache-2.0

import { readFileSync } from "node:fs";
import { createSecureContext } from "node:tls";
import { counted } from "../../base/counted.ts";
import { errorText } from "../../base/error-text.ts";
import { majorityOf } from "../../base/majority.ts";
import { type Call, command } from "../../cli/command.ts";
import { forceFlag } from "../../cli/failures/command-reporter.ts";
import { badArguments, CommandFailure, ExitCode } from "../../cli/failures/exit-code.ts";
import { boolFlag, textFlag } from "../../cli/flags/flag.ts";
import { UtilGroup } from "../../cli/help/command-groups.ts";
import { longWork } from "../../cli/util/long-work.ts";
import { reading } from "../../cli/util/reading.ts";
import { memberPasses } from "../../cli/util/wal-location.ts";
import type { RestoreNote } from "../../offline/build/restore-build.ts";
import { chooseRepair, type Repair, votersOf } from "../../offline/repair/choose-repair.ts";
import { inspectDataDir, type Remains } from "../../offline/repair/inspect-data-dir.ts";
import { type RecoverRequest, recover } from "../../offline/repair/recover.ts";
import type { Salvaged } from "../../offline/salvage/salvage-store.ts";
import { NodeDisk } from "../../platform/node-disk.ts";
import { type PeerCredentials, probePeer } from "./recover/peer-probe.ts";
import {
  droppedWrites,
  inexactKeys,
  lossText,
  memberName,
  nextSteps,
  remainsText,
} from "./recover/repair-text.ts";

const ANSWER_MS_MAX = 2000;

type Member = Repair["members"][number];

export const recoverCluster = command({
  words: ["recover"],
  group: UtilGroup.files,
  isOwn: true,
  summary: "Creates a new cluster from the remaining data directories after quorum loss",
  description: `Creates a new cluster from the remaining data directories after quorum loss.

Name all data directories that are left, of etcdx or of Go etcd, or copies of them. The new cluster
has one member, created from the newest intact store and the WAL entries that continue it, in any of
the directories. They are not changed. It reports which writes may be missing, and prints the next commands.`,
  examples: ["recover /var/lib/etcd --data-dir new"],
  synopsis: "recover <directory>... [options]",
  args: {
    directory: { name: "directory", required: true, description: "data directory of a member" },
  },
  flags: {
    "data-dir": textFlag("data directory to create; <name>.etcd by default"),
    "wal-dir": textFlag(
      "WAL directory of the member, if it is outside the data directory; of several members, " +
        "comma-separated in the same order",
    ),
    name: textFlag("name of the new member; that of the old one by default"),
    "initial-advertise-peer-urls": textFlag("its peer URLs; those of the old one by default"),
    "peer-cert-file": textFlag("peer certificate, to ask old members that use mutual TLS"),
    "peer-key-file": textFlag("key of that certificate"),
    salvage: boolFlag("use the intact parts of a corrupt store, and list the keys that are lost"),
    force: forceFlag,
  },
  run,
});

async function run(call: Call): Promise<number> {
  const { values, terminal, reporter } = call;
  const credentials = peerCredentials(call);
  const all = await readRemains(call);
  const best = chooseRepair(new NodeDisk(), all, values.bool("salvage"));
  terminal.out(remainsText(all, best.members));
  const { members, source } = best;
  const dropped = droppedWrites(best);
  reporter.refuseUnlessForced(
    ...(await livingQuorum(votersOf(members), source.identity?.cluster, credentials)),
    ...dropped,
  );
  const old = oldMember(call, best);
  const request = requestFor(call, old);
  let revision = 0;
  let salvaged: Salvaged | undefined;
  const note = (about: RestoreNote): void => {
    if (about.kind === "salvaged") salvaged = about;
    if (about.kind === "reached") ({ revision } = about);
  };
  await longWork(call, { isOfEtcd: false, note }, (hooks) =>
    recover(new NodeDisk(), best, request, hooks),
  );
  const made = `Recovered ${best.source.dataDir} to ${request.dataDir}, at revision ${revision}.`;
  terminal.out(`\n${made}\n${lossText(best, salvaged)}\n${nextSteps(best, old, request)}`);
  for (const text of [...dropped, ...inexactKeys(best, salvaged)]) reporter.reportIncomplete(text);
  return ExitCode.success;
}

async function readRemains(call: Call): Promise<readonly Remains[]> {
  const { positional, values } = call;
  const logs = values.text("wal-dir").split(",");
  if (positional.length === 0) {
    const text = "name the data directories that are left";
    throw badArguments(text);
  }
  if (logs.length > positional.length) {
    const text = `--wal-dir names ${logs.length} directories for ${counted(positional.length, "member")}`;
    throw badArguments(text);
  }
  const places = positional.map((dataDir, at) => ({ dataDir, walDir: logs[at] ?? "" }));
  const passes = places.flatMap(({ dataDir, walDir }) => memberPasses(dataDir, walDir, 1));
  return reading(call, { passes, isOfEtcd: false, printsRows: false }, async (disk) => {
    const all: Remains[] = [];
    for (const place of places) all.push(await inspectDataDir({ disk, ...place }));
    return all;
  });
}

function peerCredentials({ values }: Call): PeerCredentials {
  const [certFile, keyFile] = [values.text("peer-cert-file"), values.text("peer-key-file")];
  if (certFile === "" && keyFile === "") return {};
  if (certFile === "" || keyFile === "") {
    throw badArguments("--peer-cert-file and --peer-key-file must be set together");
  }
  try {
    const credentials = { cert: readFileSync(certFile), key: readFileSync(keyFile) };
    createSecureContext(credentials);
    return credentials;
  } catch (error) {
    throw badArguments(`cannot use ${certFile} with ${keyFile}: ${errorText(error)}`);
  }
}

/** A cluster with a majority goes on, and a second one with the same keys would be a fork. */
async function livingQuorum(
  voters: readonly Member[],
  clusterId: bigint | undefined,
  credentials: PeerCredentials,
): Promise<string[]> {
  const answers = await Promise.all(
    voters.map(({ peerUrls }) => probePeer(peerUrls, clusterId, ANSWER_MS_MAX, credentials)),
  );
  const living = voters.filter((_, at) => answers[at] !== "absent");
  if (living.length === 0 || living.length < majorityOf(voters.length)) return [];
  const names = living.map((member) => `${memberName(member)} at ${member.peerUrls.join()}`);
  const isCertain =
    answers.filter((each) => each === "running").length >= majorityOf(voters.length);
  const advice = isCertain
    ? "replace the lost members with `etcdx ctl member replace`"
    : "some of these only accept connections, and may be frozen or waiting: stop them, set " +
      "--peer-cert-file and --peer-key-file if they use mutual TLS,";
  return [
    `a quorum still responds: ${names.sort().join(", ")}; ${advice} or, if these do not belong to the ` +
      "old cluster any more, use --force",
  ];
}

/** The member that the new one continues, if it is known. Flags can name another than the directory's. */
function oldMember({ values }: Call, { members, source }: Repair): Member | undefined {
  const [name, urls] = [values.text("name"), values.text("initial-advertise-peer-urls").split(",")];
  const own = members.find(({ id }) => id === source.identity?.member);
  const only = members.length === 1 ? members[0] : undefined;
  const atUrl = members.find(({ peerUrls }) => peerUrls.some((url) => urls.includes(url)));
  // Names need not be unique, and a member that has never started has none.
  const isOwnMeant = own !== undefined && (name === "" || name === own.name);
  const named = isOwnMeant ? own : members.find((member) => member.name === name);
  return atUrl ?? named ?? own ?? only;
}

function requestFor({ values }: Call, old: Member | undefined): RecoverRequest {
  const name = values.text("name") || old?.name || "default";
  const peerUrls = values.text("initial-advertise-peer-urls") || old?.peerUrls.join() || "";
  if (peerUrls !== "")
    return { dataDir: values.text("data-dir") || `${name}.etcd`, name, peerUrls };
  throw new CommandFailure(
    ExitCode.badArguments,
    "the directory does not identify its member any more; set --name to its " +
      "name, or to a new one together with --initial-advertise-peer-urls",
  );
}
