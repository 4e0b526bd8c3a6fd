// SPDX-License-Identifier: Apache-2.0

import { mkdtempSync, readFileSync } from "node:fs";
import { loadavg, tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { KVService } from "../../src/api/gen/etcdserverpb.ts";
import { Client, type ClientOptions } from "../../src/client/index.ts";
import { memberMetrics } from "../../src/statefulset/probes.ts";
import { blocksOf } from "../integration/docs/pages.ts";
import { TestAuthority } from "../support/harness/certificates.ts";
import { ClusterLoad, type LoadResult } from "../support/harness/cluster-load.ts";
import { HELM_4_BIN, ROOT, shell } from "./node/programs.ts";
import { ServerWatch, servers } from "./servers.ts";

const WRITE_GAP_MS = 100;

export const HELMS = [3, 4] as const;
export type Helm = (typeof HELMS)[number];

export const INSTALL = "helm install etcd deploy/helm/etcdx";
/** With this strategy Kubernetes terminates the pods, and only their hooks keep the quorum. */
export const INSTALL_ROLLING: string = `${INSTALL} --set updateStrategy=RollingUpdate`;
export const UPGRADE = "helm upgrade etcd deploy/helm/etcdx --reuse-values";

export const isOnNode: boolean = process.env["ON_KUBELET"] === "1";
export const NO_NODE = "needs a node: run npm run test:kubernetes";

/** The scripts in a section of the manual. */
export function procedure(heading: string, page = "kubernetes.md"): string[] {
  const blocks = blocksOf(page, heading).filter(({ mark }) => mark === "sh kubernetes");
  return blocks.map(({ text }) => text);
}

export function report(figure: string): void {
  const load = loadavg()[0]?.toFixed(1);
  console.log(`${expect.getState().currentTestName}: ${figure} (load average ${load})`);
}

/** A restricted namespace for the cluster `etcd`, and a directory from which its operator works. */
export class Namespace {
  readonly name: string;
  readonly directory: string = mkdtempSync(join(tmpdir(), "namespace-"));
  security: Pick<ClientOptions, "tls" | "login"> = {};
  /** The keys whose writes were acknowledged. */
  readonly keys: string[] = [];

  readonly #helm: Helm;

  private constructor(name: string, helm: Helm) {
    this.name = name;
    this.#helm = helm;
  }

  /** One that is deleted after the current test. */
  static async forTest(name: string, helm: Helm = 4): Promise<Namespace> {
    const namespace = await Namespace.create(name, helm);
    onTestFinished(() => namespace.delete());
    namespace.explainFailure();
    return namespace;
  }

  static async create(name: string, helm: Helm = 4): Promise<Namespace> {
    const namespace = new Namespace(name, helm);
    await namespace.run(`helm version --short | grep ^v${helm}`);
    await shell(`cp $KUBECONFIG ${namespace.directory}/kubeconfig`);
    await namespace.run(`kubectl create namespace ${name}
      kubectl label namespace ${name} pod-security.kubernetes.io/enforce=restricted
      kubectl config set-context --current --namespace ${name}`);
    await namespace.useDeploy(ROOT);
    return namespace;
  }

  /** Copies a checkout's `deploy`, with requests for which a small machine has the capacity. */
  async useDeploy(checkout: string): Promise<void> {
    await this.run(`rm -rf deploy && cp -r '${checkout}/deploy' .
      sed -i 's/requests: { cpu: 500m, memory: [^ ]*/requests: { cpu: 120m, memory: 128Mi/' \\
        deploy/kubernetes.yaml deploy/helm/etcdx/values.yaml`);
  }

  run(script: string | undefined, variables: Record<string, string | number> = {}) {
    if (script === undefined) throw new Error("the manual has no such step");
    const given = Object.entries(variables).map(([name, value]) => `${name}='${value}'\n`);
    // Without pipefail, as in an operator's shell.
    const path = `${ROOT}/bin:${this.#helm === 4 ? `${HELM_4_BIN}:` : ""}$PATH`;
    const setup = `export KUBECONFIG=$PWD/kubeconfig PATH=${path}; set +o pipefail\n`;
    return shell(`${setup}${given.join("")}${script}`, "", this.directory);
  }

  /** Runs a script whose success claims that a change is complete, and checks that claim at once. */
  async complete(script: string | undefined, variables: Record<string, string | number> = {}) {
    await this.run(script, { MEMBERS: 3, ...variables });
    expect(await this.pods()).toEqual([true, true, true]);
  }

  /** The distinct images of the members' servers. */
  async images(): Promise<string[]> {
    const all = await this.run(
      "kubectl get pods etcd-{0..2} -o jsonpath={..spec.containers[0].image}",
    );
    return [...new Set(all.split(" "))];
  }

  uid(pod: string): Promise<string> {
    return this.run(`kubectl get pod ${pod} -o jsonpath={.metadata.uid}`);
  }

  /** The revision of the Helm release that is deployed. */
  async revision(): Promise<number> {
    return JSON.parse(await this.run("helm status etcd -o json")).version;
  }

  /** Takes a member down as with a volume that cannot be attached. Returns the repair. */
  async detachVolume(pod: string, deleteFlags = ""): Promise<() => Promise<string>> {
    const volume = await this.run(`kubectl get pvc data-${pod} -o jsonpath={.spec.volumeName}`);
    await this.run(
      `mv /var/volumes/${volume}{,-detached} && kubectl delete pod ${pod} ${deleteFlags}`,
    );
    return () => this.run(`mv /var/volumes/${volume}{-detached,}`);
  }

  /** Runs a script, and waits until no server is left. Prints how long that took. */
  async stopAll(script: string): Promise<void> {
    const startMs = performance.now();
    await this.run(script);
    await expect.poll(() => servers(this.name).size, { interval: 500 }).toBe(0);
    const seconds = ((performance.now() - startMs) / 1000).toFixed();
    report(`all servers stopped after ${seconds} s`);
  }

  async delete(): Promise<void> {
    await this.run(`kubectl delete statefulsets,deployments --all --cascade=orphan
      kubectl delete replicasets --all --wait=false && kubectl delete pods --all --now
      kubectl delete namespace ${this.name} --wait=false --ignore-not-found`);
  }

  /** Prints the state of the pods if the current test fails; before hooks that were added earlier. */
  explainFailure(): void {
    onTestFinished(async ({ task }) => {
      if (task.result?.state !== "fail") return;
      const state = await this.run(`set +e; kubectl get pods,pvc; kubectl get events | tail -n 15
        for pod in $(kubectl get pods -o name); do echo $pod; kubectl logs $pod --all-containers --tail 25; done 2>&1; true`);
      console.error(state);
    });
  }

  /** The Secrets that cert-manager would create. Returns a client's side. */
  async createCertificates(name = "etcd"): Promise<NonNullable<ClientOptions["tls"]>> {
    const pods = [0, 1, 2, 3, 4].map((at) => `${name}-${at}.${name}.${this.name}.svc`);
    const issue = async (role: string) => {
      const ca = await TestAuthority.create(role, this.directory);
      const { certFile, keyFile } = await ca.issue(role, {
        hosts: [...pods, `${name}-client.${this.name}.svc`],
      });
      await this.run(`kubectl create secret generic ${name}-${role}-tls \\
        --from-file=ca.crt=${ca.caFile},tls.crt=${certFile},tls.key=${keyFile}`);
      const authorities = readFileSync(ca.caFile);
      return { authorities, certificate: readFileSync(certFile), key: readFileSync(keyFile) };
    };
    await issue("peer");
    return issue("server");
  }

  client(host = "etcd-client"): Client {
    const scheme = this.security.tls ? "https" : "http";
    const endpoints = [`${scheme}://${host}.${this.name}.svc:2379`];
    return new Client({ endpoints, ...this.security });
  }

  async read(host = "etcd-client") {
    const client = this.client(host);
    try {
      const { kvs, header } = await client.call(KVService.range, { key: "key", rangeEnd: "kez" });
      const keys = new Set(kvs.map(({ key }) => Buffer.from(key).toString()));
      return { keys, clusterId: header?.clusterId, revision: Number(header?.revision) };
    } finally {
      client.close();
    }
  }

  async leader(): Promise<string> {
    for (const pod of ["etcd-0", "etcd-1", "etcd-2"]) {
      if ((await memberMetrics(`http://${pod}.etcd.${this.name}.svc:2381`))?.isLeader) return pod;
    }
    throw new Error("no pod is the leader");
  }

  async controllerSays(text: string | RegExp): Promise<void> {
    const lastLine = () => this.run("kubectl logs deployment/etcd-controller --tail 1");
    await expect.poll(lastLine).toMatch(text);
  }

  /** For each pod of a member: whether it is ready, up to date, and not terminating. */
  async pods(): Promise<boolean[]> {
    const { items } = JSON.parse(await this.run("kubectl get statefulsets,pods -o json"));
    const [set, ...pods] = items;
    const { observedGeneration, updateRevision } = set.status;
    return pods.flatMap(({ metadata, status }: typeof set) =>
      /^etcd-\d$/.test(metadata.name)
        ? observedGeneration === set.metadata.generation &&
          metadata.labels["controller-revision-hash"] === updateRevision &&
          metadata.deletionTimestamp === undefined &&
          status.containerStatuses?.[0].ready === true
        : [],
    );
  }

  /** Waits until the cluster has this size and template, and checks that each member has all keys. */
  async settled(size = 3): Promise<void> {
    await expect.poll(() => this.pods()).toEqual(Array(size).fill(true));
    for (let ordinal = 0; ordinal < size; ordinal++) {
      // The name of a new pod resolves a moment after its start.
      await expect.poll(() => this.#missingKeys(`etcd-${ordinal}.etcd`)).toEqual([]);
    }
  }

  async #missingKeys(host?: string): Promise<string[]> {
    const { keys } = await this.read(host);
    return this.keys.filter((key) => !keys.has(key));
  }

  /** Writes new keys through one pod, or through the Service. */
  startWriter(host?: string): ClusterLoad {
    const prefix = `key-${this.keys.length}-${host ?? "service"}`;
    return new ClusterLoad([this.client(host)], 1, { prefix, pauseMs: WRITE_GAP_MS });
  }

  /** Adds the acknowledged keys to those that every member must have. */
  async stopWriter(writer: ClusterLoad): Promise<LoadResult> {
    const result = await writer.stop();
    this.keys.push(...result.acknowledged.keys());
    report(`writes paused for at most ${result.longestGapMs.toFixed()} ms`);
    return result;
  }

  /**
   * Runs an operation under continuous writes through the Service. Returns the lowest number of
   * running members, and the pods that stopped.
   * With a `size`, it waits until the cluster has settled. No acknowledged write may be missing.
   */
  async underWrites(operation: () => Promise<unknown>, size = 3) {
    const watch = new ServerWatch(this.name);
    const writer = this.startWriter();
    try {
      await writesMore(writer);
      await watch.start();
      await operation();
      if (size > 0) await this.settled(size);
      await writesMore(writer);
    } finally {
      await Promise.all([this.stopWriter(writer), watch.stop()]);
    }
    await expect.poll(() => this.#missingKeys()).toEqual([]);
    return { fewest: watch.fewest, stopped: watch.stopped };
  }
}

export async function writesMore(writer: ClusterLoad, puts = 1): Promise<void> {
  await expect
    .poll(() => writer.puts, { interval: WRITE_GAP_MS })
    .toBeGreaterThanOrEqual(writer.puts + puts);
}
