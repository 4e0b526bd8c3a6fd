// SPDX-License-Identifier: Apache-2.0

// JavaScript callers have no compiler, and an ignored argument can make a call wider, unconditional,
// permanent or insecure. So an unknown property or a wrong type is a TypeError, before anything is sent.

import { types } from "node:util";
import { nearestWord } from "../../base/nearest-word.ts";

/** What a value should have been; undefined if it is acceptable. */
export type Rule = (value: unknown) => string | undefined;
export type Rules = Readonly<Record<string, Rule>>;

export function rule(expected: string, accepts: (value: unknown) => boolean): Rule {
  return (value) => (accepts(value) ? undefined : expected);
}

export function orNull(accepts: Rule): Rule {
  return (value) => (value === null ? undefined : accepts(value));
}

export function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null;
}

/** Checked where it is used. */
export const anything: Rule = () => undefined;
export const aString = rule("a string", (value) => typeof value === "string");
export const aBoolean = rule("true or false", (value) => typeof value === "boolean");
export const aFunction = rule("a function", (value) => typeof value === "function");
export const anArray = rule("an array", Array.isArray);
const isCount = (value: unknown): boolean => Number.isSafeInteger(value) && Number(value) >= 0;
export const aCount = rule("an integer of at least 0", isCount);
export const aDuration = rule(
  "a number of milliseconds",
  (value) => typeof value === "number" && !Number.isNaN(value),
);
export const aTtl = rule("a whole number of seconds", isCount);
/** Null means none, as for `fetch`. */
export const aSignal = orNull(
  rule(
    "an AbortSignal",
    (value) => isObject(value) && "aborted" in value && "addEventListener" in value,
  ),
);

export const LIMITS: Rules = { timeoutMs: aDuration, signal: aSignal };

/** A value for an error message. Strings are not shown: they may be secrets. */
export function describe(value: unknown): string {
  if (typeof value === "string") return "a string";
  if (typeof value === "function") return "a function";
  if (types.isPromise(value)) return "a Promise: an `await` is missing";
  return isObject(value) ? (value.constructor?.name ?? "Object") : String(value);
}

/** @throws {TypeError} unless the value is acceptable */
export function check(name: string, value: unknown, accepts: Rule): void {
  const expected = accepts(value);
  if (expected !== undefined) {
    throw new TypeError(`${name} must be ${expected}, not ${describe(value)}`);
  }
}

/**
 * Returns the object. A property that is undefined counts as absent.
 * @throws {TypeError} for anything but a plain object, an unknown property, or a value of a wrong type
 */
export function checkObject<T>(name: string, object: T, rules: Rules): T {
  const known = Object.keys(rules);
  if (!isObject(object) || Object.prototype.toString.call(object) !== "[object Object]") {
    const given = describe(object);
    throw new TypeError(`${name} must be an object with ${known.join(", ")}, not ${given}`);
  }
  for (const property of Object.keys(object)) {
    if (Object.hasOwn(rules, property) || object[property] === undefined) continue;
    const nearest = nearestWord(property, known);
    const advice = nearest ? `did you mean \`${nearest}\`?` : `expected ${known.join(", ")}`;
    throw new TypeError(`unknown property \`${property}\` in ${name}; ${advice}`);
  }
  for (const [property, accepts] of Object.entries(rules)) {
    if (object[property] !== undefined) check(`\`${property}\``, object[property], accepts);
  }
  return object;
}

/** `checkObject` for the options of a call. */
export function checkOptions<T>(options: T, rules = LIMITS): T {
  return checkObject("the options", options, rules);
}

/** @throws {TypeError} if a method without options has been given some */
export function rejectOptions(extra: unknown): void {
  if (extra === undefined) return;
  throw new TypeError(`this method has no options, but was given ${describe(extra)}`);
}
