// SPDX-License-Identifier: Apache-2.0
//
// What `etcdx backup` checks and says before it records.

import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { withoutCredentials } from "../../base/bucket-url.ts";
import { durationText } from "../../base/duration-text.ts";
import { siBytes } from "../../base/si-bytes.ts";
import type { Call } from "../../cli/command.ts";
import { badArguments } from "../../cli/failures/exit-code.ts";
import { reserveBytes } from "../../core/archive/index.ts";
import { diskSpace, isSameVolume } from "../../platform/disk-space.ts";
import { checkWritable, nearestExisting } from "../../platform/writable.ts";
import { type BackupConfig, keptOnVolume } from "../../recovery/files/index.ts";
import type { Source } from "../../recovery/record/index.ts";
import { checkConfig } from "../../server/config/index.ts";
import { serverFlags } from "./server-flags.ts";

export interface Settings {
  readonly dataDir: string;
  readonly config: BackupConfig;
  readonly metricsUrls: readonly string[];
}

/** The server's parser reads the flags, so that they have its defaults and its errors. */
export function readSettings({ values }: Call): Settings {
  const dataDir = values.text("data-dir");
  if (dataDir === "") throw badArguments("--data-dir is required");
  const given = Object.keys(serverFlags).filter((name) => values.changed(name));
  const argv = [
    "--archive",
    `--backup-dir=${join(dataDir, "backups")}`,
    ...given.map((name) => `--${name}=${values.text(name)}`),
  ];
  const { config, problems } = checkConfig(argv, {}, readFileSync, { programName: "etcdx" });
  if (config?.backups === undefined) throw badArguments(problems.join("\n"));
  if (config.listenMetricsUrls.some(({ scheme }) => scheme !== "http"))
    throw badArguments("--listen-metrics-urls serves no TLS here: use http://");
  if (existsSync(join(dataDir, "member")))
    throw badArguments(`${dataDir} belongs to a member or an observer: use another --data-dir`);
  checkWritable(dataDir, "--data-dir");
  const metricsUrls = config.listenMetricsUrls.map(({ text }) => text);
  return { dataDir, config: config.backups, metricsUrls };
}

export function planText(source: Source, { config, metricsUrls }: Settings): string {
  const { clusterId, version, endpoint, revision, dbSize, isLeader } = source;
  const kept = Number.isFinite(config.keep) ? `the last ${config.keep}` : "all";
  const steps = [
    `watch all keys at ${endpoint}, ${isLeader ? "the leader" : "a follower"}, which has revision ${revision}`,
    `save a snapshot of ${siBytes(dbSize)} every ${durationText(config.intervalMs)} to ${config.directory}, and keep ${kept}`,
    `archive all writes every ${durationText(config.archiveIntervalMs ?? 0)}`,
    config.recipients.length > 0 ? "encrypt these files" : "leave these files unencrypted",
    config.bucket && `upload them to ${withoutCredentials(config.bucket)}`,
    config.command && "run --backup-command for each",
    metricsUrls.length > 0 && `serve /health and /metrics at ${metricsUrls.join(", ")}`,
  ];
  const head = `Cluster ${clusterId.toString(16)} (version ${version}) can be backed up. The plan:`;
  return [head, ...steps.filter(Boolean)].join("\n- ");
}

export function versionWarning({ version, endpoint }: Source): string | undefined {
  if (!(Number(/^3\.5\.(\d+)/.exec(version)?.[1]) < 18)) return undefined;
  return `${endpoint} runs etcd ${version}, whose watches can lose events, which leaves gaps: upgrade to 3.5.18 or later`;
}

/**
 * Throws unless all backups that are to be kept fit. It accesses the backup volume,
 * which may hang, so a command that resumes does not call it.
 */
export function checkSpace({ dbSize }: Source, { dataDir, config }: Settings): void {
  checkWritable(config.directory, "--backup-dir");
  const [data, backups] = [nearestExisting(dataDir), nearestExisting(config.directory)];
  const spareBytes = (path: string): number => {
    const { usedBytes, limitBytes } = diskSpace(path);
    const reserve = isSameVolume(path, data) ? reserveBytes(limitBytes, dbSize) : 0;
    // Some network file systems report no size.
    return limitBytes === 0 ? Infinity : limitBytes - usedBytes - reserve;
  };
  const spare = spareBytes(backups);
  const [path, lacking] =
    spareBytes(data) < 0 ? [data, -spareBytes(data)] : [backups, dbSize - spare];
  if (lacking > 0)
    throw new Error(`${path} lacks ${siBytes(lacking)} for the first backup: use a larger volume`);
  // A backup command may move the files away. If it does not, `/health` reports a volume that is too small.
  if (config.command !== "" || spare >= keptOnVolume(config) * dbSize) return;
  const count = Math.floor(spare / dbSize);
  throw new Error(
    `${backups} has space for ${count} backups, not for ${config.keep}: use a larger volume, or add ` +
      `--backup-keep ${Math.ceil(count / 2)}, which leaves space for the archive. A longer --backup-interval lets them reach further back`,
  );
}
