// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { Store, without } from "./testing/sample-store.ts";

const secret = (name: string, version: number) => ({
  [`/registry/secrets/shop/${name}`]: Buffer.from(`k8s:enc:aescbc:v1:k:${version}`),
});

const idsOf = ({ changes }: Store) =>
  changes.filter(({ isRoutine }) => !isRoutine).map(({ id }) => id);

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
  expect(idsOf(store)).toEqual(["2", "3-9"]);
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
    const remove = (pairs: object, afterMs: number) => store.write(without(pairs), afterMs);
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
    const ids = idsOf(store);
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
  const ids = idsOf(store);
  expect(ids).toEqual(["2-3", "4-5", "6-7", "8", "9-12", "13"]);
});

const RECORD = "sh.helm.release.v1.r.v";

function marked(kind: string, path: string, release = "r") {
  const mark = { "meta.helm.sh/release-name": release, "meta.helm.sh/release-namespace": "shop" };
  const [value] = Object.values(ofHelm(kind, mark));
  return { [`/registry/${kind.toLowerCase()}s/${path}`]: value };
}

test("a delete belongs to the run of its release, in any namespace and beside another run", () => {
  const store = new Store();
  const objects = [marked("Role", "kube-system/r"), marked("ConfigMap", "shop/r")];
  for (const pairs of [secret(`${RECORD}1`, 1), secret(`${RECORD}1`, 2), ...objects])
    store.write(pairs, 10);
  store.write(secret(`${RECORD}2`, 1));
  store.write(secret("sh.helm.release.v1.other.v1", 1), 10);
  for (const pairs of objects) store.write(without(pairs), 10);
  expect(idsOf(store).slice(-2)).toEqual(["6-9", "7"]);
});

test("an uninstall does not continue the undo of an upgrade", () => {
  const [store, service] = [new Store(), marked("Service", "shop/r")];
  for (const version of [0, 1]) store.write(secret(`${RECORD}1`, version), 10);
  store.write(secret(`${RECORD}2`, 1));
  for (const pairs of [service, secret(`${RECORD}1`, 2), secret(`${RECORD}2`, 2)])
    store.write(pairs, 10);
  store.write(secret(`${RECORD}1`, 1));
  for (const pairs of [secret(`${RECORD}2`, 0), service]) store.write(without(pairs), 10);
  store.write(secret(`${RECORD}1`, 3));
  expect(idsOf(store).slice(-2)).toEqual(["8-10", "11"]);
  expect(store.changes.at(-2)?.by).toBe("(direct)");
});

test.each([
  { kind: "encrypted", record: (version: number) => secret(`${RECORD}1`, version) },
  {
    kind: "plain",
    record: (version: number) => ({
      [`/registry/secrets/shop/${RECORD}1`]: Object.values(
        ofHelm("Secret", {}, { data: { version } }),
      )[0],
    }),
  },
])("an uninstall does not continue the undo that has restored its $kind record", ({ record }) => {
  const store = new Store();
  for (const version of [1, 2]) store.write(record(version), 10);
  for (const version of [3, 4]) {
    if (version === 4) store.write(record(2));
    store.write(record(version));
    store.write(without(record(0)), 10);
  }
  expect(idsOf(store)).toEqual(["2-3", "4-5", "6", "7-8"]);
});

test("the definitions of the next install are no part of a run that has just ended", () => {
  const store = new Store();
  for (const version of [1, 2]) store.write(secret(`${RECORD}1`, version), 10);
  const [definition] = Object.values(ofHelm("CustomResourceDefinition", {}));
  store.write(
    { "/registry/apiextensions.k8s.io/customresourcedefinitions/w.a.io": definition },
    10,
  );
  expect(idsOf(store)).toEqual(["2-3", "4"]);
});

test("a delete does not belong to a run of its release that has ended", () => {
  const [store, moved] = [new Store(), marked("ConfigMap", "shop/moved")];
  for (const pairs of [secret(`${RECORD}1`, 1), moved, secret(`${RECORD}1`, 2)])
    store.write(pairs, 10);
  store.write(secret("sh.helm.release.v1.former.v2", 1), 100);
  store.write(without(moved), 10);
  expect(idsOf(store)).toEqual(["2-4", "5-6"]);
});

test("encrypted writes in another namespace join no run of Helm, but are offered with it", () => {
  const store = new Store();
  const elsewhere = (name: string) => ({
    [`/registry/secrets/other/${name}`]: Buffer.from("k8s:enc:aescbc:v1:k:1"),
  });
  store.write(secret(`${RECORD}1`, 1));
  for (const name of ["a", "b"]) store.write(elsewhere(name), 1200);
  store.write(elsewhere("while-it-waits"));
  store.write(secret(`${RECORD}1`, 2));
  store.write(elsewhere("hook"), 10);
  store.write(secret(`${RECORD}1`, 3), 10);
  expect(store.offer(store.changes[0]).parts).toEqual([
    `${RECORD}1`,
    "+a",
    "+b",
    "+while-it-waits",
    "+hook",
  ]);
});

test("a delete in another namespace does not make the edits there a part of the run", () => {
  const [store, role] = [new Store(), marked("Role", "other/r")];
  for (const pairs of [secret(`${RECORD}1`, 1), role, secret(`${RECORD}1`, 2)])
    store.write(pairs, 10);
  store.write(secret(`${RECORD}1`, 3));
  store.write(without(role), 10);
  store.write({ "/registry/secrets/other/s": Buffer.from("k8s:enc:aescbc:v1:k:1") }, 600);
  store.write(without(secret(`${RECORD}1`, 0)), 2000);
  expect(idsOf(store)).toEqual(["2-4", "5-8", "7"]);
});

