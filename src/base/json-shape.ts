// SPDX-License-Identifier: Apache-2.0
//
// Describes JSON data, so that one definition gives its type and checks a file. The result has only
// the described fields.

export class ShapeError extends Error {
  override readonly name = "ShapeError";
}

/** @throws {ShapeError} with the path of the first field that differs */
export type Shape<T> = (value: unknown, path: string) => T;
export type TypeOf<S> = S extends Shape<infer T> ? T : never;

function primitive<T>(what: string, is: (value: unknown) => boolean): Shape<T> {
  return (value, path) => {
    if (!is(value)) throw new ShapeError(`${path} is not ${what}`);
    return value as T;
  };
}

export const text = primitive<string>("a string", (value) => typeof value === "string");
export const number = primitive<number>("a number", Number.isFinite);
export const bool = primitive<boolean>("true or false", (value) => typeof value === "boolean");

export function oneOf<const T extends string | number>(...choices: readonly T[]): Shape<T> {
  return primitive(choices.join(" or "), (value) => choices.includes(value as T));
}

export function optional<T>(shape: Shape<T>): Shape<T | undefined> {
  return (value, path) => (value === undefined || value === null ? undefined : shape(value, path));
}

export function list<T>(shape: Shape<T>, lengthMax: number): Shape<readonly T[]> {
  const isList = (value: unknown): boolean => Array.isArray(value) && value.length <= lengthMax;
  const array = primitive<unknown[]>(`a list of at most ${lengthMax} items`, isList);
  return (value, path) => array(value, path).map((item, at) => shape(item, `${path}[${at}]`));
}

export function object<Fields extends Record<string, Shape<unknown>>>(
  fields: Fields,
): Shape<{ readonly [Name in keyof Fields]: TypeOf<Fields[Name]> }> {
  const isObject = (value: unknown): boolean => typeof value === "object" && value !== null;
  const record = primitive<Record<string, unknown>>("an object", isObject);
  return (value, path) => {
    const given = record(value, path);
    const entries = Object.entries(fields).map(([name, shape]) => [
      name,
      shape(given[name], `${path}.${name}`),
    ]);
    return Object.fromEntries(entries);
  };
}
