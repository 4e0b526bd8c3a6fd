// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { afterAll, beforeAll, expect, test } from "vitest";
import { ClusterService, KVService } from "../../../../src/api/gen/etcdserverpb.ts";
import { readMetric } from "../../../support/harness/metrics.ts";
import { ProxyProcess } from "../../../support/harness/proxy-process.ts";
import { expectRefusal, refusal } from "../subjects/refusal.ts";
import { bytes, everything, text } from "../subjects/requests.ts";
import { MemberCalls, sharedStore } from "../subjects/store.ts";
import { describeCases, subjectCommand } from "../subjects/subject.ts";
import { WatchStream, withWatch } from "../subjects/watch-stream.ts";

const GATHER_MS_MAX = 20_000;

describeCases("the gRPC proxy", () => {
  const store = sharedStore();
  let proxy: ProxyProcess;
  let calls: MemberCalls;

  async function begin(...args: readonly string[]): Promise<void> {
    proxy = await ProxyProcess.start(subjectCommand(), store().server.endpoint, args);
    calls = new MemberCalls(proxy.endpoint);
  }

  async function end(): Promise<void> {
    calls.client.close();
    await proxy.close();
  }

  /** Runs `body` with a separate proxy that has this additional flag. */
  async function withProxy(flag: string, body: () => Promise<void>): Promise<void> {
    const shared = [proxy, calls] as const;
    await begin(flag);
    try {
      await body();
    } finally {
      await end();
      [proxy, calls] = shared;
    }
  }

  beforeAll(() => begin());
  afterAll(() => end());

  test("S-510 a write through the proxy drops the ranges that it touches", async () => {
    const read = async (key: string, rangeEnd = ""): Promise<(string | undefined)[]> => {
      const { kvs } = await calls.range(key, { rangeEnd, serializable: true });
      return kvs.map(({ value }) => text(value));
    };
    await store().putAll("a", "b");
    expect([await read("a"), await read("a", "c")]).toEqual([["a"], ["a", "b"]]);
    await store().put("a", "unseen");
    expect([await read("a"), await read("a", "c")]).toEqual([["a"], ["a", "b"]]);
    await calls.put("a", "seen");
    expect([await read("a"), await read("a", "c")]).toEqual([["seen"], ["seen", "b"]]);
    await calls.del("b");
    expect(await read("a", "c")).toEqual(["seen"]);
  });

  test("S-511 streamed ranges are refused", async () => {
    const stream = calls.client.serverStream(KVService.rangeStream, { key: bytes("a") });
    const ended = new Promise((resolve, reject) => {
      stream.on("error", reject).on("end", resolve).resume();
    });
    const message = "RangeStream is not supported by the gRPC proxy";
    await expectRefusal(ended, refusal("UNIMPLEMENTED", message));
  });

  /** The member's number of watches, those of its clients and of the proxy. */
  const watchers = () => readMetric(store().server.url, "etcd_debugging_mvcc_watcher_total");

  test("S-512 clients that watch the same share one watch, and each gets every event", async () => {
    const before = await watchers();
    const streams = [1, 2, 3].map(() => new WatchStream(calls.client));
    for (const stream of streams) expect(await stream.create("a")).toMatchObject({ created: true });
    const wanted: string[] = [];
    // The proxy merges them as events arrive.
    for (const untilMs = Date.now() + GATHER_MS_MAX; Date.now() < untilMs;) {
      const { header } = await calls.put("a", "v");
      wanted.push(`PUT a=v@${header?.revision}`);
      for (const stream of streams) expect(await stream.events(1)).toEqual(wanted.slice(-1));
      if ((await watchers()) === before + 1) break;
    }
    expect(await watchers()).toBe(before + 1);
    for (const stream of streams) stream.close();
  });

  test("S-513 nobody answers when progress is asked for", async () => {
    await withWatch(calls.client, async (watch) => {
      await watch.create("a");
      watch.send({ progressRequest: {} });
      await calls.put("a", "v");
      expect((await watch.next()).events).toHaveLength(1);
    });
  });

  test("S-514 without an address of its own the proxy shows the members", async () => {
    const direct = await store().client.unary(ClusterService.memberList, {});
    await withProxy("--advertise-client-url=", async () => {
      const { members } = await calls.client.unary(ClusterService.memberList, {});
      expect(members).toEqual(direct.members);
    });
    const { members } = await calls.client.unary(ClusterService.memberList, {});
    expect(members.map(({ clientURLs }) => clientURLs)).toEqual([[proxy.endpoint]]);
  });

  test("S-515 members are not promoted through the proxy", async () => {
    const promoted = calls.client.unary(ClusterService.memberPromote, { ID: 1n });
    await expectRefusal(promoted, refusal("UNKNOWN", "not implemented"));
  });

  test("S-516 a namespace stands before the keys in the cluster, and is not shown", async () => {
    await store().putAll("a", "z");
    await withProxy("--namespace=n/", async () => {
      await withWatch(calls.client, async (watch) => {
        await watch.create("\0", everything);
        const { header } = await calls.put("a", "v");
        expect(await watch.events(1)).toEqual([`PUT a=v@${header?.revision}`]);
      });
      expect((await calls.range("\0", everything)).kvs.map(({ key }) => text(key))).toEqual(["a"]);
    });
    const { kvs } = await store().range("\0", everything);
    expect(kvs.map(({ key }) => text(key))).toEqual(["a", "n/a", "z"]);
  });
});
