// SPDX-License-Identifier: Apache-2.0
//
// Rules about the stored data: its integrity and its size.

import { bytesText, countText, spanText } from "../../base/quantity-text.ts";
import { CLOCK_REVISION_MIN, REVISIONS_AHEAD } from "../../base/revision-key.ts";
import { shellWord } from "../../base/shell-word.ts";
import {
  DEFRAGMENT_SPARE_BYTES,
  DISK_FULL_BYTES,
  leastCopyBytes,
  type Space,
  secondCopyBytes,
  shareOf,
  shortageOf,
} from "../../base/space.ts";
import type { Facts, MemberFacts } from "./facts.ts";
import {
  canCommit,
  type DoctorFinding,
  eachWith,
  endpointsFlag,
  ifCommits,
  isEtcd,
  isUp,
  namesOf,
  type Outcome,
  PASSED,
  type Rule,
  STATUS,
  skipped,
  unknown,
} from "./finding.ts";

/** The share of a quota or disk from which on it is nearly used up. */
export const QUOTA_SHORT = 0.8;
/** From this share on, puts no longer fit. */
const QUOTA_FULL = 0.99;
/** A defragmentation that frees less of the quota only postpones the finding. */
const QUOTA_RETURNED_MIN = 0.05;
/** Growth is mentioned if it would reach the quota within this time. */
const GROWTH_SHOWN_MS = 7 * 86_400_000;
/** Revisions of history that suggest a missing compaction, without and with an earlier one. */
const UNCOMPACTED = { never: 10_000, since: 1_000_000 };
/**
 * For how long a compaction may be absent. kube-apiserver compacts every five minutes. etcd does
 * not report its retention, which can be a day.
 */
const COMPACTION_DUE_MS = { etcdx: 3_600_000, etcd: 25 * 3_600_000 };
/** Less free space in a file is worth no defragmentation, unless the file takes half of the quota. */
const FRAGMENTED_BYTES = 10_000_000;
/** More revisions than fit into a store include skipped ones. Then its size gives an estimate. */
const ROW_BYTES = { least: 32, usual: 1000 };
const PREFIXES_NAMED = 10;
const FULL_PAGE = "space.md#recover-from-database-space-exceeded";
const DIFFERENT_DATA = {
  severity: "critical",
  summary: "may have different data",
  advice: "The members' data may differ. To find out:",
  command: "etcdx ctl endpoint hashkv --cluster",
  page: "troubleshooting.md#data-corruption",
} as const;
const DISK_STEPS = {
  advice:
    "Its disk is nearly full: remove other files, lower --max-wals, or enlarge the volume. On its machine:",
  command: "df -h",
  page: "reference/space.md#free-disk-space",
};
/** A compaction frees pages of the file, and makes its copy smaller. It frees no disk space. */
const STORE_ADVICE =
  "Delete keys and compact, lower --max-wals, or enlarge the volume. On its machine:";

const freeOf = (disk?: Space): number => (disk ? disk.limitBytes - disk.usedBytes : Infinity);
const usageText = ({ usedBytes, limitBytes }: Space): string =>
  `${bytesText(usedBytes)} of ${bytesText(limitBytes)}`;
const usedUp = (share: number, what: string): string =>
  share >= QUOTA_FULL ? `has used up ${what}, so puts can fail` : `has nearly used up ${what}`;

/** Prefixes are recorded with escapes for unprintable bytes, so the command ends before the first. */
function du(prefix = ""): string {
  const [printable] = prefix.split(/[\\\ufffd]/);
  return `etcdx ctl du --history${printable ? ` -- ${shellWord(printable)}` : ""}`;
}

/** What may count against the quota. A member without metrics may be etcd, which counts free pages. */
const countedOf = ({ status, metrics }: MemberFacts): number =>
  (status?.usedBytes ?? 0) + (metrics ? 0 : (status?.freeBytes ?? 0));

const isFragmented = (member: MemberFacts): boolean =>
  !member.metrics?.isEtcdx && 2 * (member.status?.freeBytes ?? 0) > countedOf(member);

