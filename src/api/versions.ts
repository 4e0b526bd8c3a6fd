// SPDX-License-Identifier: Apache-2.0

/** The etcd release with which etcdx is compatible. */
export const ETCD_VERSION = "3.7.5";
/** `major.minor` of the client API. */
export const API_VERSION = "3.7";
/** Cluster and storage version of a cluster whose members all run this release. */
export const CLUSTER_VERSION = "3.7.0";
/** The lowest cluster version a member can work with. */
export const MIN_CLUSTER_VERSION = "3.0.0";
/** etcdx's own version. */
export const ETCDX_VERSION = "0.11.0";

/** Defined by `scripts/build.ts`. */
declare const BUILD_COMMIT: string | undefined;
/** The commit of this build, with `-dirty` if files were modified; `unknown` outside a Git checkout. */
export const ETCDX_COMMIT: string = typeof BUILD_COMMIT === "string" ? BUILD_COMMIT : "unknown";

/** `3.7` of `3.7.0`, as logs have the version of a cluster. */
export function withoutPatch(version: string): string {
  return version.split(".", 2).join(".");
}
