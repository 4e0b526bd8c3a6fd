// SPDX-License-Identifier: Apache-2.0
//
// Installations of 0.2.0, with its image, upgrade in place.

import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { orLeftOut } from "../support/harness/left-out.ts";
import { isOnNode, Namespace, NO_NODE, procedure, UPGRADE } from "./namespace.ts";
import { importEtcdx } from "./node/images.ts";
import { ROOT, shell } from "./node/programs.ts";

const RELEASE = "e7590667";
const CHECKOUT = "/var/tmp/released";
const GIT = ["-C", ROOT, "-c", "safe.directory=*"];

const hasRelease = () =>
  orLeftOut(
    spawnSync("git", [...GIT, "cat-file", "-e", RELEASE]).status === 0,
    `this clone lacks the commit ${RELEASE}`,
  );

async function withReleasedFiles(name: string): Promise<Namespace> {
  const release = await Namespace.create(name);
  onTestFinished(() => release.delete());
  release.explainFailure();
  await release.useDeploy(CHECKOUT);
  return release;
}

describe.runIf(orLeftOut(isOnNode, NO_NODE) && hasRelease())("an installation of 0.2.0", () => {
  beforeAll(async () => {
    // A node of `npm run kubelet` may have the image from an earlier run.
    if (existsSync(`${CHECKOUT}/dist`)) return;
    await shell(`mkdir -p ${CHECKOUT} && cd ${CHECKOUT}
      git '${GIT.join("' '")}' archive ${RELEASE} | tar -x
      ln -sfn '${ROOT}/node_modules' node_modules && node scripts/build.ts`);
    await importEtcdx(CHECKOUT, "released", ["etcdx:released"]);
  });

  test("of the chart is upgraded with its values, and rolled back", async () => {
    const release = await withReleasedFiles("released-chart");
    await release.run("helm install etcd deploy/helm/etcdx --set image.tag=released --wait");
    const created = (name: string) =>
      release.run(`kubectl get configmap ${name} -o jsonpath={.data.created}`);
    const token = await created("etcd");
    await release.useDeploy(ROOT);
    const [upgrade, rollback] = procedure("Upgrade");
    const upgraded = await release.underWrites(() => release.run(upgrade, { TAG: "latest" }));
    expect([upgraded.fewest, upgraded.stopped.length]).toEqual([2, 3]);
    expect(await created("etcd-state")).toBe(token);
    expect(await release.underWrites(() => release.run(rollback))).toMatchObject({ fewest: 2 });

    // Without the manual's opt-in, scripts for 0.2.0 work as before.
    const unchanged = await release.underWrites(async () => {
      await release.run(`${UPGRADE} --set image.tag=latest
        kubectl rollout status statefulset/etcd`);
      expect(await release.pods()).toEqual([true, true, true]);
    });
    expect(unchanged).toEqual({ fewest: 2, stopped: ["etcd-2", "etcd-1", "etcd-0"] });
  });

  test("of the plain manifest is upgraded", async () => {
    const release = await withReleasedFiles("released-plain");
    await release.run(
      "sed 's/image: etcdx/&:released/' deploy/kubernetes.yaml | kubectl apply -f -",
    );
    await release.settled();
    await release.useDeploy(ROOT);
    const [apply, optIn] = procedure("The plain manifest");
    const upgraded = await release.underWrites(() => release.run(`${optIn}${apply}`));
    expect([upgraded.fewest, upgraded.stopped.length]).toEqual([2, 3]);
    await release.controllerSays("all pods are ready and up to date");
  });
});
