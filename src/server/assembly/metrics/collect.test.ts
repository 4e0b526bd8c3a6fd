// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { ETCD_VERSION } from "../../../api/versions.ts";
import { MetricRegistry } from "../../telemetry/index.ts";
import { collectIdentity } from "./collect.ts";

test("who the server is shows in labels, the cluster version only once it is known", () => {
  const registry = new MetricRegistry();
  const membership = { clusterVersion: undefined as string | undefined };
  collectIdentity(registry, {
    identity: { memberId: 0xbdae9bbc11dd390dn },
    membership,
    featureGates: [{ name: "AllAlpha", stage: "ALPHA", enabled: false }],
  });
  const text = registry.format();
  expect(text).toContain('etcd_server_id{server_id="bdae9bbc11dd390d"} 1\n');
  expect(text).toContain(`etcd_server_version{server_version="${ETCD_VERSION}"} 1\n`);
  expect(text).toContain('etcd_server_feature_enabled{name="AllAlpha",stage="ALPHA"} 0\n');
  expect(text).not.toContain("etcd_cluster_version");
  membership.clusterVersion = "3.7.0";
  expect(registry.format()).toContain('etcd_cluster_version{cluster_version="3.7"} 1\n');
});
