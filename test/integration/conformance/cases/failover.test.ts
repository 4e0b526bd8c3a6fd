// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
// How clients see a cluster of three in which one member stops, stalls or is partitioned.

import { beforeEach, expect, test } from "vitest";
import { AlarmType, KVService, MaintenanceService } from "../../../../src/api/gen/etcdserverpb.ts";
import { Client, WatchStream } from "../../../../src/client/index.ts";
import { ClusterLoad, missingKeys } from "../../../support/harness/cluster-load.ts";
import { fill, listAlarms, SMALL_QUOTA_BYTES } from "../subjects/alarms.ts";
import { sharedCluster } from "../subjects/cluster.ts";
import { grant, withKeepAlive } from "../subjects/leases.ts";
import {
  expectRefusal,
  expectUnanswered,
  refusal,
  refusalOf,
  refused,
} from "../subjects/refusal.ts";
import { bytes, everything, putRequest, rangeRequest } from "../subjects/requests.ts";
import { describeLongCases, subjectCommand } from "../subjects/subject.ts";
import { describeEvent } from "../subjects/watch-stream.ts";

const positions = [0, 1, 2] as const;
const UNAVAILABLE = 14;
/** More than the log keeps here for a lagging member. */
const MANY_PUTS = 300;
/** The only member with a quota. */
const LIMITED = 2;

