// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import {
  type PeerFacts,
  peerFindings,
  quotaFindings,
  spaceFindings,
} from "./migration-preflight.ts";

function peer(server: string | undefined, cluster = "3.5.0", isSelf = false): PeerFacts {
  const versions = server === undefined ? undefined : { server, cluster };
  return { name: "n\x1b", urls: ["http://a:2380"], isSelf, versions };
}

test.each([
  [99, /^problem: .*the migration needs.*\nwarning: .*a second copy.*$/],
  [299, /^warning: .*the migration needs.*\nwarning: .*a second copy.*$/],
  [300, /^note: .*\nwarning: .*a second copy.*$/],
  [419, /^note: .*\nwarning: .*a second copy.*$/],
  [421, /^note: .*$/],
])("%d free bytes for a database of 100", (free, expected) => {
  const lines = spaceFindings(100, free).map(({ level, text }) => `${level}: ${text}`);
  expect(lines.join("\n")).toMatch(expected);
});

test.each([
  [1.9e9, 2e9, 16e9, /^$/],
  [3e9, 2e9, 16e9, /^warning: .*exceeds the quota of 2.0 GB[^\n]*$/],
  [1e9, 2e9, 8e9, /^warning: the disk has 8.0 GB, .* need up to 15 GB[^\n]*$/],
  [3e9, -1, 8e9, /^$/],
])("a database of %d bytes, a quota of %d and a disk of %d", (database, quota, disk, expected) => {
  const lines = quotaFindings(database, quota, disk).map(({ level, text }) => `${level}: ${text}`);
  expect(lines.join("\n")).toMatch(expected);
});

test.each([
  [peer("3.5.16"), "3.5.0", /^note: member .* reports version 3.5.16$/],
  [peer("3.5.16"), undefined, /warning: .*set --max-cluster-version=3.5/],
  [peer("3.4.23", "3.4.0"), undefined, /^problem: .*upgrade all members/],
  [peer("3.4.23", "3.4.0", true), undefined, /^note: [^\n]*$/],
  [peer("3.8.0", "3.8.0"), undefined, /problem: invalid downgrade/],
  [peer(undefined), undefined, /^warning: .*does not respond/],
  [peer(undefined, "", true), undefined, /^$/],
])("the peer %j with the limit %s", (facts, limit, expected) => {
  const lines = peerFindings([facts], limit).map(({ level, text }) => `${level}: ${text}`);
  expect(lines.join("\n")).toMatch(expected);
  expect(lines.join()).not.toContain("\x1b");
});
