// SPDX-License-Identifier: Apache-2.0
//
// The cluster version, which the members agree on, and its changes. It follows the members' oldest
// release upwards automatically, and goes down by one minor version on request: then members may be
// replaced by ones of the previous release.

import { CLUSTER_VERSION, MIN_CLUSTER_VERSION } from "../../api/versions.ts";
import { invariant } from "../../base/invariant.ts";
import {
  fullText,
  isBelow,
  parseVersion,
  type StorageVersion,
  wholeText,
} from "../backend/index.ts";

function known(text: string): StorageVersion {
  const version = parseVersion(text);
  invariant(version !== undefined, `${text} is not a version`);
  return version;
}

const OWN = known(CLUSTER_VERSION);
const LOWEST = known(MIN_CLUSTER_VERSION);

const V3_5 = known("3.5.0");

/** Whether a release or a cluster version predates the entries that etcd 3.5 added. */
export function isBefore35(text: string): boolean {
  const version = parseVersion(text);
  return version !== undefined && isBelow(version, V3_5);
}

/** Whether a member may run an earlier minor version of etcd. The version is undefined until it is decided. */
export function mayHaveOlderMembers(clusterVersion: string | undefined): boolean {
  return clusterVersion !== CLUSTER_VERSION;
}

/** 3.0 is no evidence of an old member: a new cluster has it until all members have responded. */
function isOf34(clusterVersion: string): boolean {
  return isBefore35(clusterVersion) && clusterVersion !== MIN_CLUSTER_VERSION;
}

/** Whether the cluster had a member of etcd 3.4, and has not seen all members upgraded since. */
export function mayHave34Members(cluster: {
  readonly clusterVersion: string | undefined;
  readonly size: number;
}): boolean {
  return cluster.size > 1 && isOf34(cluster.clusterVersion ?? "");
}

/** Whether a downgrade is in progress, and its target; empty if not. */
export interface Downgrade {
  readonly enabled: boolean;
  readonly targetVersion: string;
}

export const NO_DOWNGRADE: Downgrade = { enabled: false, targetVersion: "" };

/** The downgrade's row in the bucket `cluster`, as Go writes it. */
export function encodeDowngrade({ enabled, targetVersion }: Downgrade): string {
  return `{"target-version":${JSON.stringify(targetVersion)},"enabled":${enabled}}`;
}

/** Throws a `SyntaxError` on invalid text. */
export function decodeDowngrade(text: string): Downgrade {
  const row = JSON.parse(text);
  const target: unknown = row?.["target-version"];
  if (row?.enabled !== true) return NO_DOWNGRADE;
  if (typeof target === "string" && parseVersion(target) !== undefined) {
    return { enabled: true, targetVersion: target };
  }
  throw new SyntaxError(`the downgrade record has no version: ${text}`);
}

/** Parses a downgrade's target like etcd: `3.6` and `3.6.2` are both 3.6.0. */
export function parseTarget(text: string): string | undefined {
  const version = parseVersion(text) ?? parseVersion(`${text}.0`);
  return version && fullText(version);
}

/** A cluster goes down by one minor version at a time. */
function isNextBelow(target: string, from: StorageVersion): boolean {
  return target === fullText({ major: from.major, minor: from.minor - 1 });
}

export type DowngradeRefusal = "undecided" | "wrongTarget" | "underWay";

/** Why a cluster in this state cannot be downgraded to `target`, if so. */
export function refusedDowngrade(
  { clusterVersion = "", downgrade }: Pick<ClusterVersions, "clusterVersion" | "downgrade">,
  target: string,
): DowngradeRefusal | undefined {
  const current = parseVersion(clusterVersion);
  if (current === undefined) return "undecided";
  if (!isNextBelow(target, current)) return "wrongTarget";
  return downgrade.enabled ? "underWay" : undefined;
}

/** The facts that determine a cluster's next version. */
export interface ClusterVersions {
  /** `major.minor.patch`; undefined until it is decided. */
  readonly clusterVersion: string | undefined;
  readonly downgrade: Downgrade;
  /** The releases of all members; undefined for one that does not answer. */
  readonly servers: readonly (string | undefined)[];
}

export type VersionDecision =
  | { readonly kind: "keep" }
  | { readonly kind: "set"; readonly version: string }
  /** The current downgrade cannot continue from this version; `of` says whose it is. */
  | { readonly kind: "stuck"; readonly of: string; readonly version: string };