test("an uninstall that waits for a hook stays whole after another release has pruned a record", () => {
  const [store, pruned] = [new Store(), "sh.helm.release.v1.other.v1"];
  const hook = { "helm.sh/hook": "pre-delete" };
  for (const name of [pruned, `${RECORD}1`])
    for (const version of [1, 2]) store.write(secret(name, version), 10);
  store.write(without(secret(pruned, 0)));
  for (const pairs of [secret(`${RECORD}1`, 3), ofHelm("Job", hook)]) store.write(pairs, 10);
  store.write(without(secret(`${RECORD}1`, 0)), 5000);
  expect(idsOf(store).at(-1)).toBe("7-9");
});

test("with a member's times, an action goes on in another namespace in the next second", () => {
  const store = new Store();
  store.timeMs = 0;
  const applied = (namespace: string) => {
    const metadata = { uid: namespace, managedFields: [{ manager: "kubectl-create" }] };
    const value = Buffer.from(JSON.stringify({ apiVersion: "v1", kind: "ConfigMap", metadata }));
    return { [`/registry/configmaps/${namespace}/c`]: value };
  };
  store.write(applied("a"));
  store.write(applied("b"), 1000);
  store.write(applied("c"), 2000);
  expect(idsOf(store)).toEqual(["2-3", "4"]);
});

test("an edit without an author belongs to the running release that has marked the object", () => {
  const [store, role] = [new Store(), marked("Role", "other/r")];
  const [[key, value] = ["", ""]] = Object.entries(role);
  store.write({ [key]: Buffer.from(JSON.stringify({ ...JSON.parse(`${value}`), rules: [] })) });
  store.write(secret(`${RECORD}1`, 1));
  for (const pairs of [role, secret(`${RECORD}1`, 2)]) store.write(pairs, 10);
  expect(idsOf(store)).toEqual(["2", "3-5"]);
});

test("an uninstall that waits for a hook stays whole after the delete of one of its records", () => {
  const store = new Store();
  for (const record of [1, 2])
    for (const version of [1, 2]) store.write(secret(`${RECORD}${record}`, version), 10);
  store.write(without(secret(`${RECORD}2`, 0)));
  for (const pairs of [secret(`${RECORD}1`, 3), ofHelm("Job", { "helm.sh/hook": "pre-delete" })])
    store.write(pairs, 10);
  store.write(without(secret(`${RECORD}1`, 0)), 5000);
  expect(idsOf(store).at(-1)).toBe("7-9");
});

test.each(["shop", "other"])("an upgrade goes on in %s after an encrypted hook", (namespace) => {
  const store = new Store();
  const writes = [1, 2].map((version) => secret(`${RECORD}1`, version));
  for (const pairs of [...writes, secret("hook", 1), marked("ConfigMap", `${namespace}/r`)])
    store.write(pairs, 10);
  store.write(secret(`${RECORD}1`, 3), 20_000);
  expect(idsOf(store)).toEqual(["2-6"]);
});

test("an edit of an object without the release's mark is no part of its run", () => {
  const store = new Store();
  const node = (spec: object) => {
    const object = { apiVersion: "v1", kind: "Node", metadata: { uid: "n" }, spec };
    return { "/registry/minions/n": Buffer.from(JSON.stringify(object)) };
  };
  store.write(node({ unschedulable: true }));
  store.write(secret(`${RECORD}1`, 1));
  for (const pairs of [node({}), secret(`${RECORD}1`, 2)]) store.write(pairs, 10);
  expect(idsOf(store)).toEqual(["2", "3-5", "4"]);
});

test("a write after the last record does not make a run wait for an uninstall", () => {
  const store = new Store();
  const writes = [1, 2].map((version) => secret(`${RECORD}1`, version));
  for (const pairs of [...writes, marked("ConfigMap", "shop/r")]) store.write(pairs, 10);
  store.write(secret(`${RECORD}1`, 3));
  expect(idsOf(store)).toEqual(["2-4", "5"]);
});

test("a rollback that follows at once keeps its writes in another namespace", () => {
  const store = new Store();
  for (const [at, kind] of ["ConfigMap", "Role"].entries()) {
    const record = (version: number) => secret(`${RECORD}${at + 1}`, version);
    for (const pairs of [record(1), marked(kind, "other/r"), record(2)]) store.write(pairs, 10);
  }
  expect(idsOf(store)).toEqual(["2-4", "5-7"]);
});

test("the cleanup of a failed upgrade does not make it wait for an uninstall", () => {
  const [store, added] = [new Store(), [secret("s", 1), marked("ConfigMap", "shop/r")]];
  const record = (version: number) => secret(`${RECORD}2`, version);
  for (const pairs of [record(1), ...added, record(2), ...added.map(without)])
    store.write(pairs, 10);
  store.write(record(3), 5000);
  expect(idsOf(store)).toEqual(["2-7", "8"]);
});

test("a delete in another namespace stays with its run after an encrypted hook", () => {
  const [store, object] = [new Store(), marked("ConfigMap", "other/r")];
  store.write(object);
  store.write(secret(`${RECORD}2`, 1));
  for (const pairs of [secret(`${RECORD}2`, 2), secret("hook", 1), without(object)])
    store.write(pairs, 10);
  expect(idsOf(store)).toEqual(["2", "3-6"]);
});
