// SPDX-License-Identifier: Apache-2.0

import { rpcErrors } from "../../api/rpc-errors.ts";
import { bytesOf } from "../../base/binary-string.ts";
import { isRpcError } from "../../client/index.ts";
import { ALLOCATION_KEYS, withAllocated } from "../../kubernetes/allocation.ts";
import { locate } from "../../kubernetes/object-key.ts";
import { StoredObject } from "../../kubernetes/stored-object.ts";
import { readKeys } from "./read-back.ts";
import { restoreKey } from "./restore-key.ts";
import type { Step } from "./undo-plan.ts";
import { type Cluster, callOptions } from "./undo-request.ts";

/** The attempts to write a bitmap that the API server writes too. */
const ATTEMPTS_MAX = 20;

/**
 * Records the ports and addresses of restored Services as allocated, or the next Service could get them.
 * @returns false if that was not possible
 */
export async function allocate(cluster: Cluster, written: readonly Step[]): Promise<boolean> {
  const services = written.flatMap(({ name, action, before }) => {
    const isService = action === "restore" && name.includes("/services/specs/");
    const object = isService ? StoredObject.of(name, before?.value) : undefined;
    return object === undefined ? [] : { root: locate(name)?.root, spec: object.spec };
  });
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
    for (const [root, some] of Map.groupBy(services, ({ root }) => root))
      for (const key of ALLOCATION_KEYS) if (!(await update(root + key, some))) return false;
    return true;
  } catch (error) {
    if (isRpcError(error, rpcErrors.permissionDenied)) return false;
    throw error;
  }
}
