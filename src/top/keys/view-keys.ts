// SPDX-License-Identifier: Apache-2.0

import {
  isSecret,
  kubernetesObject,
  MANAGED_FIELDS,
  type View,
} from "../../cli/values/kubernetes-view.ts";
import type { Hint } from "../screen.ts";
import type { Key } from "../terminal/keys.ts";

export const FOLDED: View = { showsSecrets: false, showsManagedFields: false };

/** The view after a key; undefined for a key that does not change it. */
export function viewAfter(view: View, key: Key): View | undefined {
  if (key === "x") return { ...view, showsSecrets: !view.showsSecrets };
  return key === "m" ? { ...view, showsManagedFields: !view.showsManagedFields } : undefined;
}

/** The parts of a value that a view can hide. */
export interface Omittable {
  readonly isSecret: boolean;
  readonly isManaged: boolean;
}

export function omittableOf(key: Uint8Array, value: Uint8Array | undefined): Omittable {
  const object = value && kubernetesObject(value);
  const isManaged = Object.hasOwn(object?.["metadata"] ?? {}, MANAGED_FIELDS);
  return { isSecret: isSecret(key, object), isManaged };
}

export function viewHints(view: View, omittable: Omittable | undefined): Hint[] {
  const secret: Hint = ["x", view.showsSecrets ? "hide" : "show"];
  const managed: Hint = ["m", MANAGED_FIELDS];
  return [...(omittable?.isSecret ? [secret] : []), ...(omittable?.isManaged ? [managed] : [])];
}
