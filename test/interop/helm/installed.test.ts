// SPDX-License-Identifier: Apache-2.0
// @module-tag kubernetes
//
// What the chart reads from an installed release, which needs an API server.

import { execFile } from "node:child_process";
import { cpSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { describe, expect, onTestFinished, test } from "vitest";
import { hasKubeApiserver, KubeApiserver } from "../../support/harness/kube-apiserver.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { CHART, hasHelm, type Manifest } from "./helm.ts";

async function startKubernetes() {
  const [server, home] = [await ServerProcess.start(etcdxCommand()), tempDir()];
  onTestFinished(() => server.dispose());
  const api = await KubeApiserver.start([server.endpoint], home);
  onTestFinished(() => api.stop());
  const env = { PATH: process.env["PATH"], HOME: home, KUBECONFIG: join(home, "config") };
  writeFileSync(env.KUBECONFIG, api.kubeconfig, { mode: 0o600 });
  const path = "/apis/apps/v1/namespaces/default/statefulsets";
  return {
    helm: (...words: string[]) => promisify(execFile)("helm", words, { env }),
    /** The name, the update strategy and the size of the data volumes of each StatefulSet. */
    statefulSets: async (): Promise<string[]> =>
      (await api.call<Manifest>("GET", path)).items.map(({ metadata, spec }: Manifest) => {
        const data = spec.volumeClaimTemplates.find((of: Manifest) => of.metadata.name === "data");
        return `${metadata.name} ${spec.updateStrategy.type} ${data.spec.resources.requests.storage}`;
      }),
  };
}

/** A chart that embeds ours under these aliases. */
function parentChart(...aliases: string[]): string {
  const chart = tempDir();
  cpSync(CHART, join(chart, "charts/etcdx"), { recursive: true });
  const dependencies = aliases.map((alias) => ({ name: "etcdx", alias, version: "0.x" }));
  const metadata = { apiVersion: "v2", name: "shop", version: "1.0.0", dependencies };
  writeFileSync(join(chart, "Chart.yaml"), JSON.stringify(metadata));
  return chart;
}

const hasPrograms = orLeftOut(hasHelm() && hasKubeApiserver(), "helm or kube-apiserver is missing");

describe.runIf(hasPrograms)("an upgrade", () => {
  test("keeps the installed size and strategy, while a new release gets the defaults", async () => {
    const { helm, statefulSets } = await startKubernetes();
    await helm("install", "new", CHART);
    await helm("install", "old", CHART, "--set=storage.size=8Gi,updateStrategy=RollingUpdate");
    for (const release of ["new", "old"]) await helm("upgrade", release, CHART, "--reset-values");
    expect(await statefulSets()).toEqual(["new-etcd OnDelete 16Gi", "old-etcd RollingUpdate 8Gi"]);
  });

  test("refuses another name, but adds a second embedded cluster", async () => {
    const { helm, statefulSets } = await startKubernetes();
    await helm("install", "db", CHART, "--set=fullnameOverride=store");
    await expect(helm("upgrade", "db", CHART, "--reset-values")).rejects.toThrow(
      "replace the cluster store by an empty one named db-etcd",
    );
    await helm("install", "shop", parentChart("a"));
    const both = parentChart("a", "b");
    await helm("upgrade", "shop", both, "--set=b.nameOverride=b");
    await expect(helm("upgrade", "shop", both, "--set=b.nameOverride=c")).rejects.toThrow(
      "replace the cluster shop-b by an empty one named shop-c",
    );
    const names = (await statefulSets()).map((text) => text.split(" ")[0]);
    expect(names).toEqual(["shop-b", "shop-etcd", "store"]);
  });
});
