// SPDX-License-Identifier: Apache-2.0
//
// Checks of the stored data: its integrity, its size and its backups.

import { bytesText, countText, spanText } from "../../base/quantity-text.ts";
import { shellWord } from "../../base/shell-word.ts";
import { shareOf } from "../../base/space.ts";
import type { Facts, MemberFacts } from "./facts.ts";
import { type Check, canCommit, eachWith, type Finding } from "./finding.ts";

/** The share of a quota or disk from which on it is nearly used up. */
export const QUOTA_SHORT = 0.8;
/** From this share on, puts no longer fit. */
const QUOTA_FULL = 0.99;
/** A few seconds predict little, so growth is a warning only from this share on, and this soon. */
const GROWTH = { share: 0.5, warnsMs: 86_400_000, shownMs: 7 * 86_400_000 };
/** Revisions of history that suggest a missing compaction, without and with an earlier one. */
const UNCOMPACTED = { never: 10_000, since: 1_000_000 };
/** A backup is stale after this many intervals. */
const STALE_INTERVALS = 2;
/** For the time that saving and uploading take. */
const STALE_MARGIN_MS = 60_000;
const COMPACT = "etcdx ctl compaction --physical";
const FULL_PAGE = "space.md#recover-from-database-space-exceeded";

const usageText = (usedBytes: number, limitBytes: number): string =>
  `${bytesText(usedBytes)} of ${bytesText(limitBytes)}`;
const usedUp = (share: number, what: string): string =>
  share >= QUOTA_FULL ? `used up ${what}, so puts can fail` : `nearly used up ${what}`;
const isEtcd = ({ metrics }: MemberFacts): boolean => metrics?.isEtcdx === false;
const mayBeEtcdx = (member: MemberFacts): boolean =>
  !isEtcd(member) && member.state !== "unstarted";

/** Without a quorum, only the sizes can be shown. */
const ifCommits = (facts: Facts, advice: string, command: string) =>
  canCommit(facts)
    ? { advice, command }
    : {
        advice: "It needs space. Restore the quorum first. The sizes:",
        command: "etcdx ctl endpoint status --cluster -w table",
      };

export const alarms: Check = function* (facts) {
  if (!facts.members.some(({ status }) => status)) yield { unknown: "no status from any member" };
  for (const member of facts.members) {
    const { alarms: names, status } = member;
    const common = { severity: "critical", member } as const;
    if (names.includes("CORRUPT") || facts.diverged?.includes(member.name)) {
      yield {
        ...common,
        summary: "may have different data",
        evidence: names.includes("CORRUPT") ? "alarm CORRUPT" : "its hash differs from the others'",
        advice: "Its data may differ from the others'. To find out:",
        command: "etcdx ctl endpoint hashkv --cluster",
        page: "troubleshooting.md#data-corruption",
      };
    }
    if (!names.includes("NOSPACE")) continue;
    const usage = status?.quotaBytes ? `; ${usageText(status.usedBytes, status.quotaBytes)}` : "";
    const advice = "Its quota is used up. Compact the history, and delete keys if necessary:";
    const after = `afterwards it needs ${isEtcd(member) ? "defrag and " : ""}alarm disarm`;
    yield {
      ...common,
      summary: "has a full store, and the cluster rejects writes",
      evidence: `alarm NOSPACE${usage}; ${after}`,
      ...ifCommits(facts, advice, COMPACT),
      page: FULL_PAGE,
    };
  }
};

