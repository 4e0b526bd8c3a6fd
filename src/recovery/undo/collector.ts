// SPDX-License-Identifier: Apache-2.0
//
// Kubernetes' garbage collector remembers the UIDs of deleted owners, and does not forget one that returns.
// Usually it sees the owner return, and does not ask its memory. But it watches a restored kind only after up
// to 30 s:
//
//   a Machine owns a Disk, which owns a claim, and the definitions of both kinds are deleted
//   an undo restores them all
//   the collector sees the claim, and looks up its owner, the Disk
//   it remembers the Disk's owner as deleted, and so deletes the Disk, and then the claim
//
// Only a new process has no such memory.

import { rpcErrors } from "../../api/rpc-errors.ts";
import { bytesOf } from "../../base/binary-string.ts";
import { isRpcError } from "../../client/index.ts";
import { definitionKey, locate, rootsWith } from "../../kubernetes/object-key.ts";
import { StoredObject } from "../../kubernetes/stored-object.ts";
import type { ClusterHistory } from "../history/cluster-history.ts";
import { shown } from "./conflict.ts";
import type { Step } from "./step.ts";

type History = Pick<ClusterHistory, "read" | "oldest">;

/**
 * Why the collector may delete what the steps bring back; empty if it will not.
 * @param revision the last one of the mistake
 */
export async function collectorDoubts(
  history: History,
  steps: readonly Step[],
  revision: number,
): Promise<string[]> {
  const name = endangeredKey(steps);
  if (name === undefined || (await hasRestarted(history, name, revision))) return [];
  return [
    `kube-controller-manager may remember the owner of ${shown(name)} as deleted, and would then delete it again, with all that it owns. ` +
      "Restart kube-controller-manager, and repeat the undo. If it runs without leader election, etcd does not show the restart, so add --force then",
  ];
}

/** A resource that returns with its definition, with an owner, and with a dependent. */
function endangeredKey(steps: readonly Step[]): string | undefined {
  const returning = new Map(
    steps
      .filter(({ action, now }) => action === "restore" && (now === undefined || now.isTerminating))
      .map(({ name, before }) => [name, StoredObject.of(name, before?.value)]),
  );
  const objects = [...returning.values()].filter((object) => object !== undefined);
  const uids = new Set(objects.map(({ metadata }) => metadata.uid));
  const owners = new Set(objects.flatMap((object) => object.owners));
  return returning
    .entries()
    .find(
      ([name, object]) =>
        returning.has(definitionKey(name) ?? "") &&
        owners.has(object?.metadata.uid ?? "") &&
        object?.owners.some((uid) => uids.has(uid)),
    )?.[0];
}

/** Each process of the controller manager holds its lease under a name of its own. */
async function hasRestarted(history: History, name: string, revision: number): Promise<boolean> {
  const [root] = rootsWith(locate(name)?.root ?? "");
  const lease = `${root}leases/kube-system/kube-controller-manager`;
  const key = bytesOf(lease);
  try {
    const now = await history.read(key);
    // After a compaction, the oldest revision serves: a restart since then has also followed the mistake.
    const earliest = Math.max(revision, await history.oldest(key));
    const then = await history.read(key, Math.min(earliest, now.current));
    const [present, earlier] = [now, then].map(
      ({ kv }) => StoredObject.of(lease, kv?.value)?.spec.holderIdentity,
    );
    return !!earlier && present !== undefined && present !== earlier;
  } catch (error) {
    if (isRpcError(error, rpcErrors.permissionDenied)) return false;
    throw error;
  }
}
