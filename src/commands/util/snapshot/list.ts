// SPDX-License-Identifier: Apache-2.0

import { isBucketUrl } from "../../../base/bucket-url.ts";
import { siBytes } from "../../../base/si-bytes.ts";
import { type Call, command } from "../../../cli/command.ts";
import { badArguments, CommandFailure, ExitCode } from "../../../cli/failures/exit-code.ts";
import { outputFormat } from "../../../cli/flags/output-format.ts";
import { drawTable } from "../../../cli/print/table.ts";
import { NodeDisk } from "../../../platform/node-disk.ts";
import { type BackupInfo, isTruncated } from "../../../recovery/read/backups.ts";
import { type Catalog, readCatalog } from "../../../recovery/read/catalog.ts";
import { type Coverage, coverageOf } from "../../../recovery/read/recorded.ts";
import { pointText } from "../../../recovery/read/target.ts";
import { ageText, utcText } from "./backup-text.ts";

const TITLES = [
  "file",
  "saved",
  "age",
  "timeline",
  "revision",
  "size",
  "sha256",
  "state",
  "recoverable to",
];
const HASH_DIGITS = 12;

export const list = command({
  words: ["snapshot", "list"],
  isOwn: true,
  summary: "Lists the backups in a directory or bucket with their timeline, revision and hash",
  description: `Lists the backups that --backup-dir saved in a directory, or that were uploaded to an
s3:// URL, the newest first. The timeline of each begins with its cluster ID.

The state is ok, upload pending, superseded (an earlier timeline with the same cluster ID), no record
(such as a copy), contradicted (a majority had other keys than its member), truncated or unreadable.
snapshot status verifies a file.

With an archive, every point from a backup to the one in the last column can be restored, provided
that the segments are intact. For the files of etcdx backup, standard error also has the end and the
gaps of each timeline.`,
  examples: ["snapshot list /backups -w table", "snapshot list s3://my-backups/etcd -w table"],
  synopsis: "list <directory>",
  args: {
    directory: {
      name: "directory",
      required: true,
      description: "a member's --backup-dir or --backup-to",
    },
  },
  run,
});

async function run(call: Call): Promise<number> {
  const { positional, terminal } = call;
  const [directory] = positional;
  if (directory === undefined || positional.length > 1) {
    throw badArguments("snapshot list requires exactly one argument");
  }
  const format = outputFormat(call);
  const catalog = await readCatalog(new NodeDisk(), directory);
  const backups = listed(catalog);
  if (backups.length === 0) terminal.error(`Warning: ${directory} has no backups\n`);
  const [rows, objects] = [backups.map(cellsOf), backups.map(objectOf)];
  if (format === "simple") terminal.out(rows.map((row) => `${row.join(", ")}\n`).join(""));
  else if (format === "table") terminal.out(drawTable({ titles: TITLES, rows }));
  else if (format === "json") terminal.out(`${JSON.stringify(objects)}\n`);
  else if (format === "yaml") {
    const { yamlText } = await import("../../../cli/print/yaml-text.ts");
    terminal.out(yamlText(objects));
  } else throw new CommandFailure(ExitCode.badFeature, `${format} not supported as output format`);
  for (const line of coverageOf(catalog).flatMap(coverageLines)) terminal.error(`${line}\n`);
  return ExitCode.success;
}

/** What the files of `etcdx backup` cover. For a member's files, `doctor` reports that. */
function coverageLines({ timeline, end, gaps, highestRevision, isRecorded }: Coverage): string[] {
  if (!isRecorded) return [];
  const lacking = gaps.map(({ firstRevision, lastRevision }) => `${firstRevision}-${lastRevision}`);
  if (highestRevision > end.revision) lacking.push(`${end.revision + 1}-${highestRevision}`);
  const warning = `Warning: timeline ${timeline} cannot restore the revisions ${lacking.join(", ")}`;
  return [
    `Timeline ${timeline} can be restored up to ${pointText(end)}`,
    ...(lacking.length > 0 ? [warning] : []),
  ];
}

interface Listed extends BackupInfo {
  readonly timeline: string | undefined;
  readonly isContradicted: boolean;
  /** The end of its chain; undefined if the archive does not continue it. */
  readonly window: { readonly revision: number; readonly unixMs: number } | undefined;
}

function listed({ backups, bases }: Catalog): Listed[] {
  const byPath = new Map(bases.map((base) => [base.path, base]));
  return backups.map((backup) => {
    const base = byPath.get(backup.path);
    const window =
      base && base.window.index > base.index && !isTruncated(backup) ? base.window : undefined;
    const timeline = backup.record?.timeline ?? base?.timeline;
    return { ...backup, window, timeline, isContradicted: base?.contradiction !== undefined };
  });
}

function clusterText({ timeline }: Listed): string | undefined {
  return timeline?.split(".")[0];
}

function stateOf(backup: Listed): string {
  const { path, revision, record, timeline } = backup;
  if (revision === undefined) return "unreadable";
  if (isTruncated(backup)) return "truncated";
  if (backup.isContradicted) return "contradicted";
  if (record === undefined) return isBucketUrl(path) && timeline !== undefined ? "ok" : "no record";
  if (record.isSuperseded) return "superseded";
  return record.isUploadPending ? "upload pending" : "ok";
}

function cellsOf(backup: Listed): string[] {
  const { path, unixMs = 0, window, revision, bytes, sha256 } = backup;
  const hash = sha256.slice(0, HASH_DIGITS) || "-";
  const when = [utcText(unixMs), ageText(unixMs)];
  return [
    path,
    ...when,
    backup.timeline ?? "-",
    String(revision ?? "-"),
    siBytes(bytes),
    hash,
    stateOf(backup),
    window === undefined ? "-" : pointText(window),
  ];
}

function objectOf(backup: Listed) {
  const { path, unixMs = 0, window, revision = null, bytes, sha256 } = backup;
  const clusterId = clusterText(backup) ?? null;
  return {
    path,
    saved: utcText(unixMs),
    clusterId,
    timeline: backup.timeline ?? null,
    revision,
    bytes,
    sha256,
    state: stateOf(backup),
    recoverableTo:
      window === undefined
        ? null
        : { revision: window.revision, time: new Date(window.unixMs).toISOString() },
  };
}
