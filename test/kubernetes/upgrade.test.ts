// SPDX-License-Identifier: Apache-2.0
//
// Changes of the pod template, on one release with the default values. The gate runs the first test.

import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { orLeftOut } from "../support/harness/left-out.ts";
import { isOnNode, Namespace, NO_NODE, procedure, UPGRADE } from "./namespace.ts";

const ONE_AT_A_TIME = { fewest: 2 };
const RENDER = "helm template etcd deploy/helm/etcdx --set updateStrategy=OnDelete";

describe.runIf(orLeftOut(isOnNode, NO_NODE))("a release", () => {
  let release: Namespace;
  const [upgrade, rollback] = procedure("Upgrade");
  const record = () => release.run("kubectl get configmap etcd-state -o jsonpath={.data.created}");

  beforeAll(async () => {
    release = await Namespace.create("upgrade");
    await release.run("helm install etcd deploy/helm/etcdx --set updateStrategy=OnDelete --wait");
  });
  beforeEach(() => release.explainFailure());
  afterAll(() => release.delete());

  test("is upgraded one pod at a time, and --wait waits for that", async () => {
    const { fewest, stopped } = await release.underWrites(async () => {
      await release.run(upgrade, { TAG: "latest" });
      const images = "kubectl get pods etcd-{0..2} -o jsonpath={..spec.containers[0].image}";
      expect(await release.run(images)).toBe("etcdx:latest etcdx:latest etcdx:latest");
    });
    expect(fewest).toBe(2);
    expect(stopped.toSorted()).toEqual(["etcd-0", "etcd-1", "etcd-2"]);
  });

  test("stops a bad flag at the first pod, and is rolled back", async () => {
    const outcome = await release.underWrites(async () => {
      await release.run(`${UPGRADE} --set flags.snapshot-cuont=1`);
      await release.controllerSays("snapshot-cuont");
      await release.run(rollback);
    });
    expect(outcome).toEqual({ ...ONE_AT_A_TIME, stopped: [expect.any(String)] });
  });

  test("is restarted by kubectl, with the leader last", async () => {
    const leader = await release.leader();
    const { fewest, stopped } = await release.underWrites(() =>
      release.run("kubectl rollout restart statefulset/etcd"),
    );
    expect([fewest, stopped.length, stopped.at(-1)]).toEqual([2, 3, leader]);
  });

  test("stops TLS that is turned on without Helm at the first pod", async () => {
    await release.createCertificates();
    const tls = "--set tls.serverSecret=etcd-server-tls,tls.peerSecret=etcd-peer-tls";
    await expect(release.run(`${UPGRADE} ${tls}`)).rejects.toThrow("TLS cannot be turned");
    const apply = (more: string) =>
      release.run(`helm get values etcd -o yaml | ${RENDER} -f - ${more} | kubectl apply -f -`);
    const outcome = await release.underWrites(async () => {
      await apply(tls);
      await release.controllerSays("TLS cannot be turned");
      await apply("");
    });
    expect(outcome).toEqual({ ...ONE_AT_A_TIME, stopped: [expect.any(String)] });
  });

  test.each([
    ["--force", `${UPGRADE} --force`],
    ["larger volumes", procedure("Enlarge the volumes").join()],
  ])("keeps its quorum and its record with %s", async (_, script) => {
    const created = await record();
    expect(created).not.toBe("");
    expect(await release.underWrites(() => release.run(script))).toMatchObject(ONE_AT_A_TIME);
    expect(await record()).toBe(created);
  });

  test("restarts no ready member while another is down", async () => {
    await release.run(`volume=$(kubectl get pvc data-etcd-1 -o jsonpath={.spec.volumeName})
      mv /var/volumes/$volume{,-detached} && kubectl delete pod etcd-1`);
    const log = () => release.run("kubectl logs deployment/etcd-controller");
    const outcome = await release.underWrites(async () => {
      await release.run(`${UPGRADE} --set flags.snapshot-cuont=1`);
      await expect.poll(log).toMatch(/restarted pod 1, which was down.*pod 1 is not ready$/s);
      // A wrong restart would stop its server only after the preStop hook's time.
      expect(await release.run("kubectl get pods etcd-{0,2}")).not.toContain("Terminating");
    }, 0);
    expect(outcome).toEqual({ fewest: 2, stopped: [] });
  });
});
