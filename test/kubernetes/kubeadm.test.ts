// SPDX-License-Identifier: Apache-2.0
// @module-tag kubernetes
//
// The procedures for kubeadm, on the node's own store, which begins as etcdx.

import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { ETCD_VERSION } from "../../src/api/versions.ts";
import { orLeftOut } from "../support/harness/left-out.ts";
import { metricsText, readMetric } from "../support/harness/metrics.ts";
import { hasLastRelease, importLastRelease, RELEASED_COMMIT } from "./last-release.ts";
import { isOnNode, Namespace, NO_NODE, procedure } from "./namespace.ts";
import { createLayer, importImage, KUBEADM_TAG, REGISTRY } from "./node/images.ts";
import { ROOT, shell } from "./node/programs.ts";

const ETCD = join(ROOT, "test/interop/bin/etcd");
const UPSTREAM = { REPOSITORY: "localhost", TAG: `${ETCD_VERSION}-0` };
const NEXT = { REPOSITORY: REGISTRY, TAG: `${KUBEADM_TAG}.1` };
/** kubeadm installs only a higher tag, and a checkout can still have the version of the last release. */
const PREVIOUS = { REPOSITORY: REGISTRY, TAG: `${ETCD_VERSION}-etcdx.0` };
const WRITE_GAP_MS = 2000;

const steps = (heading: string) => procedure(heading, "kubeadm.md");
const canRun =
  orLeftOut(isOnNode, NO_NODE) &&
  orLeftOut(existsSync(ETCD), "etcd is missing: npm run interop:build");

const OBSERVER_STEPS = procedure("With kubeadm", "reference/observer.md");

function observerIsCurrent(): Promise<void> {
  const restorable = () => readMetric("127.0.0.1:2391", "etcdx_observer_restorable_seconds");
  return expect.poll(restorable).toBeGreaterThan(Date.now() / 1000);
}

/** Starts the observer, and brings a deleted object back from its archive. */
async function observe(node: Namespace): Promise<void> {
  const start = OBSERVER_STEPS[0]?.replace("/opt/etcdx", ROOT);
  await node.run(`mkdir /var/lib/etcdx-observer\n${start}`, { IMAGE: "etcdx" });
  await observerIsCurrent();
  const create = (name: string) =>
    `kubectl create configmap ${name} -o jsonpath={.metadata.resourceVersion}`;
  const revision = await node.run(create("undone"));
  const ctl = "kubectl -n kube-system exec etcdx-observer-$(hostname) -- etcdx ctl";
  await node.run(`kubectl delete configmap undone; ${ctl} compaction $(${create("later")})`);
  await observerIsCurrent();
  const prefix = `/registry/configmaps/${node.name}/undone`;
  await node.run(
    `${ctl} undo --prefix ${prefix} --to ${revision} --from /var/lib/etcdx-observer/backups --yes`,
  );
  expect(await node.run("kubectl get configmap undone -o name")).toBe("configmap/undone");
  const compared = () =>
    readMetric("127.0.0.1:2391", "etcdx_observer_comparisons_total", { result: "equal" });
  await expect.poll(compared).toBeGreaterThan(0);
}

test.runIf(canRun)("the static pod of etcdx backup serves an undo", async () => {
  const node = await Namespace.forTest("static-backup");
  const [start] = procedure("With kubeadm", "reference/continuous-backup.md");
  onTestFinished(
    async () => void (await shell("rm -f /etc/kubernetes/manifests/etcdx-backup.yaml")),
  );
  await node.run(`mkdir /var/lib/etcdx-backup\n${start?.replace("/opt/etcdx", ROOT)}`, {
    IMAGE: "etcdx",
  });
  const create = (name: string) =>
    `kubectl create configmap ${name} -o jsonpath={.metadata.resourceVersion}`;
  const revision = await node.run(create("undone"));
  const etcdx = "kubectl -n kube-system exec etcdx-backup-$(hostname) -- etcdx";
  await node.run(`kubectl delete configmap undone; ${etcdx} ctl compaction $(${create("later")})`);
  const from = "--from /var/lib/etcdx-backup/backups";
  expect(await node.run(`${etcdx} doctor ${from} || true`)).toContain(
    "the backups protect this cluster",
  );
  await node.run(
    `${etcdx} ctl undo --prefix /registry/configmaps/${node.name}/undone --to ${revision} ${from} --yes`,
  );
  expect(await node.run("kubectl get configmap undone -o name")).toBe("configmap/undone");
});

