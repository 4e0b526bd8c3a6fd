// SPDX-License-Identifier: Apache-2.0
// @module-tag consensus
//
// `--early-apply` with other features. The stall lasts until the test ends it, so each response shows
// that the member has not waited for its WAL.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { credentials } from "@grpc/grpc-js";
import { expect, onTestFinished, test } from "vitest";
import {
  AuthService,
  ClusterService,
  KVService,
  LeaseService,
  MaintenanceService,
  WatchService,
} from "../../../src/api/gen/etcdserverpb.ts";
import { LockService } from "../../../src/api/gen/v3lockpb.ts";
import { ctlProgram } from "../../../src/commands/ctl/index.ts";
import { NodeDisk } from "../../../src/platform/node-disk.ts";
import { listArchive } from "../../../src/recovery/files/index.ts";
import { memoryOf } from "../../stress/soak/server-stats.ts";
import { TestAuthority } from "../../support/harness/certificates.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { restored } from "../backups/archived-member.ts";
import { runOwn } from "../commands/run-ctl.ts";
import { grant, withKeepAlive } from "../conformance/subjects/leases.ts";
import { BEYOND_WINDOW, EARLY, earlyApplyCluster } from "./early-apply-cluster.ts";
import { put } from "./members.ts";

const key = Buffer.from("k");
const MIB = 1024 * 1024;

test("logins, permissions and watches work over TLS, with client threads", async () => {
  const authority = await TestAuthority.create("authority", tempDir());
  const security = { ...(await authority.issue("member")), caFile: authority.caFile };
  const args = ["--client-threads=2", "--bcrypt-cost=4"];
  const { cluster, stall, untilReported } = await earlyApplyCluster(1, { security, args });
  const files = [security.caFile, security.keyFile, security.certFile].map((path) =>
    readFileSync(path),
  );
  const client = new GrpcClient(
    `localhost:${cluster.member(0).ports.client}`,
    credentials.createSsl(files[0], files[1], files[2]),
  );
  onTestFinished(() => client.close());
  await stall();
  for (const name of ["root", "ann"])
    await client.unary(AuthService.userAdd, { name, password: "p" });
  await client.unary(AuthService.userGrantRole, { user: "root", role: "root" });
  await client.unary(AuthService.authEnable, {});
  await untilReported();
  const login = async (name: string) => {
    const { token } = await client.unary(AuthService.authenticate, { name, password: "p" });
    return { metadata: { token } };
  };
  const [root, ann] = [await login("root"), await login("ann")];
  const watch = client.bidi(WatchService.watch, root);
  watch.write({ createRequest: { key } });
  const responses = watch[Symbol.asyncIterator]();
  await responses.next();
  await expect(client.unary(KVService.put, { key }, ann)).rejects.toThrow("permission denied");
  await client.unary(KVService.put, { key }, root);
  expect((await responses.next()).value.events).toMatchObject([{ kv: { version: 1 } }]);
});

test("a lock passes to the stalled member, and keeps its holder when that member is killed", async () => {
  const args = ["--follower-commit", "--redirect-clients"];
  const { cluster, calls, stall, metric, untilReported } = await earlyApplyCluster(1, { args });
  await stall();
  for (const id of [1n, 2n]) await grant(calls, 600, id);
  await untilReported();
  await cluster.ask(1, (client) => client.unary(LockService.lock, { name: key, lease: 1n }));
  const waiter = calls.client.unary(LockService.lock, { name: key, lease: 2n });
  await expect.poll(() => calls.get("k/2")).toBeDefined();
  expect((await withKeepAlive(calls, (stream) => stream.renew(2n))).TTL).toBe(600);
  await calls.client.unary(LeaseService.leaseRevoke, { ID: 1n });
  const holder = await waiter;
  expect(await metric("etcdx_redirecting_clients")).toBe(0);
  await cluster.kill(0);
  await cluster.run(0);
  const queue = { key, rangeEnd: Buffer.from("l") };
  const { kvs } = await cluster.ask(0, (client) => client.unary(KVService.range, queue));
  expect(kvs).toMatchObject([{ key: holder.key, lease: 2n }]);
});

test("health checks and the removal of another member wait for the WAL", async () => {
  const { cluster, server, stall, puts, statusOf } = await earlyApplyCluster(1);
  const [stalled, healthy] = [await cluster.id(0), await cluster.id(2)];
  await stall();
  await puts(1);
  // The stall is too young to be reported, so only the wait for the WAL can fail these checks.
  const [health, ...statuses] = await Promise.all([
    runOwn(ctlProgram, ["endpoint", "health", `--endpoints=${server.url}`]),
    ...["/readyz", "/health", "/livez", "/health?serializable=true"].map(statusOf),
  ]);
  expect(health.stderr).toContain("is unhealthy");
  expect(statuses).toEqual([503, 503, 200, 200]);
  const remove = (ID: bigint) =>
    cluster.ask(1, (client) => client.unary(ClusterService.memberRemove, { ID }));
  await expect(remove(healthy)).rejects.toThrow("unhealthy cluster");
  await cluster.member(1).process?.logged("too few of the remaining voters can write");
  expect((await remove(stalled)).members).toHaveLength(2);
});

