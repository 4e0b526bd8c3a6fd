// SPDX-License-Identifier: Apache-2.0
//
// Rules about what only etcdx has: backups, scrubs, the audit log and a memory limit.

import { bytesText, spanText } from "../../base/quantity-text.ts";
import { restoredAtMs } from "../../base/revision-key.ts";
import { shareOf } from "../../base/space.ts";
import type { MetricFacts } from "./facts.ts";
import { eachWith, type Outcome, PASSED, type Rule, skipped, unknown } from "./finding.ts";

const NO_BACKUPS = skipped("etcd does not schedule backups");
const NO_SCRUBS = skipped("etcd does not scrub its store");
const MEMORY_SHORT = 0.9;
/** As long as the alert lasts. */
const REJOIN_SHOWN_MS = 86_400_000;
const BACKUP_WARNING = {
  severity: "warning",
  command: "etcdx util snapshot list BACKUP_DIR -w table",
  page: "backup.md#let-etcdx-members-save-backups",
} as const;

/** A backup is stale after two intervals, and a minute for saving and uploading it. */
export const isStale = (ageMs: number, intervalMs: number): boolean =>
  ageMs > 2 * intervalMs + 60_000;

const ifScheduled = ({ backupIntervalMs }: MetricFacts): Outcome =>
  backupIntervalMs ? PASSED : skipped("--backup-dir is not set");

/** A rule for each member that runs etcdx. */
function eachEtcdx(
  otherwise: Outcome,
  rule: (metrics: MetricFacts, name: string) => Outcome,
): Rule {
  return eachWith("metrics", ({ name }, metrics) =>
    metrics.isEtcdx ? rule(metrics, name) : otherwise,
  );
}

export const backupAttempts = eachEtcdx(NO_BACKUPS, (metrics) => {
  const { isBackupFailing, bucketLagMs = 0, bucketIntervalMs = 0 } = metrics;
  if (!isBackupFailing && !(bucketIntervalMs > 0 && isStale(bucketLagMs, bucketIntervalMs)))
    return ifScheduled(metrics);
  return {
    ...BACKUP_WARNING,
    degrades: isBackupFailing,
    summary: "fails to save or upload backups",
    brief: (names) => `backups fail on ${names}`,
    evidence: isBackupFailing
      ? "its last attempt has failed, or its volume cannot hold --backup-keep backups"
      : `the bucket cannot restore the last ${spanText(bucketLagMs)}`,
    advice: "It fails to save or upload backups; its server log has the cause. On its machine:",
  };
});

export const archive = eachEtcdx(NO_BACKUPS, (metrics) => {
  if (!metrics.isArchiveFailing) return ifScheduled(metrics);
  return {
    ...BACKUP_WARNING,
    summary: "fails to write or upload its archive",
    evidence: "a restore from its files would lack the latest writes",
    advice: "Its archive fails; its server log has the cause. On its machine:",
    page: "alerts.md#etcdarchivefailing",
  };
});

export const gaps = eachEtcdx(NO_BACKUPS, (metrics) => {
  const { isUnprotected, gaps = [] } = metrics;
  const steps = { ...BACKUP_WARNING, page: "reference/archive.md#gaps" };
  if (isUnprotected) {
    return {
      ...steps,
      summary: "has unprotected writes",
      evidence:
        "its archive has a gap, or files were deleted, and no backup follows yet, so a restore from its files would lack the latest writes",
      advice:
        'Keep it running until it logs "made a backup", and keep its data directory. On its machine:',
    };
  }
  if (gaps.length === 0) return ifScheduled(metrics);
  const revisions = gaps.toSorted((a, b) => a.unixMs - b.unixMs).map((gap) => gap.revisions);
  return {
    ...steps,
    // No action closes a gap, so a warning would last for as long as the backups.
    severity: "info",
    summary: "has gaps in its archive",
    evidence: `its backup directory cannot restore the revisions ${revisions.join(", ")}`,
    advice:
      "To avoid gaps, keep its stops short, and raise --snapshot-catchup-entries at the voters. On its machine:",
  };
});

/** By then, the timeline of a restore has replaced the old one. */
const REPLACING_INTERVALS = 6;

export const timelines: Rule = (facts) =>
  eachEtcdx(NO_BACKUPS, (metrics) => {
    if (!metrics.isTimelineAmbiguous) return ifScheduled(metrics);
    const ageMs = Math.abs(facts.atMs - (restoredAtMs(facts.revision) ?? Number.NEGATIVE_INFINITY));
    return {
      ...BACKUP_WARNING,
      ...(ageMs < REPLACING_INTERVALS * (metrics.backupIntervalMs ?? 0) && { severity: "info" }),
      summary: "has backups of another timeline next to its own",
      evidence: "a restore of the latest state would be refused, or would use the other timeline",
      advice:
        "It has backups of another timeline next to its own. After a restore or a recovery, this ends within six backup intervals. Otherwise the disks were rolled back, " +
        "or another cluster has used its --backup-dir or --backup-to. List the timelines of both:",
      page: "alerts.md#etcdbackuptimelineambiguous",
    };
  })(facts);

