// SPDX-License-Identifier: Apache-2.0
// @module-tag kubernetes
//
// An installation of the last release, with its image, upgrades in place.

import { describe, expect, test } from "vitest";
import { orLeftOut } from "../support/harness/left-out.ts";
import {
  RELEASED_COMMIT as commit,
  hasLastRelease,
  importLastRelease,
  RELEASED,
} from "./last-release.ts";
import { INSTALL, isOnNode, Namespace, NO_NODE, procedure } from "./namespace.ts";
import { ROOT } from "./node/programs.ts";

const EACH_ONCE = { fewest: 2, stopped: ["etcd-0", "etcd-1", "etcd-2"] };
/** The order of the restarts depends on which member leads. */
const sorted = (run: typeof EACH_ONCE) => ({ ...run, stopped: run.stopped.toSorted() });
const GRACE_PERIOD = "kubectl get pod etcd-0 -o jsonpath={.spec.terminationGracePeriodSeconds}";
const VOLUMES = `kubectl get pvc data-etcd-{0..2} \\
  -o jsonpath='{range .items[*]}{.spec.volumeName}={.spec.resources.requests.storage} {end}'`;
/** A user who may change the chart's objects, and grant only what the installed Roles have. */
const CREATE_INSTALLER = `kubectl create role installer --verb get,list,watch,create,update,patch,delete \\
  --resource secrets,configmaps,services,sa,sts,deploy,rs,pdb,networkpolicies,roles,rolebindings
  kubectl get role etcd-controller -o yaml | sed 's/^  name: .*/  name: granted/' | kubectl create -f -
  for role in installer granted; do kubectl create rolebinding $role --role $role --user installer; done`;
/** With `--wait`, Helm 4 also lists the pods. */
const ALLOW_WAITING = `kubectl create role waiting --verb list,watch --resource pods
  kubectl create rolebinding waiting --role waiting --user installer`;

describe.runIf(orLeftOut(isOnNode, NO_NODE) && hasLastRelease())("an installation", () => {
  const [upgrade, rollback] = procedure("Upgrade");

  // With the last flag, the values have the new chart's defaults for the size and the strategy.
  test.each([
    [3, "--reuse-values"],
    [4, "--reset-then-reuse-values"],
  ] as const)(
    `of ${RELEASED} keeps its volumes and permissions in an upgrade by Helm %i with %s, and is rolled back`,
    async (helm, values) => {
      const checkout = await importLastRelease();
      const release = await Namespace.forTest(`released-${commit}-${helm}`, helm);
      await release.useDeploy(checkout);
      const ignored = "global.imageRegistry=ignored.example.com,global.storageClass=ignored";
      await release.run(`${INSTALL} --set image.tag=${commit},${ignored} --wait`);
      await release.run(CREATE_INSTALLER);
      if (helm === 4) await release.run(ALLOW_WAITING);
      await release.useDeploy(ROOT);
      const script = `HELM_KUBEASUSER=installer ${upgrade?.replace("--reuse-values", values)}`;
      const volumes = await release.run(VOLUMES);
      expect(volumes).toMatch(/^(\S+=16Gi ?){3}$/);
      const upgraded = await release.underWrites(() => release.complete(script, { TAG: "latest" }));
      expect([sorted(upgraded), await release.images()]).toEqual([EACH_ONCE, ["etcdx:latest"]]);
      expect(await release.run(VOLUMES)).toBe(volumes);
      expect(await release.run(GRACE_PERIOD)).toBe("600");
      expect(await release.run("helm get notes etcd")).toContain("global.storageClass is ignored");
      const back = () => release.complete(`${rollback}`, { REVISION: 1 });
      expect(sorted(await release.underWrites(back))).toEqual(EACH_ONCE);
      expect(await release.images()).toEqual([`etcdx:${commit}`]);
    },
  );
});
