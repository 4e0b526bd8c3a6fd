// SPDX-License-Identifier: Apache-2.0
// @module-tag monitoring
//
// `doctor` and `top --once` on real members: incidents that they must name, and healthy clusters.

import { describe, expect, onTestFinished, test } from "vitest";
import {
  AlarmRequest_AlarmAction,
  AlarmType,
  AuthService,
  MaintenanceService,
} from "../../../src/api/gen/etcdserverpb.ts";
import { ctlProgram } from "../../../src/commands/ctl/index.ts";
import { runOwn } from "../../integration/commands/run-ctl.ts";
import { ownServer } from "../../integration/members/members.ts";
import { type ClusterOptions, TestCluster } from "../../support/harness/cluster.ts";
import { ClusterLoad } from "../../support/harness/cluster-load.ts";
import { freePort } from "../../support/harness/free-port.ts";
import {
  genuineCommand,
  olderCommands,
  type ServerCommand,
} from "../../support/harness/server-command.ts";
import { TcpRelay } from "../../support/harness/tcp-relay.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import type { Report } from "./operator.ts";
import { HEALTHY, withoutOverload } from "./overload.ts";

async function doctor(endpoints: readonly string[], ...flags: string[]) {
  const words = ["doctor", `--endpoints=${endpoints}`, "-w", "json", ...flags];
  const { code, stdout } = await runOwn(ctlProgram, words);
  const report: Report = JSON.parse(stdout);
  return {
    code,
    ...withoutOverload(report),
    statusOf: Object.fromEntries(report.checks.map(({ check, status }) => [check, status])),
  };
}

const topCode = async (endpoints: readonly string[]) =>
  (await runOwn(ctlProgram, ["top", "--once", `--endpoints=${endpoints}`])).code;

async function start(server: ServerCommand, count: number, options: ClusterOptions = {}) {
  const cluster = await TestCluster.start(Array(count).fill(server), tempDir(), options);
  onTestFinished(() => cluster.dispose());
  return cluster;
}

const servers = [ownServer(), genuineCommand() ?? [], olderCommands()].flat();

describe.each(servers)("$name", { timeout: 240_000 }, (server) => {
  test("a single member is healthy, until an alarm of no member or another cluster appears", async () => {
    const [one, other] = [await start(server, 1), await start(server, 1)];
    expect(await doctor(one.endpoints)).toMatchObject(HEALTHY);
    const both = [...one.endpoints, ...other.endpoints];
    expect(await doctor(both)).toMatchObject({
      code: 2,
      problems: ["the endpoints belong to 2 different clusters"],
    });
    expect(await topCode(both)).toBe(1);

    const request = {
      action: AlarmRequest_AlarmAction.ACTIVATE,
      memberID: 0n,
      alarm: AlarmType.CORRUPT,
    };
    await one.ask(0, (client) => client.unary(MaintenanceService.alarm, request));
    expect(await doctor(one.endpoints)).toMatchObject({
      code: 2,
      problems: ["the cluster has the alarm CORRUPT, and rejects writes"],
    });
    expect(await topCode(one.endpoints)).toBe(1);
  });

  test("three members are healthy when new, loaded and restarted, and after transfers", async () => {
    const metricsPorts = [await freePort(), await freePort(), await freePort()];
    // As kubeadm runs them.
    const argsOf = (at: number) => [
      "--snapshot-count=10000",
      `--listen-metrics-urls=http://127.0.0.1:${metricsPorts[at]}`,
    ];
    const cluster = await start(server, 3, { argsOf });
    expect(await doctor(cluster.endpoints, "--scan")).toMatchObject({
      ...HEALTHY,
      statusOf: { hashes: "ok" },
    });

    using balancer = await TcpRelay.open(...cluster.endpoints);
    // The writers run in this process. Without pauses, they delay `doctor` beyond its time limits.
    const load = new ClusterLoad(cluster.endpoints, 4, { pauseMs: 50 });
    const loaded = await doctor([balancer.endpoint]);
    await load.stop();
    expect(loaded).toMatchObject(HEALTHY);

    await cluster.lead(0);
    for (const at of [0, 1, 2]) {
      await cluster.kill(at, "SIGTERM");
      await cluster.run(at);
    }
    expect(await doctor(cluster.endpoints)).toMatchObject(HEALTHY);
    expect(await topCode(cluster.endpoints)).toBe(0);

    for (let change = 0; change < 5; change++)
      await cluster.lead(((await cluster.leader()) + 1) % 3);
    expect(await doctor(cluster.endpoints)).toMatchObject(HEALTHY);
    expect(await topCode(cluster.endpoints)).toBe(0);

    await cluster.lead(0);
    await cluster.member(2).process?.pause();
    expect(await topCode(cluster.endpoints)).toBe(1);
    expect(await doctor(cluster.endpoints)).toMatchObject({ code: 2 });
    cluster.member(2).process?.resume();
  });

  test("behind a load balancer, members that are out of reach are not blamed", async () => {
    const closed = [await freePort(), await freePort(), await freePort()];
    const argsOf = (at: number) => [`--advertise-client-urls=http://127.0.0.1:${closed[at]}`];
    const cluster = await start(server, 3, { argsOf });
    using balancer = await TcpRelay.open(...cluster.endpoints);
    const { problems, unknown } = await doctor([balancer.endpoint]);
    expect([problems, unknown.includes("members")]).toEqual([[], true]);
    expect(await topCode([balancer.endpoint])).toBe(0);
  });

  test("with metrics on other ports, it reads them there, and finds a dead member without them", async () => {
    const urls = [await freePort(), await freePort(), await freePort()].map(
      (port) => `http://127.0.0.1:${port}`,
    );
    const cluster = await start(server, 3, {
      argsOf: (at) => [`--listen-client-http-urls=${urls[at]}`],
    });
    expect(await doctor(cluster.endpoints, `--metrics-endpoints=${urls}`)).toMatchObject(HEALTHY);
    await cluster.lead(0);
    await cluster.kill(2);
    expect(await doctor(cluster.endpoints)).toMatchObject({ code: 2, problems: ["n3 is down"] });
  });
});

