// SPDX-License-Identifier: Apache-2.0
//
// Rules about what the members run with: certificates, versions and settings.

import { bytesText, spanText } from "../../base/quantity-text.ts";
import type { MemberFacts } from "./facts.ts";
import {
  eachWith,
  isUp,
  namesOf,
  type Outcome,
  PASSED,
  type Rule,
  STATUS,
  skipped,
  unknown,
} from "./finding.ts";

const DAY_MS = 86_400_000;
const EXPIRY = { warningMs: 30 * DAY_MS, criticalMs: 7 * DAY_MS };
const UPGRADE_PAGE = "members.md#rolling-restart-and-rolling-upgrade";

export const certificates: Rule = (facts) => {
  const reported = facts.members.flatMap((member) =>
    (member.metrics?.certificates ?? []).map(({ port, notAfterMs }) => {
      return { member, source: `its ${port} port`, subject: "", notAfterMs };
    }),
  );
  const all = [...reported, ...facts.certificates];
  if (all.length === 0) return skipped("no TLS is in use");
  return all.map(({ source, subject, notAfterMs, ...owner }): Outcome => {
    if (notAfterMs === undefined) return unknown(`no certificate from ${source}`);
    const leftMs = notAfterMs - facts.atMs;
    if (leftMs >= EXPIRY.warningMs) return PASSED;
    const when = leftMs > 0 ? `expires in ${spanText(leftMs)}` : `expired ${spanText(-leftMs)} ago`;
    return {
      ...owner,
      severity: leftMs < EXPIRY.criticalMs ? "critical" : "warning",
      degrades: leftMs <= 0,
      summary: "member" in owner ? `has a certificate that ${when}` : `a certificate ${when}`,
      evidence: `the certificate ${subject && `"${subject}" `}of ${source} ${when}`,
      advice:
        "Renew the certificates, with etcdx init renew if init made them. The dates of a file:",
      command: "openssl x509 -noout -subject -enddate -in FILE",
      page: "security.md#certificate-rotation",
    };
  });
};

interface Value {
  readonly member: MemberFacts;
  readonly value: string;
}

/** Such as "5 (n1, n2), 7 (n3)"; undefined if all values are the same. */
function differing(values: readonly Value[]): string | undefined {
  const groups = [...Map.groupBy(values, ({ value }) => value)];
  const texts = groups.map(
    ([value, group]) => `${value} (${namesOf(group.map((one) => one.member))})`,
  );
  return texts.length < 2 ? undefined : texts.join(", ");
}

/** Such as "etcd 3.6.4" or "etcdx 1.2.3". */
export function programOf({ status, metrics }: MemberFacts): string | undefined {
  if (metrics?.isEtcdx) return `etcdx ${metrics.release ?? ""}`.trimEnd();
  return status && metrics && `etcd ${status.version}`;
}

export const faultyReleases = eachWith("metrics", (member, { isEtcdx }) => {
  if (isEtcdx || !/^3\.5\.[0-4]$/.test(member.status?.version ?? "")) return PASSED;
  return {
    severity: "warning",
    summary: "runs a release with known data faults",
    evidence: `${programOf(member)} can lose writes in a crash, or in one during a defragmentation`,
    advice: "Upgrade it to the latest 3.5. To compare the members' data:",
    command: "etcdx ctl endpoint hashkv --cluster",
    page: UPGRADE_PAGE,
  };
});

export const versions: Rule = ({ members }) => {
  const programs = members
    .filter(isUp)
    .map((member) => ({ member, value: programOf(member) ?? "" }));
  const evidence = differing(programs.filter(({ value }) => value !== ""));
  if (evidence === undefined) return PASSED;
  const advice = "Finish the upgrade or migration, one member at a time. Their state:";
  const summary = "the members run different versions";
  return { severity: "warning", summary, evidence, advice, command: STATUS, page: UPGRADE_PAGE };
};

export const settings: Rule = (facts) => {
  const all = facts.members.filter(isUp).flatMap((member) => {
    const quotaBytes = member.status?.quotaBytes;
    const quota = quotaBytes ? [{ name: "quota-backend-bytes", value: bytesText(quotaBytes) }] : [];
    return [...quota, ...(member.metrics?.settings ?? [])].map((each) => ({ ...each, member }));
  });
  const outcomes = [...Map.groupBy(all, ({ name }) => name)].map(([name, values]): Outcome => {
    const evidence = differing(values);
    if (evidence === undefined) return PASSED;
    return {
      severity: "warning",
      summary: `the members differ in ${name}`,
      evidence,
      advice: "Give all members the same value. To see what a configuration sets:",
      command: "etcdx server --check-config --config-file FILE",
      page: "configuration.md#validate-a-configuration",
    };
  });
  return [...outcomes, ...eachWith("metrics", () => PASSED)(facts)];
};
