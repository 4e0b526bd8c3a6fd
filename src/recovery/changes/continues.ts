// SPDX-License-Identifier: Apache-2.0

import type { Change } from "./change.ts";
import { DELETE, DIRECT, HELM, type ObjectWrite, UNKNOWN } from "./object-write.ts";

/** These commands do the same to each of their objects. */
const SWEEPS = /^(kubectl-(label|annotate|patch|edit|rollout|taint|cordon)|\(unknown\))/;
/** These write the objects of a file, which may include encrypted ones. */
const APPLIES = /^kubectl(-create|-client-side-apply|-replace)?$/;
/** These can delete an object, and create it again. */
export const REPLACES = /^kubectl(-replace)?$/;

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
  if (change.author === HELM) return continuesHelm(change, write, distance);
  if (distance.hasPaused) return false;
  if (change.author === DIRECT) return continuesUndo(write, distance);
  // A request to the API server is no part of an undo, and must not give its name to one.
  if (write.author === DIRECT && change.requester !== undefined) return false;
  if (write.isHelmRecord && write.author === HELM) return false;
  const effect = change.effects.get(write.name);
  if (effect !== undefined) {
    const isReplacing =
      REPLACES.test(write.author) || (write.author === DIRECT && distance.isClose);
    return effect.existed && !effect.exists && isReplacing;
  }
  return write.action === "deleted"
    ? continuesWithDelete(change, write, distance)
    : continuesWithPut(change, write, distance);
}

function continuesHelm({ places }: Change, write: ObjectWrite, distance: Distance): boolean {
  const { author, action, namespace, isHelmRecord } = write;
  const isHere = places.has(namespace);
  // Each run of Helm begins with a new record.
  if (isHelmRecord && (action === "created" || author !== HELM)) return false;
  if (author === HELM && distance.isPending) return isHere || !isHelmRecord;
  // Helm deletes too, and its encrypted Secrets have no author.
  const isNear = !distance.hasPaused && (isHere || (distance.isClose && namespace === ""));
  return isNear && [HELM, DELETE, UNKNOWN].includes(author);
}

/** An undo writes without a pause, and only some of its writes show that they have bypassed the API server. */
function continuesUndo({ author, requester }: ObjectWrite, { isClose }: Distance): boolean {
  const isUnexplained = requester === undefined && (author === UNKNOWN || author === DELETE);
  return author === DIRECT || (isClose && isUnexplained);
}

function continuesWithDelete(
  { author, places }: Change,
  { namespace, object }: ObjectWrite,
  { isClose, isAlike }: Distance,
): boolean {
  const isHere = places.has(namespace);
  if (author === DELETE)
    return isHere || (isClose && (isAlike || namespace === "" || places.has("")));
  // An apply that prunes deletes only objects that it has applied before.
  const isApplied = object?.metadata.managedFields?.some(({ manager }) => manager === author);
  return isHere && isApplied === true && mayDelete(author);
}

function continuesWithPut(change: Change, write: ObjectWrite, distance: Distance): boolean {
  const { author } = write;
  const { isClose, isAlike } = distance;
  const isHere = change.places.has(write.namespace);
  if (author === change.author) return SWEEPS.test(author) ? isAlike : isHere || isClose;
  if (author !== UNKNOWN && change.author !== UNKNOWN) return false;
  const isOfFile = APPLIES.test(author === UNKNOWN ? change.author : author);
  return isClose && (isAlike || author === DIRECT || (isHere && isOfFile));
}

/** Of kubectl's commands that write, only `apply` and `replace` delete too. */
export function mayDelete(author: string): boolean {
  return !/^kubectl-(?!client-side-apply|replace)/.test(author);
}
