// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { type Schema, StoredObject } from "./stored-object.ts";
import { concernedRule } from "./update-rules.ts";

const FOO = { apiVersion: "a.io/v1", kind: "Foo", metadata: { uid: "f" } };

function ruleFor(openAPIV3Schema: Schema, next: object, now: object): string | undefined {
  const stored = (fields: object) =>
    StoredObject.of("/registry/a.io/foos/f", Buffer.from(JSON.stringify({ ...FOO, ...fields })));
  const objects = [{ spec: { validation: { openAPIV3Schema } } }, next, now].map(stored);
  return concernedRule(...(objects as [StoredObject, StoredObject, StoredObject]));
}

const withRule = (rule: string): Schema => ({ "x-kubernetes-validations": [{ rule }] });

test("a rule that compares a reverted field with an unchanged one is concerned", () => {
  const rule = "self.spec.major >= oldSelf.status.major";
  const at = (major: number, other = 0) => ({ spec: { major, other }, status: { major: 16 } });
  expect(ruleFor(withRule(rule), at(15), at(16))).toBe(rule);
  expect(ruleFor(withRule(rule), at(16, 1), at(16))).toBeUndefined();
});

test("the items of a list are paired by their keys", () => {
  const rule = "self >= oldSelf";
  const items = { properties: { size: withRule(rule) } };
  const schema = { properties: { spec: { items, "x-kubernetes-list-map-keys": ["name"] } } };
  const pool = (name: string, size: number) => ({ name, size });
  const next = { spec: [pool("a", 1)] };
  expect(ruleFor(schema, next, { spec: [pool("b", 1), pool("a", 5)] })).toBe(rule);
  expect(ruleFor(schema, next, { spec: [pool("b", 5), pool("a", 1)] })).toBeUndefined();
});

test("a rule that only asks whether a field exists is not concerned by its value", () => {
  const rule = "!has(oldSelf.spec.tls) || has(self.spec.tls)";
  const [one, other] = [{ spec: { tls: { port: 1 } } }, { spec: { tls: { port: 2 } } }];
  expect(ruleFor(withRule(rule), one, other)).toBeUndefined();
  expect(ruleFor(withRule(rule), { spec: {} }, other)).toBe(rule);
  for (const reader of ["has(oldSelf.spec.tls['a'].b)", "has(oldSelf.spec.tls.a__dash__b)"])
    expect(ruleFor(withRule(reader), one, other)).toBe(reader);
});
