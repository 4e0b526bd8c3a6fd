// SPDX-License-Identifier: Apache-2.0

import { join } from "node:path";
import { errorText } from "../../../base/error-text.ts";
import { invariant } from "../../../base/invariant.ts";
import { OperatingError } from "../../../base/operating-error.ts";
import { type Call, command } from "../../../cli/command.ts";
import { forceFlag } from "../../../cli/failures/command-reporter.ts";
import { badArguments, CommandFailure, ExitCode } from "../../../cli/failures/exit-code.ts";
import type { FlagValues } from "../../../cli/flags/flag.ts";
import { boolFlag, textFlag, uintFlag } from "../../../cli/flags/flag.ts";
import { rejectDash } from "../../../cli/flags/ignored-input.ts";
import { backupTimeFlag } from "../../../cli/flags/key-flags.ts";
import { agoMs } from "../../../cli/flags/point-in-time.ts";
import { identityFlag, recoveryTarget, timelineFlag } from "../../../cli/flags/recovery-flags.ts";
import { isPersonHelped } from "../../../cli/terminal/interactive.ts";
import { type ChosenBackup, chosenBackup } from "../../../cli/util/chosen-backup.ts";
import { type ConsoleFields, logRescued, logToConsole } from "../../../cli/util/console-log.ts";
import { longWork } from "../../../cli/util/long-work.ts";
import type { RestoreNote } from "../../../offline/build/restore-build.ts";
import {
  bumpAbove,
  checkTargets,
  type InitialMember,
  REVISIONS_AHEAD,
  type RestoreRequest,
  restoredMembers,
  restoreSnapshot,
} from "../../../offline/restore.ts";
import { restoreToFile } from "../../../offline/restore-file.ts";
import { createHostLookup } from "../../../platform/host-lookup.ts";
import { NodeDisk } from "../../../platform/node-disk.ts";
import { readIdentities } from "../../../recovery/read/identities.ts";
import { type Target, targetText } from "../../../recovery/read/target.ts";
import {
  defaultBump,
  hasDefaultBump,
  replayReport,
  type SourceReport,
  sourceReport,
} from "./restore-source.ts";

export const DEFAULT_TOKEN = "etcd-cluster";
const MAP_BYTES = 10_737_418_240n;

export const restore = command({
  words: ["snapshot", "restore"],
  summary: "Restores a snapshot to a data directory for a new cluster",
  description: `Restores a snapshot to a data directory for a member of a new cluster.

Restore the same file for every member of the new cluster, each with its own name and peer URLs.
The command etcdx restore takes both from the member's configuration instead.

The directory is in the format of etcdx. With --format go, and as etcdutl, it is in the format of Go
etcd, which etcdx can start from too. A failed restore leaves nothing behind.

If a member has lost its WAL, restore its member/snap/store.lmdb (member/snap/db for Go etcd) instead
of a snapshot, with --skip-hash-check.

With --to and --output, the result is a snapshot file instead, for a platform that restores etcd itself.
That file has the bumped revision, marked as compacted, so its restore needs no further bump.`,
  examples: [
    "snapshot restore backup.db --data-dir restored",
    "snapshot restore --from /backups --at 2027-01-31T23:59 --data-dir restored",
    "snapshot restore --from /backups --to 4711 --identity key.txt --data-dir restored",
    "snapshot restore --from s3://my-backups/etcd --to latest --data-dir restored",
    "snapshot restore --from /backups --to 4711 --output snapshot.db",
  ],
  synopsis: "restore <filename> --data-dir {output dir} [options]",
  args: {
    filename: { name: "filename", required: true, description: "the snapshot" },
  },
  flags: {
    "data-dir": textFlag("data directory to create; <name>.etcd by default"),
    "wal-dir": textFlag("WAL directory to create; inside the data directory by default"),
    format: textFlag("format of the data directory, etcdx or go; etcdutl defaults to go", {
      choices: ["etcdx", "go"],
    }),
    "initial-cluster": textFlag("members of the new cluster", {
      value: "default=http://localhost:2380",
    }),
    "initial-cluster-token": textFlag("token that distinguishes the new cluster from others", {
      value: DEFAULT_TOKEN,
    }),
    "initial-advertise-peer-urls": textFlag("peer URLs of this member", {
      value: "http://localhost:2380",
    }),
    name: textFlag("name of this member", { value: "default" }),
    "skip-hash-check": boolFlag("skip the hash check; needed for a copied database file"),
    "initial-memory-map-size": uintFlag("accepted for compatibility, without effect", MAP_BYTES),
    "bump-revision": uintFlag("increase the latest revision by this amount", 0n),
    "mark-compacted": boolFlag("mark all revisions before the increased one as compacted"),
  },
  ownFlags: {
    from: textFlag(
      "directory or s3:// URL of regular backups: restore its newest state, with the archive if it has one",
    ),
    at: backupTimeFlag,
    to: textFlag(
      "with --from, replay the archive to a revision, a time such as 2027-01-31T23:59, or latest",
    ),
    output: textFlag("with --to, write this snapshot file instead of a data directory"),
    timeline: timelineFlag,
    identity: identityFlag,
    force: forceFlag,
    "bump-revision": uintFlag(
      "increase the revision by this amount, so that clients that saw later revisions get a " +
        "compaction error; 0 disables. Unless it is set, the new revision follows from the clock",
      BigInt(REVISIONS_AHEAD),
    ),
  },
  run: (call) => run(call).catch(explainOnWindows),
});

