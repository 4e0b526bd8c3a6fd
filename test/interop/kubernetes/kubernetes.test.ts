// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough
//
// A real kube-apiserver goes on working while its etcd members are replaced by ours.

import { expect, test } from "vitest";
import { TestCluster } from "../../support/harness/cluster.ts";
import {
  hasKubeApiserver,
  KubeApiserver,
  type KubeList,
  type KubeObject,
} from "../../support/harness/kube-apiserver.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import {
  etcdxCommand,
  genuineCommand,
  type ServerCommand,
} from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { replaceInPlace } from "../member-swap.ts";

const etcdx = etcdxCommand();
const etcd = genuineCommand();
const isHere = etcd !== undefined && hasKubeApiserver();

const MAPS = "/api/v1/namespaces/default/configmaps";
const CREATED_BETWEEN = 100;
const PAGE = 50;
/** After failures, the API server's cache may wait for a minute before it tries again. */
const EVENTS_MS_MAX = 150_000;

/** Creates ConfigMaps one after the other, and updates each once. */
class Writer {
  readonly created = new Set<string>();
  readonly #api: KubeApiserver;
  readonly #done: Promise<void>;
  #isStopped = false;

  constructor(api: KubeApiserver) {
    this.#api = api;
    this.#done = this.#run();
  }

  async #run(): Promise<void> {
    for (let count = 0; !this.#isStopped; count++) {
      const name = `map-${count}`;
      try {
        const metadata = { name };
        const map = await this.#api.call<KubeObject>("POST", MAPS, { metadata });
        await this.#api.call("PUT", `${MAPS}/${name}`, { ...map, data: { count: `${count}` } });
        this.created.add(name);
      } catch {
        // The member that was asked stopped: Kubernetes lets the caller try again.
      }
    }
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#done;
  }
}

/** Follows all ConfigMaps like a controller: a list, then watches from where the last one ended. */
async function follow(api: KubeApiserver, seen: Map<string, string | undefined>): Promise<void> {
  const { metadata, items } = await api.call<KubeList>("GET", MAPS);
  for (const { metadata, data } of items) seen.set(metadata.name ?? "", data?.["count"]);
  let version = metadata.resourceVersion;
  for (;;) {
    const from = `watch=1&allowWatchBookmarks=true&resourceVersion=${version}`;
    for await (const { type, object } of api.watch(`${MAPS}?${from}`)) {
      if (type === "ERROR") throw new Error(`the watch has a gap: ${JSON.stringify(object)}`);
      if (Number(object.metadata.resourceVersion) < Number(version)) throw new Error("went back");
      version = object.metadata.resourceVersion;
      if (type !== "BOOKMARK") seen.set(object.metadata.name ?? "", object.data?.["count"]);
    }
  }
}

async function listByPages(api: KubeApiserver): Promise<Map<string, string | undefined>> {
  const found = new Map<string, string | undefined>();
  let next = "";
  do {
    const query = `limit=${PAGE}&continue=${encodeURIComponent(next)}`;
    const { metadata, items } = await api.call<KubeList>("GET", `${MAPS}?${query}`);
    for (const { metadata, data } of items) found.set(metadata.name ?? "", data?.["count"]);
    next = metadata.continue ?? "";
  } while (next !== "");
  return found;
}

test.runIf(orLeftOut(isHere, "Kubernetes on our members needs kube-apiserver and genuine etcd"))(
  "Kubernetes loses no object and no event while its etcd is replaced",
  { timeout: 600_000 },
  async () => {
    const genuine = etcd as ServerCommand;
    const cluster = await TestCluster.start([genuine, genuine, genuine], tempDir());
    const api = await KubeApiserver.start(cluster.endpoints, tempDir());
    const seen = new Map<string, string | undefined>();
    const following = follow(api, seen);
    following.catch(() => {});
    const writer = new Writer(api);
    const writeMore = (): Promise<boolean> => {
      const enough = writer.created.size + CREATED_BETWEEN;
      return cluster.until("objects", async () => writer.created.size >= enough || undefined);
    };
    for (const at of [0, 1, 2]) {
      await writeMore();
      await replaceInPlace(cluster, at, etcdx as ServerCommand);
    }
    await writeMore();
    await writer.stop();

    const listed = await listByPages(api);
    expect([...writer.created].filter((name) => !listed.has(name))).toEqual([]);
    await Promise.race([
      following,
      cluster.until(
        "all events",
        async () => {
          const late = [...listed].filter(([name, count]) => seen.get(name) !== count);
          return late.length === 0 || undefined;
        },
        EVENTS_MS_MAX,
      ),
    ]);
    await api.stop();
    await cluster.sameHash();
    await cluster.dispose();
  },
);