const KEEP: VersionDecision = { kind: "keep" };

/**
 * The next cluster version, as decided by the leader. While a member does not answer, a new cluster
 * gets the lowest version, and an older one keeps its own.
 * @param versionMax limits a rise, like a member of that release; it never lowers the version
 */
export function decideClusterVersion(
  versions: ClusterVersions,
  versionMax?: string,
): VersionDecision {
  const { clusterVersion, downgrade } = versions;
  // etcd 3.4 panics on the entry that sets the version.
  if (versions.servers.some((server) => isBefore35(server ?? ""))) return KEEP;
  const limit = versionMax === undefined || downgrade.enabled ? [] : [versionMax];
  const lowest = lowestOf([...versions.servers, ...limit]);
  const current = parseVersion(clusterVersion ?? "");
  if (current === undefined) {
    return { kind: "set", version: lowest ? fullText(lowest) : MIN_CLUSTER_VERSION };
  }
  if (lowest === undefined) return KEEP;
  if (!downgrade.enabled) {
    const isRise = current.major === lowest.major && isBelow(current, lowest);
    return isRise ? { kind: "set", version: fullText(lowest) } : KEEP;
  }
  const { targetVersion } = downgrade;
  if (targetVersion === fullText(current)) return KEEP;
  if (!isNextBelow(targetVersion, current)) {
    return { kind: "stuck", of: "cluster-version", version: wholeText(current) };
  }
  if (!isNextBelow(targetVersion, lowest)) {
    return { kind: "stuck", of: "minimal-server-version", version: wholeText(lowest) };
  }
  return { kind: "set", version: targetVersion };
}

function lowestOf(servers: readonly (string | undefined)[]): StorageVersion | undefined {
  let lowest: StorageVersion | undefined;
  for (const server of servers) {
    const version = parseVersion(server ?? "");
    if (version === undefined) return undefined;
    if (lowest === undefined || isBelow(version, lowest)) lowest = version;
  }
  return lowest;
}

/** Whether every member runs a release of the downgrade's target version. */
export function isDowngraded({ downgrade, servers }: Omit<ClusterVersions, "clusterVersion">) {
  const isThere = (server: string | undefined): boolean =>
    parseTarget(server ?? "") === parseTarget(downgrade.targetVersion);
  return downgrade.enabled && servers.every(isThere);
}

/**
 * Why a member of this release cannot join a cluster, if so. `told` are the versions reported by
 * the other members; invalid ones are ignored.
 */
export function refusedJoin(told: readonly string[], isDowngrading: boolean): string | undefined {
  const old = told.find(isOf34);
  if (old !== undefined) {
    return (
      `incompatible with current running cluster: the cluster version is ${old}, and its members ` +
      "would crash; upgrade all of them to etcd 3.5 first"
    );
  }
  const { major, minor } = OWN;
  // During a downgrade, a cluster accepts members of the target release and no later ones.
  const newest = isDowngrading ? { major, minor: minor + 1 } : OWN;
  const oldest = isDowngrading ? newest : LOWEST;
  const versions = told.flatMap((text) => parseVersion(text) ?? []);
  const isMisfit = (version: StorageVersion): boolean =>
    isBelow(version, oldest) || isBelow(newest, version);
  const misfit = versions.find(isMisfit);
  if (versions.length > 0 && misfit === undefined) return undefined;
  const found =
    misfit === undefined
      ? "none of its members reports a version; start them first"
      : "the cluster version is " +
        `${fullText(misfit)}${isDowngrading ? ", with a downgrade in progress" : ""}`;
  return (
    `incompatible with current running cluster: ${found}; this release can join clusters ` +
    `from version ${fullText(oldest)} to ${fullText(newest)}`
  );
}

/** Why a member of this release cannot belong to a cluster of that version, if so. */
export function tooOldFor(clusterVersion: string | undefined): string | undefined {
  const version = parseVersion(clusterVersion ?? "");
  if (version === undefined || !isBelow(OWN, version)) return undefined;
  return (
    "invalid downgrade; server version is lower than determined cluster version: the cluster " +
    `version is ${clusterVersion}, but this member runs ${CLUSTER_VERSION}; start the release ` +
    "that wrote this data, and downgrade the cluster first (etcdctl downgrade enable)"
  );
}
