// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { describe, expect, onTestFinished, test } from "vitest";
import {
  CompactedError,
  Etcd,
  type EtcdOptions,
  LeaseService,
  WatchStream,
} from "../../../src/library/client.ts";
import { startCluster, startEtcd } from "../../../src/library/embed.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { TcpRelay } from "../../support/harness/tcp-relay.ts";
import { isThorough } from "../../support/harness/thorough.ts";
import { transports } from "../../support/harness/transports.ts";

const PATIENT = { timeout: 30_000 };

describe.each(transports)("on $transport", ({ transport }) => {
  /** One server behind several relays, which stand in for the members of a cluster. */
  async function relayed(count: number, options: EtcdOptions = {}) {
    const server = await startEtcd();
    const [url = ""] = server.clientUrls;
    const relays = await Promise.all(Array.from({ length: count }, () => TcpRelay.open(url)));
    const endpoints = relays.map(({ endpoint }) => endpoint);
    const etcd = new Etcd(endpoints, { transport, timeoutMs: 30_000, ...options });
    const direct = new Etcd(server, { transport, timeoutMs: 30_000 });
    onTestFinished(async () => {
      for (const client of [etcd, direct]) client.close();
      for (const relay of relays) relay[Symbol.dispose]();
      await server.stop();
    });
    return { relays, etcd, direct };
  }

  test("a lost connection is redialled while others are up", async () => {
    const { relays, etcd } = await relayed(2, { silenceTimeoutMs: 600 });
    await etcd.put("k", "v");
    for (const relay of relays) {
      await expect.poll(() => relay.accepted, PATIENT).toBeGreaterThan(0);
      const { accepted } = relay;
      relay.reset();
      await expect.poll(() => relay.accepted, PATIENT).toBeGreaterThan(accepted);
    }
  });

  test("a handshake that gets no response is abandoned", async () => {
    const { relays, etcd } = await relayed(1, { silenceTimeoutMs: 150 });
    relays[0]?.blackHole();
    const reading = etcd.get("k");
    await expect.poll(() => relays[0]?.accepted, PATIENT).toBeGreaterThan(0);
    relays[0]?.heal();
    expect(await reading).toBeUndefined();
  });

  test("reads and watches leave a silent connection; a write is not sent twice", async () => {
    const { relays, etcd, direct } = await relayed(1, { silenceTimeoutMs: 300 });
    await using watch = etcd.watch("k");
    await watch.started;
    relays[0]?.blackHole();
    relays[0]?.heal();
    const stop = new AbortController();
    const writing = etcd.put("once", 1, { signal: stop.signal });
    const reading = etcd.get("other");
    for (const value of [1, 2]) await direct.put("k", value);
    expect(await reading).toBeUndefined();
    await direct.put("k", 3);
    const seen: string[] = [];
    for await (const { text } of watch) if (seen.push(text) === 3) break;
    expect(seen).toEqual(["1", "2", "3"]);
    stop.abort(new Error("still waiting"));
    await expect(writing).rejects.toThrow("still waiting");
    expect(await direct.get("once")).toBeUndefined();
  });

  test("a watch fails when its cluster is back at an earlier revision", async () => {
    await using before = await startEtcd();
    await using restored = await startEtcd();
    using relay = await TcpRelay.open(...before.clientUrls, ...restored.clientUrls);
    await using etcd = new Etcd(relay.endpoint, {
      transport,
      timeoutMs: 30_000,
      silenceTimeoutMs: Infinity,
    });
    for (const value of [1, 2, 3]) await etcd.put("k", value);
    const watch = etcd.watch("k");
    await watch.started;
    relay.reset();
    const error = await watch[Symbol.asyncIterator]()
      .next()
      .catch((thrown: unknown) => thrown);
    expect(error).toBeInstanceOf(CompactedError);
    expect(String(error)).toContain("went back from revision 4 to 1");
  });

  describe.runIf(orLeftOut(isThorough, "they wait for leases and elections"))("over time", () => {
    test("leases survive a silent endpoint, even if the health check is slower", async () => {
      const { relays, etcd, direct } = await relayed(2, { silenceTimeoutMs: Infinity });
      const leases = await Promise.all(Array.from({ length: 4 }, () => etcd.lease(6)));
      // It is never renewed: once it is gone, a whole TTL has passed.
      const outlive = async (): Promise<void> => {
        const { ID } = await direct.client.call(LeaseService.leaseGrant, { TTL: 6 });
        const after = await direct.put("timer", "", { lease: ID });
        for await (const _ of direct.watch("timer", { after })) break;
      };
      for (const relay of relays) {
        const { accepted } = relay;
        relay.blackHole();
        await outlive();
        relay.heal();
        relay.reset();
        await expect.poll(() => relay.accepted, PATIENT).toBeGreaterThan(accepted);
      }
      expect(leases.map(({ signal }) => signal.aborted)).toEqual([false, false, false, false]);
    });

    test("behind one address, a client leaves a partitioned member and keeps its lock", async () => {
      await using cluster = await startCluster(3);
      const leader = await cluster.leader();
      const cut = cluster.members.find((member) => member !== leader) ?? leader;
      using relay = await TcpRelay.open(...cut.clientUrls, ...cut.clientUrls, ...leader.clientUrls);
      await using etcd = new Etcd(relay.endpoint, { transport, timeoutMs: 30_000 });
      await using direct = new Etcd(leader, { transport, timeoutMs: 30_000 });
      await using lock = await etcd.lock("job", { ttl: 30 });
      await using watch = etcd.watch("k");
      await watch.started;
      await cut.isolate();
      await direct.put("k", "after");
      expect((await watch[Symbol.asyncIterator]().next()).value?.text).toBe("after");
      await etcd.put("k", "moved");
      expect(lock.signal.aborted).toBe(false);
    });

    test("calls and watches that do not ask for a leader leave a member without one", async () => {
      await using cluster = await startCluster(3);
      await using etcd = new Etcd(cluster, { transport, timeoutMs: 30_000 });
      const startRevision = (await etcd.put("k", "before")) + 1;
      const createRequest = { key: Buffer.from("k"), startRevision };
      const watches = [];
      // As `lock` and `make-mirror` open them; enough to be on every member.
      for (let count = 0; count < 6; count++) {
        const watch = new WatchStream(etcd.client, { createRequest })[Symbol.asyncIterator]();
        await watch.next();
        watches.push(watch);
      }
      const leader = await cluster.leader();
      await cluster.members.find((member) => member !== leader)?.isolate();
      await etcd.put("k", "after");
      for (const watch of watches) {
        let events = [];
        while (events.length === 0) events = (await watch.next()).value.events;
        expect(String(Buffer.from(events[0].kv.value))).toBe("after");
      }
    });
  });
});
