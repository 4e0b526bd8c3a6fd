// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { expect, test } from "vitest";
import {
  AuthService,
  ClusterService,
  KVService,
  LeaseService,
  MaintenanceService,
  WatchService,
} from "../../../../src/api/gen/etcdserverpb.ts";
import type { Init } from "../../../../src/api/message-codec.ts";
import { Client } from "../../../../src/client/index.ts";
import { expectRefusal, expectRefusals, refusalOf } from "../subjects/refusal.ts";
import { bytes, deleteRequest, op } from "../subjects/requests.ts";
import { describeLongCases } from "../subjects/subject.ts";
import { READ, READWRITE, refusedAuth, sharedUsers, WRITE } from "../subjects/users.ts";

const ONCE = { prevKv: true };

describeLongCases("permissions", () => {
  const users = sharedUsers(true);
  const allowed = (call: Promise<unknown>) => call;
  const denied = (call: Promise<unknown>) => expectRefusal(call, refusedAuth.denied);

  test("S-321 without a name next to nothing is answered", async () => {
    const call = users().store.client;
    const calls = [
      users().put("nobody", "k"),
      users().range("nobody", "k"),
      call.unary(KVService.deleteRange, { key: bytes("k") }),
      call.unary(KVService.txn, { success: [op.put("k")] }),
      call.unary(LeaseService.leaseGrant, { TTL: 10 }),
      call.unary(LeaseService.leaseRevoke, { ID: 1n }),
      call.unary(MaintenanceService.status, {}),
      call.unary(MaintenanceService.alarm, {}),
      call.unary(ClusterService.memberList, {}),
    ];
    await expectRefusals(calls, refusedAuth.userEmpty);
  });

  test("S-153 compaction belongs to root", async () => {
    await users().addWith("S-153", [READWRITE, "\0", "\0"]);
    const compact = (name: string) => users().call(KVService.compact, { revision: 1 }, name);
    await denied(compact("S-153"));
    await expectRefusal(compact("nobody"), refusedAuth.userEmpty);
  });

  test("S-322 a user without a role may neither read nor write", async () => {
    await users().add("S-322");
    await users().logIn("S-322");
    await denied(users().range("S-322", "k"));
    await denied(users().put("S-322", "k"));
  });

  test("S-323 who may read may not write", async () => {
    await users().addWith("S-323", [READ, "k"]);
    await allowed(users().range("S-323", "k"));
    await denied(users().put("S-323", "k"));
  });

  test("S-324 who may write may not read", async () => {
    await users().addWith("S-324", [WRITE, "k"]);
    await allowed(users().put("S-324", "k"));
    await denied(users().range("S-324", "k"));
  });

  test("S-325 previous values of a deletion have to be readable", async () => {
    await users().addWith("S-325", [WRITE, "a", "b"]);
    const del = (options = {}) =>
      users().call(
        KVService.deleteRange,
        deleteRequest("a", { rangeEnd: "b", ...options }),
        "S-325",
      );
    await denied(del(ONCE));
    await allowed(del());
  });

  test("S-326 a prefix is all keys that begin with it", async () => {
    await users().addWith("S-326", [READWRITE, "a", "b"]);
    for (const key of ["a", "a1", "azz"]) await allowed(users().put("S-326", key));
    await denied(users().put("S-326", "b"));
  });

  test("S-327 the permissions of all roles count together", async () => {
    await users().addWith("S-327", [READ, "a", "b"]);
    await users().addRole("S-327 more", [READ, "b", "c"]);
    await users().call(AuthService.userGrantRole, { user: "S-327", role: "S-327 more" });
    await users().logIn("S-327");
    await allowed(users().range("S-327", "a", { rangeEnd: "c" }));
  });

  test("S-328 all of a range has to be permitted", async () => {
    await users().addWith("S-328", [READ, "a", "c"]);
    await denied(users().range("S-328", "a", { rangeEnd: "d" }));
  });

  test("S-329 a range without an end is not within one that ends", async () => {
    await users().addWith("S-329", [READ, "a", "b"]);
    await denied(users().range("S-329", "a", { rangeEnd: "\0" }));
  });

  test("S-330 from the lowest key on without an end is every key", async () => {
    await users().addWith("S-330", [READWRITE, "\0", "\0"]);
    await allowed(users().put("S-330", "any"));
    await allowed(users().range("S-330", "\0", { rangeEnd: "\0" }));
  });

  test("S-331 whoever has the role root may do everything", async () => {
    await users().add("S-331");
    await users().call(AuthService.userGrantRole, { user: "S-331", role: "root" });
    await users().logIn("S-331");
    await allowed(users().put("S-331", "any"));
    await allowed(users().call(AuthService.userList, {}, "S-331"));
  });

  test("S-332 the branch that is not taken has to be permitted, too", async () => {
    await users().addWith("S-332", [READWRITE, "k"]);
    const txn = { success: [op.put("k")], failure: [op.put("other")] };
    await denied(users().call(KVService.txn, txn, "S-332"));
  });

  test("S-333 so does what is nested", async () => {
    await users().addWith("S-333", [READWRITE, "k"]);
    const inner = { requestTxn: { success: [op.put("other")] } };
    const txn = { success: [op.put("k"), { requestTxn: { success: [inner] } }] };
    const before = (await users().range("root", "k")).header?.revision;
    await denied(users().call(KVService.txn, txn, "S-333"));
    expect((await users().range("root", "k")).header?.revision).toBe(before);
  });

  test("S-334 the previous value of a put in a txn has to be readable", async () => {
    await users().addWith("S-334", [WRITE, "k"]);
    const txn = { success: [op.put("k", "v", ONCE)] };
    await denied(users().call(KVService.txn, txn, "S-334"));
  });

  test("S-341 everybody may see himself and his roles", async () => {
    await users().addWith("S-341");
    await allowed(users().call(AuthService.userGet, { name: "S-341" }, "S-341"));
    await allowed(users().call(AuthService.roleGet, { role: "S-341" }, "S-341"));
    await denied(users().call(AuthService.userGet, { name: "root" }, "S-341"));
    await denied(users().call(AuthService.roleGet, { role: "root" }, "S-341"));
  });

  test("S-342 only root changes passwords", async () => {
    await users().addWith("S-342");
    const request = { name: "S-342", password: "new" };
    await denied(users().call(AuthService.userChangePassword, request, "S-342"));
  });

  test("S-343 only root changes members", async () => {
    await users().addWith("S-343");
    const ID = 77n;
    const peerURLs = ["http://127.0.0.1:2"];
    await denied(users().call(ClusterService.memberAdd, { peerURLs }, "S-343"));
    await denied(users().call(ClusterService.memberRemove, { ID }, "S-343"));
    await denied(users().call(ClusterService.memberUpdate, { ID, peerURLs }, "S-343"));
    await denied(users().call(ClusterService.memberPromote, { ID }, "S-343"));
  });

  test("S-344 everybody sees members, status and alarms", async () => {
    await users().addWith("S-344");
    await allowed(users().call(ClusterService.memberList, {}, "S-344"));
    await allowed(users().call(MaintenanceService.status, {}, "S-344"));
    await allowed(users().call(MaintenanceService.alarm, {}, "S-344"));
  });
});