const CALLER = "snapshot/v3_snapshot.go";

/** LMDB, which a restore needs in either format, is untested on Windows and fails under Wine. */
function explainOnWindows(cause: unknown): never {
  if (process.platform !== "win32" || cause instanceof OperatingError) throw cause;
  const advice = "restore on the member's machine, or in WSL 2 (wsl --install)";
  throw new CommandFailure(ExitCode.error, `${errorText(cause)}; ${advice}`, { cause });
}

async function run(call: Call): Promise<number> {
  const { values, terminal } = call;
  const target = targetOf(values);
  if (values.changed("output")) checkOutputFlags(values, target);
  const backup = await chosenBackup(values, target);
  const request = restoreRequest(call, backup);
  if (values.changed("output")) return restoreFile(call, request, backup);
  const members = await checkedMembers(call, request);
  const disk = new NodeDisk();
  checkTargets(disk, request);
  const isHelped = isPersonHelped(call.program, terminal);
  const fields = describeRestore(request, values);
  const print = (lines: readonly string[]): void => {
    for (const line of lines) terminal[isHelped ? "out" : "error"](`${line}\n`);
  };
  const logsSteps = call.program.isExact === true;
  if (!logsSteps) tell(call, sourceReport(request, backup), print);
  if (backup !== undefined && members.length > 1) print(durationWarnings(values, backup.point));
  if (logsSteps) logToConsole(call, `${CALLER}:306`, "restoring snapshot", fields);
  const reached = await buildDirectory(call, request, members, { print, logsSteps });
  if (logsSteps) logToConsole(call, `${CALLER}:334`, "restored snapshot", fields);
  else print(resultOf(request, reached, members.length));
  return ExitCode.success;
}

/** The members of the new cluster, after etcd's checks of the names and URLs. */
export function checkedMembers(call: Call, request: RestoreRequest) {
  const addressOf = createHostLookup({
    failed: (host, error) => {
      const fields = [
        ["host", host],
        ["error", error],
      ] as const;
      logToConsole(call, "netutil/netutil.go:121", "failed to resolve URL Host", fields, "warn");
    },
  });
  return restoredMembers(request, addressOf);
}

/** The revisions of a restored directory. */
interface Reached {
  /** Before any bump. */
  readonly state: number;
  /** Undefined if the first start chooses it. */
  readonly first: number | undefined;
}

interface BuildOptions {
  readonly print: (lines: readonly string[]) => void;
  readonly logsSteps: boolean;
  /** Judges the members that the source lists. */
  readonly doubtsAbout?: (
    members: Extract<RestoreNote, { kind: "trimmed" }>["members"],
  ) => readonly string[];
}

/** Creates the data directory, unless its source raises a doubt. */
export async function buildDirectory(
  call: Call,
  request: RestoreRequest,
  members: readonly InitialMember[],
  { print, logsSteps, doubtsAbout }: BuildOptions,
): Promise<Reached> {
  let reached: Reached = { state: 0, first: undefined };
  let bump = 0;
  const doubts: string[] = [];
  const note = (about: RestoreNote): void => {
    if (about.kind === "raised") bump = about.by;
    if (about.kind === "trimmed") doubts.push(...(doubtsAbout?.(about.members) ?? []));
    if (about.kind === "reached") {
      const { revision, isBumpedAtStart } = about;
      reached = { state: revision - bump, first: isBumpedAtStart ? undefined : revision };
    }
    if (about.kind === "replayed") {
      const report = replayReport(request, about);
      print(report.lines);
      doubts.push(...report.doubts);
    }
    // The other steps are the same each time.
    if (logsSteps || about.kind === "rescued") logNote(call, about, request);
  };
  await longWork(call, { isOfEtcd: true, note }, (outside) =>
    restoreSnapshot(new NodeDisk(), request, members, {
      ...outside,
      confirm: () => call.reporter.refuseUnlessForced(...doubts),
    }),
  );
  return reached;
}