test("a member that was forced into its own cluster is a split brain", {
  timeout: 120_000,
}, async () => {
  const cluster = await start(ownServer(), 3, { isGated: true });
  await cluster.lead(0);
  await cluster.cutOff(2);
  await cluster.kill(2, "SIGTERM");
  // A member refuses the flag while the others respond.
  for (const at of [0, 1]) await cluster.kill(at, "SIGTERM");
  await cluster.begin(2, ["--force-new-cluster"]);
  await cluster.until("its own leader", async () => (await cluster.status(2)).leader || undefined);
  await Promise.all([0, 1].map((at) => cluster.run(at)));
  for (const endpoints of [cluster.endpoints, cluster.endpoints.slice(1).reverse()])
    expect((await doctor(endpoints)).problems).toContain(
      "the endpoints belong to 2 different clusters",
    );
});

test("hashes that the user may not read are not checked", { timeout: 120_000 }, async () => {
  const cluster = await start(ownServer(), 3, { args: ["--bcrypt-cost=4"] });
  await cluster.ask(0, async (client) => {
    for (const name of ["root", "reader"])
      await client.unary(AuthService.userAdd, { name, password: "p" });
    await client.unary(AuthService.userGrantRole, { user: "root", role: "root" });
    await client.unary(AuthService.authEnable, {});
  });
  expect(await doctor(cluster.endpoints, "--user=reader:p")).toMatchObject({
    ...HEALTHY,
    statusOf: { hashes: "skipped", load: "skipped" },
  });
  expect((await doctor(cluster.endpoints, "--user=reader:p", "--scan")).unknown).toContain(
    "hashes",
  );
});

test("a client that is over its rate limit is named", { timeout: 120_000 }, async () => {
  const args = ["--rate-limit-mode=log", "--rate-limits=address=127.0.0.0/8 requests=1"];
  const cluster = await start(ownServer(), 1, { args });
  const load = new ClusterLoad(cluster.endpoints, 8);
  const { problems } = await doctor(cluster.endpoints);
  await load.stop();
  expect(problems).toEqual(["the client 127.0.0.1 causes most of the load"]);
});
