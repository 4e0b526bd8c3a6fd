// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import type { Change } from "./change.ts";
import { whatOf } from "./summary.ts";
import { inShop, Store, without } from "./testing/sample-store.ts";

let writes = 0;

/** A ConfigMap with a new value, and a new entry of this manager. */
function edit(name: string, manager: string, metadata: object = {}) {
  const managedFields = [{ manager, time: new Date(1000 * ++writes).toISOString() }];
  return inShop("ConfigMap", name, { managedFields, ...metadata }, { data: { writes } });
}

function storeWith(...names: readonly string[]): Store {
  const store = new Store();
  for (const name of names) store.write(edit(name, "kubectl"));
  return store;
}

const linesOf = ({ changes }: Store): string[] =>
  changes.filter(({ isRoutine }) => !isRoutine).map((change) => `${change.by} ${whatOf(change)}`);

test.each([
  { other: "kubectl-patch", pauseMs: 100, parts: ["a", "b"] },
  { other: "kubectl-patch", pauseMs: 19_000, parts: ["b", "+a"] },
  { other: "kubectl-patch", pauseMs: 21_000, parts: ["b"] },
  { other: "kubectl-edit", pauseMs: 100, parts: ["b"] },
])("a patch $pauseMs ms after a write of $other offers $parts", ({ other, pauseMs, parts }) => {
  const store = storeWith("a", "b");
  store.write(edit("a", other));
  store.write(edit("b", "kubectl-patch"), pauseMs);
  expect(store.offer()).toEqual({ parts, isCertain: parts.length === 1 });
});

test("two edits of one object are two commands", () => {
  const store = storeWith("a");
  for (const pauseMs of [60_000, 3000]) store.write(edit("a", "kubectl-patch"), pauseMs);
  expect(store.offer()).toEqual({ parts: ["a"], isCertain: true });
});

test.each([
  { manager: "kubectl", pauseMs: 100, parts: ["a", "b"] },
  { manager: "kubectl", pauseMs: 5000, parts: ["a", "+b"] },
  { manager: "kubectl-patch", pauseMs: 100, parts: ["a"] },
])("a write of $manager with a delete $pauseMs ms later offers $parts", (sample) => {
  const store = storeWith("a", "b");
  store.write(edit("a", sample.manager));
  const change = store.changes.at(-1);
  store.write(without(edit("b", "")), sample.pauseMs);
  expect(store.offer(change).parts).toEqual(sample.parts);
});

test("the window moves on with the lines of a slow command", () => {
  const store = storeWith("a", "b", "c");
  for (const [at, name] of ["a", "b", "c"].entries())
    store.write(edit(name, "kubectl"), at === 0 ? 60_000 : 15_000);
  expect(store.offer().parts).toEqual(["c", "+a", "+b"]);
});

test("a cascade is one part with its cause", () => {
  const store = storeWith("a", "b");
  store.write(edit("c", "kubectl", { ownerReferences: [{ uid: "ConfigMapa" }] }));
  for (const [at, name] of ["a", "b", "c"].entries())
    store.write(without(edit(name, "")), at === 0 ? 60_000 : 1);
  expect(store.offer().parts).toEqual(["a,c", "b"]);
});

test("the parts beyond the thirtieth are offered as one", () => {
  const names = Array.from({ length: 32 }, (_, at) => `n${at}`);
  const store = storeWith(...names);
  for (const name of names) store.write(without(edit(name, "")), name === "n0" ? 60_000 : 1);
  expect(store.offer().parts.slice(28)).toEqual(["n28", "n29,n30,n31"]);
});

const MARK = {
  annotations: { "meta.helm.sh/release-name": "r", "meta.helm.sh/release-namespace": "shop" },
};
const encrypted = (name: string) => ({
  [`/registry/secrets/shop/${name}`]: Buffer.from(`k8s:enc:aescbc:v1:k:${++writes}`),
});

function runHelm(store: Store, version: number, pauseMs: number, ...objects: object[]): void {
  const record = () => encrypted(`sh.helm.release.v1.r.v${version}`);
  store.write(record(), pauseMs);
  for (const pairs of [...objects, record()]) store.write({ ...pairs }, 10);
}

test.each(["helm", "helm-controller", "pulumi"])("a release of %s is one part", (manager) => {
  const store = new Store();
  runHelm(store, 1, 60_000, edit("a", manager, MARK));
  runHelm(store, 2, 3000, edit("a", manager, MARK), edit("b", manager, MARK));
  expect(store.offer()).toEqual({ parts: ["sh.helm.release.v1.r.v2,a,b"], isCertain: true });
  expect(store.changes.map(({ by }) => by)).toEqual([manager, manager]);
});

