// SPDX-License-Identifier: Apache-2.0
//
// The manual's procedure for deleted objects, with etcd, an observer, kubectl, the API server and the controllers.

import { execFile, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { blocksOf, root } from "../../integration/docs/pages.ts";
import { KubeApiserver } from "../../support/harness/kube-apiserver.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { RecordedCluster } from "../backup/recorded-cluster.ts";
import { ETCD, ObservedCluster } from "../observer/observed-cluster.ts";

const POLL = { interval: 1000, timeout: 180_000 };
const SOURCES = [
  { name: "an observer", create: ObservedCluster.create },
  { name: "etcdx backup", create: RecordedCluster.create },
];
const hasPrograms = ["kubectl", "kube-apiserver", "kube-controller-manager"].every(
  (program) => spawnSync(program, ["--help"]).status === 0,
);

const SETUP = `
kubectl apply -f - <<END
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: widgets.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {plural: widgets, kind: Widget}
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
END
for space in shop good; do kubectl create namespace $space; kubectl -n $space create configmap settings; done
kubectl wait --for=condition=Established crd/widgets.example.com
for i in $(seq 20); do
  echo "{apiVersion: v1, kind: ConfigMap, metadata: {name: c$i}}"; echo ---
  echo "{apiVersion: example.com/v1, kind: Widget, metadata: {name: w$i}}"; echo ---
done | sed '1i ---' | kubectl create -f -
for space in default shop; do kubectl -n $space create deployment web --image=none --replicas=2; done
kubectl -n shop expose deployment web --port=80`;

const MISTAKES = `
kubectl delete configmap --all
kubectl -n good label configmap settings written=between
kubectl delete deployment web
kubectl delete namespace shop
kubectl delete crd widgets.example.com
kubectl -n good create secret generic later`;

/** Without the one object that a controller creates again at once. */
const LIST = `kubectl get --all-namespaces --no-headers ns,crd,widgets,cm,deploy,rs,pods,svc \\
  -o custom-columns=:.kind,:.metadata.name,:.metadata.uid,:.metadata.deletionTimestamp | grep -v kube-root-ca.crt`;

function startControllers(kubeconfig: string): () => Promise<void> {
  const flags = [
    `--kubeconfig=${kubeconfig}`,
    "--leader-elect=false",
    "--secure-port=0",
    `--flex-volume-plugin-dir=${tempDir()}`,
  ];
  const child = spawn("kube-controller-manager", flags, { stdio: "ignore" });
  const exited = once(child, "exit");
  const stop = async (): Promise<void> => {
    child.kill("SIGKILL");
    await exited;
  };
  onTestFinished(stop);
  return stop;
}

test.runIf(orLeftOut(hasPrograms, "the programs of Kubernetes are missing")).each(SOURCES)(
  "all deleted objects come back from $name after a compaction, and good writes stay",
  { timeout: 900_000 },
  async ({ create }) => {
    const observed = await create([ETCD]);
    await observed.start();
    const cwd = tempDir();
    const server = await KubeApiserver.start(observed.cluster.endpoints, cwd);
    onTestFinished(() => server.stop());
    const env = {
      PATH: `${join(root, "bin")}:${process.env["PATH"]}`,
      HOME: cwd,
      KUBECONFIG: join(cwd, "kubeconfig"),
      ETCDCTL_ENDPOINTS: observed.cluster.endpoints.join(),
      BACKUPS: observed.backups,
      TIME: "",
      REVISION: "",
    };
    writeFileSync(env.KUBECONFIG, server.kubeconfig);
    const sh = async (script = "false") =>
      (await promisify(execFile)("bash", ["-ec", script], { cwd, env })).stdout;
    const pods = () =>
      expect.poll(async () => Number(await sh("kubectl get pods -A -o name | wc -l")), POLL);
    const [find, undo, verify] = blocksOf(
      "point-in-time-recovery.md",
      "Bring back Kubernetes objects",
    ).flatMap(({ mark, text }) => (mark === "text" ? [] : text));
    const stopControllers = startControllers(env.KUBECONFIG);
    await sh(SETUP);
    await pods().toBe(4);
    const before = await sh(LIST);
    await observed.restorable();
    env.TIME = new Date().toISOString();
    await sh(MISTAKES);
    await pods().toBe(0);
    await observed.compact();
    await observed.restorable();

    await stopControllers();
    await expect(sh(verify)).rejects.toMatchObject({
      stdout: expect.stringContaining("/default/c20 "),
    });
    const revisions = [...(await sh(find)).matchAll(/^restore .*? at revision (\d+)/gm)];
    env.REVISION = `${Math.min(...revisions.map(([, revision]) => Number(revision))) - 1}`;
    await sh(undo);
    startControllers(env.KUBECONFIG);
    // These end only when the garbage collector and the namespace controller are at work again.
    await sh("kubectl create namespace probe; kubectl delete namespace probe --cascade=foreground");
    expect(await sh(verify)).toBe("");
    expect(await sh(LIST)).toBe(before);
    expect(await sh("kubectl -n good get secret/later cm/settings --show-labels")).toContain(
      "written=between",
    );
  },
);
