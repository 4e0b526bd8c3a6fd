// SPDX-License-Identifier: Apache-2.0
// Each client writes 1, 2, 3… to its own key, and waits for each response. Each write must
// replace the last acknowledged one, or a later one whose outcome is unknown. The key's version counts their effects.

import { setTimeout as delay } from "node:timers/promises";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { rpcErrors } from "../../../src/api/rpc-errors.ts";
import { errorText } from "../../../src/base/error-text.ts";
import type { GrpcClient } from "../../../test/support/harness/grpc-client.ts";
import type { Check } from "./check.ts";
import { errorKind } from "./differences.ts";
import { REQUEST_MS } from "./driver.ts";

const WRITE_MS = 200;
/** A little less than the servers' request timeout. On etcd too, a write that failed so late can still take effect. */
const LATE_MS = 6500;

/** Puts a value, and returns the one that it has replaced. A missing key has the version 0. */
export type Swap = (key: string, value: string) => Promise<{ value: string; version: number }>;

export function swapWith(client: GrpcClient): Swap {
  return async (key, value) => {
    const request = { key: Buffer.from(key), value: Buffer.from(value), prevKv: true };
    const { prevKv } = await client.unary(KVService.put, request, { deadlineMs: REQUEST_MS });
    return { value: Buffer.from(prevKv?.value ?? []).toString(), version: prevKv?.version ?? 0 };
  };
}

export class LastWrites implements Check {
  readonly #clients: ReadonlyMap<string, Swap>;
  readonly #violations: string[] = [];
  #running: Promise<unknown> = Promise.resolve();
  #isStopped = false;

  constructor(clients: ReadonlyMap<string, Swap>) {
    this.#clients = clients;
  }

  start(): void {
    this.#running = Promise.all([...this.#clients].map(([name, swap]) => this.#write(name, swap)));
  }

  async finish(): Promise<string[]> {
    this.#isStopped = true;
    await this.#running;
    return this.#violations;
  }

  async #write(name: string, swap: Swap): Promise<void> {
    const mayComeLate = new Set<number>();
    let acknowledged = 0;
    const effects = { least: 0, most: 0 };
    // The write that begins after the stop checks the one before it.
    for (let number = 1, isLast = false; !isLast; number++, await delay(WRITE_MS)) {
      isLast = this.#isStopped;
      const beganMs = performance.now();
      try {
        const { value, version } = await swap(`last/${name}`, String(number));
        const previous = Number(value);
        if (previous === number || (previous < acknowledged && !mayComeLate.has(previous))) {
          const found = `${previous} after ${acknowledged} was acknowledged`;
          this.#violations.push(`${name} found its write ${found}`);
        }
        acknowledged = number;
        if (version < effects.least || version > effects.most) {
          const expected = `${effects.least} to ${effects.most} writes`;
          this.#violations.push(`the key of ${name} has version ${version} after ${expected}`);
        }
        effects.least++;
        effects.most++;
      } catch (error) {
        if (!errorText(error).endsWith(rpcErrors.leaderChanged.message)) effects.most++;
        const isLate = performance.now() - beganMs >= LATE_MS;
        if (isLate || errorKind(errorText(error)) === "lost connection") mayComeLate.add(number);
      }
    }
    if (acknowledged === 0) this.#violations.push(`no write of ${name} has succeeded`);
  }
}
