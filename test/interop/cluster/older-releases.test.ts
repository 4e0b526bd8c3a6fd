// SPDX-License-Identifier: Apache-2.0
// @module-tag consensus
//
// The inputs of etcd's fixes to applying entries and snapshots, beside the releases that lack them.

import { describe, expect, test } from "vitest";
import {
  AlarmRequest_AlarmAction as AlarmAction,
  AlarmType,
  AuthService,
  ClusterService,
  KVService,
  LeaseService,
  MaintenanceService,
  type RequestOp,
} from "../../../src/api/gen/etcdserverpb.ts";
import type { Init } from "../../../src/api/message-codec.ts";
import type { CallOptions, GrpcClient } from "../../support/harness/grpc-client.ts";
import {
  etcdxCommand,
  olderCommands,
  oldestCommands,
} from "../../support/harness/server-command.ts";
import { logIn, mixedCluster, PASSWORD } from "../mixed-cluster.ts";

type Operation = Init<RequestOp>;

const put = { requestPut: { key: "writable" } };
const nested = (operation: Operation): Operation => ({ requestTxn: { success: [operation] } });
const noSpace = (action: AlarmAction) => ({ action, alarm: AlarmType.NOSPACE });

/** Enables authentication, with a user `guest` who may write one key, and read none. */
async function addUsers(client: GrpcClient): Promise<void> {
  await client.unary(AuthService.roleAdd, { name: "guest" });
  const perm = { key: "writable", permType: 1 };
  await client.unary(AuthService.roleGrantPermission, { name: "guest", perm });
  for (const name of ["root", "guest"]) {
    await client.unary(AuthService.userAdd, { name, password: PASSWORD });
    await client.unary(AuthService.userGrantRole, { user: name, role: name });
  }
  await client.unary(AuthService.authEnable, {});
}

describe.each([...oldestCommands(), ...olderCommands()])("beside $name", (etcd) => {
  test("etcdx warns when a transaction through etcd gives the members different data", async () => {
    const { cluster, clients } = await mixedCluster(etcd);
    const success = [put, { requestRange: { key: "a", revision: 99 } }];
    await expect(clients[1].unary(KVService.txn, { success })).rejects.toThrow("future revision");
    await cluster.member(0).process?.logged("etcd 3.5 and 3.6 members may have applied");
    const counts = clients.map((client) => client.unary(KVService.range, put.requestPut));
    expect((await Promise.all(counts)).map(({ count }) => count)).toEqual([0, 0, 1]);
  });

  test("a request that etcdx rejects has no effect on any member", async () => {
    const { clients, sameState } = await mixedCluster(etcd);
    const [own, other] = clients;
    await own.unary(LeaseService.leaseGrant, { ID: 1n, TTL: 600 });
    for (const key of ["a", "b", "secret"]) await own.unary(KVService.put, { key, lease: 1n });
    await other.unary(KVService.compact, { revision: 3, physical: true });
    await addUsers(own);
    const [root, guest] = [await logIn(own, "root"), await logIn(own, "guest")];
    const before = await sameState("root");
    const rejects = async (call: Promise<unknown>, text: string): Promise<void> => {
      await expect(call).rejects.toThrow(text);
      expect(await sameState("root")).toEqual(before);
    };
    const txn = (user: CallOptions, ...success: Operation[]) =>
      own.unary(KVService.txn, { success }, user);
    const read = (revision: number) => ({ requestRange: { key: "a", revision } });

    await rejects(txn(root, read(2), put), "has been compacted");
    await rejects(txn(root, put, read(99)), "future revision");
    await rejects(
      txn(root, put, nested({ requestRange: { key: "a", sortTarget: 9 } })),
      "invalid sort option",
    );
    await rejects(txn(guest, put, read(0)), "permission denied");
    await rejects(txn(guest, nested({ requestPut: { key: "secret" } })), "permission denied");
    await rejects(
      txn(guest, { requestPut: { key: "writable", prevKv: true } }),
      "permission denied",
    );
    await rejects(txn(guest, { requestPut: { key: "writable", lease: 1n } }), "permission denied");
    const grant = { name: "guest", perm: { key: "b", rangeEnd: "a" } };
    await rejects(
      own.unary(AuthService.roleGrantPermission, grant, root),
      "invalid auth management",
    );

    await own.unary(MaintenanceService.alarm, noSpace(AlarmAction.ACTIVATE), root);
    await rejects(txn(root, nested(put)), "database space exceeded");
    await rejects(own.unary(KVService.deleteRange, { key: "secret" }, guest), "permission denied");
    await rejects(own.unary(LeaseService.leaseRevoke, { ID: 1n }, guest), "permission denied");
    await rejects(own.unary(AuthService.roleAdd, { name: "new" }, guest), "permission denied");
    await own.unary(MaintenanceService.alarm, noSpace(AlarmAction.DEACTIVATE), root);

    // Only the branch that is taken must be readable.
    await own.unary(KVService.txn, { success: [read(3), put], failure: [read(2)] }, root);
    expect((await sameState("root")).revision).toBe(before.revision + 1);
  });

  test("snapshots go both ways after a promotion, and a compaction at a deleted key", async () => {
    const flags = ["--snapshot-count=20", "--strict-reconfig-check=false", "--log-level=info"];
    const { cluster, clients, sameState } = await mixedCluster(etcd, flags);
    await cluster.lead(1);
    const ID = await cluster.id(await cluster.add(etcdxCommand(), { by: 1, isLearner: true }));
    await cluster.until("a promotion", () =>
      clients[1].unary(ClusterService.memberPromote, { ID }),
    );
    for (const [sender, receiver] of [
      [1, 0],
      [0, 2],
    ] as const) {
      const client = clients[sender];
      await cluster.lead(sender);
      await cluster.kill(receiver, "SIGTERM");
      await client.unary(LeaseService.leaseGrant, { ID: BigInt(1 + sender), TTL: 600 });
      await client.unary(AuthService.roleAdd, { name: `role${sender}` });
      for (let at = 0; at < 50; at++)
        await client.unary(KVService.put, { key: `${at % 5}`, lease: 2n });
      const { header } = await client.unary(KVService.deleteRange, { key: "1" });
      await client.unary(KVService.compact, { revision: header?.revision ?? 0, physical: true });
      await client.unary(KVService.put, { key: "1" });
      // After a restart, the sender has only the entries since its last snapshot.
      await cluster.kill(sender, "SIGTERM");
      await cluster.run(sender);
      await cluster.lead(sender);
      await cluster.ask(sender, (again) => again.unary(MaintenanceService.alarm, {}));
      expect((await cluster.run(receiver)).log).toContain("applied snapshot");
      const { members } = await cluster.ask(receiver, (each) =>
        each.unary(ClusterService.memberList, {}),
      );
      expect(members.map(({ isLearner }) => isLearner)).toEqual([false, false, false, false]);
      await sameState();
    }
  });
});