test("an encrypted object in a run of Helm may be anyone's", () => {
  const store = new Store();
  runHelm(store, 1, 60_000, edit("a", "helm", MARK), encrypted("password"));
  expect(store.offer().parts).toEqual(["sh.helm.release.v1.r.v1,a", "password"]);
});

test("a person's edit of a release's object is no part of the run that waits", () => {
  const store = new Store();
  runHelm(store, 1, 60_000, edit("a", "kubectl-edit", MARK));
  expect(store.offer(store.changes[0]).parts).toEqual(["sh.helm.release.v1.r.v1"]);
});

test("a delete that has joined the line of a run of Helm is offered with its own command", () => {
  const store = storeWith("b");
  runHelm(store, 1, 60_000, edit("a", "helm", MARK), without(edit("b", "")));
  store.write(edit("b", "kubectl-replace", { uid: "new" }), 1000);
  expect(store.offer().parts).toEqual(["b", "+sh.helm.release.v1.r.v1,a", "+b"]);
});

test("a delete that has joined the line of an undo is offered with its own command", () => {
  const store = storeWith("a", "b");
  store.write(without(edit("a", "")));
  store.write(edit("a", "kubectl"));
  store.write(without(edit("b", "")), 100);
  store.write(edit("b", "kubectl-replace", { uid: "new" }), 1000);
  expect(store.offer().parts).toEqual(["b", "+a", "+b"]);
});

const put = (key: string) => ({ [key]: Uint8Array.of(++writes % 256) });

test("without times, each put is a change, also beside one that has a time", () => {
  const store = new Store();
  store.write(put("/apisix/routes/1"));
  store.hasTimes = false;
  store.write(put("/apisix/upstreams/2"), 1);
  for (let count = 0; count < 6; count++) store.write(put("/apisix/upstreams/2"), 1);
  expect(store.changes.map(({ id }) => id).join()).toBe("2,3,4,5,6,7,8,9");
  const uncertain = store.changes.filter((change) => !store.offer(change).isCertain);
  expect(uncertain.map(({ id }) => id)).toEqual(["2", "3"]);
});

test("without times, the writes are offered back to an earlier write of the key", () => {
  const store = new Store();
  store.hasTimes = false;
  for (const key of ["/a/r/0", "/a/r/3", "/a/u/1", "/b/x", "/a/r/2", "/a/r/3"])
    store.write(put(key));
  expect(store.offer().parts).toEqual(["3", "+1", "+x", "+2"]);
});

test("the undo of a script that mixes creates, edits and deletes offers all of them", () => {
  const store = new Store();
  for (const key of ["/a/routes/site", "/a/upstreams/old"]) store.write(put(key));
  store.write(put("/a/upstreams/new"));
  store.write(put("/a/routes/site"), 5);
  store.write({ "/a/upstreams/old": undefined }, 5);
  expect(store.offer(store.changes.at(-2))).toEqual({
    parts: ["site", "+new", "+old"],
    isCertain: false,
  });
});

test.each([true, false])(
  "with times %s, each step of a script offers its transactions and its other top folders",
  (hasTimes) => {
    const store = new Store();
    store.hasTimes = hasTimes;
    store.write({ ...put("/app/a"), ...put("/app/b") });
    store.write({ "/app/a": undefined, "/app/b": undefined });
    for (const key of ["/app/a", "/dns/c"]) store.write(put(key), 5);
    const offers = store.changes.slice(1).map((change) => store.offer(change).parts);
    // An unknown time proves no pause, so without times, the first write is offered too.
    expect(offers).toEqual([
      ["a,b", "+a", "+c"],
      ["a", ...(hasTimes ? [] : ["+a,b"]), "+a,b", "+c"],
      ["c", ...(hasTimes ? [] : ["+a,b"]), "+a,b", "+a"],
    ]);
  },
);

test("a transaction that has run alone is certain, also beside a program's writes", () => {
  const store = new Store();
  const beat = (count: number): void => {
    for (let at = 0; at < count; at++) store.write(put("/service/status"), 5000);
  };
  beat(10);
  for (const key of ["/app/a", "/app/b"]) store.write(put(key), 5);
  store.write({ "/app/a": undefined, "/app/b": undefined }, 5);
  const change = store.changes.at(-1);
  beat(2);
  expect(store.offer(change)).toEqual({ parts: ["a,b"], isCertain: true });
});

