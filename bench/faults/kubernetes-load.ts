// SPDX-License-Identifier: Apache-2.0
// What the clients of a real kube-apiserver see. bench/method.md describes the load.

import { setTimeout as delay } from "node:timers/promises";
import type { KubeApiserver } from "../../test/support/harness/kube-apiserver.ts";
import type { KubernetesView } from "./report.ts";

/**
 * kube-apiserver watches each resource at a random member. With eight resources, the faulty member
 * has at least one watch in 96 % of the runs.
 */
const COLLECTIONS = [
  "/api/v1/namespaces/default/configmaps",
  "/api/v1/namespaces/default/secrets",
  "/api/v1/namespaces/default/serviceaccounts",
  "/api/v1/namespaces/default/endpoints",
  "/apis/coordination.k8s.io/v1/namespaces/default/leases",
  "/apis/networking.k8s.io/v1/namespaces/default/networkpolicies",
  "/apis/policy/v1/namespaces/default/poddisruptionbudgets",
  "/apis/rbac.authorization.k8s.io/v1/namespaces/default/roles",
];
const INTERVAL_MS = 500;
/** The same as for etcd's Go client in the other rows. */
const REQUEST_MS = 5000;
const FIRST_OBJECT = "first";

export class KubernetesLoad {
  readonly #api: KubeApiserver;
  /** Whether each request has succeeded. */
  readonly #requests: boolean[] = [];
  readonly #probes: boolean[] = [];
  readonly #lastEventMs = new Map<string, number>();
  #watchGapMillis = 0;
  #isStopped = false;

  constructor(api: KubeApiserver) {
    this.#api = api;
  }

  /** Resolves when the watch of each resource has received an event. */
  async open(): Promise<void> {
    for (const path of COLLECTIONS) {
      await this.#api.call("POST", path, { metadata: { name: FIRST_OBJECT } });
      await new Promise<void>((resolve) => void this.#watch(path, resolve));
    }
  }

  async measure(ms: number): Promise<KubernetesView> {
    for (const [at, path] of COLLECTIONS.entries()) {
      this.#lastEventMs.set(path, performance.now());
      void this.#repeat((at * INTERVAL_MS) / COLLECTIONS.length, (round) => {
        void this.#send(this.#requests, "POST", path, { metadata: { name: `object-${round}` } });
        void this.#send(this.#requests, "GET", `${path}/${FIRST_OBJECT}`);
        void this.#send(this.#requests, "GET", `${path}?limit=5`);
      });
    }
    void this.#repeat(0, () => void this.#send(this.#probes, "GET", "/readyz"));
    await delay(ms);
    this.#isStopped = true;
    for (const path of COLLECTIONS) this.#endGap(path);
    const failures = (results: readonly boolean[]) => results.filter((isOk) => !isOk).length;
    return {
      failedPercent: (100 * failures(this.#requests)) / Math.max(1, this.#requests.length),
      watchGapMillis: this.#watchGapMillis,
      failedProbesPercent: (100 * failures(this.#probes)) / Math.max(1, this.#probes.length),
    };
  }

  async #repeat(offsetMs: number, act: (round: number) => void): Promise<void> {
    await delay(offsetMs);
    for (let round = 0; !this.#isStopped; await delay(INTERVAL_MS)) act(round++);
  }

  async #send(results: boolean[], method: string, path: string, body?: unknown): Promise<void> {
    results.push(await this.#api.succeeds(method, path, body, REQUEST_MS));
  }

  /** A new watch begins with the existing objects, like a controller's list. Known ones do not end a gap. */
  async #watch(path: string, onEvent: () => void): Promise<void> {
    const known = new Set<string | undefined>();
    for (; !this.#isStopped; await delay(INTERVAL_MS)) {
      try {
        for await (const { type, object } of this.#api.watch(`${path}?watch=1&resourceVersion=0`)) {
          if (type !== "ADDED" || known.has(object.metadata.name)) continue;
          known.add(object.metadata.name);
          this.#endGap(path);
          onEvent();
        }
      } catch {
        // A watch that fails shows as a gap.
      }
    }
  }

  #endGap(path: string): void {
    const [lastMs, nowMs] = [this.#lastEventMs.get(path), performance.now()];
    if (lastMs === undefined) return;
    this.#watchGapMillis = Math.max(this.#watchGapMillis, nowMs - lastMs);
    this.#lastEventMs.set(path, nowMs);
  }
}
