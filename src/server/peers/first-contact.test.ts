// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { createMessage, MessageType } from "../../core/raft/index.ts";
import { FirstContact } from "./first-contact.ts";
import type { RemoteCluster } from "./remote-cluster.ts";

const member = (id: bigint, clientUrls: string[] = []) => ({
  id,
  name: `m${id}`,
  isLearner: false,
  peerUrls: [`p${id}`],
  clientUrls,
});
const NEW = { clusterId: 9n, members: [member(1n), member(2n)] };
const USED = { clusterId: 9n, members: [member(1n, ["c1"]), member(2n, ["c2"])] };

/** Member 1 sends one vote to member 2 for each response of that peer; returns what happens. */
async function eventsWith(...responses: (RemoteCluster | undefined)[]): Promise<string> {
  const events: string[] = [];
  let response: Promise<RemoteCluster | undefined>;
  const contact = new FirstContact({
    identity: { clusterId: 9n, memberId: 1n },
    clusterAt: () => response,
    send: (messages) => events.push(`sent ${messages.map(({ term }) => term)}`),
    confirmed: () => events.push("confirmed"),
    refuted: () => events.push("refuted"),
    failed: ({ message }) => events.push(message),
  });
  for (const [term, each] of responses.entries()) {
    response = Promise.resolve(each);
    contact.send([createMessage({ type: MessageType.MsgVoteResp, to: 2n, term })]);
    await response;
  }
  return events.join("; ");
}

test("silence, another cluster and a peer that lists nobody release no vote", async () => {
  const noEvidence = [undefined, { ...NEW, clusterId: 8n }, { ...NEW, members: [] }];
  expect(await eventsWith(...noEvidence)).toBe("");
  expect(await eventsWith(...noEvidence, NEW, USED)).toBe("confirmed; sent 0,1,2,3; sent 4");
});

test("a member that its peer knows as started never votes", async () => {
  expect(await eventsWith(undefined, USED, NEW)).toBe("refuted");
});
