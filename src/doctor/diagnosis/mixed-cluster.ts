// SPDX-License-Identifier: Apache-2.0
//
// The cases in which etcd and etcdx members apply one entry differently, and so get different data
// (ADR 76). The preflight, `observe` and `doctor` all warn of them.

import type { AuthFacts } from "./facts.ts";
import { isEtcd, namesOf, type Outcome, PASSED, type Rule, STATUS, skipped } from "./finding.ts";

/** The patch releases with the last fixes to applying requests, without and with authentication. */
const PATCHES_MIN: Readonly<Record<string, { plain: number; withAuth: number }>> = {
  "3.5": { plain: 33, withAuth: 36 },
  "3.6": { plain: 14, withAuth: 14 },
  "3.7": { plain: 1, withAuth: 1 },
};

/** The patch release that this version of etcd needs beside etcdx; undefined if it is recent enough. */
function neededPatch(version: string, hasAuth: boolean): string | undefined {
  const [, minor = "", patch] = /^(\d+\.\d+)\.(\d+)/.exec(version) ?? [];
  const least = PATCHES_MIN[minor];
  if (least === undefined || Number(patch) >= (hasAuth ? least.withAuth : least.plain)) return;
  return `${minor}.${least.withAuth}`;
}

/**
 * Why an etcdx member must not come into a cluster with authentication and these members. There, even
 * permitted writes are applied differently.
 */
export function unpatchedPeerProblem(members: readonly Release[]): string | undefined {
  const old = members.flatMap(({ name, version = "" }) => {
    const needed = neededPatch(version, true);
    return needed === undefined ? [] : `${name} from ${version} to ${needed}`;
  });
  if (old.length === 0) return undefined;
  return `with authentication, etcdx would reject writes that older patch releases of etcd acknowledge: upgrade ${old.join(", ")} first, stop all members before you migrate them, set the key allow-unpatched-peers in a --config-file, or without one, set --allow-unpatched-peers`;
}

interface Release {
  readonly name: string;
  readonly version: string | undefined;
}

function* differences(members: readonly Release[], { hasRoot }: AuthFacts) {
  for (const [version = "", group] of Map.groupBy(members, (member) => member.version)) {
    const needed = neededPatch(version, hasRoot);
    if (needed === undefined) continue;
    yield {
      summary: `etcd ${version} applies some requests differently from etcdx`,
      evidence: `the data of ${group.map(({ name }) => name).join(", ")} can then differ from that of an etcdx member`,
      fix: `upgrade etcd to ${needed} or later first`,
      command: STATUS,
      page: "migration.md#upgrade-etcd-first",
    };
  }
}

/** One line for each difference, for the checks before an etcdx member joins. */
export function mixedClusterWarnings(members: readonly Release[], auth: AuthFacts): string[] {
  return Array.from(
    differences(members, auth),
    (one) => `${one.summary}: ${one.evidence}; ${one.fix}`,
  );
}

export const mixedCluster: Rule = ({ members, auth }) => {
  if (auth === undefined && !members.some(isEtcd)) return skipped("no member is known to run etcd");
  const known = auth ?? { hasRoot: false };
  const releases = members.map(({ name, status }) => ({ name, version: status?.version }));
  // The owner of a cluster without etcdx may plan no migration, and a warning changes the exit code.
  const isMixed = members.some(({ metrics }) => metrics?.isEtcdx);
  const severity = isMixed ? "warning" : "info";
  const findings = Array.from(differences(releases, known), ({ fix, ...found }): Outcome => {
    return {
      ...found,
      severity,
      advice: `To run etcd and etcdx members together, ${fix}. The current state:`,
    };
  });
  return [...findings, PASSED];
};

/** etcd 3.5 enforces only the type of alarm that was raised last, and none once either is disarmed. */
export const twoAlarms: Rule = ({ members, alarms = [] }) => {
  const old = members.filter(({ status }) => status?.version.startsWith("3.5."));
  const types = new Set(alarms.map(({ name }) => name));
  if (types.size < 2 || old.length === 0 || old.length === members.length) return [];
  return {
    severity: "warning",
    summary: "etcd 3.5 does not enforce both alarms",
    evidence: `${namesOf(old)} can apply writes that later versions reject`,
    advice: "Stop the clients until all alarms are disarmed. Then compare the members' data:",
    command: "etcdx ctl endpoint hashkv --cluster",
    page: "reference/migration.md#requests-that-older-releases-apply-differently",
  };
};
