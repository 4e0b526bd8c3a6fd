// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
// A cluster that grows from one member, including a learner. The cases depend on their order: each
// uses the members that the previous one left.

import { expect, test } from "vitest";
import {
  AuthService,
  ClusterService,
  KVService,
  LeaseService,
  MaintenanceService,
  type Member,
  type MemberAddResponse,
} from "../../../../src/api/gen/etcdserverpb.ts";
import { Client } from "../../../../src/client/index.ts";
import { JOINING } from "../../../support/harness/cluster.ts";
import { freePort } from "../../../support/harness/free-port.ts";
import { sharedCluster } from "../subjects/cluster.ts";
import { KeepAliveStream } from "../subjects/leases.ts";
import { expectRefusal, refusal, refusalOf } from "../subjects/refusal.ts";
import { putRequest, rangeRequest } from "../subjects/requests.ts";
import { describeLongCases, subjectCommand } from "../subjects/subject.ts";
import { WatchStream } from "../subjects/watch-stream.ts";

const tooFew = refusal(
  "UNKNOWN",
  "etcdserver: re-configuration failed due to not enough started members",
);
const unhealthy = refusal("UNAVAILABLE", "etcdserver: unhealthy cluster");
const urlTaken = refusal("FAILED_PRECONDITION", "etcdserver: Peer URLs already exists");
const badUrls = refusal("INVALID_ARGUMENT", "etcdserver: given member URLs are invalid");
const noMember = refusal("NOT_FOUND", "etcdserver: member not found");
const notForLearners = refusal("FAILED_PRECONDITION", "etcdserver: rpc not supported for learner");
const secondLearner = refusal(
  "FAILED_PRECONDITION",
  "etcdserver: too many learner members in cluster",
);
const notLearner = refusal("FAILED_PRECONDITION", "etcdserver: can only promote a learner member");
const badTransferee = refusal("FAILED_PRECONDITION", "etcdserver: bad leader transferee");
/** How long a member must have been connected to count as healthy. */
const HEALTHY_MS = 5000;

