// SPDX-License-Identifier: Apache-2.0

import { bytesOf } from "../../base/binary-string.ts";
import type { View } from "../../cli/values/kubernetes-view.ts";
import { valueDifference } from "../../cli/values/value-difference.ts";
import { objectName } from "../../kubernetes/kinds.ts";
import { type Change, type ChangeEffect, verbOf } from "../../recovery/changes/change.ts";
import type { LiveChanges } from "../../recovery/changes/live-changes.ts";
import { differenceRows } from "../keys/value-text.ts";
import { type Omittable, omittableOf } from "../keys/view-keys.ts";
import { type Row, row } from "../row.ts";
import { escapeForTerminal } from "../text.ts";

/** Further keys are only named, since the cursor must move at once. */
const DIFFERENCES_MAX = 50;

export interface Details {
  readonly rows: readonly Row[];
  readonly omittable: Omittable;
}

/** The objects of a change with their differences. Edits are short and come first, and what a controller has deleted last. */
export function detailsOf(
  change: Change,
  changes: LiveChanges,
  view: View,
  { width, hasContext }: { readonly width: number; readonly hasContext: boolean },
): Details {
  const omittable = { isSecret: false, isManaged: false };
  const order = ([name, effect]: [string, ChangeEffect]): string =>
    `${+effect.isCascade}${+(verbOf(effect) !== "changed")}${name}`;
  const effects = [...change.effects].filter(([, effect]) => verbOf(effect));
  effects.sort((a, b) => (order(a) < order(b) ? -1 : 1));
  const rows = effects.flatMap(([name, effect], at) => {
    const subject = escapeForTerminal(
      bytesOf(effect.kind === "" ? name : objectName(name, effect)),
    );
    const title = `${verbOf(effect)} ${subject}`;
    if (effect.isCascade) return [row(`${title} (by a controller)`)];
    const values = at < DIFFERENCES_MAX ? changes.valuesOf(name, effect) : undefined;
    if (values === undefined)
      return [row(`${title} (etcdx changes ${change.id} shows its values)`)];
    const key = bytesOf(name);
    const own = omittableOf(key, values.after ?? values.before);
    omittable.isSecret ||= own.isSecret;
    omittable.isManaged ||= own.isManaged;
    const lines = valueDifference({ key, ...values }, view);
    const shown = lines.filter(({ mark }) => hasContext || (mark !== " " && mark !== "@"));
    return [row(title, { bold: true }), ...differenceRows(shown, width)];
  });
  return { rows, omittable };
}
