// SPDX-License-Identifier: Apache-2.0

import type { Change } from "./change.ts";
import { DELETE, DIRECT, HELM, type ObjectWrite, UNKNOWN } from "./object-write.ts";

/** These commands do the same to each of their objects. */
const SWEEPS = /^(kubectl-(label|annotate|patch|edit|rollout|taint|cordon)|\(unknown\))/;
/** These write the objects of a file, which may include encrypted ones. */
const APPLIES = /^kubectl(-create|-client-side-apply|-replace)?$/;
const REPLACES = /^kubectl(-replace)?$/;

/** How a write relates to the last write of an action. */
export interface Distance {
  readonly hasPaused: boolean;
  readonly isClose: boolean;
  /** Whether both have set the same fields, or have created or deleted the same kind. */
  readonly isAlike: boolean;
  /** Whether the action is a release of Helm that is not complete yet. */
  readonly isPending: boolean;
}

/** Whether a write belongs to the action that has made a change so far. */
export function continues(change: Change, write: ObjectWrite, distance: Distance): boolean {
  const { author, action, namespace, name } = write;
  const { hasPaused, isClose, isAlike, isPending } = distance;
  const isHere = change.places.has(namespace);
  // Each run of Helm begins with a new record.
  if (write.isHelmRelease && action === "created")
    return author === DIRECT && change.author === DIRECT && !hasPaused;
  if (author === HELM && isPending) return isHere || !write.isHelmRelease;
  if (hasPaused) return false;
  // Helm deletes too, and its encrypted Secrets have no author.
  if (change.author === HELM)
    return [HELM, DELETE, UNKNOWN].includes(author) && (isHere || (isClose && namespace === ""));
  const effect = change.effects.get(name);
  if (change.author === DIRECT)
    return author === DIRECT || (isClose && (effect !== undefined || author === UNKNOWN));
  if (effect !== undefined)
    return (
      effect.existed && !effect.exists && (REPLACES.test(author) || (author === DIRECT && isClose))
    );
  if (action === "deleted") {
    const isRelated = isAlike || namespace === "" || change.places.has("");
    return change.author === DELETE && (isHere || (isClose && isRelated));
  }
  if (author === change.author) return SWEEPS.test(author) ? isAlike : isHere || isClose;
  if (author !== UNKNOWN && change.author !== UNKNOWN) return false;
  const isOfFile = APPLIES.test(author === UNKNOWN ? change.author : author);
  return isClose && (isAlike || (isHere && isOfFile));
}
