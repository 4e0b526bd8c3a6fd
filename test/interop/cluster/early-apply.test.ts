// SPDX-License-Identifier: Apache-2.0
// @module-tag consensus
//
// `--early-apply` beside members of etcd, and with programs whose only endpoint is the stalled member.

import { expect, onTestFinished, test } from "vitest";
import { ClusterService } from "../../../src/api/gen/etcdserverpb.ts";
import {
  BEYOND_WINDOW,
  EARLY,
  earlyApplyCluster,
} from "../../integration/members/early-apply-cluster.ts";
import { put } from "../../integration/members/members.ts";
import {
  hasKubeApiserver,
  KubeApiserver,
  type KubeList,
} from "../../support/harness/kube-apiserver.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import {
  genuineCommand,
  olderCommands,
  oldestCommands,
  type ServerCommand,
} from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { hasPatroni, startPatroni, TTL_SECONDS } from "../patroni.ts";

const etcd = genuineCommand() as ServerCommand;
const MAPS = "/api/v1/namespaces/default/configmaps";

test("a follower of etcd completes the quorum for a stalled member", async () => {
  const { cluster, stall, puts, untilReported } = await earlyApplyCluster(1, {}, [EARLY, etcd]);
  await stall();
  await puts(1);
  await untilReported();
  await puts(BEYOND_WINDOW);
  await cluster.sameHash();
});

test("members of etcd count as the remaining voters when the stalled member is removed", async () => {
  const { cluster, stall, puts } = await earlyApplyCluster(1, {}, [
    oldestCommands()[0] ?? etcd,
    olderCommands()[0] ?? etcd,
  ]);
  const ID = await cluster.id(0);
  await stall();
  await puts(1);
  await cluster.whenHealthy(() =>
    cluster.ask(0, (client) => client.unary(ClusterService.memberRemove, { ID })),
  );
  await expect.poll(() => cluster.memberNames(1)).toHaveLength(2);
});

test("under a leader of etcd, a stalled member serves for one window, and catches up later", async () => {
  const { cluster, calls, stall, recover, puts } = await earlyApplyCluster(1, {}, [etcd, etcd]);
  await puts(5);
  await stall();
  await puts(20);
  await cluster.ask(1, async (client) => {
    for (let count = 0; count < BEYOND_WINDOW; count++) await put(client, "k");
  });
  const { kvs } = await calls.range("k", { serializable: true });
  expect(kvs[0]?.version).toBeLessThan(BEYOND_WINDOW);
  await recover();
  expect((await calls.get("k"))?.version).toBe(25 + BEYOND_WINDOW);
  await cluster.sameHash();
});

test.runIf(orLeftOut(hasKubeApiserver(), "kube-apiserver is not on the PATH"))(
  "kube-apiserver stays ready, and writes, lists and watches through a stalled leader",
  async () => {
    const { server, stall, untilReported } = await earlyApplyCluster(0);
    const api = await KubeApiserver.start([server.endpoint], tempDir());
    onTestFinished(() => api.stop());
    const create = (name: string) => api.call("POST", MAPS, { metadata: { name } });
    await expect.poll(() => create("before")).toBeDefined();
    await stall();
    await create("first");
    await untilReported();
    const { metadata } = await api.call<KubeList>("GET", MAPS);
    const events = api.watch(`${MAPS}?watch=1&resourceVersion=${metadata.resourceVersion}`);
    for (let count = 0; count < BEYOND_WINDOW; count++) {
      await create(`map-${count}`);
      expect((await events.next()).value.object.metadata.name).toBe(`map-${count}`);
    }
    await events.return(undefined);
    expect((await api.call<KubeList>("GET", MAPS)).items).toHaveLength(2 + BEYOND_WINDOW);
    for (const probe of ["/livez", "/readyz"])
      expect(await api.succeeds("GET", probe, undefined, 30_000)).toBe(true);
  },
);

test.runIf(orLeftOut(hasPatroni(), "Debian's PostgreSQL or Patroni is missing (INTEROP_PYTHON)"))(
  "Patroni keeps its primary through a stall beyond its lease, and then promotes a replica",
  async () => {
    const { server, calls, stall, metric } = await earlyApplyCluster(0);
    const first = await startPatroni("first", server.endpoint);
    await expect.poll(() => first.is("primary")).toBe(true);
    await stall();
    const second = await startPatroni("second", server.endpoint);
    await expect.poll(() => second.is("replica")).toBe(true);
    await expect.poll(() => metric("etcdx_stall_seconds")).toBeGreaterThan(TTL_SECONDS);
    expect(await first.is("primary")).toBe(true);
    expect(first.log()).not.toMatch(/demot/i);
    await first.stop();
    await expect.poll(() => second.is("primary")).toBe(true);
    const leader = await calls.get("/service/test/leader");
    expect(Buffer.from(leader?.value ?? []).toString()).toBe("second");
  },
);
