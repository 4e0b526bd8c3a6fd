// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { Load, LoadResponse, SlowRequest } from "../../api/gen/etcdx.ts";
import { GrpcCode } from "../../api/rpc-errors.ts";
import { type Client, RpcError } from "../../client/index.ts";
import type { MemberAccess } from "../../doctor/facts/index.ts";
import { readClusterLoad } from "../../doctor/facts/index.ts";
import { plain } from "../row.ts";
import { LoadScreen } from "./load-screen.ts";

const SIZE = { columns: 100, rows: 20 };

function member(name: string, answer: () => LoadResponse): MemberAccess {
  return { name, call: (async () => answer()) as unknown as Client["call"] };
}

function busy(periodMs: number, reads: number): LoadResponse {
  const load = Load.create({ name: Buffer.from("a/"), reads, bytes: 10 * reads, cost: 20 * reads });
  return LoadResponse.create({ periodMs, total: { ...load, name: Buffer.of() }, folders: [load] });
}

function refusing(name: string, code: number, text: string): MemberAccess {
  return member(name, () => {
    throw new RpcError(code, text);
  });
}

test("the members' rates are added up, whatever their periods", async () => {
  const load = await readClusterLoad([
    member("n1", () => busy(5000, 500)),
    member("n2", () => busy(2000, 20)),
    member("n3", () => busy(0, 0)),
  ]);
  expect(load.folders).toEqual([{ name: "a/", reads: 110, writes: 0, bytes: 1100, cost: 2200 }]);
  expect(load).toMatchObject({ cost: 2200, problems: [] });
});

test("who tells nothing is named, with the reason; what all say is said once", async () => {
  const denied = (name: string) => refusing(name, GrpcCode.permissionDenied, "permission denied");
  const { problems } = await readClusterLoad([
    ...[denied("n1"), denied("n2")],
    refusing("n4", GrpcCode.unimplemented, "unknown service etcdx.Activity"),
    refusing("n3", GrpcCode.unimplemented, "unknown service etcdx.Activity"),
    refusing("n5", GrpcCode.deadlineExceeded, "context deadline exceeded"),
  ]);
  expect(problems).toEqual([
    "only users with the role root may see the load",
    "n5: timed out",
    "n3, n4 run as etcd, which does not report their load",
  ]);
});

test("the chosen slow request stays chosen when new ones come", async () => {
  const slowRequests = [1, 2, 3].map((at) =>
    SlowRequest.create({ beganMs: at, method: "/a.B/Get", request: `r${at}`, cause: "disk: look" }),
  );
  let changed = Promise.withResolvers<void>();
  const screen = new LoadScreen({
    call: (() => undefined) as unknown as Client["call"],
    members: () => [member("n1", () => ({ ...busy(1000, 1), slowRequests: [...slowRequests] }))],
    connect: () => undefined as never,
    username: undefined,
    changed: () => changed.resolve(),
  });
  const chosenAt = async (nowMs: number) => {
    changed = Promise.withResolvers();
    screen.rows(SIZE, nowMs);
    await changed.promise;
    return screen
      .rows(SIZE, nowMs)
      .map(plain)
      .find((text) => text.startsWith(" > "));
  };
  expect(await chosenAt(1000)).toMatch(/Get r3 +disk$/);
  slowRequests.push(SlowRequest.create({ beganMs: 4, method: "/a.B/Get", request: "r4" }));
  expect(await chosenAt(2000)).toContain("Get r4");
  screen.press("j");
  slowRequests.push(SlowRequest.create({ beganMs: 5, method: "/a.B/Get", request: "r5" }));
  expect(await chosenAt(3000)).toContain("Get r3");
  screen.press("<enter>");
  slowRequests.splice(0);
  await chosenAt(4000);
  expect(screen.rows(SIZE, 4000).map(plain).join("\n")).toMatch(/Request +Get r3\n/);
});

test("a client is marked if any member finds it over a rate limit", async () => {
  const telling = (name: string, overLimit: number) =>
    member(name, () => ({
      ...busy(1000, 1),
      clients: [
        Load.create({ name: Buffer.from("greedy"), reads: 2, cost: 2, overLimit }),
        Load.create({ name: Buffer.from("modest"), reads: 1, cost: 1 }),
      ],
    }));
  const changed = Promise.withResolvers<void>();
  const screen = new LoadScreen({
    call: (() => undefined) as unknown as Client["call"],
    members: () => [telling("n1", 3), telling("n2", 0)],
    connect: () => undefined as never,
    username: undefined,
    changed: () => changed.resolve(),
  });
  screen.rows(SIZE, 1000);
  await changed.promise;
  const shown = screen.rows(SIZE, 1000).map(plain).join("\n");
  expect(shown.match(/LIMITED \w+/g)).toEqual(["LIMITED greedy"]);
  expect(shown).toContain(" modest");
});