test.runIf(canRun && hasLastRelease())(
  "a control plane goes back to etcd, gets an observer, switches to etcdx, and is rolled back and upgraded",
  async () => {
    await createLayer("etcd", `mkdir -p usr/local/bin && cp '${ETCD}' usr/local/bin/`);
    await importImage([`localhost/etcd:${UPSTREAM.TAG}`], ["base", "etcd"]);
    await shell(`ctr -n k8s.io images tag ${REGISTRY}/etcd:{${KUBEADM_TAG},${NEXT.TAG}}`);
    await importLastRelease();
    const released = `docker.io/library/etcdx:${RELEASED_COMMIT}`;
    await shell(`ctr -n k8s.io images tag ${released} ${REGISTRY}/etcd:${PREVIOUS.TAG}`);
    const node = await Namespace.create("kubeadm");
    const written: string[] = [];
    let isWriting = true;
    onTestFinished(() => {
      isWriting = false;
    });
    const writing = (async () => {
      for (let count = 0; isWriting; count++, await delay(WRITE_GAP_MS)) {
        const create = node.run(`kubectl create configmap c${count} -o name --request-timeout 10s`);
        written.push(
          ...(await create.then(
            (name) => [name],
            () => [],
          )),
        );
      }
    })();
    const [etcdx, configure, changeManifest, verify] = steps("Switch a control plane to etcdx");
    const isEtcdx = async () => (await metricsText("127.0.0.1:2381")).includes("\netcdx_");

    // A mount point cannot be renamed.
    await shell("mount --bind /var/lib/etcd /var/lib/etcd");
    const back = `${configure}${steps("Go back to etcd").join()}${verify}`;
    await node.run(back, { ...UPSTREAM, VERSION: "3.7" });
    expect(await isEtcdx()).toBe(false);
    await observe(node);

    await node.run(`${etcdx}${configure}${changeManifest}${verify}`);
    expect(await isEtcdx()).toBe(true);

    await node.run(steps("Enable backups and the protections").join(""));
    await expect
      .poll(() => node.run("etcdx util snapshot list /var/lib/etcd/backups"))
      .toContain(".db");
    expect(readdirSync("/var/lib/etcd/backups", { recursive: true }).join()).toContain("archive");

    await node.run(`${configure}${changeManifest}${verify}`, PREVIOUS);

    // After a restart of its store, kube-apiserver reconnects for each resource, and kubeadm does not retry.
    await node.run(
      "timeout 60 sh -c 'until kubectl get nodes,pods --request-timeout 10s; do sleep 1; done'",
    );

    // The node has no systemd, and so does not pass the checks for a machine.
    const upgrade = `${steps("Upgrade with kubeadm").join().trim()} --ignore-preflight-errors=all`;
    const KUBERNETES_VERSION = (await shell("kubeadm version -o short")).replace(/[-+].*/, "");
    await node.run(`${configure}${upgrade}\n${verify}`, { ...NEXT, KUBERNETES_VERSION });
    expect(await isEtcdx()).toBe(true);
    expect(await node.run("cat /etc/kubernetes/manifests/etcd.yaml")).toContain(
      "ETCD_SPACE_MONITOR",
    );
    await observerIsCurrent();
    expect(await node.run(OBSERVER_STEPS[1])).toContain("Removed the observer");

    isWriting = false;
    await writing;
    const stored = (await node.run("kubectl get configmaps -o name")).split("\n");
    expect(written.length).toBeGreaterThan(3);
    expect(stored).toEqual(expect.arrayContaining(written));
  },
);
