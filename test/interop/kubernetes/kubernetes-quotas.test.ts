// SPDX-License-Identifier: Apache-2.0
// @module-tag kubernetes
//
// One custom resource floods the store of a real kube-apiserver.

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { KVService, MaintenanceService } from "../../../src/api/gen/etcdserverpb.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import {
  hasKubeApiserver,
  KubeApiserver,
  type KubeObject,
} from "../../support/harness/kube-apiserver.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { etcdxCommand, genuineCommand } from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

const etcd = genuineCommand();
const isHere = orLeftOut(
  etcd !== undefined && hasKubeApiserver(),
  "it needs kube-apiserver and etcd",
);

const THINGS = "/apis/test.example/v1/namespaces/default/things";
const PODS = "/api/v1/namespaces/default/pods";
const LEASES = "/apis/coordination.k8s.io/v1/namespaces/default/leases";
const QUOTA = "--quota-backend-bytes=20000000";
const SECRETS = "/api/v1/namespaces/default/secrets";
const RULES = "--prefix-quotas=prefix=/registry/*.*/*/ bytes=25%,prefix=/registry/*/ bytes=40%";
const FLOOD_MAX = 500;
const DEFINITION = {
  metadata: { name: "things.test.example" },
  spec: {
    ...{ group: "test.example", scope: "Namespaced", names: { plural: "things", kind: "Thing" } },
    versions: [
      {
        ...{ name: "v1", served: true, storage: true },
        schema: {
          openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true },
        },
      },
    ],
  },
};

const thing = (name: string) => ({
  ...{ apiVersion: "test.example/v1", kind: "Thing", data: { filler: "x".repeat(100_000) } },
  metadata: { name, finalizers: ["test.example/keep"] },
});

/** Two etcdx members with these flags serve the API server, and an etcd member follows them. */
async function start(flags: string[] = [], apiFlags: string[] = []) {
  const ours = etcdxCommand();
  const argsOf = (at: number) => (at < 2 ? [QUOTA, ...flags] : []);
  const cluster = await TestCluster.start([ours, ours, etcd ?? ours], tempDir(), { argsOf });
  onTestFinished(() => cluster.dispose());
  const often = ["--etcd-compaction-interval=3s", "--disable-admission-plugins=ServiceAccount"];
  const api = await KubeApiserver.start(cluster.endpoints.slice(0, 2), tempDir(), [
    ...often,
    ...apiFlags,
  ]);
  onTestFinished(() => api.stop());
  await api.call("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", DEFINITION);
  await cluster.until("the custom resource", () => api.call("GET", THINGS));
  let created = 0;
  const create = async (): Promise<void> => {
    await api.call("POST", THINGS, thing(`t${created}`));
    created++;
  };
  /** As `kubectl delete` and the resource's controller do. */
  const deleteThing = async (name: string): Promise<void> => {
    const marked = await api.call<KubeObject>("DELETE", `${THINGS}/${name}`);
    await api.call("PUT", `${THINGS}/${name}`, {
      ...marked,
      metadata: { ...marked.metadata, finalizers: [] },
    });
    await expect(api.call("GET", `${THINGS}/${name}`)).rejects.toThrow("404");
  };
  const update = async (count: number): Promise<void> => {
    const old = await api.call<KubeObject>("GET", `${THINGS}/t0`);
    await api.call("PUT", `${THINGS}/t0`, { ...old, data: { ...old.data, count: `${count}` } });
  };
  const alarms = async () =>
    (await cluster.ask(0, (client) => client.unary(MaintenanceService.alarm, {}))).alarms;
  return { cluster, api, create, update, deleteThing, alarms };
}

async function flood(write: (count: number) => Promise<void>): Promise<void> {
  for (let count = 0; count < FLOOD_MAX; count++) await write(count);
}

test.runIf(isHere)(
  "without a reserve, a full store stops the deletes of Kubernetes, but not its compactions",
  { timeout: 180_000 },
  async () => {
    const { cluster, create, deleteThing, alarms } = await start();
    await expect(flood(create)).rejects.toThrow("database space exceeded");
    expect(await alarms()).not.toEqual([]);
    await expect(deleteThing("t0")).rejects.toThrow("database space exceeded");
    const compactions = async () => {
      const { kvs } = await cluster.ask(0, (client) =>
        client.unary(KVService.range, { key: "compact_rev_key" }),
      );
      return kvs[0]?.version ?? 0;
    };
    const before = await compactions();
    await expect.poll(compactions).toBeGreaterThan(before);
  },
);

