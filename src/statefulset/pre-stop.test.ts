// SPDX-License-Identifier: Apache-2.0
//
// The hook of pod 2, with HTTP servers in place of the members and a clock that only its pauses advance.

import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import type { Fate } from "../core/scaling/index.ts";
import { awaitStop } from "./pre-stop.ts";
import { serveStatus } from "./status-server.ts";

const PAUSE_S = 10;
const HOUR_S = 3600;

interface World {
  /** By ordinal. */
  readonly ready: readonly boolean[];
  readonly hasLeader?: boolean;
  readonly committed?: number;
  readonly voters?: number;
  readonly fate?: Fate;
  readonly learners?: number;
  /** If set, the other pods' ports are blocked. */
  readonly connectedPeers?: number;
}

/** Returns why the hook ended, and after how many seconds. */
async function runHook(
  worldAt: (seconds: number) => World,
  statusPort = 0,
): Promise<[string, number]> {
  let seconds = 0;
  const member = async (ordinal: number): Promise<string> => {
    const server = createServer(({ url }, response) => {
      const { ready, hasLeader = true, committed = 0, voters = 3 } = worldAt(seconds);
      const { learners = 0, connectedPeers } = worldAt(seconds);
      if (connectedPeers !== undefined && ordinal !== 2) return void response.destroy();
      // The cluster has a CORRUPT alarm, which must make no difference.
      const isReady = ready[ordinal] && url === "/readyz?exclude=data_corruption";
      if (url !== "/metrics") return void response.writeHead(isReady ? 200 : 503).end();
      const members = 'etcd_network_known_peers{Remote="a"} 1\n'.repeat(voters + learners);
      response.end(`${members}etcdx_voters ${voters}\netcdx_connected_peers ${connectedPeers ?? 0}
etcd_server_has_leader ${+hasLeader}\netcd_server_proposals_committed_total ${committed}\n`);
    });
    onTestFinished(() => void server.close());
    await once(server.listen(0, "127.0.0.1"), "listening");
    // The pod's own address has no server, so the hook has to use loopback.
    return `http://${ordinal === 2 ? "[::1]" : "127.0.0.1"}:${(server.address() as AddressInfo).port}`;
  };
  const options = {
    ordinal: 2,
    metricsUrls: await Promise.all([0, 1, 2].map(member)),
    statusUrl: new URL(`http://127.0.0.2:${statusPort}`),
    fate: async () => worldAt(seconds).fate ?? "unknown",
  };
  const pause = async () => {
    seconds += seconds < 100 ? PAUSE_S : HOUR_S;
  };
  return [await awaitStop(options, { nowMs: () => seconds * 1000, pause }), seconds];
}

test("a needed voter waits for a day, until the other member is back", async () => {
  const [finding, seconds] = await runHook((at) => ({ ready: [true, at > 24 * HOUR_S, true] }));
  expect([finding, Math.floor(seconds / HOUR_S)]).toEqual(["replaceable", 25]);
});

test("a member that is ready only for a moment does not end the wait", async () => {
  const ready = (at: number) => [true, at === 20 || at >= 50, true];
  expect(await runHook((at) => ({ ready: ready(at) }))).toEqual(["replaceable", 60]);
});

test("a waiting voter with a rejected token stops once the other pods are gone too", async () => {
  const world = (at: number): World => ({ ready: [at < 50, false, true], fate: "revoked" });
  expect(await runHook(world)).toEqual(["shutdown", 60]);
});

test("with blocked ports, a connected learner does not count towards the quorum", async () => {
  const ready = [true, true, true];
  const world = (at: number) => ({ ready, learners: 1, connectedPeers: at < 50 ? 2 : 3 });
  expect(await runHook(world)).toEqual(["ports blocked", 70]);
});

test("a second hook, as after a restart of the kubelet, waits like the first", async () => {
  // On this address only, since the other pods are not terminating.
  const first = await serveStatus(new URL("http://127.0.0.2:0"), () => ({
    kind: "done",
    text: "",
  }));
  onTestFinished(() => void first.close());
  const world = (at: number) => ({ ready: [true, at >= 50, true] });
  expect(await runHook(world, (first.address() as AddressInfo).port)).toEqual(["replaceable", 60]);
});

test("commits keep a server running although no probe succeeds", async () => {
  const world = (at: number) => ({ ready: [], committed: Math.min(at, 90) });
  expect(await runHook(world)).toEqual(["outage", 100 + HOUR_S]);
});

test.each<[string, World, string]>([
  ["the only voter", { ready: [false, false, true], voters: 1 }, "replaceable"],
  ["a member without a quorum", { ready: [], hasLeader: false }, "outside the quorum"],
])("%s does not wait", async (_, world, finding) => {
  expect(await runHook(() => world)).toEqual([finding, PAUSE_S]);
});