function* quotaFindings(facts: Facts, member: MemberFacts): Iterable<Finding> {
  const { status, metrics, sample } = member;
  if (!status?.quotaBytes || status.quotaBytes < 0 || member.alarms.includes("NOSPACE")) return;
  const limitBytes = status.quotaBytes - (metrics?.reserveBytes ?? 0);
  const share = status.usedBytes / limitBytes;
  const evidence = `it uses ${usageText(status.usedBytes, limitBytes)}${metrics?.reserveBytes ? " before its reserve" : ""}`;
  const growth = sample?.grownBytes ? sample.grownBytes / sample.ms : 0;
  const leftMs = growth > 0 ? Math.max(limitBytes - status.usedBytes, 0) / growth : Infinity;
  const rate = `at ${bytesText(growth * 1000)} a second, the rest lasts ${spanText(leftMs)} without a compaction`;
  if (share < QUOTA_SHORT && leftMs >= GROWTH.shownMs) return;
  const isShort = share >= QUOTA_SHORT;
  const isSoon = share >= GROWTH.share && leftMs < GROWTH.warnsMs;
  const advice = `Its quota ${isShort ? "is nearly used up" : "fills up"}. The largest folders:`;
  yield {
    severity: share >= QUOTA_FULL ? "critical" : isShort || isSoon ? "warning" : "info",
    member,
    summary: isShort ? `has ${usedUp(share, "its quota")}` : "grows toward its quota",
    evidence: growth > 0 ? `${evidence}; ${rate}` : evidence,
    ...ifCommits(facts, advice, "etcdx ctl du /"),
    page: FULL_PAGE,
  };
}

export const space: Check = (facts) =>
  eachWith(facts.members, "metrics", function* (member, { disk, prefixes }) {
    yield* quotaFindings(facts, member);
    if (disk !== undefined && shareOf(disk) >= QUOTA_SHORT) {
      yield {
        severity: "warning",
        member,
        summary: "has a nearly full disk",
        evidence: `the disk of its data directory uses ${usageText(disk.usedBytes, disk.limitBytes)}`,
        advice: "Its disk is nearly full. On its machine:",
        command: "df -h",
        page: "space.md#disk-space",
      };
    }
    for (const { prefix, usedBytes, limitBytes } of prefixes) {
      if (usedBytes < QUOTA_SHORT * limitBytes) continue;
      const advice = `The quota of ${prefix} is nearly used up. Delete keys there, and compact. Its folders:`;
      yield {
        severity: usedBytes >= QUOTA_FULL * limitBytes ? "critical" : "warning",
        member,
        summary: `has ${usedUp(usedBytes / limitBytes, `the quota of ${prefix}`)}`,
        evidence: `the prefix uses ${usageText(usedBytes, limitBytes)}, history included`,
        ...ifCommits(facts, advice, `etcdx ctl du --history -- ${shellWord(prefix)}`),
        page: "space.md#limit-a-prefix",
      };
    }
  });

export const compaction: Check = function* (facts) {
  const known = facts.members.flatMap(({ metrics }) => metrics ?? []);
  const revisions = known.flatMap(({ compactRevision }) => compactRevision ?? []);
  if (revisions.length === 0) return yield { unknown: "no member reports its last compaction" };
  const settings = known.flatMap((each) => each.settings);
  if (settings.some(({ name, value }) => name === "auto-compaction" && value !== "off")) return;
  const compacted = Math.max(0, ...revisions);
  const history = facts.revision - compacted;
  if (history < (compacted > 1 ? UNCOMPACTED.since : UNCOMPACTED.never)) return;
  const advice =
    "Set --auto-compaction-retention, unless a client such as kube-apiserver compacts. To drop all history now:";
  yield {
    severity: "warning",
    summary: "history is not being compacted",
    evidence: `${countText(history)} revisions are stored, and ${compacted > 1 ? `the last compaction was at ${compacted}` : "there has been no compaction"}`,
    ...ifCommits(facts, advice, COMPACT),
    page: "space.md#compact-automatically",
  };
};

export const prefixes: Check = function* (facts) {
  const { scan } = facts;
  if (scan === undefined) return yield { skipped: "--scan reads all keys" };
  if (scan.problem !== "") return yield { unknown: scan.problem };
  const [largest] = scan.prefixes;
  if (largest === undefined) return;
  yield {
    severity: "info",
    summary: `the largest prefix is ${largest.prefix}`,
    evidence: scan.prefixes.map(({ prefix, bytes }) => `${prefix} ${bytesText(bytes)}`).join(", "),
    advice: "These sizes include history. The folders of the largest:",
    command: `etcdx ctl du --history -- ${shellWord(largest.prefix)}`,
    page: "space.md#check-space-usage",
  };
};

