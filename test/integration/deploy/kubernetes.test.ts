// SPDX-License-Identifier: Apache-2.0
// @module-tag kubernetes
//
// The cluster's manifests and the command of their container: runs it three times with the
// variables of its pods, on local ports instead of their addresses.

import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { parse, parseAllDocuments } from "yaml";
import { ClusterService } from "../../../src/api/gen/etcdserverpb.ts";
import { freePort } from "../../support/harness/free-port.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import { ownProgram, ServiceProcess } from "../../support/harness/service-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { put, storedKeys } from "../members/members.ts";

const path = join(import.meta.dirname, "../../../deploy/kubernetes.yaml");

interface Manifest {
  readonly kind: string;
  readonly metadata: { readonly name: string };
  // biome-ignore lint/suspicious/noExplicitAny: as loose as the file
  readonly spec: any;
}

const manifests = parseAllDocuments(readFileSync(path, "utf8")).map(
  (document): Manifest => document.toJS(),
);
const set = manifests.find(({ kind }) => kind === "StatefulSet");
const [container] = set?.spec.template.spec.containers ?? [];
const NAMESPACE = "test";

interface Pod {
  readonly name: string;
  readonly volume: string;
  /** Local ports by the container's ports. */
  readonly ports: ReadonlyMap<string, number>;
}

async function makePod(_: unknown, at: number): Promise<Pod> {
  const ports = new Map<string, number>();
  for (const { containerPort } of container.ports) ports.set(`${containerPort}`, await freePort());
  return { name: `${set?.metadata.name}-${at}`, volume: tempDir(), ports };
}

/** The container's command as the pod would run it, with local addresses and folders. */
function commandOf(pod: Pod, pods: readonly Pod[]): string[] {
  const [program, ...flags]: string[] = container.command;
  const [mount] = container.volumeMounts;
  const here = (of: Pod | undefined, port: string) => `127.0.0.1:${of?.ports.get(port)}`;
  const names = `([\\w-]+)\\.${set?.spec.serviceName}\\.${NAMESPACE}\\.svc:(\\d+)`;
  const words = flags.map((flag) =>
    flag
      .replaceAll("$(POD_NAME)", pod.name)
      .replaceAll("$(POD_NAMESPACE)", NAMESPACE)
      .replace(mount.mountPath, pod.volume)
      .replace(/0\.0\.0\.0:(\d+)/, (_, port) => here(pod, port))
      .replace(new RegExp(names, "g"), (_, name, port) =>
        here(
          pods.find((other) => other.name === name),
          port,
        ),
      ),
  );
  return [...ownProgram(program ?? ""), ...words];
}

function clientOf(pod: Pod): GrpcClient {
  const client = new GrpcClient(`127.0.0.1:${pod.ports.get("2379")}`);
  onTestFinished(() => client.close());
  return client;
}

test("the parts of the manifests fit together", () => {
  const { selector, serviceName, template, volumeClaimTemplates } = set?.spec ?? {};
  const named = (kind: string) => manifests.filter((manifest) => manifest.kind === kind);
  const headless = named("Service").find(({ metadata }) => metadata.name === serviceName);
  expect(headless?.spec).toMatchObject({ clusterIP: "None", publishNotReadyAddresses: true });
  expect(template.metadata.labels).toEqual(selector.matchLabels);
  for (const { spec } of named("Service")) expect(spec.selector).toEqual(selector.matchLabels);
  const volumes = volumeClaimTemplates.map((claim: Manifest) => claim.metadata.name);
  const names = (list: { name: string }[]) => list.map(({ name }) => name);
  expect(names(container.volumeMounts)).toEqual([...volumes, ...names(template.spec.volumes)]);
});

test("the NetworkPolicy admits the pod of the continuous backup", () => {
  const backup = parse(readFileSync(join(path, "../kubernetes-backup.yaml"), "utf8"));
  const { ingress } = manifests.find(({ kind }) => kind === "NetworkPolicy")?.spec ?? {};
  const clients = ingress.find(({ ports }: Manifest["spec"]) => ports.length === 1);
  expect(clients.ports).toEqual([{ port: 2379 }]);
  expect(backup.spec.template.metadata.labels).toMatchObject(
    clients.from[0].podSelector.matchLabels,
  );
});

test("the members may only read their StatefulSet", () => {
  const name = set?.spec.template.spec.serviceAccountName;
  const bindings = manifests.filter(({ kind }) => kind === "RoleBinding");
  const bound = bindings.filter((binding) => JSON.stringify(binding).includes(`"${name}"`));
  expect(bound).toMatchObject([{ roleRef: { name }, subjects: [{ name }] }]);
  const roles = manifests.filter(({ kind, metadata }) => kind === "Role" && metadata.name === name);
  expect(roles).toMatchObject([{ rules: [{ resources: ["statefulsets"], verbs: ["get"] }] }]);
});

test("the StatefulSet differs from the released one only in its pod template", () => {
  const { template: _, ...fixed } = set?.spec ?? {};
  const claim = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "20Gi" } } };
  expect(fixed).toEqual({
    ...{ serviceName: "etcd", replicas: 3, podManagementPolicy: "Parallel" },
    selector: { matchLabels: { app: "etcd" } },
    volumeClaimTemplates: [{ metadata: { name: "data" }, spec: claim }],
  });
});

test("three pods form a cluster, and one comes back with its volume or without", async () => {
  const pods = await Promise.all(Array.from({ length: set?.spec.replicas }, makePod));
  const run = (pod: Pod) => ServiceProcess.start(commandOf(pod, pods));
  const [first, second, third] = await Promise.all(pods.map(run));
  const [pod, other] = pods;
  if (pod === undefined || other === undefined) throw new Error("there are no pods");
  // A member is ready once it has applied its own start, which the others may do later.
  const members = async () =>
    (await clientOf(pod).unary(ClusterService.memberList, { linearizable: true })).members;
  const before = await members();
  expect(before.map(({ name }) => name).sort()).toEqual(pods.map(({ name }) => name));

  for (const probe of ["startupProbe", "readinessProbe", "livenessProbe"]) {
    const { httpGet } = container[probe];
    const { containerPort } = container.ports.find(
      ({ name }: { name: string }) => name === httpGet.port,
    );
    const url = `http://127.0.0.1:${pod.ports.get(`${containerPort}`)}${httpGet.path}`;
    expect((await fetch(url)).status, probe).toBe(200);
  }

  await second?.stop();
  await put(clientOf(pod), "while-away");
  const back = await run(other);
  expect(await storedKeys(clientOf(other))).toContain("while-away");
  expect(await members()).toEqual(before);
  await back.stop();
  rmSync(join(other.volume, "data"), { recursive: true });
  await run(other);
  expect(await storedKeys(clientOf(other))).toContain("while-away");
  const votes = (await members()).map(({ name, isLearner }) => [name, !isLearner]);
  expect(votes.sort()).toEqual(pods.map(({ name }) => [name, true]));
  await Promise.all([first?.stop(), third?.stop()]);
});
