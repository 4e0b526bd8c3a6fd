// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import type { KubernetesApi } from "./kubernetes-api.ts";
import { Release } from "./release.ts";

interface Stored {
  readonly metadata: object;
  readonly data?: object;
}

const STATE = "configmaps/etcd-state";

function installation(data: object = { state: "etcd-state" }) {
  const objects = new Map<string, Stored>();
  const render = (object: string, uid: string, more = data): void =>
    void objects.set(object, { metadata: { uid }, data: { members: "3", ...more } });
  render("configmaps/etcd", "settings");
  render("statefulsets/etcd", "set");
  const read = async (object: string) => objects.get(object);
  const write = async (object: string, { metadata, data }: Stored) => {
    const old = objects.get(object);
    const merged = { metadata: { ...old?.metadata, ...metadata }, data: { ...old?.data, ...data } };
    return objects.set(object, merged).get(object);
  };
  const remove = async (object: string) => objects.delete(object);
  const api = { get: read, find: read, patch: write, apply: write, delete: remove };
  const release = new Release(api as unknown as KubernetesApi, "etcd", 5);
  const created = async () => (await release.settings()).created;
  const create = async () => release.write((await release.settings()).record, { created: "a" });
  return { objects, render, created, create };
}

test("the record outlives each rendered object, but not both", async () => {
  const { render, created, create } = installation();
  await create();
  render("statefulsets/etcd", "second set");
  expect(await created()).toBe("a");
  render("configmaps/etcd", "second settings");
  expect(await created()).toBe("a");
  render("statefulsets/etcd", "third set");
  render("configmaps/etcd", "third settings");
  expect(await created()).toBeUndefined();
});

test("the chart of 0.2.0 keeps its record with the settings, from where an upgrade copies it", async () => {
  const { objects, render, created, create } = installation({});
  await create();
  expect([await created(), objects.has(STATE)]).toEqual(["a", false]);
  render("configmaps/etcd", "settings", { state: "etcd-state", created: "a" });
  await created();
  render("configmaps/etcd", "settings", { state: "etcd-state" });
  expect(await created()).toBe("a");
});