describeLongCases("permissions and leases", () => {
  const users = sharedUsers(true);
  const denied = (call: Promise<unknown>) => expectRefusal(call, refusedAuth.denied);

  /** A user with permission for "k", and a lease that has the key "foreign". */
  async function foreignLease(name: string): Promise<bigint> {
    await users().addWith(name, [READWRITE, "k"]);
    const { ID } = await users().call(LeaseService.leaseGrant, { TTL: 9000 });
    await users().put("root", "foreign", { lease: ID });
    return ID;
  }

  test("S-335 a key is not attached to a lease with keys that its owner may not write", async () => {
    const lease = await foreignLease("S-335");
    await denied(users().put("S-335", "k", { lease }));
    const txn = { success: [op.put("k", "v", { lease })] };
    await denied(users().call(KVService.txn, txn, "S-335"));
  });

  test("S-336 such a lease is neither revoked nor renewed, but by root", async () => {
    const ID = await foreignLease("S-336");
    await denied(renew(ID, "S-336"));
    await denied(users().call(LeaseService.leaseRevoke, { ID }, "S-336"));
    await renew(ID, "root");
    await users().call(LeaseService.leaseRevoke, { ID });
  });

  function renew(ID: bigint, name: string): Promise<unknown> {
    const stream = users().store.client.bidi(LeaseService.leaseKeepAlive, users().as(name));
    stream.write({ ID });
    return new Promise((resolve, reject) => {
      stream.once("data", (answer) => {
        resolve(answer);
        stream.cancel();
      });
      stream.on("error", reject);
    });
  }

  test("S-337 one without keys is everybody's", async () => {
    await users().addWith("S-337");
    const { ID } = await users().call(LeaseService.leaseGrant, { TTL: 9000 });
    await renew(ID, "S-337");
    await users().call(LeaseService.leaseRevoke, { ID }, "S-337");
  });

  test("S-340 everybody may grant a lease", async () => {
    await users().addWith("S-340");
    await users().call(LeaseService.leaseGrant, { TTL: 9000 }, "S-340");
  });

  test("S-338 the keys of a lease have to be readable, its time is for all", async () => {
    const ID = await foreignLease("S-338");
    await denied(users().call(LeaseService.leaseTimeToLive, { ID, keys: true }, "S-338"));
    await users().call(LeaseService.leaseTimeToLive, { ID }, "S-338");
  });

  test("S-339 leases are listed for who may read all their keys", async () => {
    await foreignLease("S-339");
    await denied(users().call(LeaseService.leaseLeases, {}, "S-339"));
  });

  test("S-227 a lease ends with the server's own rights, whoever granted it", async () => {
    await users().addWith("S-227", [READWRITE, "S-227"]);
    const { ID } = await users().call(LeaseService.leaseGrant, { TTL: 1 }, "S-227");
    await users().put("S-227", "S-227", { lease: ID });
    await expect.poll(async () => (await users().range("root", "S-227")).count).toBe(0);
  });
});

