// SPDX-License-Identifier: Apache-2.0
// @module-tag kubernetes
//
// The move from Bitnami's chart. Upstream etcd stands in for it, with that chart's names and paths.

import { existsSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { orLeftOut } from "../support/harness/left-out.ts";
import { isOnNode, Namespace, NO_NODE, procedure } from "./namespace.ts";
import { createLayer, importImage } from "./node/images.ts";
import { ROOT } from "./node/programs.ts";

const UPSTREAM = join(ROOT, "test/interop/bin");
const IMAGE = "localhost/upstream:1";
const OLD = "old-etcd";

function standIn(): object {
  const labels = { app: OLD };
  const container = {
    name: "etcd",
    image: IMAGE,
    command: ["etcd", "--data-dir=/bitnami/etcd/data", "--bcrypt-cost=4"],
    // Without a request, the pod gets so little CPU on a busy node that etcdctl times out.
    resources: { requests: { cpu: "120m" } },
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } },
    volumeMounts: [{ name: "data", mountPath: "/bitnami/etcd" }],
  };
  const user = { runAsNonRoot: true, runAsUser: 1001, fsGroup: 1001 };
  const securityContext = { ...user, seccompProfile: { type: "RuntimeDefault" } };
  const claim = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "8Gi" } } };
  const spec = {
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { securityContext, containers: [container] } },
    volumeClaimTemplates: [{ metadata: { name: "data" }, spec: claim }],
  };
  return { apiVersion: "apps/v1", kind: "StatefulSet", metadata: { name: OLD }, spec };
}

const canRun =
  orLeftOut(isOnNode, NO_NODE) &&
  orLeftOut(existsSync(join(UPSTREAM, "etcd")), "etcd is missing: npm run interop:build");

test.runIf(canRun)("keys, users and permissions move from Bitnami's chart", async () => {
  await createLayer("upstream", `mkdir -p usr/bin && cp '${UPSTREAM}'/etcd{,ctl} usr/bin/`);
  await importImage([IMAGE], ["base", "upstream"]);
  const release = await Namespace.forTest("bitnami");
  const old = `kubectl exec ${OLD}-0 -- etcdctl`;
  await release.run(`echo '${JSON.stringify(standIn())}' | kubectl create -f -
    kubectl create secret generic ${OLD} --from-literal=etcd-root-password=first
    echo 'members: 3' >values.yaml`);
  await expect.poll(() => release.run(`${old} put key-1 a`)).toBe("OK");
  await release.run(`${old} user add root:first && ${old} user grant-role root root
    ${old} user add app:second && ${old} role add app && ${old} user grant-role app app
    ${old} role grant-permission app --prefix readwrite key && ${old} auth enable`);
  await release.run(`${old} --user app:second put key-2 b`);

  const output = await release.run(procedure("Move the data", "reference/bitnami.md").join(""), {
    OLD,
  });
  expect(output).toMatch(/app\nroot\n"Revision" : \d{14}/);
  expect(await release.pods()).toEqual([true, true, true]);
  const app = "kubectl exec etcd-2 -c etcd -- etcdx ctl --user app:second";
  expect(await release.run(`${app} get --prefix key`)).toBe("key-1\na\nkey-2\nb");
  await expect(release.run(`${app} put other c`)).rejects.toThrow("permission denied");
});
