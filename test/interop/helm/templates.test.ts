// SPDX-License-Identifier: Apache-2.0

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { parse, parseAllDocuments } from "yaml";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { CHART, DEPLOY, hasHelm, helm, type Manifest } from "./helm.ts";

async function render(values: object) {
  const home = tempDir();
  const file = join(home, "values.json");
  writeFileSync(file, JSON.stringify(values));
  const { stdout } = await helm(home, ["template", "db", CHART, "-n", "ns", "-f", file]);
  const all: Manifest[] = parseAllDocuments(stdout).map((document) => document.toJS());
  return (kind: string): Manifest[] => all.filter((manifest) => manifest?.kind === kind);
}

test("the chart has the package's version", () => {
  const { version } = JSON.parse(readFileSync(join(DEPLOY, "../package.json"), "utf8"));
  const chart = parse(readFileSync(join(CHART, "Chart.yaml"), "utf8"));
  expect(chart).toMatchObject({ version, appVersion: version });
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

  test("ask cert-manager for the mounted secrets, with every pod's name and two CAs", async () => {
    const of = await render({ tls: { certManager: { enabled: true } } });
    const { volumes, containers } = of("StatefulSet")[0].spec.template.spec;
    const [peer, server] = ["peer-tls", "server-tls"].map((name) => {
      const { secretName } = volumes.find((volume: Manifest) => volume.name === name).secret;
      return of("Certificate").find(({ spec }) => spec.secretName === secretName).spec;
    });
    const hosts = [...new Set(containers[0].command.join().match(/db-etcd-\d\.[\w.-]+/g))];
    expect(hosts).toHaveLength(5);
    expect(peer.dnsNames).toEqual(hosts);
    expect(server.dnsNames).toEqual(expect.arrayContaining([...hosts, "db-etcd-client.ns.svc"]));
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
    expect(sources(2381)).toEqual([{ podSelector: of("Deployment")[0].spec.selector }]);
    expect(of("PodMonitor")).toMatchObject([
      { spec: { selector, podMetricsEndpoints: [{ port: "metrics" }] } },
    ]);
    expect(template.spec.containers[0].ports).toContainEqual({
      name: "metrics",
      containerPort: 2381,
    });
  });
});
