// SPDX-License-Identifier: Apache-2.0
// @module-tag kubernetes
//
// Scaling, lost volumes and the restore of a file, on one release with the default values.

import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { orLeftOut } from "../support/harness/left-out.ts";
import { INSTALL, isOnNode, Namespace, NO_NODE, procedure } from "./namespace.ts";

describe.runIf(orLeftOut(isOnNode, NO_NODE))("a release", () => {
  let release: Namespace;
  const scale = (MEMBERS: number) => release.run(procedure("Scale").join(), { MEMBERS });
  const prepareSays = (text: string) =>
    expect.poll(() => release.run("kubectl logs etcd-0 -c prepare")).toContain(text);

  beforeAll(async () => {
    release = await Namespace.create("membership");
    await release.run(`${INSTALL} --wait`);
  });
  beforeEach(() => release.explainFailure());
  afterAll(() => release.delete());

  test("replaces the volumes of pod 0, which had created the cluster", async () => {
    const { clusterId } = await release.read();
    const replace = procedure("Replace a lost volume or node").join();
    const outcome = await release.underWrites(() => release.run(replace, { POD: "etcd-0" }));
    expect(outcome).toEqual({ fewest: 2, stopped: ["etcd-0"] });
    expect(await release.read("etcd-0.etcd")).toMatchObject({ clusterId });
  });

  test("grows without a restart, and keeps its quorum through kubectl scale", async () => {
    expect(await release.underWrites(() => scale(5), 5)).toEqual({ fewest: 3, stopped: [] });
    const { fewest } = await release.underWrites(async () => {
      await release.run("kubectl scale statefulset etcd --replicas 1");
      await expect.poll(() => release.pods()).toContain(false);
    }, 5);
    expect(fewest).toBeGreaterThanOrEqual(3);
  });

  test("shrinks to one member, with its controller killed, and grows over retained volumes", async () => {
    await release.underWrites(async () => {
      const scaled = scale(1);
      await expect
        .poll(() => release.run("kubectl logs deploy/etcd-controller"))
        .toContain("removed");
      await release.run("kubectl delete pod -l app.kubernetes.io/component=controller --now");
      await scaled;
    }, 1);
    // The only member has no others to wait for.
    await release.run("kubectl delete pod etcd-0 --timeout 200s");
    await release.settled(1);
    await release.underWrites(() => scale(3));
  });

  test("resumes after a reinstallation", async () => {
    const { clusterId } = await release.read();
    await release.run(`helm uninstall etcd --wait && kubectl wait --for=delete pod --all --timeout=200s
      kubectl delete pvc data-etcd-{3,4}
      ${INSTALL} --set backups.interval=5s --wait`);
    await release.settled();
    expect(await release.read()).toMatchObject({ clusterId });
  });

  test("creates no cluster after the loss of all data, and restores a backup", async () => {
    const [list, copy, uninstall, , install] = procedure("Restore a release");
    const before = await release.read();
    const newest = async () => {
      const script = "kubectl exec etcd-$i -c etcd -- etcdx util snapshot list /backups/etcd";
      const lines = await release.run(`for i in 0 1 2; do ${script} | sed "s/^/etcd-$i /"; done`);
      return new RegExp(`^(etcd-\\d) .*?(etcd-[\\dTZ-]+\\.db).*\\b${before.revision}\\b`, "m").exec(
        lines,
      );
    };
    await expect.poll(newest).not.toBeNull();
    const [, POD = "", BACKUP = ""] = (await newest()) ?? [];
    expect(await release.run(list)).toContain(BACKUP);
    await release.run(copy, { POD, BACKUP });

    await release.run(`kubectl delete pvc data-etcd-{0..2} backups-etcd-0 --wait=false
      kubectl delete pod etcd-{0..2} --now`);
    await prepareSays("this release has a cluster already");

    await release.run(uninstall);
    await release.run(install);
    await release.settled();
    const after = await release.read();
    expect(after.clusterId).not.toBe(before.clusterId);
    expect(after.revision).toBeGreaterThan(before.revision + 1_000_000_000);
  });
});
