// SPDX-License-Identifier: Apache-2.0
//
// Installations of earlier releases, with their images, upgrade in place.

import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { orLeftOut } from "../support/harness/left-out.ts";
import { commitOf } from "../support/harness/release-commit.ts";
import {
  type Helm,
  INSTALL,
  isOnNode,
  Namespace,
  NO_NODE,
  procedure,
  UPGRADE,
} from "./namespace.ts";
import { importEtcdx } from "./node/images.ts";
import { ROOT, shell } from "./node/programs.ts";

const VERSIONS = ["0.2.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.7.0", "0.8.0", "0.9.0"];
const GIT = ["-C", ROOT, "-c", "safe.directory=*"];
const EACH_ONCE = { fewest: 2, stopped: ["etcd-2", "etcd-1", "etcd-0"] };
const GRACE_PERIOD = "kubectl get pod etcd-0 -o jsonpath={.spec.terminationGracePeriodSeconds}";
/** A user who may change the chart's objects, and grant only what the installed Roles have. */
const CREATE_INSTALLER = `kubectl create role installer --verb get,list,watch,create,update,patch,delete \\
  --resource secrets,configmaps,services,sa,sts,deploy,rs,pdb,networkpolicies,roles,rolebindings
  kubectl get role etcd-controller -o yaml | sed 's/^  name: .*/  name: granted/' | kubectl create -f -
  for role in installer granted; do kubectl create rolebinding $role --role $role --user installer; done`;
/** With `--wait`, Helm 4 also lists the pods. */
const ALLOW_WAITING = `kubectl create role waiting --verb list,watch --resource pods
  kubectl create rolebinding waiting --role waiting --user installer`;

const hasReleases = () =>
  VERSIONS.map(commitOf).every((commit) =>
    orLeftOut(
      spawnSync("git", [...GIT, "cat-file", "-e", commit]).status === 0,
      `this clone lacks the commit ${commit}`,
    ),
  );

/** A namespace with the `deploy` of a release, whose image is tagged with its commit. */
async function withRelease(name: string, commit: string, helm: Helm): Promise<Namespace> {
  const checkout = `/var/tmp/${commit}`;
  if (!existsSync(`${checkout}/dist`)) {
    await shell(`mkdir -p ${checkout} && cd ${checkout}
      git '${GIT.join("' '")}' archive ${commit} | tar -x
      ln -sfn '${ROOT}/node_modules' node_modules && node scripts/build.ts`);
    await importEtcdx(checkout, commit, [`etcdx:${commit}`]);
  }
  const release = await Namespace.forTest(name, helm);
  await release.useDeploy(checkout);
  return release;
}

describe.runIf(orLeftOut(isOnNode, NO_NODE) && hasReleases())("an installation", () => {
  const [upgrade, rollback] = procedure("Upgrade");
  const status = "kubectl rollout status statefulset/etcd";

  test("of 0.2.0 is upgraded to OnDelete by Helm 4, and rolled back", async () => {
    const commit = commitOf("0.2.0");
    const release = await withRelease("released-2", commit, 4);
    await release.run(`${INSTALL} --set image.tag=${commit} --wait`);
    const created = (name: string) =>
      release.run(`kubectl get configmap ${name} -o jsonpath={.data.created}`);
    const token = await created("etcd");
    await release.useDeploy(ROOT);
    const rejected = `${UPGRADE} --set updateStrategy=OnDelete,image.tag=latest --wait`;
    await expect(release.run(rejected)).rejects.toThrow("only allowed for updateStrategy");
    await release.controllerSays("the StatefulSet has not been updated yet");

    const [optIn = ""] = procedure("Update strategies");
    const upgraded = await release.underWrites(() =>
      release.complete(`${optIn.trim()} --set image.tag=latest`),
    );
    expect([upgraded.fewest, await release.images()]).toEqual([2, ["etcdx:latest"]]);
    expect(await created("etcd-state")).toBe(token);

    const back = () => release.complete(`${rollback}${status}`, { REVISION: 1 });
    expect(await release.underWrites(back)).toEqual(EACH_ONCE);
    expect(await release.images()).toEqual([`etcdx:${commit}`]);

    // The tag does not say that the image is 0.2.0, whose controller has fewer flags.
    await release.complete(`${UPGRADE} --wait && ${status}`);
    await release.controllerSays("all members are ready: 3");
    expect(await release.images()).toEqual([`etcdx:${commit}`]);
  });

  test.each([
    ["0.3.0", 3],
    ["0.4.0", 3],
    ["0.5.0", 3],
    ["0.5.0", 4],
    ["0.6.0", 3],
    ["0.6.0", 4],
    ["0.7.0", 3],
    ["0.7.0", 4],
    ["0.8.0", 3],
    ["0.8.0", 4],
    ["0.9.0", 3],
    ["0.9.0", 4],
  ] as const)(
    "of %s is upgraded with its values and permissions by Helm %i, and rolled back",
    async (version, helm) => {
      const commit = commitOf(version);
      const release = await withRelease(`released-${commit}-${helm}`, commit, helm);
      const ignored = "global.imageRegistry=ignored.example.com,global.storageClass=ignored";
      await release.run(`${INSTALL} --set image.tag=${commit},${ignored} --wait`);
      await release.run(CREATE_INSTALLER);
      if (helm === 4) await release.run(ALLOW_WAITING);
      await release.useDeploy(ROOT);
      const script = `HELM_KUBEASUSER=installer ${upgrade}`;
      const upgraded = await release.underWrites(() => release.complete(script, { TAG: "latest" }));
      expect([upgraded, await release.images()]).toEqual([EACH_ONCE, ["etcdx:latest"]]);
      expect(await release.run(GRACE_PERIOD)).toBe("600");
      expect(await release.run("helm get notes etcd")).toContain("global.storageClass is ignored");
      const back = () => release.complete(`${rollback}${status}`, { REVISION: 1 });
      expect(await release.underWrites(back)).toEqual(EACH_ONCE);
      expect(await release.images()).toEqual([`etcdx:${commit}`]);
    },
  );

  test("of the plain manifest of 0.4.0 is upgraded, and rolled back", async () => {
    const commit = commitOf("0.4.0");
    const release = await withRelease("released-plain-4", commit, 3);
    await release.run(`sed 's/image: etcdx/&:${commit}/' deploy/kubernetes.yaml >old.yaml
      kubectl apply -f old.yaml`);
    await release.settled();
    await release.useDeploy(ROOT);
    for (const file of ["deploy/kubernetes.yaml", "old.yaml"]) {
      const apply = () => release.complete(`kubectl apply -f ${file} && ${status}`);
      expect(await release.underWrites(apply)).toEqual(EACH_ONCE);
    }
  });

  test("of the plain manifest of 0.2.0 is upgraded, and deleted", async () => {
    const commit = commitOf("0.2.0");
    const release = await withRelease("released-plain", commit, 3);
    await release.run(
      `sed 's/image: etcdx/&:${commit}/' deploy/kubernetes.yaml | kubectl apply -f -`,
    );
    await release.settled();
    await release.useDeploy(ROOT);
    const [apply, optIn] = procedure("The plain manifest");
    const [, wait] = procedure("Restart the pods");
    const upgraded = await release.underWrites(() => release.complete(`${optIn}${apply}${wait}`));
    expect([upgraded.fewest, upgraded.stopped.length]).toEqual([2, 3]);
    await release.controllerSays("all pods are ready and up to date");
    await release.stopAll("kubectl delete -f deploy/kubernetes.yaml");
  });
});
