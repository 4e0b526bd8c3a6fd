// SPDX-License-Identifier: Apache-2.0

import { printable } from "../../base/terminal-text.ts";
import { invalidity } from "../../kubernetes/invalidity.ts";
import { revertFields } from "../../kubernetes/revert-fields.ts";
import { StoredObject } from "../../kubernetes/stored-object.ts";

/** The fields that a reason names. */
const NAMED_MAX = 3;

/** The value to write, or why there is none. */
type Merge =
  | { readonly value: Uint8Array; readonly reason: string | undefined }
  | { readonly value: undefined; readonly reason: string };

/** Takes a mistake out of the present version of an object. Undefined if that has nothing of it. */
export function mergeOf(
  name: string,
  before: StoredObject,
  after: StoredObject,
  now: StoredObject,
): Merge | undefined {
  const result = revertFields(before, after, now);
  if (result.kind === "unchanged") return undefined;
  if (result.kind === "conflict")
    return { value: undefined, reason: `a later write has also changed ${named(result.fields)}` };
  const { value, keptFields } = result;
  const problem = invalidity(StoredObject.of(name, value), now, keptFields);
  if (problem !== undefined) return { value: undefined, reason: problem };
  const reason = keptFields.length === 0 ? undefined : `later edits stay: ${named(keptFields)}`;
  return { value, reason };
}

function named(fields: readonly string[]): string {
  const more = fields.length - NAMED_MAX;
  return printable(fields.slice(0, NAMED_MAX).join(", ")) + (more > 0 ? `, and ${more} more` : "");
}
