// SPDX-License-Identifier: Apache-2.0

import { CLUSTER_KEYS, META_KEYS } from "../../api/storage-schema.ts";
import type { ExportEdits } from "../../convert/index.ts";

export type StorageVersion = "3.5" | "3.6" | "3.7";

/** The versions in a store. */
export interface StoredVersions {
  readonly storage: Uint8Array | undefined;
  readonly cluster: Uint8Array | undefined;
}

/** Lowers versions to those that the target etcd knows: it refuses to start with later ones. */
export function versionEdits(stored: StoredVersions, limit: StorageVersion): ExportEdits {
  const text = (value: Uint8Array): string => new TextDecoder().decode(value);
  const edit = (key: Uint8Array, version: string) => [
    { key, value: new TextEncoder().encode(atMost(version, limit)) },
  ];
  const storage = stored.storage === undefined ? `${limit}.0` : text(stored.storage);
  const cluster =
    stored.cluster === undefined ? [] : edit(CLUSTER_KEYS.version, text(stored.cluster));
  if (limit !== "3.5") {
    return new Map([
      ["cluster", cluster],
      ["meta", edit(META_KEYS.storageVersion, storage)],
    ]);
  }
  // Later versions recognize data of 3.5 by the missing key, and 3.5 cannot take part in a downgrade.
  return new Map([
    ["cluster", [...cluster, { key: CLUSTER_KEYS.downgrade, value: undefined }]],
    ["meta", [{ key: META_KEYS.storageVersion, value: undefined }]],
  ]);
}

/** The version, or the highest one that `limit` allows. */
export function atMost(version: string, limit: StorageVersion): string {
  return minorOf(version) > minorOf(limit) ? `${limit}.0` : version;
}

export function minorOf(version: string): number {
  return Number(/^3\.(\d+)/.exec(version)?.[1] ?? 0);
}
