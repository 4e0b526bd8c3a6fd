// SPDX-License-Identifier: Apache-2.0
//
// Stands in for the StatefulSet controller and the kubelet: runs the containers that the API server has
// as local processes, with directories for their volumes and loopback ports for their addresses.

import { type ChildProcess, spawn } from "node:child_process";
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { copyFileSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { freePort } from "../../support/harness/free-port.ts";
import type { KubeApiserver } from "../../support/harness/kube-apiserver.ts";
import { ownProgram } from "../../support/harness/service-process.ts";
import type { Manifest } from "./helm.ts";

const SYNC_GAP_MS = 200;
const RESTART_GAP_MS = 1000;
const MEMBERS = [0, 1, 2, 3, 4].map((at) => `etcd-${at}`);
export const CONTROLLER = "etcd-controller";

interface Pod {
  readonly template: string;
  readonly ended: Promise<void>;
  readonly state: { isStopped: boolean; child?: ChildProcess };
}

/** The pods of the release `etcd` in one namespace. */
export class LocalPods {
  /** An address of its own, so that no other test's server responds for a pod that does not run. */
  readonly host: string = `127.${randomInt(1, 255)}.${randomInt(255)}.${randomInt(1, 255)}`;
  /** Pods that are not started, as on a failed node. */
  readonly down = new Set<string>();
  /** The controller is killed when it logs this. */
  killsControllerAt: RegExp | undefined;
  log = "";
  readonly #api: KubeApiserver;
  readonly #namespace: string;
  readonly #dir: string;
  readonly #ports = new Map<string, number>();
  readonly #pods = new Map<string, Pod>();
  readonly #claims = new Set<string>();
  #syncing: Promise<void> | undefined;
  #isStopped = false;

  constructor(api: KubeApiserver, namespace: string, dir: string) {
    this.#api = api;
    this.#namespace = namespace;
    this.#dir = dir;
  }

  async start(): Promise<void> {
    for (const pod of [...MEMBERS, CONTROLLER]) {
      for (const port of [2379, 2380, 2381, 2382])
        this.#ports.set(`${pod}:${port}`, await freePort());
    }
    this.#syncing = (async () => {
      for (; !this.#isStopped; await delay(SYNC_GAP_MS)) {
        await this.#sync().catch((error: unknown) => {
          this.log += `kubelet: ${error}\n`;
        });
      }
    })();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#syncing;
    await Promise.all(this.running.map((name) => this.#kill(name)));
  }

  get running(): string[] {
    return [...this.#pods.keys()].sort();
  }

  address(pod: string, port: number | string): string {
    return `${this.host}:${this.#ports.get(`${pod}:${port}`)}`;
  }

  volume(claim: string): string {
    return join(this.#dir, claim);
  }

  /** The pod that uses it must not run. */
  async deleteClaim(claim: string): Promise<void> {
    const path = `${this.#core}/persistentvolumeclaims/${claim}`;
    const { metadata, ...rest } = await this.#api.call<Manifest>("GET", path);
    await this.#api.call("PUT", path, { ...rest, metadata: { ...metadata, finalizers: [] } });
    await this.#api.call("DELETE", path);
    rmSync(this.volume(claim), { recursive: true });
    this.#claims.delete(claim);
  }

  get #core(): string {
    return `/api/v1/namespaces/${this.#namespace}`;
  }

  async #sync(): Promise<void> {
    const list = async (kind: string): Promise<Manifest[]> => {
      const path = `/apis/apps/v1/namespaces/${this.#namespace}/${kind}`;
      return (await this.#api.call<Manifest>("GET", path)).items;
    };
    const wanted = new Map<string, Manifest>();
    for (const { spec } of await list("deployments")) wanted.set(CONTROLLER, spec);
    for (const { spec } of await list("statefulsets")) {
      for (const name of MEMBERS.slice(0, spec.replicas)) wanted.set(name, spec);
    }
    for (const name of this.down) wanted.delete(name);
    for (const [name, { template }] of this.#pods) {
      if (JSON.stringify(wanted.get(name)?.template) !== template) await this.#kill(name);
    }
    for (const [name, spec] of wanted) if (!this.#pods.has(name)) await this.#create(name, spec);
  }

  async #kill(name: string): Promise<void> {
    const pod = this.#pods.get(name);
    if (pod === undefined) return;
    pod.state.isStopped = true;
    pod.state.child?.kill("SIGKILL");
    await pod.ended;
    this.#pods.delete(name);
  }

  async #create(name: string, { template, volumeClaimTemplates = [] }: Manifest): Promise<void> {
    const volumes = [...template.spec.volumes];
    for (const { metadata, spec } of volumeClaimTemplates) {
      const claimName = `${metadata.name}-${name}`;
      volumes.push({ name: metadata.name, persistentVolumeClaim: { claimName } });
      if (this.#claims.has(claimName)) continue;
      const claim = { metadata: { name: claimName }, spec };
      await this.#api.call("POST", `${this.#core}/persistentvolumeclaims`, claim);
      this.#claims.add(claimName);
    }
    const spec = { ...template.spec, volumes };
    // Pod Security admission rejects the pod here.
    const pod = { metadata: { ...template.metadata, name }, spec };
    await this.#api.call("POST", `${this.#core}/pods?dryRun=All`, pod);
    const paths = new Map<string, string>();
    for (const volume of volumes) paths.set(volume.name, await this.#mount(name, spec, volume));
    const state = { isStopped: false };
    const ended = this.#run(name, spec, paths, state);
    this.#pods.set(name, { template: JSON.stringify(template), state, ended });
  }

  async #mount(pod: string, spec: Manifest, volume: Manifest): Promise<string> {
    const path = this.volume(volume.persistentVolumeClaim?.claimName ?? `${pod}.${volume.name}`);
    mkdirSync(path, { recursive: true });
    if (volume.secret) {
      const secret = `${this.#core}/secrets/${volume.secret.secretName}`;
      const { data } = await this.#api.call<Manifest>("GET", secret);
      for (const key of Object.keys(data)) writeFileSync(join(path, key), data[key], "base64");
    }
    if (volume.projected) {
      const account = `${this.#core}/serviceaccounts/${spec.serviceAccountName}/token`;
      const { status } = await this.#api.call<Manifest>("POST", account, { spec: {} });
      writeFileSync(join(path, "token"), status.token);
      writeFileSync(join(path, "namespace"), this.#namespace);
      copyFileSync(this.#api.access.caFile, join(path, "ca.crt"));
    }
    return path;
  }

  async #run(name: string, spec: Manifest, paths: Map<string, string>, state: Pod["state"]) {
    const env = {
      KUBERNETES_SERVICE_HOST: "127.0.0.1",
      KUBERNETES_SERVICE_PORT: `${this.#api.access.port}`,
    };
    const inits: Manifest[] = [...(spec.initContainers ?? [])];
    while (!state.isStopped) {
      const [program = "", ...words] = this.#command(name, inits[0] ?? spec.containers[0], paths);
      const child = spawn(program, words, { env, stdio: ["ignore", "ignore", "pipe"] });
      state.child = child;
      child.stderr.setEncoding("utf8").on("data", (text: string) => {
        this.log += text.replace(/^(?=.)/gm, `${name}: `);
        if (name === CONTROLLER && this.killsControllerAt?.test(text)) child.kill("SIGKILL");
      });
      const [code] = await once(child, "close");
      if (code === 0 && inits.length > 0) inits.shift();
      else if (code !== null) await delay(RESTART_GAP_MS);
    }
  }

  #command(pod: string, container: Manifest, paths: Map<string, string>): string[] {
    const [program = "", ...words]: string[] = container.command;
    const names = new RegExp(`(etcd-\\d)\\.etcd\\.${this.#namespace}\\.svc:(\\d+)`, "g");
    const local = (word: string): string => {
      const mount = container.volumeMounts.find(({ mountPath }: Manifest) =>
        word.includes(`=${mountPath}`),
      );
      if (mount !== undefined) return word.replace(mount.mountPath, `${paths.get(mount.name)}`);
      if (word.includes("=/")) throw new Error(`${word} is on no volume`);
      return word
        .replaceAll("$(POD_NAME)", pod)
        .replace(/0\.0\.0\.0:(\d+)/, (_, port) => this.address(pod, port))
        .replace(names, (_, name, port) => this.address(name, port));
    };
    return [...ownProgram(program), ...words.map(local)];
  }
}
