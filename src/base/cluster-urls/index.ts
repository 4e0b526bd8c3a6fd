// SPDX-License-Identifier: Apache-2.0
//
// The addresses of members in etcd's flags: URLs by Go's rules, the initial cluster, and etcd's
// checks of both before it founds or restores a cluster.

export {
  checkInitialCluster,
  type InitialCluster,
  parseInitialCluster,
} from "./initial-cluster.ts";
export {
  checkBindUrls,
  checkHostUrls,
  isLoopback,
  isSecure,
  joinUrls,
  type MemberUrl,
  parseMemberUrls,
} from "./member-urls.ts";
export { compareUrls, type HostAddress } from "./same-urls.ts";
