// SPDX-License-Identifier: Apache-2.0

import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { Agent, request } from "node:https";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { json, text } from "node:stream/consumers";
import { setTimeout as delay } from "node:timers/promises";
import { freePort } from "./free-port.ts";

/** Longer than the server's own timeout of a minute. */
const CALL_MS_MAX = 90_000;
const READY_MS_MAX = 90_000;
const PROBE_GAP_MS = 100;
const LOG_CHARACTERS_MAX = 1_000_000;
const TOKEN = "test";

export interface KubeObject {
  readonly metadata: { readonly name?: string; readonly resourceVersion: string };
  readonly data?: Readonly<Record<string, string>>;
}

export interface KubeList {
  readonly metadata: { readonly resourceVersion: string; readonly continue?: string };
  readonly items: readonly KubeObject[];
}

export interface KubeEvent {
  readonly type: "ADDED" | "MODIFIED" | "DELETED" | "BOOKMARK" | "ERROR";
  readonly object: KubeObject;
}

export function hasKubeApiserver(): boolean {
  return spawnSync("kube-apiserver", ["--version"]).status === 0;
}

/** The flags for an audit log of all writes at the level that most clusters use, in `DIRECTORY/audit.log`. */
export function auditFlags(directory: string): string[] {
  const policy = {
    apiVersion: "audit.k8s.io/v1",
    kind: "Policy",
    omitStages: ["RequestReceived"],
    rules: [
      { level: "None", resources: [{ group: "coordination.k8s.io" }, { resources: ["events"] }] },
      { level: "Metadata", verbs: ["create", "update", "patch", "delete", "deletecollection"] },
    ],
  };
  writeFileSync(join(directory, "audit-policy"), JSON.stringify(policy));
  return [
    `--audit-policy-file=${join(directory, "audit-policy")}`,
    `--audit-log-path=${join(directory, "audit.log")}`,
  ];
}

/** The API server of Kubernetes, from the path, with these etcd members as its storage. */
export class KubeApiserver {
  readonly #child: ChildProcess;
  readonly #port: number;
  readonly #certificate: string;
  #agent = new Agent();
  #log = "";

  private constructor(words: readonly string[], port: number, certificate: string) {
    this.#port = port;
    this.#certificate = certificate;
    this.#child = spawn("kube-apiserver", words, { stdio: ["ignore", "ignore", "pipe"] });
    this.#child.stderr?.setEncoding("utf8").on("data", (part: string) => {
      this.#log = (this.#log + part).slice(-LOG_CHARACTERS_MAX);
    });
  }

  static async start(
    endpoints: readonly string[],
    dir: string,
    flags: readonly string[] = [],
  ): Promise<KubeApiserver> {
    const port = await freePort();
    const [key, publicKey, tokens] = ["sa.key", "sa.pub", "tokens"].map((name) => join(dir, name));
    const pair = generateKeyPairSync("rsa", {
      modulusLength: 2048,
      privateKeyEncoding: { type: "pkcs1", format: "pem" },
      publicKeyEncoding: { type: "spki", format: "pem" },
    });
    writeFileSync(`${key}`, pair.privateKey);
    writeFileSync(`${publicKey}`, pair.publicKey);
    writeFileSync(`${tokens}`, `${TOKEN},admin,1,"system:masters"\n`);
    const words = [
      `--etcd-servers=${endpoints.map((it) => (it.includes("://") ? it : `http://${it}`)).join()}`,
      ...["--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", `--secure-port=${port}`],
      ...[`--cert-dir=${dir}`, "--service-cluster-ip-range=10.96.0.0/16"],
      ...[`--service-account-key-file=${publicKey}`, `--service-account-signing-key-file=${key}`],
      ...["--service-account-issuer=https://test", `--token-auth-file=${tokens}`],
      ...["--authorization-mode=RBAC", "--endpoint-reconciler-type=none"],
      ...flags,
    ];
    const server = new KubeApiserver(words, port, join(dir, "apiserver.crt"));
    await server.#untilReady();
    return server;
  }

  get log(): string {
    return this.#log;
  }

  /** A configuration file for kubectl and the controllers. */
  get kubeconfig(): string {
    const cluster = {
      server: `https://127.0.0.1:${this.#port}`,
      "certificate-authority": this.#certificate,
    };
    return JSON.stringify({
      clusters: [{ name: "test", cluster }],
      users: [{ name: "test", user: { token: TOKEN } }],
      contexts: [{ name: "test", context: { cluster: "test", user: "test" } }],
      "current-context": "test",
    });
  }

  async #untilReady(): Promise<void> {
    for (const untilMs = Date.now() + READY_MS_MAX; ; await delay(PROBE_GAP_MS)) {
      try {
        this.#agent.destroy();
        this.#agent = new Agent({ keepAlive: true, ca: readFileSync(this.#certificate) });
        const answer = await this.#send("GET", "/readyz");
        answer.resume();
        if (answer.statusCode === 200) return;
      } catch (error) {
        if (this.#child.exitCode !== null || Date.now() > untilMs) {
          throw new Error(`kube-apiserver did not start: ${this.#log}`, { cause: error });
        }
      }
    }
  }

  #send(
    method: string,
    path: string,
    body?: unknown,
    signal?: AbortSignal,
  ): Promise<IncomingMessage> {
    return new Promise((resolve, reject) => {
      const headers = { authorization: `Bearer ${TOKEN}`, "content-type": "application/json" };
      const options = { host: "127.0.0.1", port: this.#port, agent: this.#agent, headers };
      request({ ...options, method, path, signal }, resolve)
        .once("error", reject)
        .end(body === undefined ? undefined : JSON.stringify(body));
    });
  }

  /** Calls the API. */
  async call<T>(method: string, path: string, body?: unknown): Promise<T> {
    const answer = await this.#send(method, path, body, AbortSignal.timeout(CALL_MS_MAX));
    if ((answer.statusCode ?? 0) < 300) return (await json(answer)) as T;
    throw new Error(`${method} ${path}: ${answer.statusCode} ${await text(answer)}`);
  }

  /** Whether a complete response with a status of success arrives in time. */
  async succeeds(method: string, path: string, body: unknown, timeoutMs: number): Promise<boolean> {
    try {
      const response = await this.#send(method, path, body, AbortSignal.timeout(timeoutMs));
      await text(response);
      return (response.statusCode ?? 0) < 300;
    } catch {
      return false;
    }
  }

  /** The events of a watch, until the server or the caller ends it. */
  async *watch(path: string): AsyncGenerator<KubeEvent> {
    const answer = await this.#send("GET", path);
    const lines = createInterface({ input: answer });
    try {
      for await (const line of lines) yield JSON.parse(line);
    } finally {
      lines.close();
      answer.destroy();
    }
  }

  async stop(): Promise<void> {
    this.#agent.destroy();
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return;
    const ended = once(this.#child, "exit");
    this.#child.kill("SIGKILL");
    await ended;
  }
}
