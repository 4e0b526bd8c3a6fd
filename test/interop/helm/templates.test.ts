// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { parse } from "yaml";
import { ETCD_VERSION } from "../../../src/api/versions.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { CHART, DEPLOY, hasHelm, type Manifest, render } from "./helm.ts";

test("the chart and the tag for kubeadm have the package's version", () => {
  const { version } = JSON.parse(readFileSync(join(DEPLOY, "../package.json"), "utf8"));
  const chart = parse(readFileSync(join(CHART, "Chart.yaml"), "utf8"));
  expect(chart).toMatchObject({ version, appVersion: version });
  for (const file of ["Dockerfile", "../docs/kubeadm.md"]) {
    const tags = readFileSync(join(DEPLOY, file), "utf8").match(/[\d.]+-etcdx\.[\d.]*\d/g);
    expect(new Set(tags)).toEqual(new Set([`${ETCD_VERSION}-etcdx.${version}`]));
  }
});

describe.runIf(orLeftOut(hasHelm(), "helm is missing"))("the templates", () => {
  test("have one StatefulSet for every size", async () => {
    const [one, five] = [await render({ members: 1 }), await render({ members: 5 })];
    expect(five("StatefulSet")).toEqual(one("StatefulSet"));
    expect(one("StatefulSet")[0].spec).not.toHaveProperty("replicas");
    expect(one("PodDisruptionBudget")).toEqual([]);
    expect(five("PodDisruptionBudget")).toMatchObject([{ spec: { maxUnavailable: 1 } }]);
  });

  test.each([
    [{ members: 2 }, "members"],
    [{ replicas: 3 }, "replicas"],
    [{ tls: { serverSecret: "a" } }, "set both"],
    [{ tls: { serverSecret: "a", peerSecret: "a" } }, "peer-cert-allowed-cn"],
    [{ flags: { "initial-cluster-state": "new" } }, "remove flags.initial-cluster-state"],
    [{ env: [{ name: "ETCD_FORCE_NEW_CLUSTER", value: "true" }] }, "remove ETCD_FORCE_NEW_CLUSTER"],
    [{ backups: { enabled: false, to: "s3://a" } }, "need backups.enabled"],
    [{ backups: { recipients: ["age1pq1a", "age1b"] } }, "list keys of one kind"],
    [{ backups: { recipients: ["age1pq1a,age1b"] } }, "list keys of one kind"],
    [{ restore: { snapshot: "/a", from: "s3://a" } }, "set either"],
    [{ restore: { to: 7 } }, "need restore.from"],
    [{ prometheusRule: { enabled: true } }, "needs podMonitor.enabled"],
    [{ podLabels: { "app.kubernetes.io/name": "a" } }, "remove podLabels"],
    [
      { controller: { podLabels: { "app.kubernetes.io/name": "a" } } },
      "remove controller.podLabels",
    ],
  ])("reject %j", async (values, text) => {
    await expect(render(values)).rejects.toMatchObject({ stderr: expect.stringContaining(text) });
  });

  test("keep numbers and text as given", async () => {
    const backups = { command: 'cp "$BACKUP" /x/$(POD_NAME) # a: b', existingClaim: "shared" };
    const of = await render({ backups, flags: { "quota-backend-bytes": 2 ** 33 } });
    const { template, volumeClaimTemplates } = of("StatefulSet")[0].spec;
    const { command } = template.spec.containers[0];
    expect(command).toContain("--quota-backend-bytes=8589934592");
    expect(command).toContain('--backup-command=cp "$$BACKUP" /x/$$(POD_NAME) # a: b');
    expect(volumeClaimTemplates).toMatchObject([{ metadata: { name: "data" } }]);
    expect(template.spec.volumes).toContainEqual({
      name: "backups",
      persistentVolumeClaim: { claimName: "shared" },
    });
  });

  test("restart the controller with the pods, and do not name the default strategy of Kubernetes", async () => {
    const [plain, changed] = [
      await render({}),
      await render({ updateStrategy: "RollingUpdate", podLabels: { a: "b" } }),
    ];
    const controller = (of: typeof plain) => of("Deployment")[0].spec.template;
    expect(controller(changed).metadata).not.toEqual(controller(plain).metadata);
    expect(plain("StatefulSet")[0].spec.updateStrategy.type).toBe("OnDelete");
    expect(changed("StatefulSet")[0].spec).not.toHaveProperty("updateStrategy");
  });

  test.each([
    [{}, 600],
    [{ sidecars: [{ name: "logs" }] }, 600],
    [{ terminationGracePeriodSeconds: null }, 600],
    [{ terminationGracePeriodSeconds: 45 }, 45],
    [{ terminationGracePeriodSeconds: 31_536_000 }, 31_536_000],
  ])("with %j, give a pod %i s to stop, and a failed probe 30 s", async (values, seconds) => {
    const { spec } = (await render(values))("StatefulSet")[0].spec.template;
    const { startupProbe, livenessProbe } = spec.containers[0];
    const periods = [spec, startupProbe, livenessProbe].map(
      (of) => of.terminationGracePeriodSeconds,
    );
    expect(periods).toEqual([seconds, 30, 30]);
  });

  test("grant only what the controller of 0.10.0 has, which its installer may grant", async () => {
    const granted = (await render({}))("Role").flatMap(({ rules }) =>
      rules.map(({ resources, verbs }: Manifest) => `${resources}: ${verbs}`),
    );
    expect([...new Set(granted)].sort()).toEqual([
      "configmaps: get,create,patch,delete",
      "configmaps: get,patch",
      "persistentvolumeclaims: get",
      "pods/eviction: create",
      "pods: get,delete",
      "statefulsets/scale: get,patch",
      "statefulsets: get",
    ]);
  });

  test("let only the controller touch pods", async () => {
    const roles = (await render({}))("Role");
    const touching = roles.filter(({ rules }) => JSON.stringify(rules).includes('"pods'));
    expect(touching.map(({ metadata }) => metadata.name)).toEqual(["db-etcd-controller"]);
  });

  test("name no user or group with the values for OpenShift", async () => {
    const of = await render({
      podSecurityContext: { runAsUser: null, runAsGroup: null, fsGroup: null },
    });
    for (const workload of [...of("StatefulSet"), ...of("Deployment")]) {
      expect(JSON.stringify(workload)).not.toMatch(/"(runAsUser|runAsGroup|fsGroup)"/);
    }
  });

  test("add labels and annotations to the controller's pod", async () => {
    const [labels, annotations] = [{ "sidecar.istio.io/inject": "false" }, { a: "b" }];
    const of = await render({ controller: { podLabels: labels, podAnnotations: annotations } });
    expect(of("Deployment")[0].spec.template.metadata).toMatchObject({ labels, annotations });
  });

  test.each([
    [null, []],
    [0, ["--bump-revision=0"]],
    [2e9, ["--bump-revision=2000000000"]],
  ])("turn restore.bumpRevision %j into %j", async (bumpRevision, flags) => {
    const of = await render({ restore: { snapshot: "/a", bumpRevision } });
    const { command } = of("StatefulSet")[0].spec.template.spec.initContainers[0];
    expect(command.filter((word: string) => word.startsWith("--bump"))).toEqual(flags);
  });

  test("add what the values add to a pod", async () => {
    const added = {
      extraVolumes: [{ name: "jwt", secret: { secretName: "jwt" } }],
      extraVolumeMounts: [{ name: "jwt", mountPath: "/jwt" }],
      sidecars: [{ name: "shipper", image: "shipper" }],
      envFrom: [{ secretRef: { name: "bucket" } }],
      podLabels: { team: "1" },
      serviceAccount: { annotations: { role: "backups" } },
    };
    const restore = { from: "s3://a/b", to: 1_000_008_012, history: "c" };
    const of = await render({ ...added, restore });
    const { metadata, spec } = of("StatefulSet")[0].spec.template;
    expect(metadata.labels).toMatchObject(added.podLabels);
    expect(spec.volumes).toContainEqual(added.extraVolumes[0]);
    expect(spec.containers.slice(1)).toEqual(added.sidecars);
    for (const { volumeMounts, envFrom } of [spec.initContainers[0], spec.containers[0]]) {
      expect([volumeMounts.at(-1), envFrom]).toEqual([added.extraVolumeMounts[0], added.envFrom]);
    }
    const flags = ["--from=s3://a/b", "--to=1000008012", "--timeline=c"];
    expect(spec.initContainers[0].command.slice(-3)).toEqual(flags);
    const accounts = of("ServiceAccount").map((account) => account.metadata.annotations);
    expect(accounts).toEqual([added.serviceAccount.annotations, undefined]);
  });

  test("ask cert-manager for the mounted secrets, with every pod's name and two CAs", async () => {
    const of = await render({
      tls: {
        certManager: {
          enabled: true,
          extraDnsNames: ["db.example"],
          extraIpAddresses: ["10.0.0.1"],
        },
      },
    });
    const { volumes, containers } = of("StatefulSet")[0].spec.template.spec;
    const [peer, server] = ["peer-tls", "server-tls"].map((name) => {
      const { secretName } = volumes.find((volume: Manifest) => volume.name === name).secret;
      return of("Certificate").find(({ spec }) => spec.secretName === secretName).spec;
    });
    const hosts = [...new Set(containers[0].command.join().match(/db-etcd-\d\.[\w.-]+/g))];
    expect(hosts).toHaveLength(5);
    expect(peer.dnsNames).toEqual(hosts);
    const others = ["db-etcd-client.ns.svc", "db-etcd-client.ns.svc.cluster.local", "db.example"];
    expect(server.dnsNames).toEqual(expect.arrayContaining([...hosts, ...others]));
    expect([server.ipAddresses, peer.ipAddresses]).toEqual([["10.0.0.1"], undefined]);
    expect(peer.issuerRef).not.toEqual(server.issuerRef);
    const issuers = of("Issuer").map(({ metadata }) => metadata.name);
    for (const { spec } of of("Certificate")) expect(issuers).toContain(spec.issuerRef.name);
  });

  test("admit only members to the peer port, and scrape only members", async () => {
    const of = await render({ networkPolicy: { metricsFrom: [] }, podMonitor: { enabled: true } });
    const { selector, template } = of("StatefulSet")[0].spec;
    const sources = (port: number) =>
      of("NetworkPolicy")[0]
        .spec.ingress.filter(({ ports }: Manifest) =>
          ports.some((each: Manifest) => each.port === port),
        )
        .flatMap(({ from }: Manifest) => from);
    expect(sources(2380)).toEqual([{ podSelector: selector }]);
    expect(sources(2381)).toEqual([
      { podSelector: selector },
      { podSelector: of("Deployment")[0].spec.selector },
    ]);
    expect(sources(2382)).toEqual([{ podSelector: selector }]);
    expect(of("PodMonitor")).toMatchObject([
      { spec: { selector, podMetricsEndpoints: [{ port: "metrics" }] } },
    ]);
    expect(template.spec.containers[0].ports).toContainEqual({
      name: "metrics",
      containerPort: 2381,
    });
  });
});
