// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
// Three members that are replaced one by one. The cases depend on their order.

import { expect, test } from "vitest";
import { ClusterService } from "../../../../src/api/gen/etcdserverpb.ts";
import { JOINING } from "../../../support/harness/cluster.ts";
import { sharedCluster } from "../subjects/cluster.ts";
import { refusalOf } from "../subjects/refusal.ts";
import { MemberCalls } from "../subjects/store.ts";
import { describeLongCases, subjectCommand } from "../subjects/subject.ts";

describeLongCases("members that are replaced", () => {
  const shared = sharedCluster(3);

  test("S-358 a healthy cluster takes another voter", async () => {
    const { cluster, at } = shared();
    await at(0).put("kept", "1");
    await cluster.whenHealthy(() => cluster.announce(subjectCommand()));
    expect(await cluster.memberNames(0)).toHaveLength(4);
  });

  test("S-369 a member that is removed twice at once is gone", async () => {
    const { cluster, at } = shared();
    const ID = await cluster.id(3);
    // Raft drops the second of two concurrent changes, and etcd never answers it.
    const options = { deadlineMs: 2000 };
    const calls = [0, 1].map((one) =>
      at(one).client.unary(ClusterService.memberRemove, { ID }, options),
    );
    const outcomes = await Promise.allSettled(calls);
    expect(outcomes.map(({ status }) => status)).toContain("fulfilled");
    cluster.members.pop();
    expect(await cluster.memberNames(1)).toHaveLength(3);
  });

  test("S-366 a removed member stops by itself", async () => {
    const { cluster } = shared();
    const [removed] = cluster.members;
    const calls = new MemberCalls(cluster.endpoints[0] ?? "");
    const exit = await cluster.whenHealthy(() => cluster.remove(0, 1));
    expect(exit).toEqual({ code: 0, signal: null });
    const read = refusalOf(await calls.range("kept").catch((error: unknown) => error));
    expect(read.code).toBe("UNAVAILABLE");
    calls.client.close();
    if (removed !== undefined) cluster.members.push(removed);
  });

  test("S-367 a removed member does not come back with its old data", async () => {
    const { cluster } = shared();
    await cluster.begin(2);
    await cluster.member(2).process?.exited();
    cluster.members.pop();
    expect((await cluster.memberNames(0)).toSorted()).toEqual(["n2", "n3"]);
  });

  test("S-368 a cluster outlives all of its first members", async () => {
    const { cluster, at } = shared();
    for (const by of [0, 0, 1]) {
      const joined = await cluster.whenHealthy(() => cluster.announce(subjectCommand(), { by }));
      // The new member exits if it asks one that has not applied the change yet.
      for (let one = 0; one < joined; one++) {
        await expect.poll(() => cluster.memberNames(one)).toHaveLength(joined + 1);
      }
      await cluster.begin(joined, JOINING);
      await cluster.until("a member that has joined", () => at(joined).get("kept"));
      if (cluster.members.length > 3) await cluster.whenHealthy(() => cluster.remove(0, 1));
    }
    expect(await cluster.memberNames(0)).not.toContain("n2");
    await cluster.leader();
    await at(0).put("kept", "2");
    expect((await at(2).get("kept"))?.value).toBe("2");
  });

  test("S-370 a forced new cluster has one member with all data", async () => {
    const { cluster, at } = shared();
    // Stop it gracefully, so that it learns that the last write was committed.
    await cluster.kill(0, "SIGTERM");
    await Promise.all([1, 2].map((one) => cluster.kill(one)));
    cluster.members.length = 1;
    await cluster.begin(0, ["--force-new-cluster"]);
    await cluster.until("a member that leads itself", () => at(0).get("kept"));
    expect(await cluster.memberNames(0)).toHaveLength(1);
    await cluster.kill(0);
    await cluster.run(0);
    expect((await at(0).get("kept"))?.value).toBe("2");
    await at(0).put("kept", "3");
    const joined = await cluster.whenHealthy(() => cluster.add(subjectCommand()));
    const pair = await cluster.until("a member that has joined", () => at(joined).get("kept"));
    expect(pair.value).toBe("3");
  });
});
