// SPDX-License-Identifier: Apache-2.0

import { CLUSTER_KEYS, META_KEYS } from "../../api/storage-schema.ts";
import type { ExportEdits } from "../../member/conversion/index.ts";

export type StorageVersion = "3.5" | "3.6" | "3.7";

/** The versions in a store. */
export interface StoredVersions {
  readonly storage: Uint8Array | undefined;
  readonly cluster: Uint8Array | undefined;
}

/**
 * Lowers versions to those that the target etcd knows: it refuses to start with later ones. The storage
 * version follows the cluster version, as in a running member; a replay changes only the latter.
 */
export function versionEdits(stored: StoredVersions, limit: StorageVersion): ExportEdits {
  const [storage, cluster] = [stored.storage, stored.cluster].map(
    (value) => value && atMost(new TextDecoder().decode(value), limit),
  );
  const row = (key: Uint8Array, version?: string) => ({
    key,
    value: version === undefined ? undefined : new TextEncoder().encode(version),
  });
  // A cluster has version 3.0 until its members have reported theirs.
  const version = (minorOf(cluster ?? "") > 0 ? cluster : storage) ?? cluster ?? `${limit}.0`;
  // etcd 3.5 cannot take part in a downgrade.
  const downgrade = limit === "3.5" ? [row(CLUSTER_KEYS.downgrade)] : [];
  return new Map([
    ["cluster", [row(CLUSTER_KEYS.version, cluster), ...downgrade]],
    // Data of 3.5 lacks this key. etcd 3.5 would keep it, and a later 3.6 would reject a higher version.
    [
      "meta",
      [row(META_KEYS.storageVersion, minorOf(version) > minorOf("3.5") ? version : undefined)],
    ],
  ]);
}

/** The version, or the highest one that `limit` allows. */
export function atMost(version: string, limit: StorageVersion): string {
  return minorOf(version) > minorOf(limit) ? `${limit}.0` : version;
}

export function minorOf(version: string): number {
  return Number(/^3\.(\d+)/.exec(version)?.[1] ?? 0);
}
