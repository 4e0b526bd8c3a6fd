// SPDX-License-Identifier: Apache-2.0

import { setTimeout as pause } from "node:timers/promises";
import { KVService, LeaseService } from "../../api/gen/etcdserverpb.ts";
import { Client, type ClientOptions } from "../../client/index.ts";

export const SAMPLE_PREFIX = "/sample/";
const STEP_MS = 100;
const STEP_MS_MAX = 2000;
/** The load overwrites this many keys in turn, so only their history grows. */
const ORDERS = 50;
const LEASE_SECONDS = 30;
const SERVICES = ["web", "api", "worker"];

/** Writes and reads keys under `SAMPLE_PREFIX` about ten times a second, so that `top` has something to show. */
export class SampleLoad {
  readonly #options: ClientOptions;
  #running: AbortController | undefined;

  constructor(options: ClientOptions) {
    this.#options = options;
  }

  get isRunning(): boolean {
    return this.#running !== undefined;
  }

  start(): void {
    if (this.#running !== undefined) return;
    this.#running = new AbortController();
    void this.#run(this.#running.signal);
  }

  stop(): void {
    this.#running?.abort();
    this.#running = undefined;
  }

  async #run(signal: AbortSignal): Promise<void> {
    const client = new Client(this.#options);
    let step = 0;
    while (!signal.aborted) {
      try {
        await sendStep(client, step, signal);
        step++;
      } catch {
        // Killing members is what the cluster is for, and `top` shows the outage.
      }
      await pause(STEP_MS);
    }
    client.close();
  }
}

async function sendStep(client: Client, step: number, signal: AbortSignal): Promise<void> {
  const options = { deadlineMs: Date.now() + STEP_MS_MAX, signal };
  const put = (key: string, value: object, lease = 0n) => {
    const request = { key: SAMPLE_PREFIX + key, value: JSON.stringify(value), lease };
    return client.call(KVService.put, request, options);
  };
  const order = step % ORDERS;
  if (order === 0) {
    const { ID: id } = await client.call(LeaseService.leaseGrant, { TTL: LEASE_SECONDS }, options);
    for (const name of SERVICES) await put(`services/${name}`, { host: `${name}.example.com` }, id);
    await put("config/shop", { currency: "EUR", release: step / ORDERS + 1 });
  }
  await put(`orders/${1000 + order}`, { items: 1 + (step % 7), paid: step % 3 !== 0 });
  await client.call(KVService.range, { key: `${SAMPLE_PREFIX}config/shop` }, options);
}
