// SPDX-License-Identifier: Apache-2.0
//
// Takes one change out of an object that has been written again since.
//
//   before   image: v1, replicas: 2
//   after    image: v2, replicas: 2     the change
//   now      image: v2, replicas: 5     a later edit
//   result   image: v1, replicas: 5
//
// A field that the change and a later edit have both set is a conflict.

import type { Fields, Part } from "./part.ts";
import type { StoredObject } from "./stored-object.ts";

/** The API server and the controllers maintain these, so the present ones stay. */
const MAINTAINED = /^(status|metadata\.(generation|resourceVersion))$/;
/** These record who has set what. If both have changed them, the later record is the better one. */
const RECORDS =
  /^metadata\.(managedFields|annotations\.(kubectl\.kubernetes\.io\/last-applied-configuration|deployment\.kubernetes\.io\/revision)$)/;

export type Reverted =
  | { readonly kind: "unchanged" }
  | {
      readonly kind: "reverted";
      readonly value: Uint8Array;
      readonly keptFields: readonly string[];
    }
  | { readonly kind: "conflict"; readonly fields: readonly string[] };

/** The three must be versions of one object. */
export function revertFields(
  before: StoredObject,
  after: StoredObject,
  now: StoredObject,
): Reverted {
  if (!now.hasEncodingOf(before) || !now.hasEncodingOf(after))
    return { kind: "conflict", fields: ["apiVersion"] };
  const conflicts: string[] = [];
  const root = merged(before.root, after.root, now.root, "", conflicts) ?? now.root;
  if (conflicts.length > 0) return { kind: "conflict", fields: conflicts };
  const reverted = differingFields(now.root, root);
  if (reverted.length === 0) return { kind: "unchanged" };
  const { generation } = now.metadata;
  // Controllers notice a new spec by its generation.
  const isNewSpec = generation && reverted.some((path) => !path.startsWith("metadata."));
  const value = now.with(isNewSpec ? { "metadata.generation": Number(generation) + 1 } : {}, root);
  return { kind: "reverted", value, keptFields: differingFields(after.root, now.root) };
}

/** The paths of the fields that differ, apart from the status and the records of who has set what. */
export function differingFields(
  one: Part | undefined,
  other: Part | undefined,
  path = "",
): string[] {
  if (one?.text === other?.text || MAINTAINED.test(path) || RECORDS.test(path)) return [];
  const [ones, others] = openAll([one, other]) ?? [];
  if (ones === undefined || others === undefined || isReordered(ones, others)) return [path];
  return [...new Set([...ones.parts.keys(), ...others.parts.keys()])].flatMap((name) =>
    differingFields(ones.parts.get(name), others.parts.get(name), childPath(path, name, ones)),
  );
}

function merged(
  before: Part | undefined,
  after: Part | undefined,
  now: Part | undefined,
  path: string,
  conflicts: string[],
): Part | undefined {
  if (before?.text === after?.text || now?.text === before?.text || MAINTAINED.test(path))
    return now;
  // These two contain maintained fields.
  if (now?.text === after?.text && path !== "" && path !== "metadata") return before;
  const [old, changed, present] = openAll([before, after, now]) ?? [];
  if (
    old === undefined ||
    changed === undefined ||
    present === undefined ||
    // The API server sorts the managers by their times.
    (isReordered(old, changed) && !RECORDS.test(path))
  ) {
    if (!RECORDS.test(path)) conflicts.push(path);
    return now;
  }
  const parts = new Map<string, Part>();
  for (const name of mergedOrder([...old.parts.keys()], [...present.parts.keys()])) {
    const [a, b, c] = [old, changed, present].map((fields) => fields.parts.get(name));
    const part = merged(a, b, c, childPath(path, name, present), conflicts);
    if (part !== undefined) parts.set(name, part);
  }
  return parts.size === 0 && present.shape !== "message" ? undefined : present.close(parts);
}

/** An absent map or list is an empty one. An absent message is not: a part of one may be invalid. */
function openAll(parts: readonly (Part | undefined)[]): Fields[] | undefined {
  const opened = parts.map((part) => part?.open());
  const model = opened.find((fields) => fields !== undefined);
  const empty = model && model.shape !== "message" ? { ...model, parts: new Map() } : undefined;
  const all = opened.map((fields, at) => (parts[at] === undefined ? empty : fields));
  return all.every((fields) => fields !== undefined && fields.shape === model?.shape)
    ? (all as Fields[])
    : undefined;
}

function isReordered(one: Fields, other: Fields): boolean {
  if (one.shape !== "list") return false;
  const shared = (a: Fields, b: Fields) => [...a.parts.keys()].filter((name) => b.parts.has(name));
  const [ones, others] = [shared(one, other), shared(other, one)];
  return ones.some((name, at) => name !== others[at]);
}

/** The present names, with each earlier one that is missing after the name that it followed. */
function mergedOrder(earlier: readonly string[], present: readonly string[]): string[] {
  const known = new Set(present);
  const missingAfter = new Map<string | undefined, string[]>([[undefined, []]]);
  let missing = missingAfter.get(undefined) ?? [];
  for (const name of earlier) {
    if (!known.has(name)) {
      missing.push(name);
      continue;
    }
    missing = [];
    missingAfter.set(name, missing);
  }
  return [undefined, ...present].flatMap((name) => [
    ...(name === undefined ? [] : [name]),
    ...(missingAfter.get(name) ?? []),
  ]);
}

function childPath(path: string, name: string, { shape }: Fields): string {
  if (shape === "list") return `${path}[${name}]`;
  return path === "" ? name : `${path}.${name}`;
}
