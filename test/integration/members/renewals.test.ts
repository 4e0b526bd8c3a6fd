// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough

import { expect, onTestFinished, test } from "vitest";
import { BATCHES_MAX } from "../../../src/server/peers/renewal-batches.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import { asShipped, etcdxCommand } from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { grant, withKeepAlive } from "../conformance/subjects/leases.ts";
import { MemberCalls } from "../conformance/subjects/store.ts";

const TTL = 600;
const MISSING = 99n;

/** Each follower has granted one lease. */
async function withSilentLeader() {
  const ours = asShipped(etcdxCommand());
  const cluster = await TestCluster.start([ours, ours, ours], tempDir(), {
    hasDefaultTimeouts: true,
  });
  onTestFinished(() => cluster.dispose());
  const leader = await cluster.leader();
  const followers = cluster.endpoints
    .filter((_, at) => at !== leader)
    .map((endpoint) => new MemberCalls(endpoint));
  for (const follower of followers) onTestFinished(() => follower.client.close());
  const ids = await Promise.all(followers.map(async (each) => (await grant(each, TTL)).ID));
  await cluster.member(leader).process?.pause();
  return { cluster, leader, followers, ids };
}

test("renewals that wait for a silent leader do not delay those at the next", async () => {
  const { followers, ids } = await withSilentLeader();
  const renewed = followers.map((follower, at) =>
    withKeepAlive(follower, async (stream) => {
      for (let count = 0; count < 2 * BATCHES_MAX; count++) {
        stream.send({ ID: ids[at] ?? 0n });
        await follower.range("k", { serializable: true });
      }
      // This read ends with the election, by a response or "leader changed".
      await follower.range("k").catch(() => {});
      stream.send({ ID: ids[at] ?? 0n });
      // Without a response before it, the timeout of the first renewal would end the stream.
      return (await stream.next()).TTL;
    }),
  );
  expect(await Promise.all(renewed)).toEqual([TTL, TTL]);
});

test("renewals that a leader has not read when it crashes are decided by the next", async () => {
  // One of the followers becomes the leader itself, with its batch in flight.
  const { cluster, leader, followers, ids } = await withSilentLeader();
  const sent = followers.map(() => Promise.withResolvers<void>());
  const renewed = followers.map((follower, at) => {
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

test("a follower that cannot dial its leader renews leases", async () => {
  const ours = asShipped(etcdxCommand());
  const cluster = await TestCluster.start([ours, ours], tempDir(), { isGated: true });
  onTestFinished(() => cluster.dispose());
  const leader = await cluster.leader();
  const follower = new MemberCalls(cluster.endpoints[1 - leader] ?? "");
  onTestFinished(() => follower.client.close());
  const { ID } = await grant(follower, TTL);
  cluster.member(leader).gate?.shut();
  await cluster.member(1 - leader).process?.logged("peer became inactive");
  const renewed = await withKeepAlive(follower, (stream) => {
    stream.send({ ID });
    return stream.next();
  });
  expect(renewed.TTL).toBe(TTL);
});
