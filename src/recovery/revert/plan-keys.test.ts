// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { SeededRandom } from "../../../test/support/harness/seeded-random.ts";
import { StoredObject } from "../../kubernetes/stored-object.ts";
import {
  customResource,
  deployment,
  type Sample,
} from "../../kubernetes/testing/sample-objects.ts";
import { Change } from "../changes/change.ts";
import { whatOf } from "../changes/summary.ts";
import { AROUND, inShop, jsonObject, Store } from "../changes/testing/sample-store.ts";
import { planObjects } from "../undo/plan-objects.ts";
import { isWrite } from "../undo/step.ts";

const keyOf = (name: string): string => `/registry/deployments/shop/${name}`;
const object = (uid: string, more: Partial<Sample> = {}) =>
  deployment({ uid, generation: 1, fields: {}, ...more });

test("a plan reverts each key that no later write has touched, loses no later value, and can be repeated", () => {
  const keys = ["/a/1", "/a/2", "/a/3", "/a/4", "/a/5"];
  for (let seed = 1; seed <= 300; seed++) {
    const [random, store] = [new SeededRandom(seed), new Store()];
    const textsOf = () => keys.map((key) => store.present.get(key)?.value[0]);
    const writeSome = (value: number, percent: number) => {
      const some = keys.filter(() => random.chance(percent));
      store.write(
        Object.fromEntries(
          some.map((key) => [key, random.chance(30) ? undefined : Uint8Array.of(value)]),
        ),
      );
      return textsOf();
    };
    const before = writeSome(1, 80);
    const count = store.changes.length;
    const after = writeSome(2, 60);
    const mistake = store.changes[count];
    const now = writeSome(3, 30);
    if (mistake === undefined) continue;
    const steps = store.plan(mistake);
    store.write(
      Object.fromEntries(steps.filter(isWrite).map((step) => [step.name, step.before?.value])),
    );

    expect(textsOf(), `seed ${seed}`).toEqual(
      now.map((text, at) => (text === after[at] ? before[at] : text)),
    );
    expect(store.plan(mistake).filter(isWrite)).toEqual([]);
    const named = steps.filter((step) => !isWrite(step)).map(({ name }) => name);
    expect(named).toEqual(
      keys.filter((_, at) => new Set([before[at], after[at], now[at]]).size === 3),
    );
  }
});

test("a burst under one prefix is one change, and a pause or another prefix begins the next", () => {
  const store = new Store();
  for (const [key, pauseMs] of [
    ["/a/1", 0],
    ["/b/1", 10],
    ["/a/2", 10],
    ["/a/3", 5000],
  ] as const)
    store.write({ [key]: Uint8Array.of(1) }, pauseMs);
  expect(store.changes.map((change) => `${change.id} ${whatOf(change)}`)).toEqual([
    "2-4 created /a/1 and /a/2",
    "3 created /b/1",
    "5 created /a/3",
  ]);
});

test("a dependent belongs to its owner's delete, and comes back after it", () => {
  const store = new Store();
  store.write({ [keyOf("z")]: object("owner") });
  store.write({ [keyOf("a")]: object("dependent", { owner: "owner" }) });
  store.write({ [keyOf("z")]: undefined });
  store.write({ [keyOf("a")]: undefined });
  expect(store.plan().map(({ name, action, round }) => [name, action, round])).toEqual([
    [keyOf("a"), "restore", 2],
    [keyOf("z"), "restore", 1],
  ]);
});

test("a created object with a finalizer is marked, and not removed", () => {
  const store = new Store();
  store.write({ [keyOf("a")]: object("u", { finalizer: "example.com/clean" }) });
  const [step] = store.plan();
  expect(step?.action).toBe("delete");
  expect(StoredObject.of(keyOf("a"), step?.before?.value)?.metadata).toMatchObject({
    deletionTimestamp: "1970-01-01T00:01:00Z",
    finalizers: ["example.com/clean"],
    generation: 2,
  });
});

test("an object that someone has created again is a conflict", () => {
  const store = new Store();
  store.write({ [keyOf("a")]: object("old") });
  store.write({ [keyOf("a")]: undefined });
  store.write({ [keyOf("a")]: object("new") });
  expect(store.plan(store.changes[1])).toMatchObject([
    { action: "conflict", omission: expect.stringContaining("created again at revision 4") },
  ]);
});