test("an alarm fails the health check of a stalled member, and can be disarmed there", async () => {
  const { cluster, server, stall } = await earlyApplyCluster(1);
  const raiseNoSpace = { action: 1, memberID: await cluster.id(1), alarm: 1 } as const;
  await stall();
  await cluster.ask(1, (client) => client.unary(MaintenanceService.alarm, raiseNoSpace));
  const ctl = (...words: string[]) => runOwn(ctlProgram, [...words, `--endpoints=${server.url}`]);
  expect((await ctl("endpoint", "health")).stderr).toContain("Active Alarm(s): NOSPACE");
  expect((await ctl("alarm", "disarm")).stdout).toContain("alarm:NOSPACE");
});

test("one of five members is replaced through the stalled one, which then forgets that in a kill", async () => {
  const { cluster, stall, puts } = await earlyApplyCluster(1, {}, Array(4).fill(EARLY));
  await stall();
  await cluster.whenHealthy(() => cluster.remove(4, 0));
  await cluster.whenHealthy(() => cluster.add(EARLY, { by: 0 }));
  const names = async () => (await cluster.memberNames(0)).sort();
  const expected = cluster.members.map(({ name }) => name).sort();
  await expect.poll(names).toEqual(expected);
  await puts(BEYOND_WINDOW);
  await cluster.kill(0);
  await cluster.run(0);
  expect(await names()).toEqual(expected);
  await cluster.sameHash();
});

test("a stalled member gives its peers no evidence that it could be promoted", async () => {
  const { cluster, stall, recover, puts } = await earlyApplyCluster(1);
  // The peer port closes a connection that stays without a response.
  const hasCaughtUp = () =>
    fetch(`${cluster.member(0).peerUrl}/downgrade/enabled`).then(
      ({ ok }) => ok,
      () => false,
    );
  await stall();
  await puts(1);
  expect(await hasCaughtUp()).toBe(false);
  await recover();
  expect(await hasCaughtUp()).toBe(true);
});

test("a stalled member gives an old snapshot only as the last survivor, and archives all writes afterwards", async () => {
  const directory = tempDir();
  const flags = [`--backup-dir=${directory}`, "--archive", "--archive-interval=1s"];
  const { cluster, server, calls, stall, recover, puts } = await earlyApplyCluster(1, {
    argsOf: (at) => (at === 0 ? flags : []),
  });
  const archived = () => listArchive(new NodeDisk(), join(directory, "archive")).at(-1)?.revision;
  const saved = async (endpoints = server.url, ...flags: string[]): Promise<string> => {
    const file = join(tempDir(), "db");
    const { code, stderr } = await runOwn(ctlProgram, [
      "snapshot",
      "save",
      file,
      `--endpoints=${endpoints}`,
      ...flags,
    ]);
    return code !== 0 ? stderr : (await restored(file)).values("k");
  };
  await calls.put("k", "before");
  expect(await saved()).toBe("k=before");
  await expect.poll(archived).toBe(2);
  await stall();
  await puts(20);
  expect(await saved()).toContain("this member's WAL is stalled");
  expect(await saved(cluster.endpoints.join())).toBe("k=20");
  for (const at of [1, 2]) await cluster.kill(at);
  expect(await saved()).toContain("add --allow-stale");
  expect(await saved(server.url, "--allow-stale")).toBe("k=before");
  await server.logged("the snapshot has the store's last commit, because the WAL is stalled");
  expect(archived()).toBe(2);
  await recover();
  await expect.poll(archived).toBe(22);
  const member = await restored("--from", directory, "--to", "12");
  expect(await member.values("k")).toBe("k=10");
});

test.runIf(orLeftOut(process.platform === "linux", "only Linux has /proc")).each([
  [200_000, 400],
  [100, 4000],
])(
  "with values of %i bytes, a member stays within 256 MiB during a stall and after it",
  async (bytes, count) => {
    const args = ["--memory-limit=256MiB", "--client-threads=0"];
    const { cluster, server, calls, stall, recover, metric } = await earlyApplyCluster(1, { args });
    let peakMib = 0;
    const sampling = setInterval(() => {
      peakMib = Math.max(peakMib, memoryOf(server).anonymous);
    }, 10);
    onTestFinished(() => clearInterval(sampling));
    await stall();
    await cluster.ask(1, async (client) => {
      for (let done = 0; done < count; done++) await put(client, "k", "x".repeat(bytes));
    });
    const excess =
      (await metric("etcdx_wal_backlog_bytes")) - (await metric("etcdx_wal_backlog_limit_bytes"));
    // Beyond the limit, the leader sends one more window of 8 MiB, as without the flag.
    expect(excess).toBeGreaterThan(0);
    expect(excess).toBeLessThan(10 * MIB);
    const applied = (await calls.range("k", { serializable: true })).kvs[0]?.version;
    expect(applied).toBeLessThan(count);
    await recover();
    await cluster.sameHash();
    expect(peakMib).toBeLessThan(256);
  },
);