function tell(call: Call, report: SourceReport, print: (lines: readonly string[]) => void): void {
  print(report.lines);
  call.reporter.refuseUnlessForced(...report.doubts);
}

/** The flags that describe a data directory. */
const DIRECTORY_FLAGS = [
  "data-dir",
  "wal-dir",
  "format",
  "name",
  "initial-cluster",
  "initial-cluster-token",
  "initial-advertise-peer-urls",
];

function checkOutputFlags(values: FlagValues, target: Target | undefined): void {
  rejectDash(values.ownText("output"), "--output");
  if (target === undefined) throw badArguments("--output needs --from and --to");
  const flag = DIRECTORY_FLAGS.find((name) => values.changed(name));
  if (flag !== undefined)
    throw badArguments(`--output writes no data directory: omit --${flag}, or omit --output`);
}

async function restoreFile(
  call: Call,
  given: RestoreRequest,
  backup: ChosenBackup | undefined,
): Promise<number> {
  const { values, terminal } = call;
  // The file is for etcd, which tells watchers about a bump only if it is marked as compacted.
  const request = { ...given, keepsHistory: false };
  const { archive, identities = [] } = request;
  invariant(archive !== undefined, "--output needs a target");
  const output = values.ownText("output");
  const print = (lines: readonly string[]): void => {
    for (const line of lines) terminal.error(`${line}\n`);
  };
  tell(call, sourceReport(request, backup), print);
  let revision = 0;
  let { bumpRevision } = request;
  let doubts: readonly string[] = [];
  const note = (about: RestoreNote): void => {
    if (about.kind === "raised") bumpRevision = about.by;
    if (about.kind !== "replayed") return;
    revision = about.revision;
    const report = replayReport(request, about);
    print(report.lines);
    ({ doubts } = report);
  };
  const job = {
    archive: { ...archive, identities },
    bumpRevision,
    followsClock: hasDefaultBump(request),
  };
  await longWork(call, { isOfEtcd: true, note }, (outside) =>
    restoreToFile(new NodeDisk(), output, job, {
      ...outside,
      confirm: () => call.reporter.refuseUnlessForced(...doubts),
    }),
  );
  const advised = bumpAbove(revision, archive.catalog.highestRevision);
  const bump =
    bumpRevision > 0
      ? `Its revision is bumped by ${bumpRevision} and marked as compacted, so its restore needs no bump`
      : `Its revision is not bumped: for a cluster with watchers, restore it with --bump-revision ${advised} --mark-compacted`;
  terminal.out(`Wrote the state of revision ${revision} to ${output}, unencrypted\n${bump}\n`);
  return ExitCode.success;
}

/** Members that are restored to different states reject each other. */
function durationWarnings(values: FlagValues, point: Target): string[] {
  return ["to", "at"]
    .filter((flag) => agoMs(values.ownText(flag)) !== undefined)
    .map(
      (flag) =>
        `Warning: --${flag} ${values.ownText(flag)} is another time in each run, and all members need ` +
        `the same state; restore the other members with --${flag} ${targetText(point)}`,
    );
}

/** Describes the restored data directory, and how to start its member. */
function resultOf(
  { dataDir, walDir, name, format }: RestoreRequest,
  { state, first }: Reached,
  count: number,
): string[] {
  const place = `--data-dir ${dataDir}${walDir === "" ? "" : ` --wal-dir ${walDir}`}`;
  const start =
    count > 1
      ? `Restore it for the other members too, then start each with its old flags, but ${place}`
      : `Start it with: ${format === "go" ? "etcd" : "etcdx server"} --name ${name} ${place}`;
  const bump = first === undefined ? "; the first start bumps it" : "";
  return [`Restored revision ${first ?? state} to ${dataDir}${bump}`, start];
}

function logNote(call: Call, note: RestoreNote, request: RestoreRequest): void {
  switch (note.kind) {
    case "rescued":
      return logRescued(call, "util/snapshot/restore.ts", note.index);
    case "reached":
    case "replayed":
      return;
    case "trimmed": {
      const text = "Trimming membership information from the backend...";
      return logToConsole(call, "schema/membership.go:125", text);
    }
    case "raised": {
      const { from, by } = note;
      logToConsole(call, `${CALLER}:397`, "bumping latest revision", [
        ["latest-revision", from],
        ["bump-amount", by],
        ["new-latest-revision", from + by],
      ]);
      if (request.keepsHistory) return;
      const fields = [["revision", from + by]] as const;
      return logToConsole(call, `${CALLER}:414`, "marking revision compacted", fields);
    }
    case "added": {
      const { id, peerUrls, isLearner } = note.member;
      return logToConsole(call, "membership/cluster.go:408", "added member", [
        ["cluster-id", note.clusterId.toString(16)],
        ["local-member-id", "0"],
        ["added-peer-id", id.toString(16)],
        ["added-peer-peer-urls", peerUrls],
        ["added-peer-is-learner", isLearner],
      ]);
    }
  }
}

