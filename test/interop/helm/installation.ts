// SPDX-License-Identifier: Apache-2.0

import { readFileSync } from "node:fs";
import { expect, onTestFailed, onTestFinished } from "vitest";
import { ClusterService, KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { Client, type ClientOptions } from "../../../src/client/index.ts";
import { TestAuthority } from "../../support/harness/certificates.ts";
import type { KubeApiserver } from "../../support/harness/kube-apiserver.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { CHART, helm } from "./helm.ts";
import { CONTROLLER, LocalPods } from "./local-pods.ts";

const CALL_MS_MAX = 30_000;
const SETTLE = { timeout: 120_000, interval: 250 };

export async function restrictedNamespace(api: KubeApiserver, name: string): Promise<void> {
  const labels = { "pod-security.kubernetes.io/enforce": "restricted" };
  await api.call("POST", "/api/v1/namespaces", { metadata: { name, labels } });
}

/** The release `etcd` in a namespace of its own, with running pods. */
export class Installation {
  readonly pods: LocalPods;
  readonly #api: KubeApiserver;
  readonly #namespace: string;
  readonly #dir = tempDir();
  readonly #keys: string[] = [];
  #values = ["flags.log-level=warn"];
  #security: Pick<ClientOptions, "tls" | "login"> = {};

  private constructor(api: KubeApiserver, namespace: string) {
    this.#api = api;
    this.#namespace = namespace;
    this.pods = new LocalPods(api, namespace, this.#dir);
  }

  static async prepare(api: KubeApiserver, namespace: string): Promise<Installation> {
    await restrictedNamespace(api, namespace);
    const installation = new Installation(api, namespace);
    const { pods } = installation;
    onTestFinished(() => pods.stop());
    onTestFailed(() =>
      console.error(
        pods.log.replace(/^.*"caller":"peers\/(stream-log|peer-status).*\n/gm, "").slice(-8000),
      ),
    );
    await pods.start();
    return installation;
  }

  async #secret(name: string, stringData: Record<string, string>): Promise<void> {
    const secrets = `/api/v1/namespaces/${this.#namespace}/secrets`;
    await this.#api.call("POST", secrets, { metadata: { name }, stringData });
  }

  async useTls(): Promise<void> {
    for (const role of ["peer", "server"]) {
      const ca = await TestAuthority.create(role, this.#dir);
      const { certFile, keyFile } = await ca.issue(role, { hosts: [this.pods.host, "127.0.0.1"] });
      const [authorities, certificate, key] = [
        readFileSync(ca.caFile),
        readFileSync(certFile),
        readFileSync(keyFile),
      ];
      await this.#secret(role, {
        "ca.crt": `${authorities}`,
        "tls.crt": `${certificate}`,
        "tls.key": `${key}`,
      });
      this.#values.push(`tls.${role}Secret=${role}`);
      this.#security = { ...this.#security, tls: { authorities, certificate, key } };
    }
  }

  async useRootPassword(): Promise<void> {
    await this.#secret("root", { password: "secret\n" });
    this.#values.push("auth.rootPasswordSecret=root");
    this.#security = { ...this.#security, login: { username: "root", password: "secret" } };
  }

  helm(...words: string[]): Promise<unknown> {
    return helm(this.#dir, [...words, "--namespace", this.#namespace], this.#api);
  }

  apply(...values: string[]): Promise<unknown> {
    return this.helm(
      "upgrade",
      "--install",
      "etcd",
      CHART,
      "--set",
      [...this.#values, ...values].join(),
    );
  }

  async uninstall(): Promise<void> {
    await this.helm("uninstall", "etcd");
    await expect.poll(() => this.pods.running).toEqual([]);
  }

  /** Stops pods until they are deleted from `pods.down`. */
  async fail(...names: string[]): Promise<void> {
    for (const name of names) this.pods.down.add(name);
    await expect.poll(() => this.pods.running.filter((name) => names.includes(name))).toEqual([]);
  }

  /** Waits for a line that is logged after the call. */
  logs(text: string): () => Promise<void> {
    const from = this.pods.log.length;
    return () => expect.poll(() => this.pods.log.includes(text, from), SETTLE).toBe(true);
  }

  async probe(pod: string, port: number, path: string): Promise<string> {
    const response = await fetch(`http://${this.pods.address(pod, port)}${path}`);
    return `${response.status} ${(await response.text()).trim()}`;
  }

  async ask<T>(pod: string, use: (client: Client) => Promise<T>, isAnonymous = false): Promise<T> {
    const { login, ...rest } = this.#security;
    const endpoints = [this.pods.address(pod, 2379)];
    const options = { endpoints, connectTimeoutMs: CALL_MS_MAX, ...rest };
    const client = new Client({ ...options, ...(login && !isAnonymous && { login }) });
    try {
      return await use(client);
    } finally {
      client.close();
    }
  }

  /**
   * Waits until the cluster has this size, and writes a key. Checks that every pod has that list of members
   * and all keys written so far, and returns the cluster's ID.
   */
  async settled(size: number): Promise<bigint> {
    const names = Array.from({ length: size }, (_, at) => `etcd-${at}`);
    const key = `key-${`${this.#keys.length}`.padStart(2, "0")}`;
    this.#keys.push(key);
    const view = async (client: Client) => {
      const limit = { deadlineMs: Date.now() + CALL_MS_MAX };
      await client.call(KVService.put, { key }, limit);
      const { members, header } = await client.call(ClusterService.memberList, {}, limit);
      const { kvs } = await client.call(KVService.range, { key: "key-", rangeEnd: "key." }, limit);
      const keys = kvs.map((kv) => Buffer.from(kv.key).toString());
      return { id: header?.clusterId, names: members.map(({ name }) => name).sort(), keys };
    };
    let views: Awaited<ReturnType<typeof view>>[] = [];
    await expect
      .poll(async () => {
        expect(await this.probe(CONTROLLER, 2382, "/")).toBe(`200 all members are ready: ${size}`);
        for (const name of names) expect(await this.probe(name, 2381, "/readyz")).toMatch(/^200/);
        views = await Promise.all(names.map((name) => this.ask(name, view)));
        return this.pods.running;
      }, SETTLE)
      .toEqual([...names, CONTROLLER]);
    const id = views[0]?.id ?? 0n;
    expect(views).toEqual(names.map(() => ({ id, names, keys: this.#keys })));
    return id;
  }
}