describeLongCases("members that come and go", () => {
  // With longer timeouts, a second member of etcd takes more than `HEALTHY_MS` to start.
  const shared = sharedCluster(1, { hasDefaultTimeouts: true });
  const first = () => shared().at(0).client;
  const add = (url: string, isLearner = false): Promise<MemberAddResponse> =>
    first().unary(ClusterService.memberAdd, { peerURLs: [url], isLearner });
  const remove = (ID: bigint) => first().unary(ClusterService.memberRemove, { ID });
  const promote = (ID: bigint, by = 0) =>
    shared().at(by).client.unary(ClusterService.memberPromote, { ID });
  const update = (ID: bigint, url: string) =>
    first().unary(ClusterService.memberUpdate, { ID, peerURLs: [url] });
  const list = async (): Promise<Member[]> =>
    (await first().unary(ClusterService.memberList, { linearizable: false })).members;
  const freeUrl = async (): Promise<string> => `http://127.0.0.1:${await freePort()}`;

  test("S-360 a cluster of one takes a second voter", async () => {
    await shared().cluster.announce(subjectCommand());
    expect(await list()).toHaveLength(2);
  });

  test("S-350 a member that never started has no name and no client URLs", async () => {
    const id = await shared().cluster.id(1);
    const port = shared().cluster.member(1).ports.peer;
    expect((await list()).find(({ ID }) => ID === id)).toEqual({
      ID: id,
      name: "",
      peerURLs: [`http://127.0.0.1:${port}`],
      clientURLs: [],
      isLearner: false,
    });
  });

  test("S-361 a third voter waits for the second to start", async () => {
    await expectRefusal(add(await freeUrl()), tooFew);
  });

  test("S-362 the only member that started is not removed", async () => {
    await expectRefusal(remove(await shared().cluster.id(0)), tooFew);
  });

  test("S-359 a member counts as healthy five seconds after it was reached", async () => {
    const { cluster } = shared();
    const startMs = performance.now();
    await cluster.begin(1, JOINING);
    const port = cluster.member(1).ports.peer;
    const answers = new Set<string>();
    let startedMs = Number.POSITIVE_INFINITY;
    await cluster.until("an answer about the URL", async () => {
      const { message } = await add(`http://127.0.0.1:${port}`).then(() => urlTaken, refusalOf);
      answers.add(message);
      if (message !== tooFew.message) startedMs = Math.min(startedMs, performance.now());
      return message === urlTaken.message || undefined;
    });
    // A member that counts as started so late may have been connected for long enough by then.
    const wasHealthy = startedMs - startMs > HEALTHY_MS && !answers.has(unhealthy.message);
    const expected = wasHealthy ? [tooFew, urlTaken] : [tooFew, unhealthy, urlTaken];
    expect([...answers]).toEqual(expected.map(({ message }) => message));
    expect(performance.now() - startMs).toBeGreaterThan(HEALTHY_MS);
  });

  test("S-352 a peer URL belongs to one member", async () => {
    const port = shared().cluster.member(1).ports.peer;
    await expectRefusal(add(`http://127.0.0.1:${port}`), urlTaken);
  });

  test("S-351 a peer URL has a scheme, a host and a port, and no path", async () => {
    for (const url of ["127.0.0.1:1", "ftp://127.0.0.1:1", "http://127.0.0.1", "http://a:1/b"]) {
      await expectRefusal(add(url), badUrls);
    }
  });

  test("S-355 nobody else is removed, moved or promoted", async () => {
    await expectRefusal(remove(1n), noMember);
    await expectRefusal(update(1n, await freeUrl()), noMember);
    await expectRefusal(promote(1n), noMember);
  });

  test("S-356 new peer URLs leave the rest of a member as it is", async () => {
    const id = await shared().cluster.id(1);
    const before = (await list()).find(({ ID }) => ID === id);
    const [url = ""] = before?.peerURLs ?? [];
    const moved = url.replace("127.0.0.1", "localhost");
    await update(id, moved);
    expect((await list()).find(({ ID }) => ID === id)).toEqual({ ...before, peerURLs: [moved] });
    await update(id, url);
  });

  test("S-357 a member does not move to the peer URL of another one", async () => {
    const port = shared().cluster.member(0).ports.peer;
    await expectRefusal(update(await shared().cluster.id(1), `http://127.0.0.1:${port}`), urlTaken);
  });

  test("S-353 the answer to an add has the member and the whole list", async () => {
    const url = await freeUrl();
    const answer = await shared().cluster.whenHealthy(() => add(url));
    expect(answer.member).toMatchObject({ peerURLs: [url], name: "", isLearner: false });
    expect(answer.members).toHaveLength(3);
    expect(answer.members).toContainEqual(answer.member);
    await remove(answer.member?.ID ?? 0n);
  });

  test("S-354 a member that is added again is another one", async () => {
    const url = await freeUrl();
    const ids: (bigint | undefined)[] = [];
    const secondOf = (): number => Math.floor(Date.now() / 1000);
    for (let added = 0; ids.length < 2;) {
      // The ID is computed from the second, as the server reads it at some time during the call.
      await expect.poll(secondOf).toBeGreaterThan(added);
      const { member } = await add(url, true);
      added = secondOf();
      ids.push(member?.ID);
      await remove(member?.ID ?? 0n);
    }
    expect(ids[0]).not.toBe(ids[1]);
  });

  test("S-373 a learner does not count for the quorum", async () => {
    const { cluster, at } = shared();
    const learner = await cluster.announce(subjectCommand(), { isLearner: true });
    const id = await cluster.id(learner);
    expect((await list()).find(({ ID }) => ID === id)?.isLearner).toBe(true);
    await at(0).put("a", "1");
    await cluster.begin(learner, JOINING);
    await cluster.until("a learner that has the data", async () => {
      const { kvs } = await at(learner).range("a", { serializable: true });
      return kvs.length === 1 || undefined;
    });
  });

  test("S-374 there is one learner, and voters may still be added", async () => {
    await expectRefusal(add(await freeUrl(), true), secondLearner);
    const { member } = await add(await freeUrl());
    await remove(member?.ID ?? 0n);
  });

  test("S-376 a voter is not promoted", async () => {
    await expectRefusal(promote(await shared().cluster.id(1)), notLearner);
  });

  test("S-377 a learner serves what it has", async () => {
    expect((await shared().at(2).range("a", { serializable: true })).count).toBe(1);
  });

  test("S-378 a learner serves no other call", async () => {
    const { client } = shared().at(2);
    const calls = [
      client.unary(KVService.range, rangeRequest("a")),
      client.unary(KVService.put, putRequest("a", "2")),
      client.unary(KVService.deleteRange, rangeRequest("a")),
      client.unary(KVService.txn, {}),
      client.unary(KVService.compact, { revision: 1 }),
      client.unary(LeaseService.leaseGrant, { TTL: 5 }),
      client.unary(AuthService.authStatus, {}),
      client.unary(ClusterService.memberList, {}),
    ];
    await Promise.all(calls.map((call) => expectRefusal(call, notForLearners)));
  });

  test("S-379 a learner keeps no streams", async () => {
    const watch = new WatchStream(shared().at(2).client);
    await expectRefusal(watch.create("a"), notForLearners);
    await expectRefusal(new KeepAliveStream(shared().at(2)).renew(1n), notForLearners);
  });

  test("S-380 a learner gives a snapshot", async () => {
    const stream = shared().at(2).client.serverStream(MaintenanceService.snapshot, {});
    let size = 0;
    for await (const { blob } of stream) size += blob.length;
    expect(size).toBeGreaterThan(0);
  });

  test("S-381 the client library turns from a learner to a voter", async () => {
    const { cluster } = shared();
    const endpoints = [2, 0].map((at) => cluster.endpoints[at] ?? "");
    const client = new Client({ endpoints });
    const options = { deadlineMs: Date.now() + 10_000, repeatable: true };
    const read = client.call(KVService.range, rangeRequest("a"), options);
    expect((await read.finally(() => client.close())).count).toBe(1);
  });

  test("S-382 a learner is not made the leader", async () => {
    const { cluster, at } = shared();
    const targetID = await cluster.id(2);
    const leader = await cluster.leader();
    const call = at(leader).client.unary(MaintenanceService.moveLeader, { targetID });
    await expectRefusal(call, badTransferee);
  });

  test("S-384 a learner is alive and not ready", async () => {
    const ask = async (path: string) =>
      (await fetch(`http://${shared().cluster.endpoints[2]}${path}`)).status;
    expect([await ask("/livez"), await ask("/readyz")]).toEqual([200, 503]);
  });

  test("S-383 a learner leaves where no voter may", async () => {
    const { cluster } = shared();
    const { member } = await add(await freeUrl());
    await expectRefusal(remove(await cluster.id(1)), tooFew);
    expect(await cluster.remove(2, 0)).toEqual({ code: 0, signal: null });
    await remove(member?.ID ?? 0n);
  });

  test("S-375 a learner that is in step is promoted, also by a follower", async () => {
    const { cluster } = shared();
    const learner = await cluster.add(subjectCommand(), { isLearner: true });
    const id = await cluster.id(learner);
    const follower = 1 - (await cluster.leader());
    await cluster.until("a promotion", () => promote(id, follower));
    await cluster.until("a vote for all to see", async () => {
      const lists = await Promise.all(
        [0, 1, learner].map((one) =>
          cluster.ask(one, (client) => client.unary(ClusterService.memberList, {})),
        ),
      );
      return (
        lists.every(({ members }) => members.every((member) => !member.isLearner)) || undefined
      );
    });
  });
});
