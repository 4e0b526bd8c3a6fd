// SPDX-License-Identifier: Apache-2.0
//
// The API server stores an object at ROOT/TYPE/NAME, or at ROOT/TYPE/NAMESPACE/NAME. ROOT is one level,
// usually /registry. TYPE has two levels for Services and Endpoints (services/specs), and for custom resources
// (example.com/widgets), whose group always has a dot. A name never has a slash.

export type ObjectScope =
  | { readonly kind: "namespaced"; readonly namespace: string }
  | { readonly kind: "cluster-wide" };

/** The scope of the object at a key; a Namespace counts as a part of itself. Undefined for a key of another form. */
export function scopeOf(key: string): ObjectScope | undefined {
  const [start, , type = "", ...rest] = key.split("/");
  const [first, ...others] = type === "services" || type.includes(".") ? rest.slice(1) : rest;
  if (start !== "" || first === undefined || others.length > 1) return undefined;
  return others.length === 1 || type === "namespaces"
    ? { kind: "namespaced", namespace: first }
    : { kind: "cluster-wide" };
}

/** The API server deletes the allocation of a Service's address while that Service does not exist. */
export function needsItsService(key: string): boolean {
  return /^\/[^/]+\/ipaddresses\/[^/]+$/.test(key);
}
