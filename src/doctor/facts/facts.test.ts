// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { memberFacts } from "./facts.ts";
import { newMember } from "./member-state.ts";
import { parseMetrics } from "./metrics.ts";

function reading(received: Record<string, number>) {
  const lines = Object.entries(received).map(
    ([id, bytes]) => `etcd_network_peer_received_bytes_total{From="${id}"} ${bytes}`,
  );
  return { atMs: 0, metrics: parseMetrics(lines.join("\n")) };
}

test("the senders are the members whose data has arrived between two readings", () => {
  const member = newMember({ ID: 1n, name: "n1", peerURLs: [], clientURLs: [], isLearner: false });
  member.measuredBefore = reading({ 0: 1, a: 5, b: 5 });
  member.measured = reading({ 0: 2, a: 5, b: 6, c: 1, d: 0 });
  expect(memberFacts(member, []).sample?.senders).toEqual(["b", "c"]);
});