describeLongCases("permissions to watch", () => {
  const users = sharedUsers(true);
  type Create = { readonly key: Uint8Array; readonly rangeEnd?: Uint8Array };

  /** Returns the first answers to requests on one stream. */
  function watch(options: object, ...requests: readonly Init<Create>[]): Promise<unknown[]> {
    const stream = users().store.client.bidi(WatchService.watch, options);
    const answers: unknown[] = [];
    for (const createRequest of requests) stream.write({ createRequest });
    return new Promise((resolve, reject) => {
      stream.on("error", reject);
      stream.on("data", (answer) => {
        answers.push(answer);
        if (answers.length < requests.length) return;
        resolve(answers);
        stream.cancel();
      });
    });
  }

  const refused = (text: string) => ({
    created: true,
    canceled: true,
    watchId: -1n,
    cancelReason: expect.stringContaining(text),
  });
  const FOREIGN = { key: bytes("foreign") };

  test("S-173 a watch without permission is refused, and its stream goes on", async () => {
    await users().addWith("S-173", [READ, "k"]);
    expect(await watch(users().as("S-173"), FOREIGN, { key: bytes("k") })).toMatchObject([
      refused("etcdserver: permission denied"),
      { created: true, canceled: false },
    ]);
  });

  test("S-174 nobody watches without a name", async () => {
    expect(await watch({}, FOREIGN)).toMatchObject([refused("etcdserver: user name is empty")]);
  });

  test("S-175 nor with a bad token", async () => {
    const answers = await watch({ metadata: { token: "abc" } }, FOREIGN);
    expect(answers).toMatchObject([refused("etcdserver: invalid auth token")]);
  });

  test("S-176 the interval as asked for has to be permitted", async () => {
    await users().addWith("S-176", [READ, "k"]);
    const open = { key: bytes("k"), rangeEnd: bytes("\0") };
    const answers = await watch(users().as("S-176"), open);
    expect(answers).toMatchObject([refused("etcdserver: permission denied")]);
  });
});

describeLongCases("permissions that change under a client", () => {
  const users = sharedUsers(true);

  /** Writes until a write is refused; returns the error. */
  async function writeUntilRefused(name: string): Promise<unknown> {
    for (;;) {
      const refused = await users()
        .put(name, "k")
        .then(() => undefined, refusalOf);
      if (refused !== undefined) return refused;
    }
  }

  test("S-345 a role that is revoked counts from the next write on", async () => {
    await users().addWith("S-345", [READWRITE, "k"]);
    const refused = writeUntilRefused("S-345");
    await users().call(AuthService.userRevokeRole, { name: "S-345", role: "S-345" });
    // A write proposed just before the change gets the error that asks for a retry.
    expect([refusedAuth.denied, refusedAuth.oldRevision]).toContainEqual(await refused);
    await expectRefusal(users().put("S-345", "k"), refusedAuth.denied);
  });

  test("S-346 so does the end of a user", async () => {
    await users().addWith("S-346", [READWRITE, "k"]);
    const refused = writeUntilRefused("S-346");
    await users().call(AuthService.userDelete, { name: "S-346" });
    expect([refusedAuth.token, refusedAuth.oldRevision, refusedAuth.denied]).toContainEqual(
      await refused,
    );
    await expectRefusal(users().put("S-346", "k"), refusedAuth.token);
  });

  test("S-348 clients that log in again notice no change of users", async () => {
    await users().addWith("S-348", [READWRITE, "k"]);
    const endpoints = [users().store.server.endpoint];
    const as = (username: string): Client =>
      new Client({ endpoints, login: { username, password: username } });
    const clients = [as("S-348"), as("S-348"), as("root")] as const;
    const [first, second, root] = clients;
    try {
      const puts = [first, second].map(async (client) => {
        for (let at = 0; at < 20; at++) await client.call(KVService.put, { key: bytes("k") });
      });
      for (let at = 0; at < 5; at++) {
        await root.call(AuthService.roleAdd, { name: `S-348 ${at}` });
      }
      await Promise.all(puts);
    } finally {
      for (const client of clients) client.close();
    }
  });
});
