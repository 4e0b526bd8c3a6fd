// SPDX-License-Identifier: Apache-2.0
//
// A version that was valid once can do harm now, because of what has happened outside the object.

import { printable } from "../base/terminal-text.ts";
import { partAt } from "./part.ts";
import type { StoredObject } from "./stored-object.ts";

/** Why `now` must not be overwritten with `next`; undefined if no reason is known. */
export function irreversibility(next: StoredObject, now: StoredObject): string | undefined {
  if (now.is("CustomResourceDefinition")) {
    const { storedVersions: recorded = [] } = next.status;
    const lost = now.status.storedVersions?.find(
      (version) => !hasVersion(next, version) || !recorded.includes(version),
    );
    return (
      lost &&
      `resources may be stored in its version ${printable(lost)}, and could not be read without it`
    );
  }
  if (now.metadata.uid !== next.metadata.uid) return undefined;
  const [spec, nextSpec] = [now, next].map(({ root }) => partAt(root, "spec")?.text);
  return now.is("PersistentVolumeClaim") && spec !== nextSpec
    ? "the spec of a claim cannot be reverted, and a volume cannot shrink"
    : undefined;
}

/** One resource in a version that its definition lacks makes every list of its type fail. */
export function hasVersion(definition: StoredObject, version: string): boolean {
  return definition.spec.versions?.some(({ name }) => name === version) ?? true;
}
