// SPDX-License-Identifier: Apache-2.0

import { rpcErrors } from "../../api/rpc-errors.ts";
import { bytesOf } from "../../base/binary-string.ts";
import { isRpcError } from "../../client/index.ts";
import { ALLOCATION_KEYS, withAllocated } from "../../kubernetes/allocation.ts";
import { locate } from "../../kubernetes/object-key.ts";
import { isOpaqueObject, type Spec, StoredObject } from "../../kubernetes/stored-object.ts";
import { readKeys } from "./read-back.ts";
import { list } from "./read-related-objects.ts";
import { restoreKey } from "./restore-key.ts";
import type { Step } from "./undo-plan.ts";
import { type Cluster, callOptions } from "./undo-request.ts";

/** The attempts to write a bitmap that the API server writes too. */
const ATTEMPTS_MAX = 20;

/**
 * Records the ports and addresses of restored Services as allocated, or the next Service could get them.
 * @returns false if that was not possible, as for an encrypted Service
 */
export async function allocate(cluster: Cluster, written: readonly Step[]): Promise<boolean> {
  const services: { root: string | undefined; spec: Spec }[] = [];
  let isWhole = true;
  const add = (name: string, value: Uint8Array): void => {
    const object = StoredObject.of(name, value);
    if (object !== undefined) services.push({ root: locate(name)?.root, spec: object.spec });
    else if (isOpaqueObject(name, value)) isWhole = false;
  };
  const rewound = new Set<string | undefined>();
  for (const { name, action, before } of written) {
    if (action !== "restore" || before === undefined) continue;
    if (name.includes("/services/specs/")) add(name, before.value);
    const root = locate(name)?.root;
    if (ALLOCATION_KEYS.some((key) => name === root + key)) rewound.add(root);
  }
  const update = async (name: string, some: typeof services): Promise<boolean> => {
    const specs = some.map(({ spec }) => spec);
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      const now = (await readKeys(cluster, [name])).get(name);
      const value = now && withAllocated(now.value, specs);
      if (value === undefined) return true;
      const [key, options] = [bytesOf(name), callOptions(cluster)];
      if ((await restoreKey(cluster.client, key, now, { value, lease: 0n }, options)) === "done")
        return true;
    }
    return false;
  };
  try {
    // An earlier bitmap lacks the later Services, which may stay.
    for (const root of rewound)
      for (const pair of await list(cluster, `${root}services/specs/`, false)) add(...pair);
    for (const [root, some] of Map.groupBy(services, ({ root }) => root))
      for (const key of ALLOCATION_KEYS) if (!(await update(root + key, some))) return false;
    return isWhole;
  } catch (error) {
    if (isRpcError(error, rpcErrors.permissionDenied)) return false;
    throw error;
  }
}
