// SPDX-License-Identifier: Apache-2.0
//
// The storage version: the version of etcd that a member's data is written for. It is in `meta`
// from 3.6 on; data without it counts as 3.5. Data of 3.5, 3.6 and 3.7 differs only in this
// version, so a migration only has to check whether it may be changed. Each member has its own,
// which follows the cluster version; hashes leave it out.

import { META_KEYS } from "../../api/storage-schema.ts";
import type { Backend } from "./backend.ts";

export interface StorageVersion {
  readonly major: number;
  readonly minor: number;
  /** Only used to check whether data already has a version; 0 if absent. */
  readonly patch?: number;
}

export const FIRST_WITH_KEY: StorageVersion = { major: 3, minor: 6 };
export const OLDEST: StorageVersion = { major: 3, minor: 5 };
const NEWEST: StorageVersion = { major: 3, minor: 7 };

/** `3.6` */
export function shortText({ major, minor }: StorageVersion): string {
  return `${major}.${minor}`;
}

/** `3.6.0`, as stored; versions set by a migration have no patch. */
export function fullText(version: StorageVersion): string {
  return `${shortText(version)}.0`;
}

/** A version with the patch that it has. */
export function wholeText(version: StorageVersion): string {
  return `${shortText(version)}.${version.patch ?? 0}`;
}

export function isBelow(a: StorageVersion, b: StorageVersion): boolean {
  return a.major < b.major || (a.major === b.major && a.minor < b.minor);
}

export function isSame(a: StorageVersion, b: StorageVersion): boolean {
  return a.major === b.major && a.minor === b.minor && (a.patch ?? 0) === (b.patch ?? 0);
}

/**
 * Parses a version like etcd: `3.7.4`, possibly with a suffix after a dash; undefined for other
 * text.
 */
export function parseVersion(text: string): StorageVersion | undefined {
  const pattern = /^(\d{1,18})\.(\d{1,18})\.(\d{1,18})(?:-[0-9A-Za-z.-]*)?(?:\+[0-9A-Za-z.-]*)?$/;
  const [, ...parts] = pattern.exec(text) ?? [];
  const [major, minor, patch] = parts.map(Number);
  if (major === undefined || minor === undefined || patch === undefined) return undefined;
  return { major, minor, patch };
}

/** The version in `meta`; undefined if it is invalid. */
export function parseStored(value: Uint8Array | undefined): StorageVersion | undefined {
  return value === undefined ? undefined : parseVersion(new TextDecoder().decode(value));
}

/** The version that etcd assumes for a store; undefined if nothing was applied to it. */
export function storageVersionOf(
  backend: Pick<Backend, "get" | "boundary">,
): StorageVersion | undefined {
  const stored = parseStored(backend.get("meta", META_KEYS.storageVersion));
  return stored ?? (backend.boundary.term === 0 ? undefined : OLDEST);
}

/** The value in `meta` for a version; undefined if the key must be absent. */
export function storedForm(version: StorageVersion): Uint8Array | undefined {
  return isBelow(version, FIRST_WITH_KEY) ? undefined : new TextEncoder().encode(fullText(version));
}

/** Writes the version into `meta`, or removes it; durable with the next commit. */
export function putStorageVersion(backend: Backend, version: StorageVersion): void {
  const value = storedForm(version);
  if (value === undefined) backend.delete("meta", META_KEYS.storageVersion);
  else backend.put("meta", META_KEYS.storageVersion, value);
}

export type MigrationPlan =
  /** The intermediate versions, the target last. */
  | { readonly kind: "steps"; readonly steps: readonly StorageVersion[] }
  /** The reason, in etcd's words. */
  | { readonly kind: "refused"; readonly problem: string; readonly isOtherMajor: boolean };

/**
 * How to get from one version to another, minor by minor. `least` returns the oldest version that
 * understands the log's contents; it is called only when needed.
 */
export function planMigration(
  from: StorageVersion,
  to: StorageVersion,
  least: () => StorageVersion,
): MigrationPlan {
  const refused = (problem: string): MigrationPlan => ({
    kind: "refused",
    problem,
    isOtherMajor: from.major !== to.major,
  });
  if (from.major !== to.major) {
    return refused("cannot create migration plan: changing major storage version is not supported");
  }
  const steps: StorageVersion[] = [];
  const { major } = from;
  for (let minor = from.minor; minor !== to.minor;) {
    const isUp = minor < to.minor;
    // A step has to be known by the later of its two versions.
    const version = { major, minor: isUp ? minor + 1 : minor };
    const problem = unknownVersion(version);
    if (problem !== undefined) return refused(`cannot create migration plan: ${problem}`);
    minor += isUp ? 1 : -1;
    steps.push({ major, minor });
  }
  const needed = isBelow(to, from) ? least() : to;
  if (!isBelow(to, needed)) return { kind: "steps", steps };
  return refused(
    "cannot downgrade storage, WAL contains newer entries, as the target version " +
      `(${fullText(to)}) is lower than the version (${fullText(needed)}) detected from WAL logs`,
  );
}

/** Why this program cannot migrate a version; undefined if it can. */
function unknownVersion(version: StorageVersion): string | undefined {
  const isKnown = !isBelow(version, FIRST_WITH_KEY) && !isBelow(NEWEST, version);
  return isKnown ? undefined : `version ${JSON.stringify(fullText(version))} is not supported`;
}

/** Why a member must not start on a store of this version; undefined if it may. */
export function unsupportedVersion(version: StorageVersion): string | undefined {
  const next = { major: version.major, minor: version.minor + 1 };
  if (version.major === NEWEST.major && isSame(next, FIRST_WITH_KEY)) return undefined;
  return unknownVersion(version);
}