/** A negative quota is no limit, and an unknown one may be used up. */
function mayLackQuota(member: MemberFacts): boolean {
  const quotaBytes = member.status?.quotaBytes ?? 0;
  return isUp(member) && quotaBytes >= 0 && countedOf(member) >= QUOTA_SHORT * quotaBytes;
}

/**
 * What a defragmentation would free. After a compaction, etcd can count free pages as used until its
 * next write, so the lowest figure of the etcd members with the same data applies.
 */
function freeBytesOf({ members }: Facts, member: MemberFacts): number {
  const dataOf = ({ status, metrics }: MemberFacts): string =>
    `${metrics?.compactRevision} to ${status?.revision ?? status?.appliedIndex}`;
  const equals = members.filter(
    (other) => isEtcd(member) && isEtcd(other) && isUp(other) && dataOf(other) === dataOf(member),
  );
  const inUse = [member, ...equals].map((each) => countedOf(each) - (each.status?.freeBytes ?? 0));
  return countedOf(member) - Math.min(...inUse);
}

/** How to free space in a member's store. */
function freeing(facts: Facts, member: MemberFacts) {
  const { usedBytes = 0, quotaBytes = 0 } = member.status ?? {};
  const freeBytes = freeBytesOf(facts, member);
  // Without metrics, `usedBytes` has no free pages, so a defragmentation would not lower it.
  const isFullOfData = !member.metrics && usedBytes >= QUOTA_SHORT * (quotaBytes || Infinity);
  const isDataSmall =
    countedOf(member) - freeBytes < QUOTA_SHORT * quotaBytes &&
    freeBytes >= QUOTA_RETURNED_MIN * quotaBytes;
  if ((isFragmented(member) && !isFullOfData) || (isDataSmall && !member.metrics?.isEtcdx)) {
    return {
      advice: "Its file has free space, which counts against its quota. The sizes:",
      command: STATUS,
      remedy: {
        text: "Defragment one member at a time. It loses nothing, but does not respond meanwhile:",
        command: `etcdx ctl defrag ${endpointsFlag(facts, member.id)}`,
      },
    };
  }
  const backlogRows = member.metrics?.compactionBacklogRows ?? 0;
  if (backlogRows > 0 && !member.alarms.includes("NOSPACE")) {
    const advice = `It has yet to remove about ${countText(backlogRows)} compacted rows, which frees space. If that backlog stays, give it more CPU time or a faster disk. Compare the members' sizes before you delete keys:`;
    return { advice, command: STATUS };
  }
  const text =
    "If history takes the space, compact. That deletes all earlier revisions for good, and cancels watchers that need them:";
  const remedy = ifCommits(facts, text, "etcdx ctl compaction --physical latest");
  const advice = "Check its usage; then delete keys, or raise its quota:";
  // A second compaction at one revision fails.
  const isCompacted = member.metrics?.compactRevision === facts.revision;
  return remedy === undefined
    ? { advice: "It needs space. Restore the quorum first. The sizes:", command: STATUS }
    : { advice, command: du(), remedy: isCompacted ? undefined : remedy };
}

/** A defragmentation, if the pages in use fit, and the disk `isEnough` once it has the free pages back. */
function returningPages(facts: Facts, member: MemberFacts, isEnough: (after: Space) => boolean) {
  const { disk, pagesBytes } = member.metrics ?? {};
  if (!disk || !pagesBytes || pagesBytes + DEFRAGMENT_SPARE_BYTES > freeOf(disk)) return undefined;
  const usedBytes = disk.usedBytes - (member.status?.freeBytes ?? 0);
  if (!isEnough({ ...disk, usedBytes })) return undefined;
  const defrag = `etcdx ctl defrag ${endpointsFlag(facts, member.id)}`;
  return ifCommits(
    facts,
    "Return the free pages of its file to the disk. That loses nothing:",
    defrag,
  );
}

function lacksDisk({ metrics }: MemberFacts): boolean {
  // A member raises no alarm for a file within its quota, but an almost full disk would soon stop it.
  return (
    shortageOf(freeOf(metrics?.disk), 0) === "disk" || (metrics?.shortage ?? "none") !== "none"
  );
}

