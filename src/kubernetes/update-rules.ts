// SPDX-License-Identifier: Apache-2.0
//
// A definition can forbid an update with a rule in CEL, such as `self >= oldSelf` for a database's version.
// An undo bypasses those rules, and does not evaluate them. It only finds those that concern its fields.

import { exactJson } from "../base/exact-json.ts";
import type { Schema, StoredObject } from "./stored-object.ts";

/** What this rule has allowed, it also allows backwards. */
const IMMUTABLE = /^\s*(self([\w.]*)\s*==\s*oldSelf\2|oldSelf([\w.]*)\s*==\s*self\3)\s*$/;
/** A field that a rule reads, with the call around it if that only asks whether it exists. */
const FIELD = /(\bhas\(\s*)?\b(?:oldSelf|self)((?:\.\w+\b(?!\())*)(\s*\))?/g;

/** A rule that may forbid the update of `now` to `next`; undefined if there is none. */
export function concernedRule(
  definition: StoredObject,
  next: StoredObject,
  now: StoredObject,
): string | undefined {
  const { versions, validation } = definition.spec;
  const { schema = validation } =
    versions?.find(({ name }) => now.apiVersion.endsWith(`/${name}`)) ?? {};
  const [one, other] = [next, now].map(({ decoded }) => ({
    ...decoded,
    metadata: null,
    status: null,
  }));
  return ruleIn(schema?.openAPIV3Schema, one, other);
}

/** Whether a rule may forbid some update. That is all that is known of an encrypted resource. */
export function hasUpdateRule({ spec: { versions = [], validation } }: StoredObject): boolean {
  const hasRule = (schema: Schema | boolean | undefined): boolean =>
    typeof schema === "object" &&
    (oneWayRules(schema).length > 0 ||
      [schema.items, schema.additionalProperties, ...Object.values(schema.properties ?? {})].some(
        hasRule,
      ));
  const schemas = [validation, ...versions.map(({ schema }) => schema)];
  return schemas.some((schema) => hasRule(schema?.openAPIV3Schema));
}

/** The rules that may allow an update, and forbid the way back. */
function oneWayRules(schema: Schema): string[] {
  const rules = (schema["x-kubernetes-validations"] ?? []).map(({ rule = "" }) => rule);
  return rules.filter((rule) => /\boldSelf\b/.test(rule) && !IMMUTABLE.test(rule));
}

function ruleIn(schema: Schema | undefined, next: unknown, now: unknown): string | undefined {
  if (schema === undefined || isEqual(next, now)) return undefined;
  const readsChange = (rule: string): boolean =>
    [...rule.matchAll(FIELD)].some(([, has, path = "", end]) => {
      // A name that CEL has escaped stands for all fields.
      const names = path
        .replace(/\.\w*__.*/, "")
        .split(".")
        .slice(1);
      const [one, other] = [next, now].map((value) => names.reduce(memberOf, value));
      return has && end && !path.includes("__")
        ? isEqual(one, null) !== isEqual(other, null)
        : !isEqual(one, other);
    });
  // A rule for updates applies only to a field that exists before and after.
  if (next === undefined || now === undefined) return undefined;
  const own = oneWayRules(schema).find(readsChange);
  if (own !== undefined) return own;
  const { properties, items, additionalProperties: others } = schema;
  const keys = schema["x-kubernetes-list-map-keys"];
  const keyOf = (item: unknown) => exactJson(keys?.map((key) => memberOf(item, key) ?? null));
  const paired =
    keys && Array.isArray(next) ? new Map(next.map((item) => [keyOf(item), item])) : undefined;
  for (const name of typeof now === "object" ? Object.keys(now ?? {}) : []) {
    const child = items ?? properties?.[name] ?? (typeof others === "object" ? others : undefined);
    const present = memberOf(now, name);
    const other = paired ? paired.get(keyOf(present)) : memberOf(next, name);
    const rule = ruleIn(child, other, present);
    if (rule !== undefined) return rule;
  }
  return undefined;
}

function memberOf(value: unknown, name: string): unknown {
  return typeof value === "object" ? (value as Record<string, unknown> | null)?.[name] : undefined;
}

function isEqual(one: unknown, other: unknown): boolean {
  return exactJson(one ?? null) === exactJson(other ?? null);
}
