// SPDX-License-Identifier: Apache-2.0
// etcd's Go client, which runs in test/interop/go/load/driver.go.

import { startGoLoad } from "../../cluster/go-load.ts";
import {
  type Driver,
  ENDLESS_MS,
  type Grant,
  queueKey,
  RENEWED_TTL,
  REQUEST_MS,
} from "./driver.ts";
import type { Swap } from "./last-writes.ts";

interface Reply {
  readonly id: number;
  readonly progress: boolean;
  readonly error: string;
  readonly version?: number;
  readonly value?: string;
}

export interface GoDriver extends Driver {
  readonly swap: Swap;
}

/** Returns the function that creates a client. All clients share one process. */
export async function goDrivers(
  grant: Grant,
  cleanup: AsyncDisposableStack,
): Promise<(urls: readonly string[]) => Promise<GoDriver>> {
  const program = await startGoLoad(["-drive"], cleanup);
  const listeners = new Map<number, (reply: Reply) => void>();
  let lastId = 0;
  const read = async (): Promise<never> => {
    for (;;) {
      const reply = JSON.parse(await program.read()) as Reply;
      listeners.get(reply.id)?.(reply);
      if (!reply.progress) listeners.delete(reply.id);
    }
  };
  read().catch((error: unknown) => {
    for (const [id, listener] of listeners) listener({ id, progress: false, error: `${error}` });
  });

  return async (urls) => {
    const send = (command: object, onProgress?: (reply: Reply) => void): Promise<void> =>
      new Promise((resolve, reject) => {
        listeners.set(++lastId, (reply) => {
          const { progress, error } = reply;
          if (progress) onProgress?.(reply);
          else if (error === "") resolve();
          else reject(new Error(error));
        });
        const common = { id: lastId, endpoints: urls.join(), timeoutMs: REQUEST_MS };
        program.send(JSON.stringify({ ...common, ...command }));
      });
    const [renewed, lease] = [await grant(RENEWED_TTL), await grant(ENDLESS_MS / 1000)];
    return {
      put: (key, value) => send({ operation: "put", key, value }),
      async swap(key, value) {
        let previous: Reply | undefined;
        await send({ operation: "swap", key, value }, (reply) => {
          previous = reply;
        });
        return { value: previous?.value ?? "", version: previous?.version ?? 0 };
      },
      get: (key) => send({ operation: "get", key }),
      watch: (key, onResponse) =>
        send({ operation: "watch", key, timeoutMs: ENDLESS_MS }, ({ version }) =>
          onResponse(version),
        ),
      holdLease: (onRenewed) =>
        send({ operation: "renew", lease: renewed, timeoutMs: ENDLESS_MS }, onRenewed),
      async acquire(operation, key, timeoutMs) {
        await send({ operation, key, lease, timeoutMs });
        return () => send({ operation: "delete", key: queueKey(key, lease) });
      },
    };
  };
}
