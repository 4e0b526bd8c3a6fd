// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
// What one member of three can do without the others. The cases depend on their order: the last
// ones restart the others.

import { beforeAll, expect, test } from "vitest";
import {
  AlarmType,
  ClusterService,
  KVService,
  MaintenanceService,
  type TxnRequest,
} from "../../../../src/api/gen/etcdserverpb.ts";
import type { Init } from "../../../../src/api/message-codec.ts";
import { activate, disarmAll, listAlarms } from "../subjects/alarms.ts";
import { sharedCluster, wantsLeader } from "../subjects/cluster.ts";
import { grant, KeepAliveStream, withKeepAlive } from "../subjects/leases.ts";
import { expectPastDeadline, expectRefusal, refusal } from "../subjects/refusal.ts";
import { op, putRequest, when } from "../subjects/requests.ts";
import type { MemberCalls } from "../subjects/store.ts";
import { describeLongCases } from "../subjects/subject.ts";
import { WatchStream } from "../subjects/watch-stream.ts";

const noLeader = refusal("UNAVAILABLE", "etcdserver: no leader");
const serializable = { serializable: true } as const;
/** Enough for an immediate answer, but shorter than the server's own timeout. */
const brief = { deadlineMs: 2000 } as const;
const LEASE_SECONDS = 5;

describeLongCases("a member without a quorum", () => {
  const shared = sharedCluster(3, { hasDefaultTimeouts: true });
  const alone = (): MemberCalls => shared().at(0);
  let plainWatch: WatchStream;
  let strictWatch: WatchStream;
  let strictRenewals: KeepAliveStream;
  let firstRevision = 0;
  let lease = 0n;

  beforeAll(async () => {
    const { cluster } = shared();
    await cluster.lead(1);
    firstRevision = (await alone().put("a", "1")).header?.revision ?? 0;
    lease = (await grant(alone(), 600)).ID;
    plainWatch = new WatchStream(alone().client);
    await plainWatch.create("b");
    strictWatch = new WatchStream(alone().client, wantsLeader);
    await strictWatch.create("b");
    strictRenewals = new KeepAliveStream(alone(), wantsLeader);
    await strictRenewals.renew(lease);
    const short = await grant(alone(), LEASE_SECONDS);
    await alone().put("short", "1", { lease: short.ID });
    await activate(alone(), AlarmType.NOSPACE, 4711n);
    await Promise.all([cluster.kill(1), cluster.kill(2)]);
    // The status shows an early election too, during which clients are not told "no leader".
    await cluster.until("a member without a leader", async () => {
      const request = { key: "a", ...serializable };
      const outcome = await alone()
        .client.unary(KVService.range, request, wantsLeader)
        .catch(String);
      return String(outcome).includes("no leader") || undefined;
    });
  });

  const txn = (request: Init<TxnRequest>) => alone().client.unary(KVService.txn, request, brief);

  test("S-385 a serializable read needs no quorum", async () => {
    expect((await alone().range("a", serializable)).count).toBe(1);
  });

  test("S-138 a serializable txn needs no quorum", async () => {
    const { responses } = await txn({ success: [op.range("a", serializable)] });
    expect(responses[0]?.responseRange?.count).toBe(1);
  });

  const ask = async (path: string): Promise<[number, string]> => {
    const answer = await fetch(`http://${shared().cluster.endpoints[0]}${path}`);
    return [answer.status, await answer.text()];
  };

  test("S-458 health needs no leader when a local read will do", async () => {
    const healthy = '{"health":"true","reason":""}';
    expect(await ask("/health?serializable=true&exclude=NOSPACE")).toEqual([200, healthy]);
    const [status, body] = await ask("/health?exclude=NOSPACE");
    expect([status, body]).toEqual([503, '{"health":"false","reason":"RAFT NO LEADER"}\n']);
  });

  test("S-462 a member lives without a quorum", async () => {
    expect(await ask("/livez")).toEqual([200, "ok\n"]);
  });

  test("S-463 and is not ready", async () => {
    const [status, body] = await ask("/readyz");
    expect([status, body]).toEqual([503, expect.stringContaining("[-]linearizable_read failed: ")]);
  });

  test("S-139 one linearizable range makes the txn wait for a quorum", async () => {
    const both = [op.range("a", serializable), op.range("a")];
    await expectPastDeadline(txn({ success: both }));
  });

  test("S-142 a txn of compares alone needs no quorum", async () => {
    expect((await txn({ compare: [when.value("a", "=", "1")] })).succeeded).toBe(true);
  });

  test("S-401 status without a leader says so", async () => {
    const status = await alone().client.unary(MaintenanceService.status, {});
    expect(status.leader).toBe(0n);
    expect(status.errors).toContain("etcdserver: no leader");
  });

  test("S-388 a put that wants a leader fails at once", async () => {
    const options = { ...brief, ...wantsLeader };
    const put = alone().client.unary(KVService.put, putRequest("a", "2"), options);
    await expectRefusal(put, noLeader);
  });

  test("S-389 a watch that wants a leader ends", async () => {
    await expectRefusal(strictWatch.next(), noLeader);
    const late = new WatchStream(alone().client, wantsLeader);
    await expectRefusal(late.create("a"), noLeader);
  });

  test("S-391 another watch tells what the member has", async () => {
    const watch = new WatchStream(alone().client);
    await watch.create("a", { startRevision: firstRevision });
    expect(await watch.events(1)).toEqual([`PUT a=1@${firstRevision}`]);
    watch.close();
  });

  test("S-235 a stream that wants a leader ends when it is lost", async () => {
    await expectRefusal(strictRenewals.next(), noLeader);
  });

  test("S-234 a renewal without a leader ends the stream after a wait", async () => {
    await withKeepAlive(alone(), (stream) => expectRefusal(stream.renew(lease), noLeader));
  });

  test("S-226 without a quorum no lease is revoked", async () => {
    // The case before took longer than the lease's TTL.
    expect((await alone().range("short", serializable)).count).toBe(1);
  });

  test("S-268 without a quorum alarms cannot be listed", async () => {
    await expect(listAlarms(alone())).rejects.toThrow();
    const { errors } = await alone().client.unary(MaintenanceService.status, {});
    expect(errors.join()).toMatch(/memberID:4711 +alarm:NOSPACE/);
  });

  test("S-365 without a quorum no member is added", async () => {
    const request = { peerURLs: ["http://127.0.0.1:1"] };
    const call = alone().client.unary(ClusterService.memberAdd, request);
    await expectRefusal(call, refusal("UNAVAILABLE", "etcdserver: unhealthy cluster"));
  });

  test("S-395 with a quorum again the same clients are served", async () => {
    const { cluster } = shared();
    await Promise.all([cluster.run(1), cluster.run(2)]);
    await disarmAll(alone());
    await alone().put("a", "3");
    expect((await shared().at(1).get("a"))?.value).toBe("3");
  });

  test("S-390 a watch that wants no leader outlives the loss of one", async () => {
    const put = await alone().put("b", "1");
    expect(await plainWatch.events(1)).toEqual([`PUT b=1@${put.header?.revision}`]);
    plainWatch.close();
  });
});
