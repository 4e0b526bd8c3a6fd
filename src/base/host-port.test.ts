// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { hostOf, splitHostPort } from "./host-port.ts";

test.each([
  ["etcd.1:2379", { host: "etcd.1", port: "2379" }],
  ["[fe80::1%eth0]:2379", { host: "fe80::1%eth0", port: "2379" }],
  [":http", { host: "", port: "http" }],
  ["etcd:", { host: "etcd", port: "" }],
  ["etcd", undefined],
  ["::1:2379", undefined],
  ["[::1]", undefined],
  ["[etcd:2379", undefined],
  ["[::1]:1:2", undefined],
])("%s is split into %j", (address, expected) => {
  expect(splitHostPort(address)).toEqual(expected);
  expect(hostOf(address)).toBe(expected?.host ?? address);
});
