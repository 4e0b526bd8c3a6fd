// SPDX-License-Identifier: Apache-2.0
//
// An undo of what Argo CD or Flux has applied lasts only until their next pass.

import { exactJson } from "../../base/exact-json.ts";
import { isSuspended, type Reconciler, reconcilerOf } from "../../kubernetes/gitops.ts";
import { locate } from "../../kubernetes/object-key.ts";
import { StoredObject } from "../../kubernetes/stored-object.ts";
import { commandText, shown } from "./conflict.ts";
import { list, readKeys, unlessDenied } from "./read-keys.ts";
import { isWrite, type Step } from "./step.ts";
import type { Cluster } from "./undo-request.ts";

/** One sentence for each source that is not known to be suspended, and whose writes the steps revert. */
export async function activeReconcilers(
  cluster: Cluster,
  steps: readonly Step[],
): Promise<string[]> {
  const reverted = steps.filter(isWrite).flatMap((step) => {
    const reconciler = revertedReconciler(step);
    return reconciler === undefined ? [] : { name: step.name, reconciler };
  });
  // Some objects of a source lack its mark, such as the records of Helm.
  const marked = new Set(reverted.flatMap(({ reconciler: { name, type } }) => (name ? type : [])));
  const bySource = Map.groupBy(
    reverted.filter(({ reconciler: { name, type } }) => name || !marked.has(type)),
    ({ reconciler }) => commandText(...reconciler.suspension),
  );
  const texts: string[] = [];
  for (const [command, [first, ...others]] of bySource) {
    if (first === undefined) continue;
    const source = await unlessDenied(sourceOf(cluster, first.name, first.reconciler));
    if (source !== undefined && isSuspended(source)) continue;
    const objects = shown(first.name) + (others.length > 0 ? ` and ${others.length} more` : "");
    const doubt = source ? "" : ", unless it is suspended, which this cluster does not show";
    texts.push(
      `${first.reconciler.program} manages ${objects}, and will apply the mistake again${doubt}; revert the commit, and until then suspend it with ${command}`,
    );
  }
  return texts;
}

/** A person's edit of a managed object is no concern: its undo returns to what the repository has. */
function revertedReconciler({ name, action, before, now, mistake }: Step): Reconciler | undefined {
  const wanted = action === "restore" ? StoredObject.of(name, before?.value) : undefined;
  const object = now ?? wanted;
  const reconciler = object && !object.isControlled ? reconcilerOf(object) : undefined;
  if (reconciler === undefined || mistake?.isCascade) return undefined;
  const { manager } = reconciler;
  if (mistake?.manager !== undefined) return manager.test(mistake.manager) ? reconciler : undefined;
  // A delete has no author. But the program would have brought back an object that it still wants.
  if (now === undefined || now.isTerminating) return reconciler;
  const [present, earlier] = [now, wanted].map((each) =>
    exactJson(each?.metadata.managedFields?.filter((it) => manager.test(it.manager ?? "")) ?? []),
  );
  return present === earlier ? undefined : reconciler;
}

/** Undefined if the marks name none, or if another cluster has it. */
async function sourceOf(cluster: Cluster, key: string, { type, name, namespace }: Reconciler) {
  if (name === undefined) return undefined;
  const prefix = `${locate(key)?.root}${type}/`;
  const names =
    namespace === undefined
      ? (await list(cluster, prefix, true)).map(([each]) => each)
      : [`${prefix}${namespace}/${name}`];
  const pairs = await readKeys(
    cluster,
    names.filter((each) => each.endsWith(`/${name}`)),
  );
  const sources = [...pairs].flatMap(([each, { value }]) => StoredObject.of(each, value) ?? []);
  return sources.find((source) => !isSuspended(source)) ?? sources[0];
}
