// SPDX-License-Identifier: Apache-2.0

import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { hasKubeApiserver, KubeApiserver } from "../../support/harness/kube-apiserver.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { CHART, hasHelm, type Manifest } from "./helm.ts";

test.runIf(orLeftOut(hasHelm() && hasKubeApiserver(), "helm or kube-apiserver is missing"))(
  "a new release gets the default volumes, and an upgrade without a size keeps the installed ones",
  async () => {
    const [server, home] = [await ServerProcess.start(etcdxCommand()), tempDir()];
    onTestFinished(() => server.dispose());
    const api = await KubeApiserver.start([server.endpoint], home);
    onTestFinished(() => api.stop());
    const env = { PATH: process.env["PATH"], HOME: home, KUBECONFIG: join(home, "config") };
    writeFileSync(env.KUBECONFIG, api.kubeconfig, { mode: 0o600 });
    const sizeAfter = async (action: string, release: string, ...flags: string[]) => {
      await promisify(execFile)("helm", [action, release, CHART, ...flags], { env });
      const path = `/apis/apps/v1/namespaces/default/statefulsets/${release}-etcd`;
      const claims: Manifest[] = (await api.call<Manifest>("GET", path)).spec.volumeClaimTemplates;
      return claims.find(({ metadata }) => metadata.name === "data").spec.resources.requests
        .storage;
    };
    expect(await sizeAfter("install", "new")).toBe("16Gi");
    expect(await sizeAfter("install", "old", "--set=storage.size=8Gi")).toBe("8Gi");
    expect(await sizeAfter("upgrade", "old", "--reset-values")).toBe("8Gi");
  },
);
