// SPDX-License-Identifier: Apache-2.0
// @module-tag kubernetes
//
// `changes` and its undo on the node's own store, for a pod that runs and has a volume.

import { expect, test } from "vitest";
import { orLeftOut } from "../support/harness/left-out.ts";
import { isOnNode, Namespace, NO_NODE } from "./namespace.ts";

const APP = `kubectl apply -f - <<END
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data},
  spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}}
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: app}, spec: {strategy: {type: Recreate},
  selector: {matchLabels: {app: app}}, template: {metadata: {labels: {app: app}}, spec: {
    terminationGracePeriodSeconds: 1, volumes: [{name: data, persistentVolumeClaim: {claimName: data}}],
    containers: [{name: c, image: etcdx, imagePullPolicy: Never, volumeMounts: [{name: data, mountPath: /data}],
      command: [sh, -c, 'echo start >>/data/starts; exec sleep infinity']}]}}}}
END`;

const MISTAKES = [
  "kubectl set image deployment/app c=missing",
  "kubectl delete deployment app",
  "kubectl delete namespace undone",
];

test.runIf(orLeftOut(isOnNode, NO_NODE))(
  "a pod runs again on its volume after each undo",
  async () => {
    const node = await Namespace.forTest("undone");
    await node.run(`kubectl label namespace undone pod-security.kubernetes.io/enforce-\n${APP}`);
    const etcdx = (words: string) => node.run(`ETCDX_CONFIG_DIR=$PWD/contexts etcdx ${words}`);
    await etcdx("ctl context add node --from kubeadm");
    const claim =
      "kubectl get pvc data -o jsonpath='{.metadata.uid} {.spec.volumeName} {.status.phase}'";
    const starts = () =>
      node.run(
        "kubectl exec deployment/app -- sh -c 'while read line; do printf x; done </data/starts'",
      );
    await expect.poll(starts).toBe("x");
    const bound = await node.run(claim);
    for (const [at, mistake] of MISTAKES.entries()) {
      await node.run(mistake);
      const running = "kubectl get pods --field-selector status.phase=Running -o name";
      await expect.poll(() => node.run(running), { message: mistake }).toBe("");
      const list = await etcdx("changes --context node --namespace undone --limit 1 -w json");
      // The commands follow each other closely, so the undo may be uncertain of the listed change.
      await etcdx(
        `undo --context node --change ${JSON.parse(list.split("\n")[0] ?? "").change} --yes --force`,
      );
      await expect.poll(starts, { message: mistake }).toBe("x".repeat(at + 2));
      await expect.poll(() => node.run(claim), { message: mistake }).toBe(bound);
    }
  },
);
