// SPDX-License-Identifier: Apache-2.0

import { describe, expect, it } from "vitest";
import { GrpcCode, rpcErrors } from "../../../api/rpc-errors.ts";
import { DEFAULT_WATCH_LIMITS } from "../../../core/mvcc/watch/index.ts";
import { CLUSTER_ID, eventKeys, MEMBER_ID, RAFT_TERM, WatchRig } from "../testing/watch-rig.ts";

const refused = { created: true, canceled: true, watchId: -1n, compactRevision: 0, events: [] };

describe("creating and cancelling watchers", () => {
  it("S-158 confirms a watcher first, with the store's revision and the member's header", () => {
    const rig = new WatchRig();
    rig.put("other");
    const client = rig.connect();
    client.create("foo");
    expect(client.take()).toEqual([
      {
        header: {
          clusterId: CLUSTER_ID,
          memberId: MEMBER_ID,
          revision: 2,
          raftTerm: RAFT_TERM,
        },
        watchId: 0n,
        created: true,
        canceled: false,
        compactRevision: 0,
        cancelReason: "",
        fragment: false,
        events: [],
      },
    ]);
  });

  it.each([7n, 1n << 62n, -5n])("S-160 takes the client's own id %s", (watchId) => {
    const rig = new WatchRig();
    const client = rig.connect();
    client.create("foo", { watchId });
    rig.put("foo");
    const [created, event] = client.take();
    expect(created).toMatchObject({ watchId, created: true, canceled: false });
    expect(event).toMatchObject({ watchId, created: false });
  });

  it("S-167 refuses a negative start revision, whatever the permissions", () => {
    const client = new WatchRig({ permission: () => rpcErrors.permissionDenied }).connect();
    client.create("foo", { startRevision: -1 });
    const cancelReason = "etcdserver: mvcc: required revision has been compacted";
    expect(client.take()).toMatchObject([{ ...refused, cancelReason }]);
    expect(client.call.status).toBeUndefined();
  });

  it("S-168 cancels a watcher that is still reading history", () => {
    const rig = new WatchRig();
    rig.put("foo");
    const client = rig.connect();
    client.create("foo", { startRevision: 1 });
    client.cancel(0n);
    rig.settle();
    expect(client.take().map(({ events }) => events.length)).toEqual([0, 0]);
  });

  it("S-172 forgets a thousand cancelled watchers", () => {
    const rig = new WatchRig();
    rig.put("k1");
    const client = rig.connect();
    for (let index = 0; index < 1000; index++) {
      client.create(`k${index % 50}`, { startRevision: index % 3 });
    }
    expect(rig.hub.stats()).toMatchObject({ watcherCount: 1000, laggingCount: 666 });
    for (let index = 0; index < 1000; index++) client.cancel(BigInt(index));
    expect(rig.hub.stats()).toMatchObject({ watcherCount: 0, laggingCount: 0, streamCount: 1 });
    client.handler.onCancel();
    expect(rig.hub.stats().streamCount).toBe(0);
  });

  it.each([
    ["S-173", rpcErrors.permissionDenied, "PermissionDenied"],
    ["S-174", rpcErrors.userEmpty, "InvalidArgument"],
    ["S-175", rpcErrors.invalidAuthToken, "Unauthenticated"],
  ])("%s refuses a watcher without permission and keeps the stream", (_, error, code) => {
    let denied = true;
    const rig = new WatchRig({ permission: () => (denied ? error : undefined) });
    const client = rig.connect();
    client.create("foo");
    const cancelReason = `rpc error: code = ${code} desc = ${error.message}`;
    expect(client.take()).toMatchObject([{ ...refused, cancelReason }]);
    denied = false;
    client.create("foo");
    rig.put("foo");
    expect(eventKeys(client.take())).toEqual(["foo"]);
  });

  it("S-176 asks for permission on the interval as it was requested", () => {
    const asked: string[] = [];
    const rig = new WatchRig({
      permission: (_, { key, rangeEnd }) => {
        asked.push(`${Buffer.from(key).toString("hex")}-${Buffer.from(rangeEnd).toString("hex")}`);
        return undefined;
      },
    });
    const client = rig.connect();
    client.create("k", { end: "\0" });
    client.create("");
    expect(asked).toEqual(["6b-00", "00-"]);
  });

  it("refuses watchers beyond the memory of all streams, which cancels and closed streams free", () => {
    const rig = new WatchRig({ limits: { ...DEFAULT_WATCH_LIMITS, watcherBytesMax: 2500 } });
    const [one, other] = [rig.connect(), rig.connect()];
    const accepts = (key: string): boolean => {
      other.create(key);
      return other.take().at(-1)?.canceled === false;
    };
    one.create("a");
    one.create("b");
    other.create("c");
    const cancelReason = "etcdserver: too many watchers on the member";
    expect(other.take()).toMatchObject([{ ...refused, cancelReason }]);
    one.cancel(0n);
    expect([accepts("c".repeat(600)), accepts("c"), accepts("d")]).toEqual([false, true, false]);
    one.handler.onCancel();
    expect(accepts("d")).toBe(true);
  });

  it("leaves a ninth of the memory to other streams, and reports the stream that is full", () => {
    const rig = new WatchRig({ limits: { ...DEFAULT_WATCH_LIMITS, watcherBytesMax: 90 * 1001 } });
    const fill = (client = rig.connect()) => {
      for (let count = 0; count < 90; count++) client.create("k");
      const responses = client.take();
      return [responses.filter(({ canceled }) => !canceled).length, responses.at(-1)?.cancelReason];
    };
    const leaking = rig.connect();
    expect(fill(leaking)).toEqual([80, "etcdserver: too many watchers on the stream"]);
    expect(rig.observed).toContain("too many watchers: 80");
    for (let id = 0n; id < 80n; id++) leaking.cancel(id);
    expect(fill(leaking)[0]).toBe(80);
    expect(fill()).toEqual([9, "etcdserver: too many watchers on the member"]);
  });

  it("keeps no reference to the request's memory", () => {
    const rig = new WatchRig();
    const client = rig.connect();
    client.create("aaa", { end: "aab" });
    client.create("aaa");
    client.take();
    // In the endpoint the request's bytes are a pooled Buffer; here they are overwritten.
    const rangeEnd = Buffer.from("bbc");
    const key = Buffer.from("bbb");
    const stream = rig.hub.openStream({ deliver: () => true });
    const options = { startRevision: 0, withoutPuts: false, withoutDeletes: false };
    const flags = { withPrevious: false, fragment: false, progressNotify: false };
    rig.hub.create(stream, { id: 0n, key, rangeEnd, ...options, ...flags });
    key.fill(0x7a);
    rangeEnd.fill(0x7a);
    rig.put("bbb1");
    expect(rig.hub.stats().eventsSentCount).toBe(1);
  });
});

