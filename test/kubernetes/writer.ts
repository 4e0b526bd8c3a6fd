// SPDX-License-Identifier: Apache-2.0

import { setTimeout as delay } from "node:timers/promises";
import { KVService } from "../../src/api/gen/etcdserverpb.ts";
import type { Client } from "../../src/client/index.ts";

const WRITE_GAP_MS = 100;
const CALL_MS_MAX = 10_000;

/** Writes a new key after the other, and remembers those that were acknowledged. */
export class Writer {
  readonly acknowledged: string[] = [];
  /** The longest time between two acknowledgements. */
  pauseMs = 0;
  failures = 0;
  readonly #ended: Promise<void>;
  #isStopped = false;

  constructor(client: Client, prefix: string) {
    this.#ended = this.#run(client, prefix);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#ended;
  }

  async #run(client: Client, prefix: string): Promise<void> {
    let lastMs: number | undefined;
    for (let count = 0; !this.#isStopped; count++, await delay(WRITE_GAP_MS)) {
      const key = `${prefix}${count}`;
      const put = client.call(KVService.put, { key }, { deadlineMs: Date.now() + CALL_MS_MAX });
      const isAcknowledged = await put.then(Boolean, () => false);
      const nowMs = performance.now();
      this.pauseMs = Math.max(this.pauseMs, nowMs - (lastMs ?? nowMs));
      if (!isAcknowledged) {
        this.failures++;
        continue;
      }
      this.acknowledged.push(key);
      lastMs = nowMs;
    }
  }
}
