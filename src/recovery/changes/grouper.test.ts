// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { Store } from "./testing/sample-store.ts";

const secret = (name: string, version: number) => ({
  [`/registry/secrets/shop/${name}`]: Buffer.from(`k8s:enc:aescbc:v1:k:${version}`),
});

function ofHelm(kind: string, annotations: object, more: object = {}) {
  const metadata = { uid: kind, annotations, managedFields: [{ manager: "helm" }] };
  const value = Buffer.from(JSON.stringify({ apiVersion: "v1", kind, metadata, ...more }));
  return { [`/registry/${kind.toLowerCase()}s/shop/a`]: value };
}

test("an upgrade of Helm is one change although it waits for a hook", () => {
  const [store, record] = [new Store(), "sh.helm.release.v1.r.v2"];
  const hook = { "helm.sh/hook": "pre-upgrade" };
  store.write(secret("password", 1));
  store.write(secret(record, 1));
  store.write(secret(record, 2), 10);
  store.write(ofHelm("Job", hook), 10);
  store.write(ofHelm("Job", hook, { status: { succeeded: 1 } }), 20_000);
  store.write(secret("password", 2), 10);
  store.write(ofHelm("ConfigMap", {}), 10);
  store.write(secret(record, 3), 20_000);
  expect(store.changes.filter(({ isRoutine }) => !isRoutine).map(({ id }) => id)).toEqual([
    "2",
    "3-9",
  ]);
});

test.each([
  { pauseMs: 12_000, action: "conflict" },
  { pauseMs: 600_000, action: "restore" },
])("an encrypted object that is deleted $pauseMs ms after a write gets a $action", (sample) => {
  const store = new Store();
  for (const version of [1, 2]) store.write(secret("s", version));
  store.write({ "/registry/secrets/shop/s": undefined }, sample.pauseMs);
  expect(store.plan()).toMatchObject([{ action: sample.action }]);
});

test.each(["a hook", "its objects"])(
  "an uninstall is one change although it waits for %s",
  (wait) => {
    const [store, record] = [new Store(), "sh.helm.release.v1.r.v1"];
    const hook = { "helm.sh/hook": "pre-delete" };
    const remove = (pairs: object, afterMs: number) =>
      store.write(Object.fromEntries(Object.keys(pairs).map((key) => [key, undefined])), afterMs);
    store.write(secret(record, 1));
    store.write(ofHelm("ConfigMap", {}), 10);
    store.write(secret(record, 2), 10);
    store.write(secret(record, 3), 60_000);
    if (wait === "a hook") {
      store.write(ofHelm("Job", hook), 10);
      store.write(ofHelm("Job", hook, { status: { succeeded: 1 } }), 20_000);
      store.write(secret(record, 4), 10);
    }
    remove(ofHelm("ConfigMap", {}), 10);
    remove(secret(record, 0), wait === "a hook" ? 10 : 20_000);
    store.write(secret("sh.helm.release.v1.other.v1", 2), 20_000);
    const ids = store.changes.filter(({ isRoutine }) => !isRoutine).map(({ id }) => id);
    expect(ids).toEqual(wait === "a hook" ? ["2-4", "5-10", "11"] : ["2-4", "5-7", "8"]);
  },
);

test("a run of Helm that waits or has failed takes no writes of other releases", () => {
  const store = new Store();
  const clusterWide = (kind: string, name: string, annotations: object) => {
    const [value] = Object.values(ofHelm(kind, annotations));
    return { [`/registry/${kind.toLowerCase()}s/${name}`]: value };
  };
  const hook = { "helm.sh/hook": "pre-delete" };
  const mark = { "meta.helm.sh/release-name": "b", "meta.helm.sh/release-namespace": "shop" };
  const record = (release: string, version: number) =>
    secret(`sh.helm.release.v1.${release}.v1`, version);
  for (const release of ["a", "c"])
    for (const version of [1, 2]) store.write(record(release, version));
  store.write(record("a", 3));
  store.write(clusterWide("ClusterRole", "a-hook", hook), 10);
  store.write(clusterWide("Namespace", "new", {}));
  store.write(record("b", 1));
  store.write(clusterWide("ClusterRole", "b-hook", hook), 10);
  store.write(clusterWide("ClusterRole", "b", mark), 10);
  store.write(record("b", 2), 10);
  store.write(record("c", 3));
  const ids = store.changes.filter(({ isRoutine }) => !isRoutine).map(({ id }) => id);
  expect(ids).toEqual(["2-3", "4-5", "6-7", "8", "9-12", "13"]);
});