test("a created Namespace stays if it has a pod that no controller owns", () => {
  const [store, pod] = [new Store(), "/registry/pods/shop/mine"];
  store.write({ "/registry/namespaces/shop": jsonObject("v1", "Namespace", "shop") });
  const contents = new Map([["/registry/", [pod]]]);
  expect(store.plan(undefined, { contents })).toMatchObject([{ action: "delete" }]);
  expect(store.plan(undefined, { contents, ownerless: new Set([pod]) })).toMatchObject([
    { action: "conflict" },
  ]);
});

test("a custom resource whose definition is gone comes back with a lack", () => {
  const [store, key] = [new Store(), "/registry/a.io/foos/shop/f"];
  const definition = "/registry/apiextensions.k8s.io/customresourcedefinitions/foos.a.io";
  store.write({ [key]: jsonObject("a.io/v1", "Foo", "f") });
  store.write({ [key]: undefined });
  expect(store.plan()[0]?.omission).toBeUndefined();
  expect(store.plan(undefined, { absent: new Set([definition]) })).toMatchObject([
    { action: "restore", omission: expect.stringContaining("CustomResourceDefinition foos.a.io") },
  ]);
});

test("a deadline does not return below a later minReadySeconds", () => {
  const store = new Store();
  for (const [minReadySeconds, progressDeadlineSeconds] of [
    [0, 600],
    [0, 2000],
    [1000, 2000],
  ] as const)
    store.write({ [keyOf("a")]: object("u", { minReadySeconds, progressDeadlineSeconds }) });
  expect(store.plan(store.changes[1])).toMatchObject([
    { action: "conflict", reason: expect.stringContaining("minReadySeconds") },
  ]);
});

test("the records of a release stay as they are if Helm has run again", () => {
  const store = new Store();
  const record = (version: number, status: string, pauseMs?: number) => {
    const name = `sh.helm.release.v1.r.v${version}`;
    const value = jsonObject("v1", "Secret", name, { data: { release: status } });
    store.write({ [`/registry/secrets/shop/${name}`]: value }, pauseMs);
  };
  const upgrade = (version: number) => {
    record(version, "pending");
    record(version - 1, "superseded", 1);
    record(version, "deployed", 1);
  };
  const actions = () => store.plan(store.changes[1]).map(({ action }) => action);
  record(1, "deployed");
  upgrade(2);
  expect(actions()).toEqual(["restore", "delete"]);
  upgrade(3);
  expect(actions()).toEqual(["conflict", "conflict"]);
});

test("a custom resource keeps a later label, but a later edit of its spec is a conflict", () => {
  const actions = [{ a: 1 }, { image: 2 }].map((later) => {
    const store = new Store();
    for (const fields of [{ replicas: 1 }, { replicas: 2 }, { replicas: 2, ...later }])
      store.write({ [keyOf("a")]: customResource({ uid: "u", generation: 1, fields }) });
    return store.plan(store.changes[1]).map(({ action }) => action);
  });
  expect(actions).toEqual([["restore"], ["conflict"]]);
});

test("the undo of a scaling says if claims may have been deleted", () => {
  const store = new Store();
  for (const replicas of [3, 1]) {
    const spec = { replicas, persistentVolumeClaimRetentionPolicy: { whenScaled: "Delete" } };
    const set = { apiVersion: "apps/v1", kind: "StatefulSet", metadata: { uid: "u" }, spec };
    store.write({ [keyOf("a")]: Buffer.from(JSON.stringify(set)) });
  }
  expect(store.plan()).toMatchObject([
    { action: "restore", omission: expect.stringContaining("empty volumes") },
  ]);
});

const DEFINITION = "/registry/apiextensions.k8s.io/customresourcedefinitions/foos.a.io";
const definitionWith = (versions: readonly string[], storedVersions: readonly string[]) =>
  jsonObject("apiextensions.k8s.io/v1beta1", "CustomResourceDefinition", "foos.a.io", {
    spec: { versions: versions.map((name) => ({ name })) },
    status: { storedVersions },
  });

test.each([
  { stored: ["v1"], action: "restore" },
  { stored: ["v1", "v2"], action: "conflict" },
])("the undo of a new version with $stored in storage is a $action", ({ stored, action }) => {
  const store = new Store();
  store.write({ [DEFINITION]: definitionWith(["v1"], ["v1"]) });
  store.write({ [DEFINITION]: definitionWith(["v1", "v2"], stored) });
  expect(store.plan()).toMatchObject([{ action }]);
});

