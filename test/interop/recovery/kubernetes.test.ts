// SPDX-License-Identifier: Apache-2.0
//
// The manual's procedures for Kubernetes objects, with etcd, an observer, kubectl, the API server and the controllers.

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

const NEIGHBOURS = `
echo "{apiVersion: example.com/v1, kind: Widget, metadata: {name: gadget}}" | sed '1i ---' | kubectl -n shop create -f -
kubectl -n good create job invoices --image=none
kubectl create clusterrole reader --verb=get --resource=pods`;

/** These end only when the garbage collector and the namespace controller are at work again. */
const PROBE = "kubectl create namespace probe; kubectl delete namespace probe --cascade=foreground";

function applying(stage: string): string {
  const workload = (kind: string, name: string, more = "") =>
    `{apiVersion: apps/v1, kind: ${kind}, metadata: {name: ${name}}, spec: {${more}selector: {matchLabels: {app: ${name}}},
      template: {metadata: {labels: {app: ${name}}}, spec: {containers: [{name: c, image: "${name}:${stage}"}]}}}}`;
  const objects = [
    `{apiVersion: v1, kind: ConfigMap, metadata: {name: settings}, data: {stage: ${stage}}}`,
    // Without a kubelet, a rolling update would never finish.
    workload("Deployment", "web", "strategy: {type: Recreate}, "),
    workload("StatefulSet", "db", "updateStrategy: {type: OnDelete}, "),
  ];
  return `kubectl -n shop apply -f - <<END\n---\n${objects.join("\n---\n")}\nEND`;
}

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

/** An API server on etcd, its archive, and a shell with the manual's variables. */
async function startKubernetes(create: (typeof SOURCES)[number]["create"]) {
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
    NAMESPACE: "shop",
    TIME: "",
    REVISION: "",
    KEY: "",
  };
  writeFileSync(env.KUBECONFIG, server.kubeconfig);
  const sh = async (script = "false") =>
    (await promisify(execFile)("bash", ["-ec", script], { cwd, env })).stdout;
  const pods = () =>
    expect.poll(async () => Number(await sh("kubectl get pods -A -o name | wc -l")), POLL);
  /** Leaves the mistake only in the archive. */
  const forget = async (): Promise<void> => {
    await observed.compact();
    await observed.restorable();
  };
  return { observed, cwd, env, sh, pods, forget };
}

function commandsOf(heading: string): string[] {
  const blocks = blocksOf("point-in-time-recovery.md", heading);
  return blocks.flatMap(({ mark, text }) => (mark === "text" ? [] : text));
}

/** The revision before the first one in the lines of a preview. */
function revisionBefore(preview: string): string {
  const revisions = [...preview.matchAll(/^restore .*? at revision (\d+)/gm)];
  return `${Math.min(...revisions.map(([, revision]) => Number(revision))) - 1}`;
}

const eachSource = test
  .runIf(orLeftOut(hasPrograms, "the programs of Kubernetes are missing"))
  .each(SOURCES);
const LONG = { timeout: 900_000 };

eachSource(
  "all deleted objects come back from $name after a compaction, and good writes stay",
  LONG,
  async ({ create }) => {
    const { observed, env, sh, pods, forget } = await startKubernetes(create);
    const [find, undo, verify] = commandsOf("Bring back Kubernetes objects");
    const stopControllers = startControllers(env.KUBECONFIG);
    await sh(SETUP);
    await pods().toBe(4);
    const before = await sh(LIST);
    await observed.restorable();
    env.TIME = new Date().toISOString();
    await sh(MISTAKES);
    await pods().toBe(0);
    await forget();

    await stopControllers();
    await expect(sh(verify)).rejects.toMatchObject({
      stdout: expect.stringContaining("/default/c20 "),
    });
    env.REVISION = revisionBefore(await sh(find));
    await sh(undo);
    startControllers(env.KUBECONFIG);
    await sh(PROBE);
    expect(await sh(verify)).toBe("");
    expect(await sh(LIST)).toBe(before);
    expect(await sh("kubectl -n good get secret/later cm/settings --show-labels")).toContain(
      "written=between",
    );
  },
);

