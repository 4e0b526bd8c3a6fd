// SPDX-License-Identifier: Apache-2.0
// @module-tag kubernetes
//
// A parent chart embeds ours, as the chart's README describes.

import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { blocksOf } from "../integration/docs/pages.ts";
import { orLeftOut } from "../support/harness/left-out.ts";
import { isOnNode, Namespace, NO_NODE } from "./namespace.ts";
import { REGISTRY } from "./node/images.ts";

const WRITER = `apiVersion: v1
kind: Pod
metadata: { name: writer, labels: { store-client: "true" } }
spec:
  securityContext: {{ toJson .Values.etcd.podSecurityContext }}
  terminationGracePeriodSeconds: 1
  volumes: [{ name: tls, secret: { secretName: store-server-tls } }]
  containers:
    - name: writer
      image: etcdx
      imagePullPolicy: Never
      securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
      volumeMounts: [{ name: tls, mountPath: /tls }]
      command:
        - sh
        - -c
        - |
          until etcdx ctl --endpoints=https://store-client.{{ .Release.Namespace }}.svc:2379 \\
            --cacert=/tls/ca.crt --cert=/tls/tls.crt --key=/tls/tls.key put key-of-parent v; do sleep 1; done
          exec sleep infinity
`;

test.runIf(orLeftOut(isOnNode, NO_NODE))(
  "a parent chart with its own name, a registry and TLS writes a key, and scales from 1 to 3",
  async () => {
    const release = await Namespace.forTest("embedded");
    const [dependencies, values] = blocksOf(
      "../deploy/helm/etcdx/README.md",
      "Embed it in another chart",
    );
    const parent = join(release.directory, "parent");
    mkdirSync(join(parent, "templates"), { recursive: true });
    writeFileSync(
      join(parent, "Chart.yaml"),
      `apiVersion: v2\nname: parent\nversion: 1.0.0\n${dependencies?.text}`,
    );
    writeFileSync(join(parent, "values.yaml"), `${values?.text}`);
    writeFileSync(join(parent, "templates/writer.yaml"), WRITER);
    release.security = { tls: await release.createCertificates("store") };
    await release.run(`helm dependency update --skip-refresh parent
      helm install app parent --wait --set etcd.members=1,etcd.service.type=NodePort \\
        --set etcd.tls.serverSecret=store-server-tls,etcd.tls.peerSecret=store-peer-tls \\
        --set etcd.commonLabels.team=12345678,etcd.storage.annotations.kept=true`);
    await expect.poll(() => release.run("kubectl logs writer")).toMatch(/^OK$/m);

    await release.run(
      "helm upgrade app parent --reuse-values --set etcd.members=3,etcd.commonAnnotations.a=1 --wait",
    );
    expect(await release.run("kubectl logs deployment/store-controller --tail 1")).toContain(
      "all members are ready: 3",
    );
    for (const pod of ["store-0", "store-1", "store-2"])
      await expect
        .poll(async () => [...(await release.read(`${pod}.store`)).keys])
        .toEqual(["key-of-parent"]);
    const images = await release.run(
      "kubectl get pods -l team=12345678 -o jsonpath={..spec.containers[0].image}",
    );
    expect(images.split(" ")).toEqual(Array(4).fill(expect.stringContaining(`${REGISTRY}/etcdx:`)));
    expect(
      await release.run("kubectl get pvc data-store-2 -o jsonpath={.metadata.annotations.kept}"),
    ).toBe("true");
  },
);
