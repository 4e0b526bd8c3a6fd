// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import type { LogFields } from "../../../base/contracts/logger.ts";
import { openMemoryBackend } from "../../../core/backend/index.ts";
import { MemoryDisk } from "../../../core/backend/memory.ts";
import { ClusterMembership, type MemberChange } from "../../../core/membership/index.ts";
import { MembershipLog } from "./membership-log.ts";

test("every change of the members is told with etcd's words and fields", () => {
  const membership = new ClusterMembership(openMemoryBackend(new MemoryDisk()));
  const lines: [string, LogFields | undefined][] = [];
  const logger = {
    enabled: () => true,
    log: (_level: string, _caller: string, message: string, fields?: LogFields) => {
      lines.push([message, fields]);
    },
  };
  const log = new MembershipLog(membership, { clusterId: 10n, memberId: 11n }, logger);
  const own = { "cluster-id": "a", "local-member-id": "b" };
  const member = { id: 12n, name: "", clientUrls: [], isLearner: true, peerUrls: ["http://a:1"] };
  const told = (change: MemberChange): unknown => {
    membership.change(change);
    log.update();
    return lines.splice(0);
  };
  expect(told({ kind: "add", member })).toEqual([
    [
      "added member",
      {
        ...own,
        "added-peer-id": "c",
        "added-peer-peer-urls": ["http://a:1"],
        "added-peer-is-learner": true,
      },
    ],
  ]);
  log.update();
  expect(lines).toEqual([]);
  expect(told({ kind: "update", id: 12n, peerUrls: ["http://b:1"] })).toMatchObject([
    ["updated member", { "updated-remote-peer-urls": ["http://b:1"] }],
  ]);
  expect(told({ kind: "promote", id: 12n })).toEqual([
    ["promote member", { ...own, "promoted-member-id": "c" }],
  ]);
  expect(told({ kind: "remove", id: 12n })).toMatchObject([
    ["removed member", { "removed-remote-peer-id": "c", "removed-remote-peer-is-learner": false }],
  ]);
});