eachSource("one namespace comes back from $name, and nothing else", LONG, async ({ create }) => {
  const { observed, env, sh, pods, forget } = await startKubernetes(create);
  const [find, undo, verify] = commandsOf("Bring back one namespace");
  const stopControllers = startControllers(env.KUBECONFIG);
  await sh(`${SETUP}\n${NEIGHBOURS}`);
  await pods().toBe(5);
  const inShop = `kubectl -n shop get widgets,cm,deploy,rs,pods,svc --no-headers -o custom-columns=:.kind,:.metadata.uid,:.metadata.name | grep -v kube-root-ca.crt`;
  const before = await sh(inShop);
  await observed.restorable();
  env.TIME = new Date().toISOString();
  await sh(`kubectl delete namespace shop --wait=false
    kubectl -n good delete job invoices; kubectl delete configmap c1; kubectl delete clusterrole reader
    kubectl wait --for=delete namespace/shop --timeout=120s`);
  await pods().toBe(2);
  await forget();

  await stopControllers();
  await expect(sh(verify)).rejects.toMatchObject({
    stdout: expect.stringContaining("/shop/gadget "),
  });
  const preview = await sh(find);
  expect(preview).toContain("exclude /registry/clusterroles/reader (cluster-wide)\n");
  env.REVISION = revisionBefore(preview);
  await sh(undo);
  startControllers(env.KUBECONFIG);
  await sh(PROBE);
  expect([await sh(verify), await sh(inShop)]).toEqual(["", before]);
  const others =
    "kubectl -n good get jobs,pods -o name; kubectl get cm/c1 clusterrole/reader --ignore-not-found";
  expect(await sh(others)).toBe("");
});

eachSource(
  "a bad apply is found in $name and reverted, among good writes",
  LONG,
  async ({ create }) => {
    const { observed, cwd, env, sh, pods, forget } = await startKubernetes(create);
    const [list, show, undo, verify] = commandsOf("Revert a bad apply");
    startControllers(env.KUBECONFIG);
    await sh(
      `kubectl create namespace shop; kubectl -n shop create configmap notes\n${applying("prod")}`,
    );
    await pods().toBe(2);
    await observed.restorable();
    env.TIME = new Date().toISOString();
    const good = (name: string) =>
      `kubectl -n shop label cm notes ${name}=1; kubectl create configmap ${name}`;
    await sh([good("earlier"), applying("staging"), good("later")].join("\n"));
    await expect.poll(() => sh("kubectl -n shop get pods -o yaml"), POLL).toContain("web:staging");
    await forget();
    const differing = (): Promise<string[]> =>
      sh(verify).then(
        () => [],
        ({ stdout }: { stdout: string }) => stdout.match(/[^/\n]+\/shop\/.*/g) ?? [stdout],
      );
    expect(await differing()).toEqual([
      "configmaps/shop/notes",
      "configmaps/shop/settings",
      "deployments/shop/web",
      "statefulsets/shop/db",
    ]);

    const wrong = new Map<string, number>();
    for (env.KEY of new Set((await sh(list)).match(/(?<=changed {2}).*/g))) {
      const version = (await sh(show))
        .split(/^revision /m)
        .find((text) => text.includes("staging"));
      if (version !== undefined) wrong.set(env.KEY, Number.parseInt(version, 10));
    }
    env.REVISION = `${Math.min(...wrong.values()) - 1}`;
    // The verification must notice the object that is left out at first.
    const keys = [...wrong.keys()];
    for (const listed of [keys.filter((key) => !key.includes("deployments")), keys]) {
      writeFileSync(join(cwd, "objects.txt"), `${listed.join("\n")}\n`);
      await sh(undo);
      const left = listed === keys ? [] : ["deployments/shop/web"];
      expect(await differing()).toEqual(["configmaps/shop/notes", ...left]);
    }
    const images = () =>
      sh("kubectl -n shop get deploy,sts,pods -o jsonpath='{..containers[*].image}'");
    await expect.poll(images, POLL).toMatch(/^(\w+:prod ?){4}$/);
    expect(
      await sh("kubectl -n shop get cm notes --show-labels; kubectl get cm earlier later"),
    ).toContain("earlier=1,later=1");
  },
);
