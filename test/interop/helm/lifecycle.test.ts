// SPDX-License-Identifier: Apache-2.0
//
// The chart, installed by helm in a real API server with RBAC and Pod Security, and its pods as processes.

import { mkdtempSync, readFileSync, renameSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { parseAllDocuments } from "yaml";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { backupsAmong } from "../../../src/member/index.ts";
import { NodeDisk } from "../../../src/platform/node-disk.ts";
import { hasKubeApiserver, KubeApiserver } from "../../support/harness/kube-apiserver.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { DEPLOY, hasHelm } from "./helm.ts";
import { Installation, restrictedNamespace } from "./installation.ts";
import { CONTROLLER } from "./local-pods.ts";

const isHere = orLeftOut(hasHelm() && hasKubeApiserver(), "helm or kube-apiserver is missing");

describe.runIf(isHere)("in a restricted namespace", { timeout: 480_000 }, () => {
  let dir: string;
  let storage: ServerProcess;
  let api: KubeApiserver;

  beforeAll(async () => {
    dir = mkdtempSync(join(tmpdir(), "etcdx-helm-"));
    storage = await ServerProcess.start(etcdxCommand(), { args: ["--unsafe-no-fsync"] });
    api = await KubeApiserver.start([storage.endpoint], dir);
  });

  afterAll(async () => {
    await api?.stop();
    await storage?.dispose();
    rmSync(dir, { recursive: true, force: true });
  });

  test("a secure cluster scales up and down, with the controller killed after each change", async () => {
    const release = await Installation.prepare(api, "scaling");
    const { pods } = release;
    await release.useTls();
    await release.useRootPassword();
    pods.killsControllerAt = /^(added|removed|moved) /m;
    await release.apply("members=1");
    const id = await release.settled(1);
    const put = release.ask("etcd-0", (client) => client.call(KVService.put, { key: "a" }), true);
    await expect(put).rejects.toThrow("permission denied");
    // The init container has done so, before the member was reachable.
    expect(pods.log).not.toContain("enabled authentication");
    await expect(release.apply("tls.serverSecret=", "tls.peerSecret=")).rejects.toThrow(
      "TLS cannot be turned",
    );

    await release.apply("members=3");
    expect(await release.settled(3)).toBe(id);
    // The upgrade itself neither changes the number of pods nor restarts one.
    await release.fail(CONTROLLER);
    await release.apply("members=5");
    const set = await api.call("GET", "/apis/apps/v1/namespaces/scaling/statefulsets/etcd");
    expect(set).toMatchObject({ spec: { replicas: 3 } });
    pods.down.clear();
    expect(await release.settled(5)).toBe(id);
    expect(pods.log).not.toContain("the volume has data");

    // Pod 0 was created as a cluster of one. Its loss also moves the leadership to a pod that is removed below.
    await release.fail("etcd-0");
    await pods.deleteClaim("data-etcd-0");
    pods.down.clear();
    expect(await release.settled(5)).toBe(id);

    await release.fail("etcd-3");
    await release.apply("members=1");
    expect(await release.settled(1)).toBe(id);
    pods.down.clear();

    // Pod 1 returns with the volume of a removed member, and pod 2 with a new one.
    await pods.deleteClaim("data-etcd-2");
    await release.apply("members=3");
    expect(await release.settled(3)).toBe(id);
    expect(pods.log.match(/created the cluster/g)).toHaveLength(1);
  });

  test("no lost volume or reinstallation creates a second cluster, and a backup is restored", async () => {
    const release = await Installation.prepare(api, "recovery");
    const { pods } = release;
    const waitsAlone = () =>
      expect
        .poll(() => release.probe("etcd-0", 2381, "/readyz"))
        .toMatch(/^503.*no running member responds/s);
    await release.apply("members=3", "flags.client-threads=1");
    const id = await release.settled(3);

    // kubectl scale costs the quorum until the controller undoes it.
    const undone = release.logs("set the number of pods to 3");
    const scale = "/apis/apps/v1/namespaces/recovery/statefulsets/etcd/scale";
    await api.call("PUT", scale, { metadata: { name: "etcd" }, spec: { replicas: 1 } });
    await undone();
    expect(await release.settled(3)).toBe(id);

    // Pod 0 is empty and alone, first with the release's record and then without.
    await release.fail("etcd-0", "etcd-1", "etcd-2");
    await pods.deleteClaim("data-etcd-0");
    await pods.deleteClaim("backups-etcd-0");
    pods.down.delete("etcd-0");
    await waitsAlone();
    await release.uninstall();
    await release.useRootPassword();
    const values = ["members=1", "backups.interval=1s"];
    await release.apply(...values);
    await waitsAlone();
    expect(pods.log).toContain("other pods have data volumes");
    pods.down.clear();
    expect(await release.settled(1)).toBe(id);
    // This cluster was created without a root user, so the controller has enabled authentication.
    const put = release.ask("etcd-0", (client) => client.call(KVService.put, { key: "a" }), true);
    await expect(put).rejects.toThrow("user name is empty");

    const backups = join(pods.volume("backups-etcd-0"), "etcd");
    const saved = () =>
      new NodeDisk()
        .list(backups)
        .filter((name) => backupsAmong([name]).length > 0)
        .sort();
    // The next backup may have begun before the last write.
    const before = saved().at(-1) ?? "";
    await expect.poll(() => saved().filter((name) => name > before).length).toBeGreaterThan(1);
    await release.uninstall();
    for (const at of [0, 1, 2]) await pods.deleteClaim(`data-etcd-${at}`);
    const refused = release.logs("has backups of an earlier cluster");
    await release.apply(...values);
    await refused();
    const missing = release.logs("the snapshot to restore does not exist");
    await release.apply(...values, "restore.snapshot=/backups/restore.db");
    await missing();
    renameSync(join(backups, `${saved().at(-1)}`), join(backups, "../restore.db"));
    expect(await release.settled(1)).not.toBe(id);
    const { header } = await release.ask("etcd-0", (client) =>
      client.call(KVService.range, { key: "a" }),
    );
    expect(header?.revision).toBeGreaterThan(1_000_000_000);
  });

  test("deploy/kubernetes.yaml is admitted", async () => {
    await restrictedNamespace(api, "plain");
    const core = "/api/v1/namespaces/plain";
    await api.call("POST", `${core}/serviceaccounts`, { metadata: { name: "default" } });
    const manifests = parseAllDocuments(readFileSync(join(DEPLOY, "kubernetes.yaml"), "utf8"));
    for (const manifest of manifests.map((document) => document.toJS())) {
      const { apiVersion, kind, spec } = manifest;
      const base = apiVersion === "v1" ? core : `/apis/${apiVersion}/namespaces/plain`;
      await api.call("POST", `${base}/${kind.toLowerCase()}s?fieldValidation=Strict`, manifest);
      if (kind !== "StatefulSet") continue;
      const volumes = [{ name: "data", persistentVolumeClaim: { claimName: "data-etcd-0" } }];
      const pod = { metadata: { name: "etcd-0" }, spec: { ...spec.template.spec, volumes } };
      expect(await api.call("POST", `${core}/pods`, pod)).toMatchObject({
        spec: { containers: [{ imagePullPolicy: "IfNotPresent" }] },
      });
    }
  });
});