describeLongCases("members that fail", () => {
  const shared = sharedCluster(3, {
    hasDefaultTimeouts: true,
    isGated: true,
    args: ["--snapshot-count=100", "--snapshot-catchup-entries=10"],
    argsOf: (at) => [
      ...(at === LIMITED ? [`--quota-backend-bytes=${SMALL_QUOTA_BYTES}`] : []),
      // By default, etcdx repeats a write that was lost with its leader; in etcd it times out.
      ...(subjectCommand().name === "etcdx" ? ["--repeat-lost-writes=false"] : []),
    ],
  });

  beforeEach(async () => {
    await shared().cluster.leader();
    // Wait until members that fell behind in the case before have caught up.
    await shared().cluster.sameHash();
    await shared().at(0).del("\0", everything);
  });

  /** The positions of the leader and the two others. */
  const roles = async (): Promise<readonly [number, number, number]> => {
    const leader = await shared().cluster.leader();
    return [leader, (leader + 1) % 3, (leader + 2) % 3];
  };

  const processAt = (at: number) => shared().cluster.member(at).process ?? expect.unreachable();
  const putMany = async (at: number): Promise<string[]> => {
    const events: string[] = [];
    for (let count = 0; count < MANY_PUTS; count++) {
      const { header } = await shared().at(at).put(`many/${count}`, "v");
      events.push(`PUT many/${count}=v@${header?.revision}`);
    }
    return events;
  };

  test("S-387 a serializable read may be old, and its revision says so", async () => {
    const { cluster, at } = shared();
    const [leader, apart] = await roles();
    await at(leader).put("a", "old");
    await at(apart).range("a");
    await cluster.cutOff(apart);
    const put = await at(leader).put("a", "new");
    const answer = await at(apart).range("a", { serializable: true });
    expect(Buffer.from(answer.kvs[0]?.value ?? []).toString()).toBe("old");
    expect(answer.header?.revision).toBe((put.header?.revision ?? 0) - 1);
    cluster.rejoin();
    await cluster.sameHash();
  });

  test("S-199 watchers of a member that gets a snapshot miss nothing", async () => {
    const { cluster } = shared();
    const [leader, apart] = await roles();
    const client = new Client({ endpoints: [cluster.endpoints[apart] ?? ""] });
    const createRequest = { key: bytes("many/"), rangeEnd: bytes("many0") };
    const answers = new WatchStream(client, { createRequest })[Symbol.asyncIterator]();
    await answers.next();
    await cluster.cutOff(apart);
    const expected = await putMany(leader);
    cluster.rejoin();
    const events: string[] = [];
    while (events.length < expected.length) {
      const { value } = await answers.next();
      events.push(...(value?.events ?? []).map(describeEvent));
    }
    expect(events).toEqual(expected);
    client.close();
  });

  test("S-519 a member that was away for long gets a snapshot", async () => {
    const { cluster } = shared();
    const [leader, away] = await roles();
    await cluster.kill(away);
    await putMany(leader);
    await cluster.run(away);
    await cluster.sameHash();
  });

  test("S-398 a write that is tried again may happen twice", async () => {
    const { cluster, at } = shared();
    const [leader, ...others] = await roles();
    for (const other of others) await processAt(other).pause();
    const options = { signal: AbortSignal.timeout(300) };
    const first = at(leader).client.unary(KVService.put, putRequest("twice", "v"), options);
    await expectUnanswered(first);
    for (const other of others) processAt(other).resume();
    await cluster.until("the first write", () => at(leader).get("twice"));
    await at(leader).put("twice", "v");
    expect((await at(leader).get("twice"))?.version).toBe(2);
  });

  /** What puts are told that are made from the failure of the leader until there is another. */
  const seenInFailover = async (): Promise<ReadonlySet<string>> => {
    const { cluster, at } = shared();
    const [leader, follower] = await roles();
    const old = await cluster.id(leader);
    await processAt(leader).pause();
    const outcomes: Promise<string>[] = [];
    await cluster.until("another leader", async () => {
      const put = at(follower).put("a", "lost");
      outcomes.push(
        put.then(
          () => "written",
          (error) => refusalOf(error).message,
        ),
      );
      const { leader: next } = await cluster.status(follower);
      return (next !== 0n && next !== old) || undefined;
    });
    return new Set(await Promise.all(outcomes).finally(() => processAt(leader).resume()));
  };

  test("S-393 a write that was lost with its leader is told so", async () => {
    const lost = "etcdserver: request timed out, possibly due to previous leader failure";
    // After an election of several rounds, etcd takes these writes for older than the failure.
    let seen = await seenInFailover();
    for (let again = 3; again > 0 && !seen.has(lost); again--) seen = await seenInFailover();
    expect([...seen]).toContain(lost);
  });

  test("S-233 a forwarded renewal that takes too long ends the stream", async () => {
    const { at } = shared();
    const [leader, follower, other] = await roles();
    const { ID } = await grant(at(follower), 60);
    // Without the third member, no new leader can respond instead.
    const paused = [other, leader].map(processAt);
    for (const member of paused) await member.pause();
    const late = refusal("UNAVAILABLE", "etcdserver: request timed out");
    await withKeepAlive(at(follower), (stream) => expectRefusal(stream.renew(ID), late)).finally(
      () => paused.map((member) => member.resume()),
    );
  });

  test("S-392 a read while the leader changes succeeds or says why not", async () => {
    const { cluster, at } = shared();
    const outcomes = new Set<string>();
    let isMoving = true;
    const reads = positions.map(async (one) => {
      while (isMoving) {
        const read = at(one).range("a");
        outcomes.add(
          await read.then(
            () => "read",
            (error) => refusalOf(error).message,
          ),
        );
      }
    });
    for (const target of positions) await cluster.lead(target);
    isMoving = false;
    await Promise.all(reads);
    outcomes.delete("etcdserver: leader changed");
    expect([...outcomes]).toEqual(["read"]);
  });

  test("S-425 handing over to a member that is down ends at the deadline", async () => {
    const { cluster, at } = shared();
    const [leader, , down] = await roles();
    const targetID = await cluster.id(down);
    await cluster.kill(down);
    const options = { deadlineMs: 500 };
    const { client } = at(leader);
    await expect(
      client.unary(MaintenanceService.moveLeader, { targetID }, options),
    ).rejects.toThrow();
    await cluster.run(down);
  });

  test("S-426 a leader that stops hands over first", async () => {
    const { cluster } = shared();
    const [leader, follower] = await roles();
    const old = await cluster.id(leader);
    await cluster.kill(leader, "SIGTERM");
    const { leader: next } = await cluster.status(follower);
    expect([0n, old]).not.toContain(next);
    await cluster.run(leader);
  });

  test("S-399 the client library reads elsewhere when a member is away", async () => {
    const { cluster } = shared();
    const [, away, other] = await roles();
    const endpoints = [away, other].map((at) => cluster.endpoints[at] ?? "");
    const client = new Client({ endpoints });
    const read = () => {
      const options = { deadlineMs: Date.now() + 30_000, repeatable: true };
      return client.call(KVService.range, rangeRequest("a"), options);
    };
    await read();
    await cluster.kill(away);
    for (const _ of positions) expect((await read()).count).toBe(0);
    client.close();
    await cluster.run(away);
  });

  test("S-017 revisions never go back for one reader", async () => {
    const { cluster, at } = shared();
    const load = new ClusterLoad(cluster.endpoints, 2, { prefix: "read" });
    let last = 0;
    let isOver = false;
    const reader = (async () => {
      for (let turn = 0; !isOver; turn++) {
        const answer = await at(turn % 3)
          .range("a")
          .catch(() => undefined);
        const revision = answer?.header?.revision ?? last;
        expect(revision).toBeGreaterThanOrEqual(last);
        last = revision;
      }
    })();
    const [leader, follower] = await roles();
    await cluster.cutOff(follower);
    await cluster.until("writes", async () => load.puts > 50 || undefined);
    cluster.rejoin();
    await cluster.kill(leader);
    await cluster.run(leader);
    isOver = true;
    await reader;
    await load.stop();
  });

  test("S-523 restarts one by one under load lose nothing confirmed", async () => {
    const { cluster } = shared();
    const load = new ClusterLoad(cluster.endpoints, 4);
    for (const one of positions) {
      const enough = load.puts + 50;
      await cluster.until("writes", async () => load.puts >= enough || undefined);
      await cluster.kill(one, "SIGTERM");
      await cluster.run(one);
    }
    const result = await load.stop();
    await cluster.sameHash();
    expect([...result.failures.keys()].filter((code) => code !== UNAVAILABLE)).toEqual([]);
    for (const endpoint of cluster.endpoints) {
      expect(await missingKeys(endpoint, result)).toEqual([]);
    }
  });

  // Must be the last case, since the member's store stays over its quota.
  test("S-245 a member with a quota raises the alarm for all", async () => {
    const { cluster, at } = shared();
    // A member without a quota accepts it; the alarm follows once the limited member has applied
    // enough.
    await at(0).put("a", new Uint8Array(SMALL_QUOTA_BYTES / 2));
    expect(await fill(at(0))).toEqual(refused.noSpace);
    const limited = await cluster.id(LIMITED);
    expect(await listAlarms(at(0))).toEqual([{ memberID: limited, alarm: AlarmType.NOSPACE }]);
    for (const one of positions) await expectRefusal(at(one).put("d"), refused.noSpace);
  });
});