export const backupAge: Rule = ({ members, atMs }) => {
  const known = members.flatMap(({ metrics }) => (metrics?.isEtcdx ? metrics : []));
  const intervalMs = Math.max(0, ...known.map(({ backupIntervalMs = 0 }) => backupIntervalMs));
  if (intervalMs === 0) return [];
  const lastMs = Math.max(...known.map(({ lastBackupMs = 0 }) => lastBackupMs));
  const ageMs = atMs - (lastMs || Math.min(...known.map(({ startedMs = atMs }) => startedMs)));
  if (!isStale(ageMs, intervalMs)) return PASSED;
  return {
    ...BACKUP_WARNING,
    // A member whose metrics are missing may have saved a later one.
    severity: members.every(({ metrics }) => metrics) ? "warning" : "info",
    summary: "the last backup is stale",
    evidence: `there has been none for ${spanText(ageMs)}; the interval is ${spanText(intervalMs)}`,
    advice: "Backups have stopped; the server logs have the cause. On a member's machine:",
  };
};

export const corruption = eachEtcdx(NO_SCRUBS, ({ corruptFile }) => {
  if (corruptFile === undefined) return PASSED;
  return {
    severity: "warning",
    summary: "has found corruption",
    brief: (names) => `corruption was found on ${names}`,
    evidence: `in ${corruptFile}, during the last day`,
    advice: `It has found corruption in ${corruptFile}; see its server log. Check its disk:`,
    command: "dmesg --level=err,warn",
    page: "reference/corruption.md",
  };
});

/** A rejoin hides its cause. With a wrong `--data-dir`, a rolling restart would leave all data behind unnoticed. */
export const rejoins: Rule = ({ members, atMs }) =>
  members.flatMap((member): Outcome[] => {
    const ageMs = atMs - (member.metrics?.rejoinedMs ?? -Infinity);
    if (ageMs >= REJOIN_SHOWN_MS) return [];
    const finding = {
      severity: "warning",
      member,
      summary: "has lost its data, and rejoined under a new ID",
      evidence: `it rejoined ${spanText(Math.max(ageMs, 0))} ago; this is reported for a day`,
      advice:
        "It has lost its data, and rejoined. Unless its disk was replaced, make sure that --data-dir is right and on a persistent volume before you restart another member. On its machine:",
      command: "df -h",
      page: "alerts.md#etcdmemberrejoined",
    } as const;
    return [finding];
  });

export const scrubAge = eachEtcdx(NO_SCRUBS, ({ scrubOverdueMs }, name) => {
  if (scrubOverdueMs === undefined) return unknown(`${name} does not report its scrub`);
  if (scrubOverdueMs <= 0) return PASSED;
  return {
    severity: "warning",
    summary: "has an overdue scrub",
    evidence: `its scrub has exceeded --scrub-interval by ${spanText(scrubOverdueMs)}`,
    advice: "Its scrub is overdue: its disk is too slow for the interval. On its machine:",
    command: "iostat -x 1",
    page: "reference/corruption.md#the-scrubber",
  };
});

export const auditLog = eachWith("metrics", (_, { isAuditFailing }) => {
  if (isAuditFailing === undefined) return skipped("no audit log is reported");
  if (!isAuditFailing) return PASSED;
  return {
    severity: "warning",
    summary: "cannot write its audit log",
    evidence: "it drops records, or rejects requests with --audit-log-on-failure=reject",
    advice: "It cannot write its audit log; its server log has the cause. On its machine:",
    command: "df -h",
    page: "reference/audit.md#a-full-or-stalled-disk",
  };
});

export const memory = eachWith("metrics", (_, { anonymousMemory }) => {
  if (anonymousMemory === undefined) return skipped("no memory limit is reported");
  if (shareOf(anonymousMemory) <= MEMORY_SHORT) return PASSED;
  const { usedBytes, limitBytes } = anonymousMemory;
  return {
    severity: "warning",
    summary: "is near its memory limit",
    evidence: `it uses ${bytesText(usedBytes)} of ${bytesText(limitBytes)}`,
    advice: "It may be OOM-killed: raise its memory limit. Key 6 shows the busiest clients:",
    command: "etcdx top",
    page: "reference/tuning.md#memory",
  };
});
