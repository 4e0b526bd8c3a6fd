// SPDX-License-Identifier: Apache-2.0
// @module-tag recovery

import { expect, test } from "vitest";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { runEtcdx } from "../etcdx-process.ts";
import { ObservedCluster, RELEASES } from "../observer/observed-cluster.ts";

const [ETCD_35 = expect.unreachable(), ETCD_36 = expect.unreachable()] = RELEASES;

async function doctor({ endpoint }: ObservedCluster): Promise<string> {
  return (await runEtcdx(["doctor", `--endpoints=${endpoint}`])).stdout;
}

test("a write that only etcd has applied is a difference, and a wrong compaction is none", async () => {
  const observed = await ObservedCluster.create([ETCD_36, ETCD_36, ETCD_36]);
  const { cluster } = observed;
  await observed.start();
  const future = { revision: 99_999 };
  await expect(cluster.ask(0, (client) => client.unary(KVService.compact, future))).rejects.toThrow(
    "future",
  );
  await observed.compact();
  await observed.metric("comparisons_total", { result: "equal" }).toBe(1);
  expect(await doctor(observed)).toContain("Can you migrate? Yes");

  // Only the member that receives this transaction rejects it, as the observer does.
  const key = Buffer.from("a");
  const success = [{ requestPut: { key } }, { requestRange: { key, ...future } }];
  await cluster.lead(0);
  await expect(
    cluster.ask(2, (client) => client.unary(KVService.txn, { success })),
  ).rejects.toThrow();
  await cluster.kill(2);
  expect(await doctor(observed)).toMatch(
    /observer has revision 3, and n1 has 4.*Can you migrate\? No/s,
  );
  await observed.compact();
  await observed.metric("problem", { kind: "different" }).toBe(1);
});

test("discarded writes of API v2 are named, also after a restart", async () => {
  const observed = await ObservedCluster.create([ETCD_35], { args: ["--enable-v2"] });
  await observed.start();
  expect(await doctor(observed)).not.toContain("API v2");
  await fetch(`http://${observed.cluster.endpoints[0]}/v2/keys/a?value=1`, { method: "PUT" });
  await observed.logged("discarded a write of API v2");
  await observed.stop();
  await observed.start();
  expect(await doctor(observed)).toMatch(/has discarded writes of API v2.*Can you migrate\? No/s);
});

test.each([true, false])("keys of API v2 in a Raft snapshot are named: %s", async (hasKey) => {
  const args = ["--enable-v2", "--snapshot-count=5", "--experimental-snapshot-catchup-entries=5"];
  const observed = await ObservedCluster.create([ETCD_35], { args });
  if (hasKey)
    await fetch(`http://${observed.cluster.endpoints[0]}/v2/keys/a?value=1`, { method: "PUT" });
  for (let count = 0; count < 30; count++) await observed.put("k", "v");
  await observed.start();
  expect(observed.log).toContain("received and saved database snapshot");
  expect(/API v2.*Can you migrate\? No/s.test(await doctor(observed))).toBe(hasKey);
});

test("doctor's own logins do not hide that an idle observer has another revision", async () => {
  const observed = await ObservedCluster.create([ETCD_36, ETCD_36, ETCD_36], {
    args: ["--bcrypt-cost=4"],
  });
  const { cluster } = observed;
  await observed.start();
  const key = Buffer.from("a");
  const success = [{ requestPut: { key } }, { requestRange: { key, revision: 99_999 } }];
  await cluster.lead(0);
  await expect(
    cluster.ask(2, (client) => client.unary(KVService.txn, { success })),
  ).rejects.toThrow();
  await cluster.kill(2);
  for (const line of ["user add root:p", "auth enable"])
    await runEtcdx(["ctl", ...line.split(" "), `--endpoints=${cluster.endpoints[0]}`]);
  const { stdout } = await runEtcdx([
    "doctor",
    `--endpoints=${observed.endpoint}`,
    "--user=root:p",
  ]);
  expect(stdout).toMatch(/observer has revision 2, and n1 has 3.*Can you migrate\? No/s);
});