/** The advice and the remedy for a member that `lacksDisk`. */
function freeingDisk(facts: Facts, member: MemberFacts) {
  // The guard has counted the free pages already, so returning them would not end this shortage.
  if (member.metrics?.shortage === "store") return { advice: STORE_ADVICE };
  const remedy = returningPages(facts, member, (after) => !shortageOf(freeOf(after), 0));
  return { advice: DISK_STEPS.advice, remedy };
}

/** What keeps a member's alarm NOSPACE from being disarmed; undefined if only the alarm is left. */
function shortage(facts: Facts, member: MemberFacts) {
  const candidates = [member, ...facts.members];
  const short = candidates.find(mayLackQuota);
  const full = candidates.find(lacksDisk);
  if (full !== undefined && (short === undefined || full === member)) {
    const evidence = `alarm NOSPACE; the disk of ${full.name} has ${bytesText(freeOf(full.metrics?.disk))} free, so the alarm may return after alarm disarm`;
    const summary = `has a full ${short === member ? "store and " : ""}disk, and the cluster rejects writes`;
    return { ...DISK_STEPS, member: full, summary, evidence, ...freeingDisk(facts, full) };
  }
  if (short === undefined) return undefined;
  const limitBytes = short.status?.quotaBytes;
  const usage = limitBytes ? `; ${usageText({ usedBytes: countedOf(short), limitBytes })}` : "";
  return {
    summary: "has a full store, and the cluster rejects writes",
    evidence: `alarm NOSPACE${usage}${short === member ? "" : ` on ${short.name}`}; afterwards it needs ${isEtcd(short) ? "defrag and " : ""}alarm disarm`,
    ...freeing(facts, short),
    page: FULL_PAGE,
  };
}

/**
 * The disk guard counts buffered writes, so its alarm can end the shortage that it reports. A disk on which
 * it can act is therefore named, whatever it reports now.
 */
function withSmallDisk({ members }: Facts, finding: DoctorFinding): DoctorFinding {
  const small = [finding.member, ...members].find(
    (each) => freeOf(each?.metrics?.disk) < DISK_FULL_BYTES,
  );
  if (small === undefined || finding.page === DISK_STEPS.page) return finding;
  return {
    ...finding,
    evidence: `${finding.evidence}; the disk of ${small.name} has ${bytesText(freeOf(small.metrics?.disk))} free, so the alarm may return with the next writes`,
    advice: `Free disk space on ${small.name}: remove other files, lower --max-wals, or enlarge the volume. ${finding.advice}`,
  };
}

export const alarms: Rule = (facts) => {
  const { members, alarms: all = [] } = facts;
  if (all.length === 0) return members.some(isUp) ? PASSED : unknown("no status from any member");
  const brief = (): string => `alarm ${[...new Set(all.map(({ name }) => name))].join(" and ")}`;
  const findingOf = (memberId: string, name: string): DoctorFinding => {
    const member = members.find(({ id }) => id === memberId);
    const alarm = { severity: "critical", member, brief, isAlarm: true } as const;
    const isCorrupt = name === "CORRUPT";
    if (member && isCorrupt) return { ...DIFFERENT_DATA, ...alarm, evidence: "alarm CORRUPT" };
    const cause = member && name === "NOSPACE" && shortage(facts, member);
    if (cause) return { ...alarm, ...cause };
    const advice = "An alarm stops writes. The members' sizes:";
    const text = `Only if ${isCorrupt ? "all hashes are equal" : "every member has space"}, allow writes again:`;
    return {
      ...(isCorrupt ? DIFFERENT_DATA : { advice, command: STATUS, page: FULL_PAGE }),
      ...alarm,
      summary: `${member ? "" : "the cluster "}has the alarm ${name}, and rejects writes`,
      evidence: `it was raised for ID ${memberId}${member ? ", and stays until it is disarmed" : ", which is not in the member list"}`,
      remedy: ifCommits(facts, text, "etcdx ctl alarm disarm"),
    };
  };
  return all.map(({ memberId, name }) => {
    const finding = findingOf(memberId, name);
    return name === "NOSPACE" ? withSmallDisk(facts, finding) : finding;
  });
};

export const divergence = ({ members, diverged }: Facts): DoctorFinding[] =>
  members
    .filter(({ name }) => diverged?.includes(name))
    .map((member) => ({
      ...DIFFERENT_DATA,
      member,
      evidence: "its hash differs from the others'",
    }));

