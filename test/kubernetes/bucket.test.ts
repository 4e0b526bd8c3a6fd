// SPDX-License-Identifier: Apache-2.0
// @module-tag kubernetes
//
// The production values, from the installation to a restore from the bucket.

import { spawn } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { KVService } from "../../src/api/gen/etcdserverpb.ts";
import { orLeftOut } from "../support/harness/left-out.ts";
import { ACCESS_KEY, findRclone, NO_RCLONE, SECRET_KEY } from "../support/harness/s3-server.ts";
import { HELMS, isOnNode, Namespace, NO_NODE, procedure, UPGRADE } from "./namespace.ts";
import { NODE_ADDRESS } from "./node/confine.ts";
import { shell } from "./node/programs.ts";

const rclone = findRclone();
/** The node has a network of its own, so the port is free. */
const ENDPOINT = `${NODE_ADDRESS}:9000`;
const OPERATOR_KINDS = {
  "cert-manager.io": ["Certificate", "Issuer"],
  "monitoring.coreos.com": ["PodMonitor", "PrometheusRule"],
};

/** Lets the API server accept the operators' objects. */
async function defineOperatorKinds(): Promise<void> {
  const schema = {
    openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true },
  };
  const items = Object.entries(OPERATOR_KINDS).flatMap(([group, kinds]) =>
    kinds.map((kind) => {
      const plural = `${kind.toLowerCase()}s`;
      const versions = [{ name: "v1", served: true, storage: true, schema }];
      return {
        apiVersion: "apiextensions.k8s.io/v1",
        kind: "CustomResourceDefinition",
        metadata: { name: `${plural}.${group}` },
        spec: { group, names: { kind, plural }, scope: "Namespaced", versions },
      };
    }),
  );
  const script = "kubectl apply -f - && kubectl wait --for=condition=Established crd --all";
  await shell(script, JSON.stringify({ apiVersion: "v1", kind: "List", items }));
}

function serveBucket(directory: string): void {
  mkdirSync(join(directory, "s3/my-backups"), { recursive: true });
  const flags = [`--auth-key=${ACCESS_KEY},${SECRET_KEY}`, `--addr=${ENDPOINT}`, "--config="];
  const words = ["serve", "s3", ...flags, join(directory, "s3")];
  const server = spawn(`${rclone}`, words, { stdio: "ignore" });
  onTestFinished(() => void server.kill());
  const variables = [
    `AWS_ENDPOINT_URL=http://${ENDPOINT}`,
    `AWS_ACCESS_KEY_ID=${ACCESS_KEY}`,
    `AWS_SECRET_ACCESS_KEY=${SECRET_KEY}`,
    "AWS_EC2_METADATA_DISABLED=true",
  ];
  writeFileSync(join(directory, "bucket.env"), variables.join("\n"));
}

const canRun = orLeftOut(isOnNode, NO_NODE) && orLeftOut(rclone !== undefined, NO_RCLONE);

test.runIf(canRun).each(HELMS)(
  "with the production values and Helm %i, a release is restarted, deleted, and restored from its bucket",
  async (helm) => {
    const release = await Namespace.forTest(`bucket-${helm}`, helm);
    serveBucket(release.directory);
    await defineOperatorKinds();
    const tls = await release.createCertificates();
    const [create, verify] = procedure("Install");
    await release.run(create);
    // `top` gives a member 2 s, which a login in a pod with little CPU can exceed.
    await expect.poll(() => release.run(verify)).toContain("all members are ready: 3");
    const secret = "kubectl get secret etcd-password -o jsonpath={.data.password} | base64 -d";
    release.security = { tls, login: { username: "root", password: await release.run(secret) } };

    const leader = await release.leader();
    const upgrade = `${UPGRADE} --set flags.snapshot-count=5000 --wait --timeout 15m`;
    const script =
      helm === 3 ? procedure("Restart the pods", "reference/kubernetes.md").join("") : upgrade;
    const { fewest, stopped } = await release.underWrites(() => release.complete(script));
    expect([fewest, stopped.length, stopped.at(-1)]).toEqual([2, 3, leader]);

    const { revision, clusterId } = await release.read();
    const client = release.client("etcd-0.etcd");
    await client.call(KVService.deleteRange, { key: "key", rangeEnd: "kez" });
    client.close();
    const inPod = "kubectl exec etcd-0 -c etcd -- etcdx util";
    await expect
      .poll(() => release.run(`${inPod} audit search /var/lib/etcd/audit.log --op delete`))
      .toMatch(/delete key=key .*user=root/);
    await expect
      .poll(() => release.run(`${inPod} snapshot list s3://my-backups/etcd -w table`))
      .toMatch(new RegExp(`revision ${revision + 1}\\b`));

    const [rehearse, endRehearsal] = procedure(
      "Rehearse a restore with a second release",
      "reference/kubernetes.md",
    );
    await release.createCertificates("trial-etcd");
    expect(await release.run(rehearse)).toContain(`to revision ${revision + 1}`);
    await expect
      .poll(() => release.run("kubectl logs trial-etcd-0 -c etcd"))
      .toContain("made a backup");
    await release.run(endRehearsal);
    const records = await release.run("ls s3/my-backups/etcd/.records");
    expect(records.match(/^timeline-/gm)).toHaveLength(1);

    const [, , uninstall, install, , finish] = procedure("Restore a release");
    await release.run(`${uninstall} kubectl delete pvc --all`);
    await release.run("helm install etcd deploy/helm/etcdx -f values.yaml");
    await expect
      .poll(() => release.run("kubectl logs etcd-0 -c prepare"))
      .toContain("has backups of an earlier cluster");

    await release.run(`${uninstall}${install}`, { TO: revision });
    expect(await release.run(finish)).toContain(`to revision ${revision}`);
    await release.settled();
    const restored = await release.read();
    expect(restored.clusterId).not.toBe(clusterId);
    expect(restored.revision).toBeGreaterThan(1_000_000_000);

    await release.run(`kubectl patch secret etcd-password -p '{"stringData": {"password": "other"}}'
    kubectl delete pod -l app.kubernetes.io/component=controller`);
    await release.controllerSays("root's password is not the one in the Secret");
  },
);
