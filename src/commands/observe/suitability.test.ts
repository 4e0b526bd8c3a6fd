// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { suitability } from "./suitability.ts";

test.each([
  ["etcd-0", "http://etcd-0.etcd-headless.db.svc.cluster.local:2380", "a Helm chart"],
  ["store-0", "https://store-0.store:2380", "a Helm chart"],
  ["talos-abc-def", "https://10.0.0.1:2380", "Talos"],
  ["prod-control-plane-x7k2p", "https://10.0.0.1:2380", "Cluster API"],
  ["kind-control-plane", "https://10.0.0.1:2380", undefined],
  ["etcd-0", "https://etcd-0.example.com:2380", undefined],
])("without access to the keys, the member %s at %s suggests %s", async (name, url, platform) => {
  const members = [{ id: 1n, name, peerUrls: [url], clientUrls: [], isLearner: false }];
  const call = () => Promise.reject(new Error("permission denied"));
  expect(await suitability({ members, call })).toEqual({
    doubts: platform ? [expect.stringContaining(`the member ${name} suggests ${platform}`)] : [],
    warnings: [expect.stringContaining("the keys were not checked")],
  });
});
