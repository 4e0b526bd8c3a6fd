// SPDX-License-Identifier: Apache-2.0

import type { Etcd } from "../../../src/library/client.ts";
import type { EventLog } from "./event-log.ts";

/** Keys from here on are nobody's business; large values go there. */
export const UNWATCHED = "~";

/** A watcher at each client, from the first revision on, until the clients are closed. */
export async function watchAll(log: EventLog, clients: readonly Etcd[]): Promise<void> {
  const watch = async (etcd: Etcd, at: number): Promise<void> => {
    const reader = log.reader(`watcher ${at + 1}`);
    const changes = etcd.watch({ to: UNWATCHED }, { after: 0, timeoutMs: Infinity });
    for await (const change of changes) reader.saw(change);
  };
  await Promise.all(clients.map(watch));
}
