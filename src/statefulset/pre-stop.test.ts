// SPDX-License-Identifier: Apache-2.0
//
// The hook of pod 0, with HTTP servers in place of the members and a clock that only its pauses advance.

import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { freePort } from "../../test/support/harness/free-port.ts";
import type { Fate } from "../core/scaling/index.ts";
import { awaitStop } from "./pre-stop.ts";
import { serveStatus } from "./status-server.ts";

const PAUSE_S = 10;

interface World {
  /** By ordinal. */
  readonly ready: readonly boolean[];
  readonly hasLeader?: boolean;
  readonly voters?: number;
  readonly fate?: Fate;
}

/** Returns why the hook ended, and after how many seconds. */
async function runHook(
  worldAt: (seconds: number) => World,
  statusPort = 0,
): Promise<[string, number]> {
  let seconds = 0;
  const member = async (ordinal: number): Promise<string> => {
    const server = createServer(({ url }, response) => {
      const { ready, hasLeader = true, voters = 3 } = worldAt(seconds);
      // The cluster has a CORRUPT alarm, which must make no difference.
      const isReady = ready[ordinal] && url === "/readyz?exclude=data_corruption";
      if (url !== "/metrics") return void response.writeHead(isReady ? 200 : 503).end();
      const members = 'etcd_network_known_peers{Remote="a"} 1\n'.repeat(3);
      response.end(`${members}etcdx_voters ${voters}\netcd_server_has_leader ${+hasLeader}\n`);
    });
    onTestFinished(() => void server.close());
    await once(server.listen(0, "127.0.0.1"), "listening");
    // The pod's own address has no server, so the hook has to use loopback.
    return `http://${ordinal === 0 ? "[::1]" : "127.0.0.1"}:${(server.address() as AddressInfo).port}`;
  };
  const options = {
    ordinal: 0,
    metricsUrls: await Promise.all([0, 1, 2].map(member)),
    statusUrl: new URL(`http://127.0.0.2:${statusPort}`),
    fate: async () => worldAt(seconds).fate ?? "unknown",
  };
  const pause = async () => {
    seconds += PAUSE_S;
  };
  return [await awaitStop(options, { nowMs: () => seconds * 1000, pause }), seconds];
}

test("one of two voters waits until the learner has its vote", async () => {
  const world = (at: number) => ({ ready: [true, at >= 500, true], voters: at >= 500 ? 3 : 2 });
  expect(await runHook(world)).toEqual(["replaceable", 510]);
});

test("a member that is ready only for a moment does not end the wait", async () => {
  const ready = (at: number) => [true, at === 20 || at >= 50, true];
  expect(await runHook((at) => ({ ready: ready(at) }))).toEqual(["replaceable", 60]);
});

test("a waiting voter with a rejected token stops once the other pods are gone too", async () => {
  const world = (at: number): World => ({ ready: [true, false, at < 50], fate: "revoked" });
  expect(await runHook(world)).toEqual(["shutdown", 60]);
});

test("a higher terminating pod waits for this one", async () => {
  const others = await serveStatus(new URL("http://127.0.0.1:0"), () => ({
    kind: "wait",
    text: "",
  }));
  onTestFinished(() => void others.close());
  const world = (at: number): World => ({
    ready: [true, true, true],
    fate: at < 50 ? "unknown" : "deleted",
  });
  expect(await runHook(world, (others.address() as AddressInfo).port)).toEqual(["replaceable", 10]);
});

test("a waiting hook responds with 503, which the pods of every release read", async () => {
  const port = await freePort();
  let status: Promise<number> | undefined;
  await runHook(() => {
    status ??= fetch(`http://127.0.0.2:${port}`).then((response) => response.status);
    return { ready: [true, true, true] };
  }, port);
  expect(await status).toBe(503);
});

test("a second hook, as after a restart of the kubelet, waits like the first", async () => {
  // On this address only, since the other pods are not terminating.
  const first = await serveStatus(new URL("http://127.0.0.2:0"), () => ({
    kind: "wait",
    text: "",
  }));
  onTestFinished(() => void first.close());
  const world = (at: number) => ({ ready: [true, at >= 50, true] });
  expect(await runHook(world, (first.address() as AddressInfo).port)).toEqual(["replaceable", 60]);
});

test.each<[string, World, string]>([
  ["the only voter", { ready: [true], voters: 1 }, "replaceable"],
  ["a member without a quorum", { ready: [], hasLeader: false }, "outside the quorum"],
])("%s does not wait", async (_, world, finding) => {
  expect(await runHook(() => world)).toEqual([finding, PAUSE_S]);
});