test("a custom resource does not come back in a version that its definition has lost", () => {
  const [store, key] = [new Store(), "/registry/a.io/foos/shop/f"];
  store.write({ [key]: jsonObject("a.io/v1", "Foo", "f") });
  store.write({ [key]: undefined });
  const actions = [["v1", "v2"], ["v2"]].map((versions) => {
    const definition = StoredObject.of(DEFINITION, definitionWith(versions, ["v2"]));
    const definitions = new Map([[DEFINITION, definition as StoredObject]]);
    return store.plan(undefined, { definitions })[0]?.action;
  });
  expect(actions).toEqual(["restore", "conflict"]);
});

test("a claim does not shrink, even if it is restored whole", () => {
  const name = "/registry/persistentvolumeclaims/shop/c";
  const claim = (size: number) =>
    jsonObject("v1", "PersistentVolumeClaim", "c", { spec: { size } });
  const step = {
    ...{ name, modRevision: 3, mistakeRevision: 3, staysDeleted: false, reason: undefined },
    action: "restore",
    before: { value: claim(1), lease: 0n },
    now: StoredObject.of(name, claim(2)),
  } as const;
  expect(planObjects([step], AROUND, 0)).toMatchObject([{ action: "conflict" }]);
});

test("an orphan gets its owner back only together with that owner", () => {
  const store = new Store();
  store.write({ [keyOf("z")]: object("owner") });
  store.write({ [keyOf("a")]: object("dependent", { owner: "owner" }) });
  store.write({ [keyOf("z")]: undefined });
  store.write({ [keyOf("a")]: object("dependent") });
  const [dependent, owner] = store.plan(store.changes[2]);
  expect([dependent?.round, owner?.round]).toEqual([2, 1]);
  expect(StoredObject.of(keyOf("a"), dependent?.before?.value)?.owners).toEqual(["owner"]);
  store.write({ [keyOf("z")]: object("another") });
  expect(store.plan(store.changes[2])).toMatchObject([
    { action: "conflict", reason: expect.stringContaining("earlier owner") },
    { action: "conflict" },
  ]);
});

test("an orphan stays with the controller that has adopted it", () => {
  const store = new Store();
  const pod = (...owners: string[]) => {
    const ownerReferences = owners.map((uid) => ({ uid, controller: true }));
    return jsonObject("v1", "Pod", "p", { metadata: { uid: "p", ownerReferences } });
  };
  store.write({ [keyOf("z")]: object("owner") });
  store.write({ [keyOf("a")]: pod("owner") });
  store.write({ [keyOf("z")]: undefined });
  store.write({ [keyOf("a")]: pod() });
  store.write({ [keyOf("a")]: pod("another") });
  const change = store.changes.findLast(({ effects }) => effects.has(keyOf("z")));
  expect(store.plan(change)).toMatchObject([{ action: "keep" }, { action: "restore" }]);
});

test("an edit between two writes that are reverted is not lost", () => {
  const store = new Store();
  const facts = { first: 3, author: "", unixMs: 0, isTimeExact: false, isOfKubernetes: false };
  const change = new Change(facts);
  store.grouper.keep(change);
  store.write({ [keyOf("a")]: object("u") });
  store.write({ [keyOf("a")]: object("u", { fields: { a: 1 } }) }, 1, change);
  store.write({ [keyOf("a")]: object("u", { fields: { a: 1, good: 1 } }) });
  store.write({ [keyOf("a")]: object("u", { fields: { a: 2, good: 1 } }) }, 1, change);
  expect(store.plan(change)).toMatchObject([
    { action: "conflict", reason: expect.stringContaining("revision 4") },
  ]);
});

test.each([
  { metadata: {}, changes: 8 },
  { metadata: { ownerReferences: [{ uid: "o", controller: true }] }, changes: 8 },
  { manager: "k9s", changes: 8 },
  { manager: "operator", changes: 4 },
])("of 8 quick edits with $metadata by $manager, $changes are changes", (sample) => {
  const { metadata, manager, changes } = sample;
  const store = new Store();
  for (let at = 0; at < 8; at++) {
    const managedFields = manager && [{ manager, time: `1970-01-01T00:00:0${at}Z` }];
    store.write(inShop("ConfigMap", "c", { ...metadata, managedFields }, { data: { at } }), 1000);
  }
  expect(store.changes.filter(({ isRoutine }) => !isRoutine)).toHaveLength(changes);
});

