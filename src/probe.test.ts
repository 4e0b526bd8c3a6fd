// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { isProbe } from "./probe.ts";

test.each([
  ["etcdctl", "--cacert ca.pem endpoint --cluster=true health", true],
  ["etcdx", "ctl endpoint health", true],
  ["etcdctl", "watch endpoint health", false],
  ["etcdctl", "put endpoint health", true],
  ["etcdx", "ctl get key --snapshot=file", false],
  ["etcdctl", "endpoint --user health status", false],
  ["etcdx", "util endpoint health", false],
  ["etcd", "endpoint health", false],
] as const)("%s %s is a probe: %s", (name, words, expected) => {
  expect(isProbe(name, words.split(" "))).toBe(expected);
});
