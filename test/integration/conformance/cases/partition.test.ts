// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
// Five members, of which some are partitioned or stopped. The cases depend on their order: the last
// ones remove members.

import { expect, test } from "vitest";
import { ClusterService, KVService } from "../../../../src/api/gen/etcdserverpb.ts";
import { metricsText } from "../../../support/harness/metrics.ts";
import { sharedCluster } from "../subjects/cluster.ts";
import { expectRefusal, refusal } from "../subjects/refusal.ts";
import { putRequest } from "../subjects/requests.ts";
import { describeLongCases } from "../subjects/subject.ts";

const SIZE = 5;
/** The only member that changes the membership without the strict check. */
const LENIENT = 4;

/** The IDs of the members that this one is connected to. */
async function activePeers(endpoint = ""): Promise<Set<bigint>> {
  const metrics = await metricsText(endpoint);
  const links = metrics.matchAll(/^etcd_network_active_peers\{.*Remote="(\w+)".* 1$/gm);
  return new Set([...links].map(([, id]) => BigInt(`0x${id}`)));
}

describeLongCases("five members", () => {
  const shared = sharedCluster(SIZE, {
    hasDefaultTimeouts: true,
    isGated: true,
    argsOf: (at) => (at === LENIENT ? ["--strict-reconfig-check=false"] : []),
  });

  test("S-397 a leader with the majority stays", async () => {
    const { cluster, at } = shared();
    const leader = await cluster.leader();
    const before = await cluster.status(leader);
    const [one, other] = [(leader + 1) % SIZE, (leader + 2) % SIZE];
    await cluster.cutOff(one, other);
    await cluster.until("a minority without a leader", async () => {
      return (await cluster.status(one)).leader === 0n || undefined;
    });
    await at(leader).put("a", "1");
    const after = await cluster.status(leader);
    expect([after.leader, after.raftTerm]).toEqual([before.leader, before.raftTerm]);
    cluster.rejoin();
    await cluster.sameHash();
  });

  test("S-396 a leader with the minority is replaced", async () => {
    const { cluster, at } = shared();
    const old = await cluster.leader();
    const oldId = await cluster.id(old);
    await cluster.cutOff(old, (old + 1) % SIZE);
    const outside = (old + 2) % SIZE;
    await cluster.until("a new leader", async () => {
      const { leader } = await cluster.status(outside);
      return (leader !== 0n && leader !== oldId) || undefined;
    });
    await at(outside).put("a", "2");
    const options = { deadlineMs: 1000 };
    const put = at(old).client.unary(KVService.put, putRequest("a", "3"), options);
    await expect(put).rejects.toThrow();
    cluster.rejoin();
    await cluster.sameHash();
    expect((await at(old).get("a"))?.value).toBe("2");
  });

  test("S-363 no healthy member is removed while others are missed", async () => {
    const { cluster, at } = shared();
    await Promise.all([cluster.kill(0), cluster.kill(1)]);
    await cluster.leader();
    // The check depends on these links, which may not be back yet after the partition before.
    const running = new Set([await cluster.id(3), await cluster.id(4)]);
    await expect.poll(() => activePeers(cluster.endpoints[2])).toEqual(running);
    const call = at(2).client.unary(ClusterService.memberRemove, { ID: await cluster.id(3) });
    await expectRefusal(call, refusal("UNAVAILABLE", "etcdserver: unhealthy cluster"));
  });

  test("S-364 without the strict check it is", async () => {
    const { cluster } = shared();
    await cluster.run(0);
    expect(await cluster.remove(3, LENIENT)).toEqual({ code: 0, signal: null });
    await cluster.leader();
  });
});
