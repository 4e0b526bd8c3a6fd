// SPDX-License-Identifier: Apache-2.0
//
// Checks of what the members run with: certificates, versions and settings.

import { bytesText, spanText } from "../../base/quantity-text.ts";
import { plannedDiskBytes } from "../../base/space.ts";
import type { MemberFacts } from "./facts.ts";
import { type Check, canCommit, eachWith, isUp, namesOf } from "./finding.ts";

const DAY_MS = 86_400_000;
const EXPIRY = { warningMs: 30 * DAY_MS, criticalMs: 7 * DAY_MS };
const STATUS = "etcdx ctl endpoint status --cluster -w table";

export const certificates: Check = function* (facts) {
  const reported = facts.members.flatMap((member) =>
    (member.metrics?.certificates ?? []).map(({ port, notAfterMs }) => {
      return { member, source: `its ${port} port`, subject: "", notAfterMs };
    }),
  );
  const all = [...reported, ...facts.certificates];
  if (all.length === 0) return yield { skipped: "no TLS is in use" };
  for (const { source, subject, notAfterMs, ...owner } of all) {
    if (notAfterMs === undefined) {
      yield { unknown: `no certificate from ${source}` };
      continue;
    }
    const leftMs = notAfterMs - facts.atMs;
    if (leftMs >= EXPIRY.warningMs) continue;
    const when = leftMs > 0 ? `expires in ${spanText(leftMs)}` : `expired ${spanText(-leftMs)} ago`;
    yield {
      ...owner,
      severity: leftMs < EXPIRY.criticalMs ? "critical" : "warning",
      summary: "member" in owner ? `has a certificate that ${when}` : `a certificate ${when}`,
      evidence: `the certificate ${subject && `"${subject}" `}of ${source} ${when}`,
      advice: `A certificate ${when}: renew it. To see the dates of a file:`,
      command: "openssl x509 -noout -subject -enddate -in FILE",
      page: "tls.md#certificate-rotation",
    };
  }
};

/** Such as "5 (n1, n2), 7 (n3)"; undefined if all known values are the same. */
function differing(
  members: readonly MemberFacts[],
  textOf: (member: MemberFacts) => string | undefined,
): string | undefined {
  const groups = new Map<string, MemberFacts[]>();
  for (const member of members.filter(isUp)) {
    const value = textOf(member);
    if (value !== undefined) groups.set(value, [...(groups.get(value) ?? []), member]);
  }
  if (groups.size < 2) return undefined;
  return [...groups].map(([value, group]) => `${value} (${namesOf(group)})`).join(", ");
}

/** Such as "etcd 3.6.4" or "etcdx 0.4.0". etcdx reports its own release from 0.4.0 on. */
export function programOf({ status, metrics }: MemberFacts): string | undefined {
  if (metrics?.isEtcdx) return `etcdx ${metrics.release ?? "0.3.0 or earlier"}`;
  return status && metrics && `etcd ${status.version}`;
}

export const versions: Check = function* (facts) {
  const page = "clusters.md#rolling-restart-and-rolling-upgrade";
  yield* eachWith(facts.members, "metrics", function* (member, { isEtcdx }) {
    if (isEtcdx || !/^3\.5\.[0-4]$/.test(member.status?.version ?? "")) return;
    yield {
      severity: "warning",
      member,
      summary: "runs a release with known data faults",
      evidence: `${programOf(member)} can lose writes in a crash, or in one during a defragmentation`,
      advice: "Upgrade it to the latest 3.5. To compare the members' data:",
      command: "etcdx ctl endpoint hashkv --cluster",
      page,
    };
  });
  const evidence = differing(facts.members, programOf);
  if (evidence === undefined) return;
  const advice = "Finish the upgrade or migration, one member at a time. Their state:";
  const summary = "the members run different versions";
  yield { severity: "warning", summary, evidence, advice, command: STATUS, page };
};

export const settings: Check = function* (facts) {
  yield* eachWith(facts.members, "metrics", () => []);
  const settingsOf = ({ status, metrics }: MemberFacts) => [
    ...(status?.quotaBytes
      ? [{ name: "quota-backend-bytes", value: bytesText(status.quotaBytes) }]
      : []),
    ...(metrics?.settings ?? []),
  ];
  for (const name of new Set(facts.members.flatMap(settingsOf).map((each) => each.name))) {
    const textOf = (member: MemberFacts) =>
      settingsOf(member).find((each) => each.name === name)?.value;
    const evidence = differing(facts.members, textOf);
    if (evidence === undefined) continue;
    yield {
      severity: "warning",
      summary: `the members differ in ${name}`,
      evidence,
      advice: "Give all members the same value. To see what a configuration sets:",
      command: "etcdx server --check-config --config-file FILE",
      page: "configuration.md#validate-a-configuration",
    };
  }
};

export const migration: Check = function* (facts) {
  const upstream = facts.members.filter(({ metrics }) => metrics?.isEtcdx === false);
  if (upstream.length === 0) {
    if (facts.members.some(({ metrics }) => metrics === undefined))
      return yield { unknown: "not every member shows which program it runs" };
    return yield { skipped: "no member runs etcd" };
  }
  const old = upstream.filter(({ status }) => /^3\.[0-4]\./.test(status?.version ?? ""));
  const unwell = facts.members.filter((member) => !isUp(member) || member.alarms.length > 0);
  const obstacle =
    old.length > 0
      ? `upgrade ${namesOf(old)} to etcd 3.5 first`
      : (unwell.length > 0 || !canCommit(facts)) && "every member must be up, without an alarm";
  const largest = Math.max(...upstream.map(({ status }) => status?.usedBytes ?? 0));
  const quotaBytes = Math.max(...upstream.map(({ status }) => status?.quotaBytes ?? 0));
  const plan =
    quotaBytes > 0
      ? `; a full quota can need a disk of ${bytesText(plannedDiskBytes(quotaBytes))}`
      : "";
  yield {
    severity: "info",
    summary: `the cluster is ${obstacle ? "not " : ""}ready for a rolling migration to etcdx`,
    evidence:
      obstacle ||
      `${namesOf(upstream)} can be migrated, each with ${bytesText(3 * largest)} of free disk space${plan}`,
    advice: "Before each member, run the preflight on its machine, with its flags:",
    command: "etcdx server --check-config --config-file FILE",
    page: "migration.md#the-preflight",
  };
};