describe("streams of the watch service", () => {
  it("ends with Internal on bytes that are no request", () => {
    const rig = new WatchRig();
    const client = rig.connect();
    client.handler.onMessage(Uint8Array.of(0x0a, 0x7f));
    expect(client.call.status?.code).toBe(GrpcCode.internal);
    expect(rig.hub.stats().streamCount).toBe(0);
  });

  it("ignores an empty request", () => {
    const client = new WatchRig().connect();
    client.send({});
    expect(client.take()).toEqual([]);
    expect(client.call.status).toBeUndefined();
  });

  it("goes on delivering after the client has sent its last request", () => {
    const rig = new WatchRig();
    const client = rig.connect();
    client.create("foo");
    client.handler.onHalfClose();
    rig.put("foo");
    expect(eventKeys(client.take())).toEqual(["foo"]);
  });

  it("drops the watchers and the timer of a client that is gone", () => {
    const rig = new WatchRig();
    const client = rig.connect();
    client.create("foo", { progressNotify: true });
    expect(rig.timerCount).toBe(1);
    client.take();
    client.handler.onCancel();
    rig.put("foo");
    expect(client.take()).toEqual([]);
    expect(rig.hub.stats()).toMatchObject({ watcherCount: 0, streamCount: 0 });
    expect(rig.timerCount).toBe(0);
  });

  it("ends all streams when the member stops, and refuses new ones", () => {
    const rig = new WatchRig();
    const client = rig.connect();
    client.create("foo");
    rig.service.stop();
    const stopped = { code: GrpcCode.unavailable, message: "etcdserver: server stopped" };
    expect(client.call.status).toEqual(stopped);
    expect(rig.connect().call.status).toEqual(stopped);
    expect(rig.hub.stats()).toMatchObject({ watcherCount: 0, streamCount: 0 });
  });

  it("ends only the streams that require a leader when it is lost", () => {
    const rig = new WatchRig();
    const strict = rig.connect({ hasleader: "true" });
    const loose = rig.connect();
    rig.service.onLeaderLost();
    const noLeader = { code: GrpcCode.unavailable, message: "etcdserver: no leader" };
    expect(strict.call.status).toEqual(noLeader);
    expect(loose.call.status).toBeUndefined();
  });
});