test("an edit without an author is a program's only if it sets that program's fields", () => {
  const store = new Store();
  const write = (second: number, data: object) => {
    const managedFields = [{ manager: "operator", time: `1970-01-01T00:00:0${second}Z` }];
    store.write(inShop("ConfigMap", "c", { managedFields }, { data }), 1000);
    return store.changes.at(-1)?.isRoutine;
  };
  for (let at = 0; at < 6; at++) write(at, { at, mine: 1 });
  expect([write(5, { at: 6, mine: 1 }), write(5, { at: 6 })]).toEqual([true, false]);
});

test.each([
  { at: "major", rule: "self >= oldSelf", action: "conflict" },
  { at: "major", rule: "self > 0", action: "restore" },
  { at: "other", rule: "self >= oldSelf", action: "restore" },
  { at: "spec", rule: "self.major >= oldSelf.major", action: "conflict" },
  { at: "spec", rule: "!has(oldSelf.other) || has(self.other)", action: "restore" },
])("with $rule at $at, the return to a lower version is a $action", ({ at, rule, action }) => {
  const store = new Store();
  for (const major of [14, 16]) {
    const value = jsonObject("a.io/v1", "Foo", "f", { spec: { major, other: 1 } });
    store.write({ "/registry/a.io/foos/shop/f": value });
  }
  const rules = (name: string) => ({ "x-kubernetes-validations": name === at ? [{ rule }] : [] });
  const spec = { ...rules("spec"), properties: { major: rules("major"), other: rules("other") } };
  const validation = { openAPIV3Schema: { properties: { spec } } };
  const value = jsonObject(
    "apiextensions.k8s.io/v1beta1",
    "CustomResourceDefinition",
    "foos.a.io",
    {
      spec: { validation },
    },
  );
  const definitions = new Map([[DEFINITION, StoredObject.of(DEFINITION, value) as StoredObject]]);
  expect(store.plan(undefined, { definitions })).toMatchObject([{ action }]);
});

test("the certificate that a controller has put back after `delete --all` is no conflict", () => {
  const store = new Store();
  const certificate = (uid: string) => inShop("ConfigMap", "kube-root-ca.crt", { uid });
  store.write(certificate("old"));
  store.write({ "/registry/configmaps/shop/kube-root-ca.crt": undefined });
  const change = store.changes.at(-1);
  store.write(certificate("new"));
  expect(store.plan(change)).toMatchObject([{ action: "keep" }]);
});

test("the binding of a created pod is no later edit", () => {
  const store = new Store();
  for (const spec of [{}, { nodeName: "n" }]) store.write(inShop("Pod", "p", {}, { spec }));
  expect(store.plan(store.changes[0])).toMatchObject([{ action: "delete" }]);
});

test("among named revisions, a dependent that its controller has created again is no conflict", () => {
  const store = new Store();
  const facts = { first: 4, author: "", unixMs: 0, isTimeExact: false, isOfKubernetes: false };
  const change = new Change(facts);
  const dependent = (uid: string) =>
    inShop("Pod", "p", { uid, ownerReferences: [{ uid: "Fooa", controller: true }] });
  store.grouper.keep(change);
  for (const values of [inShop("Foo", "a"), dependent("old")]) store.write(values);
  for (const name of [...store.present.keys()]) store.write({ [name]: undefined }, 1, change);
  store.write(dependent("new"));
  expect(store.plan(change)).toMatchObject([{ action: "restore" }, { action: "keep" }]);
});

test("a created object stays if it has adopted an older one", () => {
  const store = new Store();
  store.write(inShop("Secret", "s"));
  store.write(inShop("Foo", "a"));
  store.write(inShop("Secret", "s", { ownerReferences: [{ uid: "Fooa", controller: true }] }));
  expect(store.plan(store.changes[1])).toMatchObject([{ action: "conflict" }]);
});

test("a created object stays if its dependent has adopted an older one", () => {
  const store = new Store();
  store.write(inShop("Secret", "s"));
  store.write(inShop("Foo", "a"));
  store.write(inShop("Bar", "b", { ownerReferences: [{ uid: "Fooa" }] }));
  expect(store.plan(store.changes[1])).toMatchObject([{ action: "delete" }]);
  store.write(inShop("Secret", "s", { ownerReferences: [{ uid: "Barb" }] }));
  expect(store.plan(store.changes[1])).toMatchObject([{ action: "conflict" }]);
});

