// SPDX-License-Identifier: Apache-2.0

import { expect, onTestFinished, test } from "vitest";
import { TestCluster } from "../../support/harness/cluster.ts";
import { asShipped, etcdxCommand } from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { grant, withKeepAlive } from "../conformance/subjects/leases.ts";
import { MemberCalls } from "../conformance/subjects/store.ts";

const TTL = 600;
const MISSING = 99n;

test("renewals that a leader has not read when it crashes are decided by the next", async () => {
  const ours = asShipped(etcdxCommand());
  const cluster = await TestCluster.start([ours, ours, ours], tempDir());
  onTestFinished(() => cluster.dispose());
  const leader = await cluster.leader();
  // One of them becomes the leader itself, with its batch in flight.
  const followers = cluster.endpoints
    .filter((_, at) => at !== leader)
    .map((endpoint) => new MemberCalls(endpoint));
  const ids = await Promise.all(followers.map(async (each) => (await grant(each, TTL)).ID));
  await cluster.member(leader).process?.pause();
  const sent = followers.map(() => Promise.withResolvers<void>());
  const renewed = followers.map((follower, at) => {
    onTestFinished(() => follower.client.close());
    return withKeepAlive(follower, async (stream) => {
      for (const ID of [ids[at] ?? 0n, MISSING]) stream.send({ ID });
      // The same connection, so the member has read the renewals when it responds.
      await follower.range("k", { serializable: true });
      sent[at]?.resolve();
      const responses = [await stream.next(), await stream.next()];
      return new Map(responses.map((response) => [response.ID, response.TTL]));
    });
  });
  await Promise.all(sent.map(({ promise }) => promise));
  await cluster.kill(leader);
  expect(await Promise.all(renewed)).toEqual(
    ids.map(
      (id) =>
        new Map([
          [id, TTL],
          [MISSING, 0],
        ]),
    ),
  );
});