test("the last run of a script that has run again and again offers its other keys", () => {
  const store = new Store();
  for (let run = 0; run < 6; run++)
    for (const key of ["/app/a", "/app/b"]) store.write(put(key), key === "/app/a" ? 25_000 : 5);
  expect(store.offer().parts).toEqual(["b", "+a"]);
});

test("the creation of a deleted object is not offered, but what was created with it is", () => {
  const store = new Store();
  for (const name of ["a", "b", "c"]) store.write(edit(name, "kubectl"), 5);
  for (const name of ["a", "b"]) store.write(without(edit(name, "")), name === "a" ? 5000 : 5);
  expect(store.offer().parts).toEqual(["a", "b", "+c"]);
});

test("of a key that a program keeps writing, the newest write stays a change", () => {
  const store = new Store();
  for (let count = 0; count < 9; count++) store.write(put("/service/status"), 2000);
  const listed = store.changes.filter(({ isRoutine }) => !isRoutine);
  expect(listed.map(({ id }) => id).join()).toBe("2,3,4,5,10");
});

test("the reactions of controllers and operators are no changes, and do not block an undo", () => {
  const store = new Store();
  const ownedBy = (uid: string, controller?: true) => ({ ownerReferences: [{ uid, controller }] });
  const pod = inShop("Pod", "p", ownedBy("job", true));
  const managedFields = [{ manager: "cilium-agent" }];
  const endpoint = inShop("CiliumEndpoint", "p", { ...ownedBy("Podp"), managedFields });
  const addresses = (subsets: number) =>
    inShop(
      "Endpoints",
      "e",
      { managedFields: [{ manager: "kube-controller-manager" }] },
      { subsets },
    );
  const created = { manager: "kubectl", time: "1970-01-01T00:00:01Z" };
  store.write(inShop("Database", "d", { managedFields: [created] }));
  const finalized = inShop("Database", "d", {
    finalizers: ["example.com/clean"],
    managedFields: [created, { manager: "manager", time: created.time }],
  });
  for (const pairs of [finalized, pod, endpoint, without(pod), without(endpoint)])
    store.write(pairs);
  for (const subsets of [1, 2]) store.write(addresses(subsets));
  expect(linesOf(store)).toEqual(["kubectl created Database d"]);
  expect(store.plan(store.changes[0])).toMatchObject([{ action: "delete" }]);
});

test.each([
  { manager: "cainjector", action: "delete" },
  { manager: "kubectl-edit", action: "conflict" },
])("after an edit by $manager, the undo of a creation is a $action", ({ manager, action }) => {
  const store = storeWith("a");
  store.write(edit("a", manager));
  expect(store.plan(store.changes[0])).toMatchObject([{ action }]);
});

test("the quick commits of a GitOps controller are all changes", () => {
  const store = new Store();
  for (let count = 0; count < 8; count++) store.write(edit("a", "argocd-controller"), 3000);
  expect(linesOf(store)).toHaveLength(8);
});

test("a Lease of a machine with a fast clock hides no pause", () => {
  const store = new Store();
  store.hasTimes = false;
  const lease = (name: string, second: number) => {
    const spec = { renewTime: new Date(1000 * second).toISOString() };
    const [value] = Object.values(inShop("Lease", name, {}, { spec }));
    store.write({ [`/registry/leases/kube-system/${name}`]: value });
  };
  lease("csi-driver", writes + 3600);
  store.write(edit("a", "kubectl"));
  writes += 200;
  lease("kube-controller-manager", writes);
  store.write(edit("b", "kubectl"));
  expect(store.offer(store.changes.at(-1) as Change)).toEqual({ parts: ["b"], isCertain: true });
});

test.each([
  {
    oddity: "4,000 nested arrays",
    more: `"spec":${"[".repeat(4000)}0${"]".repeat(4000)}`,
    metadata: "",
  },
  {
    oddity: "a number as its manager",
    more: '"spec":0',
    metadata: ',"managedFields":[{"manager":1}]',
  },
])("an object with $oddity is reverted whole", ({ more, metadata }) => {
  const store = new Store();
  const text = `{"apiVersion":"a.io/v1","kind":"Foo","metadata":{"uid":"u"${metadata}},${more}}`;
  for (const each of [text, text.replace("0", "1")])
    store.write({ "/registry/a.io/foos/shop/f": Buffer.from(each) });
  expect(linesOf(store)).toEqual([
    "(unknown) created foos.a.io f",
    "(unknown) changed foos.a.io f",
  ]);
  expect(store.plan().map(({ before }) => `${before?.value}`)).toEqual([text]);
});
