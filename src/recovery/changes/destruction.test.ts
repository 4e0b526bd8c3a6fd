// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { collectorDoubts } from "../undo/collector.ts";
import { inShop, jsonObject, Store, without } from "./testing/sample-store.ts";

const VOLUME = "/registry/persistentvolumes/v";
const ENCRYPTED = Buffer.from("k8s:enc:aescbc:v1:k:1");

const volume = (persistentVolumeReclaimPolicy: string, uid = "c") => ({
  [VOLUME]: jsonObject("v1", "PersistentVolume", "v", {
    spec: { persistentVolumeReclaimPolicy, claimRef: { namespace: "shop", name: "c", uid } },
  }),
});
const claim = (metadata: object = {}, spec: object = { volumeName: "v" }) =>
  inShop("PersistentVolumeClaim", "c", metadata, { spec });
const ownedBy = (uid: string) => ({ ownerReferences: [{ uid, controller: true }] });

const POLICIES = [
  { policy: "Delete", action: "conflict" },
  { policy: "Recycle", action: "conflict" },
  { policy: "Retain", action: "delete" },
];

test.each(POLICIES)("the undo of a claim or a volume with $policy is a $action", (sample) => {
  const store = new Store();
  for (const pairs of [volume(sample.policy), claim()]) store.write(pairs);
  for (const change of store.changes)
    expect(store.plan(change)).toMatchObject([{ action: sample.action }]);
});

test.each(POLICIES)("the undo of the owner of a claim with $policy is a $action", (sample) => {
  const store = new Store();
  for (const pairs of [volume(sample.policy), inShop("Machine", "m")]) store.write(pairs);
  const change = store.changes.at(-1);
  store.write(inShop("Disk", "d", ownedBy("Machinem")));
  store.write(claim(ownedBy("Diskd")));
  expect(store.plan(change)).toMatchObject([{ action: sample.action }]);
});

test.each([
  { policy: "Delete", action: "conflict" },
  { policy: "Retain", action: "restore" },
])("the return of a volume with $policy to an earlier claim is a $action", ({ policy, action }) => {
  const store = new Store();
  for (const uid of ["old", "new"]) store.write(volume(policy, uid));
  expect(store.plan()).toMatchObject([{ action }]);
});

test.each([
  { claims: [], action: "conflict" },
  { claims: [{ uid: "other" }], action: "conflict" },
  { claims: [{ uid: "c", deletionTimestamp: "2027-01-01T00:00:00Z" }], action: "conflict" },
  { claims: [{ uid: "c" }], action: "restore" },
])("the return of the policy Delete beside the claims $claims is a $action", (sample) => {
  for (const mistake of [volume("Retain"), without(volume(""))]) {
    const store = new Store();
    for (const pairs of [...sample.claims.map((each) => claim(each)), volume("Delete"), mistake])
      store.write(pairs);
    expect(store.plan()).toMatchObject([{ action: sample.action }]);
  }
});

test("a volume comes back after its claim", () => {
  const store = new Store();
  const objects = [claim({ uid: "c" }), volume("Delete")];
  for (const pairs of objects) store.write(pairs);
  for (const [at, pairs] of objects.entries()) store.write(without(pairs), at === 0 ? 60_000 : 1);
  const [own, its] = store.plan();
  expect([own?.action, its?.action]).toEqual(["restore", "restore"]);
  expect(its?.round).toBeGreaterThan(own?.round ?? Infinity);
});

test.each([
  { type: "argoproj.io/applicationsets/shop", versions: 1, action: "conflict" },
  { type: "persistentvolumes", versions: 2, action: "conflict" },
  { type: "statefulsets/shop", versions: 2, action: "conflict" },
  { type: "deployments/shop", versions: 2, action: "restore" },
])("the undo of version $versions of encrypted $type is a $action", (sample) => {
  const store = new Store();
  for (let version = 0; version < sample.versions; version++)
    store.write({ [`/registry/${sample.type}/x`]: Buffer.from(`${ENCRYPTED}${version}`) });
  expect(store.plan()).toMatchObject([{ action: sample.action }]);
});

test.each([
  { type: "argoproj.io/v1alpha1 Application", isCascading: true, action: "conflict" },
  { type: "argoproj.io/v1alpha1 Application", action: "delete" },
  { type: "argoproj.io/v1alpha1 ApplicationSet", action: "conflict" },
  { type: "helm.toolkit.fluxcd.io/v2 HelmRelease", action: "conflict" },
  { type: "kustomize.toolkit.fluxcd.io/v1 Kustomization", action: "conflict" },
  { type: "kustomize.toolkit.fluxcd.io/v1 Kustomization", suspend: true, action: "delete" },
])("the undo of a new $type is a $action", ({ type, isCascading, suspend, action }) => {
  const [store, [apiVersion, kind = ""]] = [new Store(), type.split(" ")];
  const finalizers = isCascading ? ["resources-finalizer.argocd.argoproj.io/background"] : [];
  store.write(inShop(kind, "s", { finalizers }, { apiVersion, spec: { suspend } }));
  expect(store.plan()).toMatchObject([{ action }]);
});

test("a claim without a volume is deleted, but not one whose volume cannot be read", () => {
  const [pending, hidden] = [new Store(), new Store()];
  pending.write(claim({}, {}));
  expect(pending.plan()).toMatchObject([{ action: "delete" }]);
  for (const pairs of [{ [VOLUME]: ENCRYPTED }, claim()]) hidden.write(pairs);
  expect(hidden.plan()).toMatchObject([
    { action: "conflict", reason: expect.stringContaining("kubectl patch persistentvolumes v") },
  ]);
  expect(hidden.plan(undefined, { absent: new Set([VOLUME]) })).toMatchObject([
    { action: "delete" },
  ]);
});

