// SPDX-License-Identifier: Apache-2.0

// JavaScript callers have no compiler: an argument that would be ignored or misread is a TypeError.

import { types } from "node:util";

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
export const aCount = rule(
  "an integer of at least 0",
  (value) => Number.isSafeInteger(value) && Number(value) >= 0,
);
export const aDuration = rule(
  "a number of milliseconds",
  (value) => typeof value === "number" && !Number.isNaN(value),
);
export const aTtl = rule(
  "a whole number of seconds",
  (value) => Number.isSafeInteger(value) && Number(value) >= 0,
);
/** Null means none, as for `fetch`. */
export const aSignal = rule(
  "an AbortSignal",
  (value) =>
    value === null || (isObject(value) && "aborted" in value && "addEventListener" in value),
);

export const LIMITS: Rules = { timeoutMs: aDuration, signal: aSignal };

/** A value for an error message. Strings are not shown: they may be secrets. */
export function describe(value: unknown): string {
  if (typeof value === "string") return "a string";
  if (typeof value === "function") return "a function";
  if (types.isPromise(value)) return "a Promise: an `await` is missing";
  return isObject(value) ? (value.constructor?.name ?? "Object") : String(value);
}

/** @throws {TypeError} */
export function check(name: string, value: unknown, accepts: Rule): void {
  const expected = accepts(value);
  if (expected === undefined) return;
  throw new TypeError(`${name} must be ${expected}, not ${describe(value)}`);
}

/**
 * Checks an object of named properties. One that is undefined counts as absent.
 * @throws {TypeError} for an unknown property, or a value of the wrong kind
 */
export function checkProperties(name: string, object: unknown, rules: Rules): void {
  if (object === undefined) return;
  const known = (): string => Object.keys(rules).join(", ");
  if (!isObject(object) || Object.prototype.toString.call(object) !== "[object Object]") {
    throw new TypeError(`${name} must be an object with ${known()}, not ${describe(object)}`);
  }
  for (const [property, value] of Object.entries(object)) {
    if (value === undefined) continue;
    const accepts = Object.hasOwn(rules, property) ? rules[property] : undefined;
    if (accepts === undefined) {
      throw new TypeError(`unknown property \`${property}\` in ${name}; expected ${known()}`);
    }
    check(`\`${property}\``, value, accepts);
  }
}

export function checkLimits(limits: unknown): void {
  checkProperties("the options", limits, LIMITS);
}
