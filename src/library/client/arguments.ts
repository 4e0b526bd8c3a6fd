// SPDX-License-Identifier: Apache-2.0

// JavaScript callers have no compiler. An argument that would give a wrong result is a TypeError; one
// that is only unusual, or has no effect, works with a warning.

import { types } from "node:util";
import { nearestWord } from "../../base/nearest-word.ts";

/** Each text is emitted once, and no more than this many. */
const WARNINGS_MAX = 100;
const warnings = new Set<string>();

export function warn(text: string): void {
  if (warnings.has(text) || warnings.size >= WARNINGS_MAX) return;
  warnings.add(text);
  process.emitWarning(`etcdx: ${text}`, { code: "ETCDX_ARGUMENT" });
}

export interface Rule {
  /** What a value should have been; undefined if it is acceptable. */
  (value: unknown): string | undefined;
  /** What an unacceptable value clearly means; undefined if that is not clear. */
  readonly convert?: (value: unknown) => { readonly value: unknown } | undefined;
}
export type Rules = Readonly<Record<string, Rule>>;

export function rule(expected: string, accepts: (value: unknown) => boolean): Rule {
  return (value) => (accepts(value) ? undefined : expected);
}

/** Returns a rule that accepts what `accepts` does, and converts other values with `convert`. */
export function converting(accepts: Rule, convert: NonNullable<Rule["convert"]>): Rule {
  return Object.assign((value: unknown) => accepts(value), {
    convert: (value: unknown) => convert(value) ?? accepts.convert?.(value),
  });
}

/** Null means that the option is absent. */
export function optional(accepts: Rule): Rule {
  return converting(accepts, (value) => (value === null ? { value: undefined } : undefined));
}

/** An unacceptable value is used as it is. */
export function advisory(accepts: Rule): Rule {
  return converting(accepts, (value) => ({ value }));
}

/** Converts bigints, and numbers as text, such as those from environment variables. */
export function numeric(accepts: Rule, round = (value: number) => value): Rule {
  return converting(accepts, (given) => {
    const isText = typeof given === "string" && given.trim() !== "";
    if (!isText && typeof given !== "bigint" && typeof given !== "number") return undefined;
    const value = round(Number(given));
    return accepts(value) === undefined ? { value } : undefined;
  });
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
export const aBoolean = converting(
  rule("true or false", (value) => typeof value === "boolean"),
  // Any other text, such as "false", would count as true.
  (value) =>
    typeof value === "string" && !["", "true", "1"].includes(value)
      ? undefined
      : { value: Boolean(value) },
);
export const aFunction = rule("a function", (value) => typeof value === "function");
export const anArray = rule("an array", Array.isArray);
const isCount = (value: unknown): boolean => Number.isSafeInteger(value) && Number(value) >= 0;
export const aCount = numeric(rule("an integer of at least 0", isCount));
export const aDuration = optional(
  numeric(
    rule("a number of milliseconds", (value) => typeof value === "number" && !Number.isNaN(value)),
  ),
);
export const aTtl = numeric(rule("a whole number of seconds", isCount), Math.trunc);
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

/**
 * The value, or what it clearly means.
 * @throws {TypeError}
 */
export function check<T>(name: string, value: T, accepts: Rule): T {
  const expected = accepts(value);
  if (expected === undefined) return value;
  const converted = accepts.convert?.(value);
  if (converted === undefined) {
    throw new TypeError(`${name} must be ${expected}, not ${describe(value)}`);
  }
  warn(`${name} should be ${expected}, not ${describe(value)}`);
  return converted.value as T;
}

/** Whether the result would be wrong if this unknown property were ignored. */
export type Misleads = (property: string, object: Record<string, unknown>) => boolean;

/**
 * Unknown properties mislead if they stand for a known one that is absent: as a misspelling of it, or
 * as its name in other clients.
 * @param synonyms by the known property; those under "" ask for something that the call cannot do
 */
export function standsFor(synonyms: Readonly<Record<string, readonly string[]>>): Misleads {
  return (property, object) =>
    Object.entries(synonyms).some(
      ([known, others]) =>
        object[known] === undefined &&
        (others.includes(property) || nearestWord(property, [known]) !== undefined),
    );
}

/**
 * The known properties of an object, checked and converted. One that is undefined counts as absent.
 * @throws {TypeError} for a value of the wrong kind, or an unknown property that misleads
 */
export function checkProperties<T>(name: string, object: T, rules: Rules, misleads?: Misleads): T {
  if (object === undefined) return object;
  const known = (): string => Object.keys(rules).join(", ");
  if (!isObject(object) || types.isPromise(object) || Symbol.iterator in object) {
    // One text for all numbers, so that the indexes of a `map` cause one warning.
    const given = typeof object === "number" ? "a number" : describe(object);
    const problem = `an object with ${known()}, not ${given}`;
    if (types.isPromise(object)) throw new TypeError(`${name} must be ${problem}`);
    warn(`${name} should be ${problem}`);
    return {} as T;
  }
  const unknown = Object.keys(object).filter(
    (property) => !Object.hasOwn(rules, property) && object[property] !== undefined,
  );
  const wrong = unknown.find((property) => misleads?.(property, object));
  if (wrong !== undefined) {
    throw new TypeError(`unknown property \`${wrong}\` in ${name}; expected ${known()}`);
  }
  if (unknown.length > 0) {
    warn(`ignoring \`${unknown.join("`, `")}\` in ${name}; expected ${known()}`);
  }
  const checked: Record<string, unknown> = {};
  for (const [property, accepts] of Object.entries(rules)) {
    const value = object[property];
    if (value !== undefined) checked[property] = check(`\`${property}\``, value, accepts);
  }
  return checked as T;
}

/**
 * Checks the properties of an argument that says what to do. Unlike options, it is rejected if it is
 * no plain object.
 */
export function checkObject<T>(name: string, object: T, rules: Rules, misleads: Misleads): T {
  if (object !== undefined && Object.prototype.toString.call(object) !== "[object Object]") {
    const known = Object.keys(rules).join(", ");
    throw new TypeError(`${name} must be an object with ${known}, not ${describe(object)}`);
  }
  return checkProperties(name, object, rules, misleads);
}