export const backups: Check = function* (facts) {
  const ours = facts.members.filter(mayBeEtcdx);
  if (ours.length === 0) return yield { skipped: "etcd does not schedule backups" };
  const known = ours.flatMap(({ metrics }) => metrics ?? []);
  const page = "backup.md#scheduled-backups";
  const command = "etcdx util snapshot list BACKUP_DIR";
  yield* eachWith(ours, "metrics", function* (member, metrics) {
    const { isBackupFailing, bucketLagMs = 0, bucketIntervalMs = 0 } = metrics;
    const staleMs = STALE_INTERVALS * bucketIntervalMs + STALE_MARGIN_MS;
    if (!isBackupFailing && !(bucketIntervalMs > 0 && bucketLagMs > staleMs)) return;
    yield {
      severity: "warning",
      member,
      summary: "fails to save or upload backups",
      evidence: isBackupFailing
        ? "its last attempt has failed"
        : `the bucket cannot restore the last ${spanText(bucketLagMs)}`,
      advice: "It fails to save or upload backups; its server log has the cause. On its machine:",
      command,
      page,
    };
  });
  for (const member of ours.filter(({ metrics }) => metrics?.isTimelineAmbiguous))
    yield {
      severity: "warning",
      member,
      summary: "has backups of another timeline next to its own",
      evidence: "a restore of the latest state would be refused, or would use the other timeline",
      advice:
        "After a restore or a recovery, this ends within six backup intervals. Otherwise another " +
        "cluster has used its --backup-dir or --backup-to. List the timelines of both:",
      command: "etcdx util snapshot list BACKUP_DIR -w table",
      page: "alerts.md#etcdbackuptimelineambiguous",
    };
  if (known.length === 0) return;
  const intervalMs = Math.max(...known.map(({ backupIntervalMs = 0 }) => backupIntervalMs));
  if (intervalMs === 0) return yield { skipped: "no member has --backup-dir" };
  const lastMs = Math.max(...known.map(({ lastBackupMs = 0 }) => lastBackupMs));
  const startedMs = Math.min(...known.map((each) => each.startedMs ?? facts.atMs));
  const ageMs = facts.atMs - (lastMs || startedMs);
  if (ageMs <= STALE_INTERVALS * intervalMs + STALE_MARGIN_MS) return;
  yield {
    severity: "warning",
    summary: "the last backup is stale",
    evidence: `there has been none for ${spanText(ageMs)}; the interval is ${spanText(intervalMs)}`,
    advice: "Backups have stopped; the server logs have the cause. On a member's machine:",
    command,
    page,
  };
};

export const scrubs: Check = function* (facts) {
  const ours = facts.members.filter(mayBeEtcdx);
  if (ours.length === 0) return yield { skipped: "etcd does not scrub its store" };
  yield* eachWith(ours, "metrics", function* (member, { corruptFile, scrubOverdueMs }) {
    const common = { severity: "warning", member } as const;
    if (corruptFile !== undefined) {
      yield {
        ...common,
        summary: "has found corruption",
        evidence: `in ${corruptFile}, during the last day`,
        advice: `It has found corruption in ${corruptFile}; see its server log. Check its disk:`,
        command: "dmesg --level=err,warn",
        page: "corruption.md",
      };
    }
    if (scrubOverdueMs === undefined) yield { unknown: `${member.name} does not report its scrub` };
    else if (scrubOverdueMs > 0) {
      yield {
        ...common,
        summary: "has an overdue scrub",
        evidence: `its scrub has exceeded --scrub-interval by ${spanText(scrubOverdueMs)}`,
        advice: "Its scrub is overdue: its disk is too slow for the interval. On its machine:",
        command: "iostat -x 1",
        page: "corruption.md#the-scrubber",
      };
    }
  });
};
