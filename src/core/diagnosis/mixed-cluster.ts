// SPDX-License-Identifier: Apache-2.0
//
// The cases in which etcd and etcdx members apply one entry differently, and so get different data
// (ADR 76). The preflight, `observe` and `doctor` all warn of them.

import { equalBytes } from "../../base/bytes.ts";
import type { AuthFacts } from "./facts.ts";
import { isEtcd, namesOf, type Outcome, PASSED, type Rule, STATUS, skipped } from "./finding.ts";

/** The patch releases with the last fixes to applying requests, without and with authentication. */
const PATCHES_MIN: Readonly<Record<string, { plain: number; withAuth: number }>> = {
  "3.5": { plain: 33, withAuth: 36 },
  "3.6": { plain: 14, withAuth: 14 },
  "3.7": { plain: 1, withAuth: 1 },
};
/** etcd keeps the order of equal keys only in a role with at most so many permissions. */
const ORDERED_PERMISSIONS_MAX = 12;
/** A warning names at most so many roles, and a bundle holds no more. */
export const ROLES_NAMED_MAX = 100;

/** Whether etcd may order these permissions of a role, which are sorted by key, unlike etcdx. */
export function hasAmbiguousOrder(permissions: readonly { readonly key: Uint8Array }[]): boolean {
  if (permissions.length <= ORDERED_PERMISSIONS_MAX) return false;
  return permissions.some(({ key }, at) => {
    const next = permissions[at + 1];
    return next !== undefined && equalBytes(key, next.key);
  });
}

interface Release {
  readonly name: string;
  readonly version: string | undefined;
}

function* differences(members: readonly Release[], { hasRoot, ambiguousRoles }: AuthFacts) {
  for (const [version = "", group] of Map.groupBy(members, (member) => member.version)) {
    const [, minor = "", patch] = /^(\d+\.\d+)\.(\d+)/.exec(version) ?? [];
    const least = PATCHES_MIN[minor];
    if (least === undefined || Number(patch) >= (hasRoot ? least.withAuth : least.plain)) continue;
    yield {
      summary: `etcd ${version} applies some requests differently from etcdx`,
      evidence: `the data of ${group.map(({ name }) => name).join(", ")} can then differ from that of an etcdx member`,
      fix: `upgrade etcd to ${minor}.${least.withAuth} or later first`,
      command: STATUS,
      page: "migration.md#upgrade-etcd-first",
    };
  }
  for (const role of ambiguousRoles.slice(0, ROLES_NAMED_MAX)) {
    yield {
      summary: `etcd and etcdx may order the permissions of role ${role} differently`,
      evidence: `it has more than ${ORDERED_PERMISSIONS_MAX} permissions, of which some start at the same key, so a repeated grant can give the members different data`,
      fix: "revoke a permission of this role before you grant it again, or split the role",
      command: "etcdx ctl role list",
      page: "migration.md#roles-with-many-permissions",
    };
  }
}

/** One line for each difference, for the checks before an etcdx member joins. */
export function mixedClusterWarnings(members: readonly Release[], auth: AuthFacts): string[] {
  const lines = Array.from(
    differences(members, auth),
    (one) => `${one.summary}: ${one.evidence}; ${one.fix}`,
  );
  return auth.problem === "" ? lines : [...lines, uncheckedText(auth)];
}

const uncheckedText = ({ problem }: AuthFacts): string =>
  `not all roles were checked for permissions that etcd orders differently: ${problem}`;

const UNREAD: AuthFacts = { hasRoot: false, ambiguousRoles: [], problem: "they were not read" };

export const mixedCluster: Rule = ({ members, auth }) => {
  if (auth === undefined && !members.some(isEtcd)) return skipped("no member is known to run etcd");
  const known = auth ?? UNREAD;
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
  return [...findings, known.problem === "" ? PASSED : skipped(uncheckedText(known))];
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
    page: "migration.md#requests-that-older-releases-apply-differently",
  };
};
