// SPDX-License-Identifier: Apache-2.0
// @module-tag recovery
//
// `changes` by object, with names and with `--before`, against a real API server and its audit log.

import { execFile, spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { root } from "../../integration/docs/pages.ts";
import { auditFlags, KubeApiserver } from "../../support/harness/kube-apiserver.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

const hasPrograms = ["kubectl", "kube-apiserver"].every(
  (program) => spawnSync(program, ["--help"]).status === 0,
);
const withPrograms = test.runIf(orLeftOut(hasPrograms, "kubectl or kube-apiserver is missing"));

const POD = "{metadata: {labels: {app: a}}, spec: {containers: [{name: c, image: 'db:1'}]}}";
const OBJECTS = `
kubectl create ns shop
kubectl config set-context --current --namespace shop
kubectl create cm settings --from-literal=1=yes --from-literal=text=$'two\\n lines: \\e[1m\\n' --from-literal=day=2027-01-31
kubectl create secret generic db --from-literal=password=hunter2
kubectl create deploy web --image web:1.9 --replicas 6 --port 80
kubectl expose deploy web --type NodePort
kubectl autoscale deploy web --max 9
kubectl create sa bot
kubectl create role reader --verb get --resource pods
kubectl create rolebinding reader --role reader --serviceaccount shop:bot
kubectl create clusterrole viewer --verb get --resource nodes
kubectl create clusterrolebinding viewer --clusterrole viewer --user ann
kubectl create job once --image job:1
kubectl create cronjob nightly --image job:1 --schedule '0 3 * * *'
kubectl create ingress www --rule 'example.com/*=web:80'
kubectl create pdb web --selector app=web --min-available 50%
kubectl create quota limits --hard cpu=500m,memory=1Gi
kubectl apply -f - <<END
---
{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db}, spec: {selector: {matchLabels: {app: a}}, template: ${POD}}}
---
{apiVersion: apps/v1, kind: DaemonSet, metadata: {name: agent}, spec: {selector: {matchLabels: {app: a}}, template: ${POD}}}
---
{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: deny}, spec: {podSelector: {}, ingress: [{}]}}
---
{apiVersion: v1, kind: Node, metadata: {name: worker}, spec: {unschedulable: true}}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: widgets.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {plural: widgets, kind: Widget}
  versions:
  - {name: v1, served: true, storage: true, subresources: {status: {}},
     additionalPrinterColumns: [{name: Size, type: integer, jsonPath: .spec.size}],
     schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
END
kubectl wait crd/widgets.example.com --for condition=Established
kubectl create -f - <<<'{"apiVersion":"example.com/v1","kind":"Widget","metadata":{"name":"w"},"spec":{"size":9007199254740993}}'`;
const NAMED = "clusterrole/viewer clusterrolebinding/viewer node/worker crd/widgets.example.com";
const KINDS =
  "cm,secret,deploy,svc,hpa,sa,role,rolebinding,job,cj,ing,pdb,quota,sts,ds,netpol,widgets";
const MAINTAINED =
  /^(status|uid|generation|resourceVersion|creationTimestamp|managedFields|.*controller-uid|.*last-applied-configuration)$/;

async function startKubernetes() {
  const etcd = await ServerProcess.start(etcdxCommand() ?? expect.unreachable(), {});
  onTestFinished(() => etcd.dispose());
  const cwd = tempDir();
  const server = await KubeApiserver.start([etcd.endpoint], cwd, auditFlags(cwd));
  onTestFinished(() => server.stop());
  const env = {
    PATH: `${join(root, "bin")}:${process.env["PATH"]}`,
    HOME: cwd,
    KUBECONFIG: join(cwd, "kubeconfig"),
    ETCDCTL_ENDPOINTS: etcd.endpoint,
  };
  writeFileSync(env.KUBECONFIG, server.kubeconfig, { mode: 0o600 });
  const sh = async (script: string) =>
    (await promisify(execFile)("bash", ["-eo", "pipefail", "-c", script], { cwd, env })).stdout;
  await sh(OBJECTS);
  const served = async () => {
    const text = await sh(`kubectl get ${KINDS} -o json; echo ,; kubectl get ${NAMED} -o json`);
    return JSON.parse(`[${text.replaceAll(": 9007199254740993", ': "exact"')}]`, (name, value) =>
      MAINTAINED.test(name) || (name === "annotations" && JSON.stringify(value) === "{}")
        ? undefined
        : value,
    );
  };
  const revision = async () => JSON.parse(await sh("etcdx ctl get - -w json")).header.revision;
  return { sh, served, revision };
}

withPrograms(
  "--before gives kubectl the earlier objects after edits and after deletes",
  async () => {
    const { sh, served, revision } = await startKubernetes();
    const before = await served();
    for (const mistake of [
      `kubectl label ${KINDS} --all team=a; kubectl label ${NAMED} team=b`,
      `kubectl set image deploy/web web=web:2.0; kubectl patch widget w --type merge -p '{"spec":{"new":1}}'`,
      `kubectl delete ${KINDS} --all --cascade=background; kubectl delete ${NAMED}`,
    ]) {
      const since = await revision();
      // Without another user, a delete right after the last apply would be listed as its pruning.
      await sh(
        `kubectl() { command kubectl --as oncall --as-group system:masters "$@"; }; ${mistake}`,
      );
      // The API server needs a moment before it serves the resources of a new definition.
      await sh(`for id in $(etcdx changes --since ${since} --audit-log audit.log | grep -o '^[0-9][0-9-]*'); do
      etcdx changes $id --before --show-secrets --audit-log audit.log >$id.yaml; echo $id; done >ids
      for id in $(cat ids); do kubectl apply -f $id.yaml || {
        kubectl wait crd/widgets.example.com --for condition=Established; kubectl apply -f $id.yaml; }; done`);
      expect(await served(), mistake).toEqual(before);
    }
    // No manifest makes an apply remove this.
    const since = await revision();
    await sh(`kubectl annotate node/worker note=x
    etcdx changes $(etcdx changes --since ${since} | grep -o '^[0-9][0-9-]*') --before >node.yaml && exit 1 || [ $? = 7 ]
    kubectl replace -f node.yaml`);
    expect(await served()).toEqual(before);
  },
);

withPrograms(
  "the changes of an object have their users, and an undo accepts their IDs",
  async () => {
    const { sh, revision } = await startKubernetes();
    const since = await revision();
    const as = (user: string) => `kubectl --as ${user} --as-group system:masters`;
    await sh(`${as("oncall")} scale deploy web --replicas 0
    ${as("ann")} delete cm settings & ${as("bob")} delete secret db; wait`);
    const changes = async (words: string): Promise<string[]> =>
      (await sh(`etcdx changes --since ${since} --audit-log audit.log ${words}`))
        .split("\n")
        .flatMap((line) => (/^\d/.test(line) ? line.split(/ {2,}/).slice(2).join(" | ") : []));
    expect(await changes("deploy/web --namespace shop")).toEqual([
      "admin as oncall, kubectl | shop | scaled Deployment web from 6 to 0",
    ]);
    expect(await changes("--kind secrets")).toEqual([
      "admin as bob, kubectl | shop | deleted Secret db",
    ]);
    expect(await changes("--by ann")).toEqual([
      "admin as ann, kubectl | shop | deleted ConfigMap settings",
    ]);
    const undone = await sh(`etcdx changes --audit-log audit.log --by ann >list
    eval "$(sed -n 's/^To revert: //p' list | sed "s/CHANGE/$(grep -o '^[0-9][0-9]*' list)/") --yes"
    kubectl get cm,secret -o name`);
    expect(undone).toMatch(/^restore ConfigMap shop\/settings\n.*\nconfigmap\/settings\n$/s);
  },
);
