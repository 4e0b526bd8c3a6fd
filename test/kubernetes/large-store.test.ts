// SPDX-License-Identifier: Apache-2.0
// @module-tag kubernetes
//
// Repairs during which pods wait for each other, on one release with the default values. Its store is so
// large that a member is a learner for longer than a hook takes to end.
//
// A member rejoins only ten minutes after it has joined, unless it has created the cluster. So the first
// test replaces the volume of pod 0, and the other replacements come last.

import { randomBytes } from "node:crypto";
import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import {
  AlarmRequest_AlarmAction,
  AlarmType,
  KVService,
  MaintenanceService,
} from "../../src/api/gen/etcdserverpb.ts";
import { orLeftOut } from "../support/harness/left-out.ts";
import { INSTALL_ROLLING, isOnNode, Namespace, NO_NODE, procedure, UPGRADE } from "./namespace.ts";

const STORE_MB = 300;
const PODS = ["etcd-0", "etcd-1", "etcd-2"];

describe.runIf(orLeftOut(isOnNode, NO_NODE))("a release with a large store", () => {
  let release: Namespace;
  const replace = procedure("Replace a lost volume or node").join().trim();
  const [restart = "", restarted] = procedure("Restart the pods", "reference/kubernetes.md");
  const isReplaced = (pod: string, uid: string) =>
    expect.poll(() => release.uid(pod)).not.toBe(uid);

  beforeAll(async () => {
    release = await Namespace.create("large-store", 3);
    await release.run(`${INSTALL_ROLLING} --wait`);
    const client = release.client();
    for (let at = 0; at < STORE_MB; at++) {
      await client.call(KVService.put, { key: `large-${at}`, value: randomBytes(1_000_000) });
    }
    client.close();
  });
  beforeEach(() => release.explainFailure());
  afterAll(() => release.delete());

  test("replaces a member that has a CORRUPT alarm", async () => {
    const client = release.client("etcd-0.etcd");
    const { header } = await client.call(MaintenanceService.status, {});
    const outcome = await release.underWrites(async () => {
      const alarm = { action: AlarmRequest_AlarmAction.ACTIVATE, alarm: AlarmType.CORRUPT };
      await client.call(MaintenanceService.alarm, { ...alarm, memberID: header?.memberId ?? 0n });
      client.close();
      await release.run(`${replace} --timeout 200s`, { POD: "etcd-0" });
    });
    expect(outcome).toEqual({ fewest: 2, stopped: ["etcd-0"] });
  });

  test("is restarted despite a forgotten debug container, after the grace period", async () => {
    await release.complete(`${UPGRADE} --set terminationGracePeriodSeconds=30 --wait`);
    // As process 1, sleep ignores SIGTERM, like a shell.
    await release.run(`kubectl debug etcd-2 --profile restricted --image etcdx:latest \\
        --image-pull-policy IfNotPresent -- sleep infinity
      kubectl wait pod/etcd-2 --timeout 200s --for 'jsonpath={.status.ephemeralContainerStatuses[0].state.running}'`);
    const outcome = await release.underWrites(() => release.complete(`${restart}${restarted}`));
    expect(outcome).toEqual({ fewest: 2, stopped: PODS.toReversed() });
  });

  test("pauses for one restart beside a member that stays down beyond the grace period", async () => {
    const repair = await release.detachVolume("etcd-1");
    const uid = await release.uid("etcd-2");
    const outcome = await release.underWrites(async () => {
      await release.run(restart);
      await isReplaced("etcd-2", uid);
    }, 0);
    expect(outcome).toEqual({ fewest: 1, stopped: ["etcd-2"] });
    await repair();
    // The kubelet would retry the mount only after up to two minutes.
    await release.complete(`kubectl delete pod etcd-1
      ${UPGRADE} --set terminationGracePeriodSeconds=600 --wait`);
  });

  test.each([
    ["release", `helm uninstall etcd && ${INSTALL_ROLLING}`],
    [
      "StatefulSet",
      "helm template etcd deploy/helm/etcdx --set updateStrategy=RollingUpdate -s templates/statefulset.yaml | kubectl replace --force -f -",
    ],
  ])("keeps its quorum when the %s is re-created", async (_, script) => {
    const uids = await Promise.all(PODS.map((pod) => release.uid(pod)));
    const { fewest, stopped } = await release.underWrites(async () => {
      await release.run(script);
      await Promise.all(PODS.map((pod, at) => isReplaced(pod, uids[at] ?? "")));
    });
    expect([fewest, stopped.toSorted()]).toEqual([2, PODS]);
  });

  test("keeps its quorum in an upgrade while a member that is down gets a new volume", async () => {
    await release.detachVolume("etcd-1");
    const { fewest } = await release.underWrites(async () => {
      const [upgrade] = procedure("Upgrade");
      const repair = async () => {
        await expect.poll(() => release.run("kubectl get pod etcd-2")).toContain("Terminating");
        await release.controllerSays("pod 1 is not ready");
        await release.run(replace, { POD: "etcd-1" });
      };
      await Promise.all([release.complete(upgrade, { TAG: "latest" }), repair()]);
    });
    expect([fewest, await release.images()]).toEqual([2, ["etcdx:latest"]]);
  });

  test("keeps its quorum when two volumes are replaced without a wait between them", async () => {
    const script = `for POD in etcd-2 etcd-0; do ${replace}; done`;
    const outcome = await release.underWrites(() => release.run(script));
    expect(outcome).toEqual({ fewest: 2, stopped: ["etcd-2", "etcd-0"] });
  });
});
