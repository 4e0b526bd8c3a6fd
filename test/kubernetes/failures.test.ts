// SPDX-License-Identifier: Apache-2.0
// @module-tag kubernetes
//
// Bad templates, members that are down, and stops that must not hang. The release has the default values.

import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { orLeftOut } from "../support/harness/left-out.ts";
import {
  INSTALL_ROLLING,
  isOnNode,
  Namespace,
  NO_NODE,
  procedure,
  UPGRADE,
  writesMore,
} from "./namespace.ts";
import { servers } from "./servers.ts";

const ONLY_THE_FIRST = { fewest: 2, stopped: ["etcd-2"] };

describe.runIf(orLeftOut(isOnNode, NO_NODE))("a release", () => {
  let release: Namespace;
  const [, rollback] = procedure("Upgrade");
  const uid = (pod: string) => release.uid(pod);

  beforeAll(async () => {
    release = await Namespace.create("failures");
    await release.run(`${INSTALL_ROLLING} --wait`);
  });
  beforeEach(() => release.explainFailure());
  afterAll(() => release.delete());

  test("stops a bad flag at the first pod, and is rolled back", async () => {
    const REVISION = await release.revision();
    const outcome = await release.underWrites(async () => {
      const bad = `${UPGRADE} --set flags.snapshot-cuont=1 --wait --timeout 20s`;
      await expect(release.run(bad)).rejects.toThrow("UPGRADE FAILED");
      await release.controllerSays("snapshot-cuont");
      await release.complete(rollback, { REVISION });
    });
    expect(outcome).toEqual(ONLY_THE_FIRST);
  });

  test("stops TLS that is turned on without Helm at the first pod", async () => {
    await release.createCertificates();
    const tls = "--set tls.serverSecret=etcd-server-tls,tls.peerSecret=etcd-peer-tls";
    await expect(release.run(`${UPGRADE} ${tls}`)).rejects.toThrow("TLS cannot be turned");
    const apply = (more: string) => `helm get values etcd -o yaml |
      helm template etcd deploy/helm/etcdx -f - ${more} | kubectl apply --server-side --field-manager helm -f -\n`;
    const outcome = await release.underWrites(async () => {
      await release.run(apply(tls));
      await release.controllerSays("TLS cannot be turned");
      await release.complete(`${apply("")} kubectl rollout status deployment/etcd-controller`);
    });
    expect(outcome).toEqual(ONLY_THE_FIRST);
  });

  test("replaces a pod whose server hangs, after the grace period", async () => {
    const [pid] = [...servers(release.name)].find(([, host]) => host.startsWith("etcd-1.")) ?? [];
    process.kill(Number(pid), "SIGSTOP");
    await release.run("kubectl delete pod etcd-1 --grace-period 10 --timeout 200s");
    await release.settled();
  });

  test.each([
    { fault: "crashes", script: "kill -KILL $PID" },
    {
      fault: "falls silent",
      script: "nsenter --target $PID --net ip link set eth0 down; kubectl delete pod $POD --now",
    },
  ])("fails no write at the other pods when the leader $fault", async ({ script }) => {
    const POD = await release.leader();
    const [PID = ""] = [...servers(release.name)].find(([, host]) => host.startsWith(POD)) ?? [];
    const others = ["etcd-0", "etcd-1", "etcd-2"].filter((pod) => pod !== POD);
    const writers = others.map((pod) => release.startWriter(`${pod}.etcd`));
    try {
      for (const writer of writers) await writesMore(writer, 6);
      await release.run(script, { PID, POD });
      for (const writer of writers) await writesMore(writer, 6);
    } finally {
      for (const writer of writers)
        expect.soft([...(await release.stopWriter(writer)).failures]).toEqual([]);
    }
    await expect.poll(() => servers(release.name).size).toBe(3);
    await release.settled();
  });

  test("follows OnDelete that kubectl has set, and terminates no ready pod while another is down", async () => {
    const [, optIn] = procedure("The plain manifest", "reference/kubernetes.md");
    const [, optOut] = procedure("Update strategies", "reference/kubernetes.md");
    await release.run(optIn);
    const REVISION = await release.revision();
    const repair = await release.detachVolume("etcd-1");
    const before = [await uid("etcd-0"), await uid("etcd-2")];
    const log = () => release.run("kubectl logs deployment/etcd-controller");
    await release.run(`${UPGRADE} --set flags.snapshot-cuont=1`);
    await expect.poll(log).toMatch(/restarted pod 1, which was down.*pod 1 is not ready$/s);
    expect(await release.run("kubectl get pods etcd-{0,2}")).not.toContain("Terminating");
    await repair();
    await release.complete(`${rollback}${optOut}`, { REVISION });
    expect([await uid("etcd-0"), await uid("etcd-2")]).toEqual(before);
  });

  test("stops a needed member by force, and then a member without a quorum", async () => {
    const repair = await release.detachVolume("etcd-1");
    const before = await uid("etcd-2");
    await release.run("kubectl delete pod etcd-2 --wait=false");
    await expect.poll(() => fetch(`http://etcd-2.etcd.${release.name}.svc:2382`)).toBeTruthy();
    // The command's own process may be killed with the container.
    await release.run(
      `${procedure("Terminating pods", "reference/kubernetes.md").join().trim()} || true`,
      { POD: "etcd-2" },
    );
    await expect.poll(() => uid("etcd-2")).not.toBe(before);

    await release.run("kubectl wait pod/etcd-2 --for condition=Ready --timeout 200s");
    const repairSecond = await release.detachVolume("etcd-2", "--now");
    await release.run("kubectl delete pod etcd-0 --timeout 200s");
    await Promise.all([repair(), repairSecond()]);
    await release.run("kubectl delete pod etcd-1 etcd-2");
    await release.settled();
  });

  test("stops when its namespace is deleted, after the grace period", async () => {
    await release.complete(`${UPGRADE} --set terminationGracePeriodSeconds=15 --wait`);
    await release.stopAll(`kubectl delete namespace ${release.name} --wait=false`);
    await release.run(`kubectl wait namespace/${release.name} --for delete --timeout 400s`);
  });
});