export const hashes: Rule = ({ members, diverged, hashProblem }) => {
  if (diverged === undefined) return skipped("--scan compares the members' data");
  if (members.length < 2) return skipped("there is only one member");
  if (hashProblem === undefined) return skipped("it is not recorded who was compared");
  const absent = members.filter((member) => !isUp(member));
  const problem = absent.length > 0 ? `no hash from ${namesOf(absent)}` : hashProblem;
  return problem === "" ? PASSED : unknown(problem);
};

export const quota = eachWith("metrics", (member, { reserveBytes = 0 }, facts) => {
  const { status, sample } = member;
  if (!status?.quotaBytes) return unknown(`no status from ${member.name}`);
  if (status.quotaBytes < 0) return skipped(`${member.name} has no quota`);
  if (member.alarms.includes("NOSPACE")) return skipped(`${member.name} has the alarm NOSPACE`);
  const space = { usedBytes: status.usedBytes, limitBytes: status.quotaBytes - reserveBytes };
  const share = shareOf(space);
  const evidence = `it uses ${usageText(space)}${reserveBytes ? " before its reserve" : ""}`;
  const growth = sample?.grownBytes ? sample.grownBytes / sample.ms : 0;
  const leftMs = growth > 0 ? Math.max(freeOf(space), 0) / growth : Infinity;
  const rate = `at ${bytesText(growth * 1000)} a second, the rest lasts ${spanText(leftMs)} without a compaction`;
  if (share < QUOTA_SHORT && leftMs >= GROWTH_SHOWN_MS) return PASSED;
  const isShort = share >= QUOTA_SHORT;
  return {
    severity: share >= QUOTA_FULL ? "critical" : isShort ? "warning" : "info",
    summary: isShort ? usedUp(share, "its quota") : "grows toward its quota",
    evidence: growth > 0 ? `${evidence}; ${rate}` : evidence,
    ...(isShort ? freeing(facts, member) : { advice: "To see what grows:", command: du() }),
    page: FULL_PAGE,
  };
});

export const fragmentation = eachWith("metrics", (member, _, facts) => {
  const { usedBytes = 0, freeBytes, quotaBytes = 0 } = member.status ?? {};
  if (freeBytes === undefined) return skipped("the free space in the file is not known");
  const share = quotaBytes > 0 ? usedBytes / quotaBytes : 0;
  if (!isFragmented(member) || (share < 0.5 && freeBytes < FRAGMENTED_BYTES)) return PASSED;
  return {
    // Every compaction leaves free pages, which later writes use again.
    severity: share >= QUOTA_SHORT ? "warning" : "info",
    summary: "has a fragmented store",
    evidence: `its file has ${bytesText(usedBytes)}, of which ${bytesText(usedBytes - freeBytes)} are in use`,
    ...freeing(facts, member),
    page: "space.md#defragmentation",
  };
});

export const diskSpace = eachWith("metrics", (member, { disk }, facts) => {
  if (disk === undefined) return skipped("the size of the disk is not reported");
  if (shareOf(disk) < QUOTA_SHORT) return PASSED;
  const evidence = `the disk of its data directory uses ${usageText(disk)}`;
  const remedy = returningPages(facts, member, (after) => shareOf(after) < QUOTA_SHORT);
  return {
    severity: "warning",
    summary: "has a nearly full disk",
    evidence,
    ...DISK_STEPS,
    remedy,
  };
});

export const copySpace = eachWith("metrics", (member, { disk, pagesBytes, isCopying }, facts) => {
  if (disk === undefined) return skipped("the size of the disk is not reported");
  if (pagesBytes === undefined) return skipped("the size of the store's pages is not reported");
  if (freeOf(disk) >= secondCopyBytes(pagesBytes)) return PASSED;
  if (isCopying) return skipped(`${member.name} is writing a second copy of its store`);
  const summary = "has no disk space for a second copy of its store";
  const evidence = `${bytesText(freeOf(disk))} are free, and a defragmentation or a Raft snapshot needs ${bytesText(secondCopyBytes(pagesBytes))}`;
  const remedy = returningPages(
    facts,
    member,
    (after) => freeOf(after) >= secondCopyBytes(pagesBytes),
  );
  // No metric shows half-empty pages, whose copy may fit.
  const leastBytes = leastCopyBytes(pagesBytes, member.status?.usedBytes ?? Infinity);
  const mayFit = !remedy && canCommit(facts) && freeOf(disk) > leastBytes + DEFRAGMENT_SPARE_BYTES;
  const advice = mayFit ? `After a large delete, try defrag first. ${STORE_ADVICE}` : STORE_ADVICE;
  return { severity: "warning", summary, evidence, ...DISK_STEPS, advice, remedy };
});

