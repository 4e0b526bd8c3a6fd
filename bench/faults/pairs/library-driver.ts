// SPDX-License-Identifier: Apache-2.0

import { once } from "node:events";
import { Etcd } from "../../../src/library/client.ts";
import { type Driver, RENEWED_TTL, REQUEST_MS } from "./driver.ts";

/** Our own client library. */
export function libraryDriver(urls: readonly string[], cleanup: AsyncDisposableStack): Driver {
  const etcd = new Etcd([...urls], { timeoutMs: REQUEST_MS });
  cleanup.defer(() => etcd.close());
  return {
    put: (key, value) => etcd.put(key, value),
    get: (key) => etcd.get(key),
    async watch(key, onResponse) {
      const watch = etcd.watch(key);
      await watch.started;
      onResponse();
      for await (const event of watch) onResponse(event.type === "put" ? event.version : undefined);
    },
    async holdLease(onRenewed) {
      const { signal } = await etcd.lease(RENEWED_TTL);
      onRenewed();
      await once(signal, "abort");
    },
    async acquire(queue, name, timeoutMs) {
      const options = { timeoutMs, ttl: RENEWED_TTL };
      const hold = await (queue === "lock"
        ? etcd.lock(name, options)
        : etcd.election(name).campaign("candidate", options));
      return () => hold.release();
    },
  };
}
