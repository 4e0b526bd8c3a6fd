// SPDX-License-Identifier: Apache-2.0
//
// Controllers can take a write back, so an undo of objects checks its result.

import { setTimeout as sleep } from "node:timers/promises";
import type { KeyValue } from "../../api/gen/mvccpb.ts";
import { isAutomatic, locate, ROUTINE_KEYS } from "../../kubernetes/object-key.ts";
import { differingFields } from "../../kubernetes/revert-fields.ts";
import { isOpaqueObject, StoredObject } from "../../kubernetes/stored-object.ts";
import { DERIVED_TYPES } from "./plan-objects.ts";
import { readKeys } from "./read-keys.ts";
import { isWrite, type Step } from "./step.ts";
import type { Cluster } from "./undo-request.ts";

/** The time that controllers get to react. */
const SETTLE_MS = 2000;
/** Controllers delete and replace these in their ordinary work. */
const REPLACEABLE_TYPES = [...DERIVED_TYPES, "jobs"];

/** The written objects that have not stayed, each with what has become of it. */
export async function readBack(
  cluster: Cluster,
  written: readonly Step[],
): Promise<[Step, string][]> {
  const isObject = ({ name, before, now }: Step): boolean =>
    now !== undefined ||
    (before !== undefined &&
      (isOpaqueObject(name, before.value) || !!StoredObject.of(name, before.value)));
  const steps = written.filter((step) => isWrite(step) && !isReplaceable(step) && isObject(step));
  if (steps.length === 0) return [];
  await sleep(SETTLE_MS);
  const pairs = await readKeys(
    cluster,
    steps.map(({ name }) => name),
  );
  return steps.flatMap((step) => {
    const fate = fateOf(step, pairs.get(step.name));
    return fate === undefined ? [] : [[step, fate] as [Step, string]];
  });
}

/** A controller cannot make the content of its other objects anew, such as a password or a claim's data. */
function isReplaceable({ name, isDerived = false }: Step): boolean {
  const isOfType = REPLACEABLE_TYPES.includes(locate(name)?.type ?? "");
  return isDerived && (isOfType || isAutomatic(name) || ROUTINE_KEYS.test(name));
}

function fateOf(step: Step, kv: KeyValue | undefined): string | undefined {
  const [wanted, found] = [step.before, kv].map((each) => StoredObject.of(step.name, each?.value));
  const isGone = kv === undefined || found?.isTerminating === true;
  if (step.action === "delete") return isGone ? undefined : "it has been created again";
  if (isGone) return "it has been deleted again";
  if (wanted === undefined || found === undefined) return undefined;
  if (wanted.metadata.uid !== found.metadata.uid) return "it has been replaced by a new object";
  // Controllers may add to it. Only the fields that this undo has changed must stay.
  const reverted = step.now && !step.isReplaced ? differingFields(step.now.root, wanted.root) : [];
  const lost = differingFields(wanted.root, found.root).filter((field) => reverted.includes(field));
  return lost.length === 0 ? undefined : `${lost.join(", ")} has been written again`;
}