test("an encrypted claim stays, and so does each object that may own it", () => {
  const store = new Store();
  store.write(inShop("Machine", "m"));
  for (const type of ["statefulsets", "persistentvolumeclaims", "secrets"])
    store.write({ [`/registry/${type}/shop/x`]: ENCRYPTED });
  const actions = store.changes.map((change) => store.plan(change)[0]?.action);
  expect(actions).toEqual(["conflict", "conflict", "conflict", "delete"]);
});

test("a created Namespace stays with the claim that must stay in it", () => {
  const store = new Store();
  const managedFields = [{ manager: "kubectl" }];
  const namespace = jsonObject("v1", "Namespace", "shop", {
    metadata: { uid: "n", name: "shop", managedFields },
  });
  store.write(volume("Delete"));
  store.write({ "/registry/namespaces/shop": namespace });
  store.write(claim({ managedFields }), 1);
  const contents = new Map([["/registry/", Object.keys(claim())]]);
  expect(store.plan(undefined, { contents }).map(({ action }) => action)).toEqual([
    "conflict",
    "conflict",
  ]);
});

test("an object that Helm would keep stays", () => {
  const store = new Store();
  store.write(inShop("Secret", "s", { annotations: { "helm.sh/resource-policy": "keep" } }));
  expect(store.plan()).toMatchObject([
    {
      action: "conflict",
      reason: "Helm would keep it; to delete it, run `kubectl delete secret s -n shop`",
    },
  ]);
});

test("an encrypted Secret stays if its release is reverted, since Helm may keep it", () => {
  const store = new Store();
  const secret = (name: string) => ({ [`/registry/secrets/shop/${name}`]: ENCRYPTED });
  store.write(secret("sh.helm.release.v1.r.v1"));
  store.write(secret("password"), 1);
  expect(store.plan()).toMatchObject([
    {
      action: "conflict",
      reason:
        "it is encrypted, and Helm may keep it; to delete it, run `kubectl delete secrets password -n shop`",
    },
    { action: "delete" },
  ]);
  store.write(secret("own"), 3_600_000);
  expect(store.plan()).toMatchObject([{ action: "delete" }]);
});

test.each([
  { versions: ["1 Delete", "3 Delete"], action: "conflict" },
  { versions: ["1 Delete", "1 Retain"], action: "conflict" },
  { versions: ["1 Retain", "3 Retain"], action: "restore" },
])("the undo of a StatefulSet with the versions $versions is a $action", ({ versions, action }) => {
  const store = new Store();
  for (const [replicas, whenScaled] of versions.map((text) => text.split(" "))) {
    const spec = {
      replicas: Number(replicas),
      persistentVolumeClaimRetentionPolicy: { whenScaled },
    };
    store.write(inShop("StatefulSet", "s", {}, { spec }));
  }
  expect(store.plan()).toMatchObject([{ action }]);
});

test("a ServiceAccount comes back before its token", () => {
  const store = new Store();
  const objects = [inShop("Secret", "token"), inShop("ServiceAccount", "deployer")];
  for (const pairs of objects) store.write(pairs);
  for (const [at, pairs] of objects.entries()) store.write(without(pairs), at === 0 ? 60_000 : 1);
  const [token, account] = store.plan();
  expect(account?.round).toBeLessThan(token?.round ?? 0);
});

test.each([
  { holders: ["a", "a"], hasClaim: true, doubts: 1 },
  { holders: [undefined, undefined], hasClaim: true, doubts: 1 },
  { holders: ["a", "b"], hasClaim: true, doubts: 0 },
  { holders: ["a", "a"], hasClaim: false, doubts: 0 },
])(
  "the return of a definition with a claim ($hasClaim) under the holders $holders has $doubts doubts",
  async ({ holders, hasClaim, doubts }) => {
    const store = new Store();
    const resource = (kind: string, metadata: object) => ({
      [`/registry/a.io/foos/shop/${kind}`]: jsonObject("a.io/v1", "Foo", kind, { metadata }),
    });
    const definition = jsonObject(
      "apiextensions.k8s.io/v1",
      "CustomResourceDefinition",
      "foos.a.io",
    );
    const objects = [
      { "/registry/apiextensions.k8s.io/customresourcedefinitions/foos.a.io": definition },
      resource("machine", { uid: "m" }),
      resource("disk", { uid: "d", ...ownedBy("m") }),
      ...(hasClaim ? [claim(ownedBy("d"), {})] : []),
    ];
    for (const pairs of objects) store.write(pairs);
    for (const [at, pairs] of objects.entries()) store.write(without(pairs), at === 0 ? 60_000 : 1);
    const history = {
      oldest: async () => 1,
      read: async (key: Uint8Array, revision = 0) => {
        const holderIdentity = holders[revision === 0 ? 1 : 0];
        const value = jsonObject("v1", "Lease", "l", { spec: { holderIdentity } });
        const kv = { key, value, createRevision: 1, modRevision: 1, version: 1, lease: 0n };
        return { kv: holderIdentity === undefined ? undefined : kv, current: 99, clusterId: 1n };
      },
    };
    expect(await collectorDoubts(history, store.plan(), 9)).toHaveLength(doubts);
  },
);
