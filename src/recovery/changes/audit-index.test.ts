// SPDX-License-Identifier: Apache-2.0

import { expect, onTestFinished, test, vi } from "vitest";
import { AuditIndex } from "./audit-index.ts";
import { Requesters } from "./requesters.ts";
import { inShop, Store, without } from "./testing/sample-store.ts";

/** The first write of a `Store` has this time. */
const START_MS = 60_001;

function event(user: string, verb: string, atMs: number, name?: string, more: object = {}) {
  const time = new Date(START_MS + atMs).toISOString();
  return JSON.stringify({
    stage: "ResponseComplete",
    verb,
    user: { username: user },
    userAgent: "kubectl/v1.34.0 (linux/amd64)",
    objectRef: { resource: "configmaps", namespace: "shop", name },
    responseStatus: { code: verb === "create" ? 201 : 200 },
    requestReceivedTimestamp: time,
    stageTimestamp: time,
    ...more,
  });
}

function storeWith(...lines: readonly string[]): Store {
  const [store, index] = [new Store(), new AuditIndex()];
  const file = index.beginFile();
  for (const line of lines) file.add(line);
  file.end();
  store.grouper.nameBy(new Requesters(index));
  return store;
}

const [A, B] = [inShop("ConfigMap", "a"), inShop("ConfigMap", "b")];
const authors = ({ changes }: Store) => changes.map(({ by }) => by);

test.each([
  ["its request", [event("ann", "delete", 60_000, "a")], "ann, kubectl"],
  [
    "a service account",
    [event("system:serviceaccount:ci:bot", "delete", 60_000, "a")],
    "ci:bot, kubectl",
  ],
  ["a collection", [event("ann", "deletecollection", 60_000)], "ann, kubectl"],
  ["two users", ["ann", "bob"].map((user) => event(user, "delete", 60_000, "a")), "(delete)"],
  ["another object", [event("ann", "delete", 60_000, "b")], "(delete)"],
  ["another verb", [event("ann", "patch", 60_000, "a")], "(delete)"],
  ["another time", [event("ann", "delete", 70_000, "a")], "(delete)"],
  [
    "a denied request",
    [event("ann", "delete", 60_000, "a", { responseStatus: { code: 403 } })],
    "(delete)",
  ],
  ["a dry run", [event("ann", "delete", 60_000, "a", { requestURI: "/a?dryRun=All" })], "(delete)"],
  ["a line that was cut", [event("ann", "delete", 60_000, "a").slice(0, -9)], "(delete)"],
])("the author of a delete, by %s", (_name, lines, by) => {
  const store = storeWith(...lines);
  store.write(A);
  store.write(without(A));
  expect(authors(store).at(-1)).toBe(by);
});

test.each([
  { laterMs: 8000, by: "(unknown)" },
  { laterMs: 15_000, by: "ann, kubectl" },
])("an edit without a time is by $by if bob's request is $laterMs ms later", ({ laterMs, by }) => {
  const store = storeWith(event("ann", "patch", 1000, "a"), event("bob", "patch", laterMs, "a"));
  const managedFields = [{ manager: "kubectl-create", time: new Date(START_MS).toISOString() }];
  store.hasTimes = false;
  for (const data of [{ key: "value" }, {}])
    store.write(inShop("ConfigMap", "a", { managedFields }, { data }));
  expect(authors(store).at(-1)).toBe(by);
});

/** As kubectl creates it, with the second in which the API server has done that. */
const createdAt = (atMs: number) =>
  inShop("ConfigMap", "a", {
    uid: `${atMs}`,
    managedFields: [{ manager: "kubectl-create", time: new Date(60_000 + atMs).toISOString() }],
  });

test.each([
  { delayMs: 0, names: ["ann", "ann", "bob"] },
  { delayMs: 5000, names: [undefined, "ann", undefined] },
  { delayMs: 20_000, names: [undefined, "ann", undefined] },
])("no delete gets the name of another if the archive is $delayMs ms late", (sample) => {
  const store = storeWith(
    event("ann", "create", 0, "a"),
    event("ann", "delete", 10_000, "a"),
    event("ann", "create", 10_100, "a"),
    event("bob", "delete", 15_000, "a"),
  );
  const asked = vi.spyOn(Requesters.prototype, "ofObject");
  onTestFinished(() => asked.mockRestore());
  store.write(createdAt(0));
  store.write(without(A), 10_000 + sample.delayMs);
  store.write(createdAt(10_000), 100);
  store.write(without(A), sample.delayMs ? 0 : 4900);
  expect(asked.mock.results.slice(1).map(({ value }) => value?.user)).toEqual(sample.names);
});

test("a request gives no name to the creations that seem direct in a late archive", () => {
  const store = storeWith(event("bob", "patch", 120_000, "a"));
  const old = (name: string) =>
    inShop("ConfigMap", name, { creationTimestamp: new Date(START_MS).toISOString() });
  store.write(inShop("ConfigMap", "a", {}, { data: { key: "value" } }));
  store.write(old("b"), 120_000);
  store.write(A, 0);
  store.write(old("c"), 0);
  const rows = store.changes.slice(1).map(({ by, effects }) => [by, effects.size]);
  expect(rows).toEqual([
    ["(direct)", 2],
    ["bob, kubectl", 1],
  ]);
});

test("a generated name is matched with a request without a name", () => {
  const store = storeWith(event("ann", "create", 0), event("ann", "create", 60_000));
  store.write(inShop("ConfigMap", "a-x7", { generateName: "a-" }));
  store.write(B);
  expect(authors(store)).toEqual(["ann, kubectl", "(unknown)"]);
});

test.each([
  ["bob", ["ann, kubectl", "bob, kubectl"]],
  ["ann", ["ann, kubectl"]],
  ["", ["ann (in part), kubectl"]],
])("a delete of ann and one of '%s' in the same moment", (other, expected) => {
  const store = storeWith(
    event("ann", "delete", 120_000, "a"),
    event(other, "delete", 120_010, "b"),
  );
  for (const object of [A, B]) store.write(object);
  store.write(without(A));
  store.write(without(B), 10);
  expect(authors(store).slice(2)).toEqual(expected);
  expect(store.offer().parts).toHaveLength(other === "bob" ? 1 : 2);
});

test("the log of etcdx names a write by its revision and its key", () => {
  const record = (user: string, revision: number, key: string, more: object = {}) =>
    JSON.stringify({
      time: "2027-01-31T10:00:00Z",
      user,
      op: "put",
      key,
      revision,
      result: "ok",
      ...more,
    });
  const store = storeWith(
    record("ann", 2, "/app/a"),
    record("bob", 2, "/app/a", { op: "delete", deleted: 0 }),
    record("bob", 3, "/app/b"),
    record("eve", 4, "/of/another/cluster"),
    record("ann", 5, "/app/", { op: "delete", range_end: "/app0", deleted: 3 }),
  );
  const keys = ["/app/a", "/app/b", "/app/c"].map((key) => ({ [key]: Buffer.from("v") }));
  for (const [at, pair] of keys.entries()) store.write(pair, at === 1 ? 10 : 60_000);
  store.write(without(Object.assign({}, ...keys)));
  expect(authors(store)).toEqual(["ann", "bob", "", "ann"]);
});