test("a replacement stays if it has adopted an older object", () => {
  const store = new Store();
  for (const values of [inShop("Secret", "s"), inShop("Foo", "a")]) store.write(values);
  store.write({ "/registry/foos/shop/a": undefined });
  store.write(inShop("Foo", "a", { uid: "new", managedFields: [{ manager: "kubectl" }] }), 1);
  store.write(inShop("Secret", "s", { ownerReferences: [{ uid: "new" }] }));
  expect(store.plan(store.changes[2])).toMatchObject([
    { action: "conflict", reason: expect.stringContaining("--cascade=orphan") },
  ]);
});

test("a created object is deleted if the undo also reverts its adoption", () => {
  const store = new Store();
  const facts = { first: 3, author: "", unixMs: 0, isTimeExact: false, isOfKubernetes: false };
  const change = new Change(facts);
  store.grouper.keep(change);
  store.write(inShop("Secret", "s"));
  store.write(inShop("Foo", "a"), 1, change);
  store.write(inShop("Secret", "s", { ownerReferences: [{ uid: "Fooa" }] }), 1, change);
  expect(store.plan(change)).toMatchObject([{ action: "delete" }, { action: "restore" }]);
});

test("a created custom resource stays if it may have adopted an encrypted object", () => {
  const store = new Store();
  store.write({ "/registry/secrets/shop/s": Buffer.from("k8s:enc:aescbc:v1:k:1") });
  store.write({ "/registry/a.io/foos/shop/f": jsonObject("a.io/v1", "Foo", "f") });
  store.write(inShop("ConfigMap", "c"));
  store.write({ "/registry/secrets/shop/s": Buffer.from("k8s:enc:aescbc:v1:k:2") });
  const actions = [1, 2].map((at) => store.plan(store.changes[at])[0]?.action);
  expect(actions).toEqual(["conflict", "delete"]);
});

test.each([
  { uid: "PersistentVolumeClaimc", action: "restore" },
  { uid: "another", action: "conflict" },
])("the return of a claim whose volume belongs to $uid is a $action", ({ uid, action }) => {
  const [store, key] = [new Store(), "/registry/persistentvolumes/v"];
  store.write(inShop("PersistentVolumeClaim", "c", {}, { spec: { volumeName: "v" } }));
  store.write({ "/registry/persistentvolumeclaims/shop/c": undefined });
  const value = jsonObject("v1", "PersistentVolume", "v", { spec: { claimRef: { uid } } });
  const volumes = new Map([[key, StoredObject.of(key, value) as StoredObject]]);
  expect(store.plan(undefined, { volumes })).toMatchObject([{ action }]);
});

test("an undo is not taken for a write of the manager whose record it brings back", () => {
  const store = new Store();
  const version = (manager: string, second: number) => {
    const managedFields = [{ manager, time: `1970-01-01T00:00:0${second}Z` }];
    return inShop("ConfigMap", "c", { managedFields }, { data: { manager } });
  };
  const good = version("kubectl", 1);
  for (const values of [good, version("kubectl-patch", 2), good]) store.write(values);
  expect(store.changes.map(({ author }) => author)).toEqual([
    "kubectl",
    "kubectl-patch",
    "(direct)",
  ]);
});

test.each([
  { field: { labels: { app: "x" } }, pauseMs: 60_000, isRoutine: false },
  { field: { labels: { app: "x" } }, pauseMs: 1000, isRoutine: true },
  { field: { finalizers: ["f"] }, pauseMs: 60_000, isRoutine: true },
])(
  "the removal of $field, $pauseMs ms after its owner's edit, is routine: $isRoutine",
  (sample) => {
    const { field, pauseMs, isRoutine } = sample;
    const store = new Store();
    const version = (fields: object) => {
      const managedFields = [
        { manager: "operator", time: "1970-01-01T00:00:01Z", fieldsV1: fields },
      ];
      const ownerReferences = [{ uid: "Fooa", controller: true }];
      return inShop("ConfigMap", "c", { ...fields, managedFields, ownerReferences });
    };
    store.write(inShop("Foo", "a"));
    store.write(version(field), 1);
    store.write(version({}), pauseMs);
    expect(store.changes.at(-1)?.isRoutine).toBe(isRoutine);
  },
);