function restoreRequest(
  { values, positional, program }: Call,
  backup: ChosenBackup | undefined,
): RestoreRequest {
  const chosen = backup && (backup.path ?? backup.catalog.location);
  const [snapshot = chosen] = positional;
  if (snapshot === undefined || positional.length > (chosen === undefined ? 1 : 0)) {
    const text = "snapshot restore requires exactly one argument";
    throw badArguments(text);
  }
  const archive = backup?.target && { target: backup.target, catalog: backup.catalog };
  if (archive !== undefined && values.bool("skip-hash-check"))
    throw badArguments(
      "a replay of the archive always checks hashes; omit --skip-hash-check, or name a backup's file",
    );
  const isEtcdutl = program.isExact === true;
  const format = directoryFormat(values, isEtcdutl);
  const { isNewHistory, ...options } = revisionOptions(values, isEtcdutl);
  // etcd would answer a read of a lost revision with an older value.
  const keepsHistory = options.keepsHistory && !(format === "go" && options.bumpRevision > 0);
  const isDefaultBump = options.bumpRevision > 0 && !values.changed("bump-revision");
  const name = values.text("name");
  return {
    snapshot,
    archive,
    identities: isEtcdutl ? undefined : readIdentities(values.ownText("identity")),
    dataDir: values.text("data-dir") || `${name}.etcd`,
    walDir: values.text("wal-dir"),
    format,
    name,
    initialCluster: values.text("initial-cluster"),
    token: values.text("initial-cluster-token"),
    advertisePeerUrls: values.text("initial-advertise-peer-urls"),
    skipsHashCheck: values.bool("skip-hash-check"),
    ...options,
    keepsHistory,
    history: { kind: isNewHistory ? "new" : "etcdutl" },
    ...(isDefaultBump && defaultBump(snapshot, backup)),
  };
}

function targetOf(values: FlagValues): Target | undefined {
  const to = values.ownText("to");
  if (to === "") return undefined;
  if (values.ownText("from") === "") throw badArguments("--to needs --from with a directory");
  if (values.ownText("at") !== "")
    throw badArguments("--at and --to both choose the state to restore; set only one");
  return recoveryTarget(to);
}

/** Under etcdutl's name, the result is in etcdutl's format, from which both servers can start. */
function directoryFormat(values: FlagValues, isEtcdutl: boolean): "etcdx" | "go" {
  const format = values.text("format") || (isEtcdutl ? "go" : "etcdx");
  if (format === "etcdx" || format === "go") return format;
  const text = `unknown format ${JSON.stringify(format)}; use --format etcdx or go`;
  throw badArguments(text);
}

/** With etcdutl's name, or with flags that ask for its result, the IDs are those of etcdutl too. */
function revisionOptions(values: FlagValues, isEtcdutl: boolean) {
  const bumpRevision = bumpedBy(values, isEtcdutl);
  const keepsHistory = !values.bool("mark-compacted");
  const isAsEtcdutl = bumpRevision === 0 || (!keepsHistory && values.changed("bump-revision"));
  const isNewHistory = !isEtcdutl && (!isAsEtcdutl || values.ownText("from") !== "");
  return { bumpRevision, keepsHistory, isNewHistory };
}

/** The revision bump. etcdutl requires both flags together. */
function bumpedBy(values: FlagValues, isEtcdutl: boolean): number {
  const isUnmarked = values.changed("mark-compacted") && !values.bool("mark-compacted");
  if (isUnmarked && !values.changed("bump-revision")) return 0;
  const bump = values.bigint("bump-revision");
  const isMarked = values.bool("mark-compacted");
  const isExpected = isEtcdutl || values.changed("mark-compacted");
  if (isExpected && bump > 0n !== isMarked) {
    const text = "--mark-compacted required if --revision-bump > 0";
    throw badArguments(text);
  }
  if (bump <= BigInt(Number.MAX_SAFE_INTEGER)) return Number(bump);
  const text = `--bump-revision must not be greater than ${Number.MAX_SAFE_INTEGER}`;
  throw badArguments(text);
}

function describeRestore(request: RestoreRequest, values: FlagValues): ConsoleFields {
  const { snapshot, dataDir, walDir } = request;
  return [
    ["path", snapshot],
    ["wal-dir", walDir || join(dataDir, "member", "wal")],
    ["data-dir", dataDir],
    ["snap-dir", join(dataDir, "member", "snap")],
    ["initial-memory-map-size", Number(values.bigint("initial-memory-map-size"))],
  ];
}