test.runIf(isHere).each([
  ["--prefix-quotas=prefix=/registry/*.*/*/ bytes=25%", "prefix quota exceeded"],
  ["--quota-reserve=20%", "database space exceeded"],
])(
  "with %s, Kubernetes recovers from a flood by itself",
  { timeout: 180_000 },
  async (flag, error) => {
    const { cluster, api, create, update, deleteThing, alarms } = await start([flag]);
    for (const [round, write] of [create, update].entries()) {
      await expect(flood(write)).rejects.toThrow(error);
      const metadata = { name: `after-${round}` };
      await api.call("POST", LEASES, { metadata });
      // The reserve alone does not tell one resource from another.
      if (flag.startsWith("--prefix-quotas"))
        await api.call("POST", PODS, {
          metadata,
          spec: { containers: [{ name: "c", image: "none" }] },
        });
      for (const at of [1, 2, 3]) await deleteThing(`t${3 * round + at}`);
      await cluster.until("room for an update", () => update(-1 - round).then(() => true));
    }
    expect(await alarms()).toEqual([]);
    await api.stop();
    await cluster.sameHash();
  },
);

async function createAndDeletePod(api: KubeApiserver): Promise<void> {
  const spec = { nodeName: "node", containers: [{ name: "c", image: "none" }] };
  await api.call("POST", PODS, { metadata: { name: "pod" }, spec });
  await api.call("DELETE", `${PODS}/pod`);
}

test.runIf(isHere)(
  "small objects fill only the share of their prefix",
  { timeout: 180_000 },
  async () => {
    const quotaBytes = 2_000_000;
    const flags = [`--quota-backend-bytes=${quotaBytes}`, "--quota-reserve=5%", RULES];
    const { cluster, api, alarms } = await start(flags);
    const before = (await cluster.status(0)).dbSizeInUse;
    const create = (count: number): Promise<unknown> =>
      Promise.all(
        [0, 1, 2, 3, 4].map((lane) =>
          api.call("POST", "/api/v1/namespaces/default/configmaps", {
            metadata: { name: `small-${count}-${lane}` },
            data: { filler: "x".repeat(500) },
          }),
        ),
      );
    await expect(flood(async (count) => void (await create(count)))).rejects.toThrow(
      "prefix quota exceeded",
    );
    // A compaction flushes the index.
    const { header } = await cluster.status(0);
    const compaction = { revision: header?.revision ?? 0, physical: true };
    await cluster.ask(0, (client) => client.unary(KVService.compact, compaction));
    const share = ((await cluster.status(0)).dbSizeInUse - before) / quotaBytes;
    expect(share).toBeGreaterThan(0.3);
    expect(share).toBeLessThan(0.45);
    await createAndDeletePod(api);
    expect(await alarms()).toEqual([]);
  },
);

test.runIf(isHere)(
  "updates of an encrypted secret end near the limit of their prefix",
  { timeout: 180_000 },
  async () => {
    const path = join(tempDir(), "encryption.json");
    const keys = [{ name: "key", secret: Buffer.alloc(32, 1).toString("base64") }];
    const resources = [{ resources: ["secrets"], providers: [{ aescbc: { keys } }] }];
    const kind = { apiVersion: "apiserver.config.k8s.io/v1", kind: "EncryptionConfiguration" };
    writeFileSync(path, JSON.stringify({ ...kind, resources }));
    const { cluster, api, alarms } = await start(
      ["--quota-reserve=5%", RULES],
      [`--encryption-provider-config=${path}`, "--etcd-compaction-interval=1h"],
    );
    const secret = (count: number) => ({
      metadata: { name: "secret" },
      stringData: { filler: `${count}`.padEnd(200_000, "x") },
    });
    await api.call("POST", SECRETS, secret(-1));
    const update = (count: number) => api.call<void>("PUT", `${SECRETS}/secret`, secret(count));
    await expect(flood(update)).rejects.toThrow("prefix quota exceeded");
    const { dbSizeInUse, dbSizeQuota } = await cluster.status(0);
    expect(dbSizeInUse / dbSizeQuota).toBeGreaterThan(0.42);
    expect(dbSizeInUse / dbSizeQuota).toBeLessThan(0.5);
    await createAndDeletePod(api);
    expect(await alarms()).toEqual([]);
  },
);
