// SPDX-License-Identifier: Apache-2.0
//
// The API server reserves the node ports and addresses of a Service in keys of their own. A direct write
// bypasses that, and the server's own repair takes up to ten minutes.

import { bytesOf } from "../../base/binary-string.ts";
import { ALLOCATION_KEYS, withAllocations } from "../../kubernetes/allocation.ts";
import { locate } from "../../kubernetes/object-key.ts";
import { isOpaqueObject, type Spec, StoredObject } from "../../kubernetes/stored-object.ts";
import { list, readKeys, unlessDenied } from "./read-keys.ts";
import { restoreKey } from "./restore-key.ts";
import { isWrite, type Step } from "./step.ts";
import { type Cluster, callOptions } from "./undo-request.ts";

/** The attempts to write a bitmap that the API server writes too. */
const ATTEMPTS_MAX = 20;

/**
 * Reserves the ports and addresses of the Services that an undo has written, and releases those that it has removed.
 * @returns false if that was not possible, as for an encrypted Service
 */
export async function allocate(cluster: Cluster, steps: readonly Step[]): Promise<boolean> {
  const written = steps.filter(
    (step) => isWrite(step) && step.revisions?.length && (isService(step) || isBitmap(step)),
  );
  let isWhole = true;
  for (const [root = "", some] of Map.groupBy(written, ({ name }) => locate(name)?.root))
    if (!(await unlessDenied(allocateUnder(cluster, root, some)))) isWhole = false;
  return isWhole;
}

const isService = ({ name }: Step): boolean => name.includes("/services/specs/");
const isBitmap = ({ name, action }: Step): boolean =>
  action === "restore" && ALLOCATION_KEYS.some((key) => name === locate(name)?.root + key);

async function allocateUnder(cluster: Cluster, root: string, steps: readonly Step[]) {
  // The API server itself releases what a terminating Service has.
  const services = steps.filter((it) => isService(it) && !(it.action === "delete" && it.before));
  const kept = services.flatMap(({ name, before }) =>
    before ? [[name, before.value] as const] : [],
  );
  // An earlier bitmap lacks the later Services, which may stay.
  if (steps.some(isBitmap)) kept.push(...(await list(cluster, `${root}services/specs/`, false)));
  const used = kept.flatMap(([name, value]) => StoredObject.of(name, value)?.spec ?? []);
  const released = services.flatMap(({ now }) => now?.spec ?? []);
  for (const key of ALLOCATION_KEYS)
    if (!(await updateBitmap(cluster, root + key, used, released))) return false;
  const addresses = new Set(used.flatMap(({ clusterIPs = [] }) => clusterIPs));
  for (const { name, now } of services)
    for (const address of new Set(now?.spec.clusterIPs).difference(addresses))
      await releaseAddress(cluster, `${root}ipaddresses/${address}`, name);
  const isHidden = ([name, value]: readonly [string, Uint8Array]): boolean =>
    !StoredObject.of(name, value) && isOpaqueObject(name, value);
  return !kept.some(isHidden) && !services.some(({ isOpaque }) => isOpaque);
}

async function updateBitmap(cluster: Cluster, name: string, used: Spec[], released: Spec[]) {
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    const now = (await readKeys(cluster, [name])).get(name);
    const value = now && withAllocations(now.value, used, released);
    if (value === undefined) return true;
    const [key, options] = [bytesOf(name), callOptions(cluster)];
    if ((await restoreKey(cluster.client, key, now, { value, lease: 0n }, options)) === "done")
      return true;
  }
  return false;
}

/** From Kubernetes 1.33, an address is an object that names its Service. */
async function releaseAddress(cluster: Cluster, name: string, service: string): Promise<void> {
  const now = (await readKeys(cluster, [name])).get(name);
  const parent = StoredObject.of(name, now?.value)?.spec.parentRef;
  if (service.endsWith(`/${parent?.namespace}/${parent?.name}`))
    await restoreKey(cluster.client, bytesOf(name), now, undefined, callOptions(cluster));
}