export const prefixQuotas = eachWith("metrics", (_, { prefixes }) => {
  const short = prefixes.filter((each) => shareOf(each) >= QUOTA_SHORT);
  const [fullest] = short.sort((one, other) => shareOf(other) - shareOf(one));
  if (fullest === undefined) return PASSED;
  const named = short.slice(0, PREFIXES_NAMED).map((each) => `${each.prefix} ${usageText(each)}`);
  const more = short.length > 1 ? `; ${short.length - 1} more prefixes are near or at theirs` : "";
  return {
    severity: shareOf(fullest) >= QUOTA_FULL ? "critical" : "warning",
    summary: usedUp(shareOf(fullest), `the quota of ${fullest.prefix}`) + more,
    evidence: `${named.join(", ")}, history included`,
    advice: `${fullest.prefix} needs space. Deleted keys free it at the next compaction. Its folders:`,
    command: du(fullest.prefix),
    page: "reference/space.md#limit-a-prefix",
  };
});

/** The revisions since a compaction, without those that a restore has skipped. */
function storedRevisions({ revision, members }: Facts, compacted: number): number {
  // Earlier restores skip multiples of this number, and no store holds so many revisions.
  if (revision < CLOCK_REVISION_MIN) return (revision - compacted) % REVISIONS_AHEAD;
  const usedBytes = Math.max(...members.map(({ status }) => status?.usedBytes ?? 0));
  if ((revision - compacted) * ROW_BYTES.least <= usedBytes) return revision - compacted;
  return Math.floor(usedBytes / ROW_BYTES.usual);
}

export const compaction: Rule = (facts): Outcome => {
  const known = facts.members.flatMap(({ metrics }) => metrics ?? []);
  const revisions = known.flatMap(({ compactRevision }) => compactRevision ?? []);
  if (revisions.length === 0) return unknown("no member reports its last compaction");
  const settings = known.flatMap((each) => each.settings);
  if (settings.some(({ name, value }) => name === "auto-compaction" && value !== "off"))
    return PASSED;
  const compacted = Math.max(0, ...revisions);
  const history = storedRevisions(facts, compacted);
  if (history < (compacted > 1 ? UNCOMPACTED.since : UNCOMPACTED.never)) return PASSED;
  const sinceMs = Math.min(...known.map((each) => each.compactedMs ?? each.startedMs ?? Infinity));
  const dueMs = COMPACTION_DUE_MS[facts.members.some(isEtcd) ? "etcd" : "etcdx"];
  const isDue = facts.atMs - sinceMs > dueMs;
  return {
    severity: isDue ? "warning" : "info",
    summary: isDue ? "history is not being compacted" : "history has not been compacted yet",
    evidence: `${countText(history)} revisions are stored, and ${compacted > 1 ? `the last compaction was at ${compacted}` : "there has been no compaction"}`,
    advice:
      "Check that --auto-compaction-retention is set, or that a client such as kube-apiserver compacts. The size of the history:",
    command: du(),
    page: "space.md#compact-automatically",
  };
};

export const prefixes: Rule = ({ scan }) => {
  if (scan === undefined) return skipped("--scan reads all keys");
  if (scan.problem !== "") return unknown(scan.problem);
  const [largest] = scan.prefixes;
  if (largest === undefined) return PASSED;
  return {
    severity: "info",
    summary: `the largest prefix is ${largest.prefix || '""'}`,
    evidence: scan.prefixes
      .map(({ prefix, bytes }) => `${prefix || '""'} ${bytesText(bytes)}`)
      .join(", "),
    advice: "These sizes include history. The folders of the largest:",
    command: du(largest.prefix),
    page: "space.md#check-space-usage",
  };
};
