// SPDX-License-Identifier: Apache-2.0
// @module-tag kubernetes
//
// Changes of the pod template, on one release with the default values for each version of Helm.
// The gate runs the first test, with Helm 4.

import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { orLeftOut } from "../support/harness/left-out.ts";
import { HELMS, INSTALL, isOnNode, Namespace, NO_NODE, procedure, UPGRADE } from "./namespace.ts";

const EACH_ONCE = { fewest: 2, stopped: ["etcd-2", "etcd-1", "etcd-0"] };
/** The controller restarts the leader last, and the hooks of pods that terminate together may start seconds apart. */
const inAnyOrder = ({ fewest, stopped }: typeof EACH_ONCE) => ({
  fewest,
  stopped: stopped.toSorted().reverse(),
});
const FORCE = { 3: "--force", 4: "--force-replace --server-side=false" };
/** The node has room for only one pod with these values. */
const ONLY_ONE_FITS = JSON.stringify({
  podLabels: { large: "true" },
  affinity: {
    podAntiAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: [
        {
          topologyKey: "kubernetes.io/hostname",
          labelSelector: { matchLabels: { large: "true" } },
        },
      ],
    },
  },
});

describe.runIf(orLeftOut(isOnNode, NO_NODE)).each(HELMS)("with Helm %i, a release", (helm) => {
  let release: Namespace;
  const [upgrade, rollback] = procedure("Upgrade");
  const [optIn = ""] = procedure("Update strategies", "reference/kubernetes.md");
  const record = () => release.run("kubectl get configmap etcd-state -o jsonpath={.data.created}");
  const strategy = () =>
    release.run("kubectl get sts etcd -o jsonpath={.spec.updateStrategy.type}");

  beforeAll(async () => {
    release = await Namespace.create(`upgrade-${helm}`, helm);
    await release.run(`${INSTALL} --wait`);
  });
  beforeEach(() => release.explainFailure());
  afterAll(() => release.delete());

  test("is upgraded one pod at a time, and --wait waits for that", {
    tags: helm === 4 ? ["thorough"] : [],
  }, async () => {
    expect(await strategy()).toBe("OnDelete");
    const outcome = await release.underWrites(() => release.complete(upgrade, { TAG: "latest" }));
    expect([inAnyOrder(outcome), await release.images()]).toEqual([EACH_ONCE, ["etcdx:latest"]]);
  });

  test("gets larger volumes after a restart by kubectl", async () => {
    const created = await record();
    for (const heading of ["Restart the pods", "Enlarge the volumes"]) {
      const script = procedure(heading, "reference/kubernetes.md").join("");
      const outcome = await release.underWrites(() => release.complete(script));
      expect(inAnyOrder(outcome)).toEqual(EACH_ONCE);
    }
    expect([created === "", await record()]).toEqual([false, created]);
  });

  test("keeps its quorum and its record when it is replaced with a new template", async () => {
    const created = await record();
    const script = `${UPGRADE} ${FORCE[helm]} --set flags.snapshot-count=5000 --wait`;
    const outcome = await release.underWrites(() => release.complete(script));
    expect(inAnyOrder(outcome)).toEqual(EACH_ONCE);
    expect(await record()).toBe(created);
  });

  test("is rolled back from OnDelete while a pod cannot be scheduled", async () => {
    await release.complete(`${UPGRADE} --set updateStrategy=RollingUpdate --wait`);
    const REVISION = await release.revision();
    const { fewest } = await release.underWrites(async () => {
      await release.run(`echo '${ONLY_ONE_FITS}' >large.json
        ${optIn.replace("--wait", "-f large.json")}`);
      await release.controllerSays("anti-affinity");
      await release.complete(rollback, { REVISION });
    });
    expect([fewest, await strategy()]).toEqual([2, "RollingUpdate"]);
  });

  test("stops when it is uninstalled", () => release.stopAll("helm uninstall etcd --wait"));
});
