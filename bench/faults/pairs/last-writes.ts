// SPDX-License-Identifier: Apache-2.0
// At each member, one client writes 1, 2, 3… to its own key, and waits for each response. Each write must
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

export class LastWrites implements Check {
  readonly #clients: readonly GrpcClient[];
  readonly #violations: string[] = [];
  #running: Promise<unknown> = Promise.resolve();
  #isStopped = false;

  constructor(clients: readonly GrpcClient[]) {
    this.#clients = clients;
  }

  start(): void {
    this.#running = Promise.all(this.#clients.map((client, at) => this.#write(client, at)));
  }

  async finish(): Promise<string[]> {
    this.#isStopped = true;
    await this.#running;
    return this.#violations;
  }

  async #write(client: GrpcClient, member: number): Promise<void> {
    const key = Buffer.from(`last/${member}`);
    const mayComeLate = new Set<number>();
    let acknowledged = 0;
    const effects = { least: 0, most: 0 };
    // The write that begins after the stop checks the one before it.
    for (let number = 1, isLast = false; !isLast; number++, await delay(WRITE_MS)) {
      isLast = this.#isStopped;
      const beganMs = performance.now();
      const request = { key, value: Buffer.from(String(number)), prevKv: true };
      try {
        const { prevKv } = await client.unary(KVService.put, request, { deadlineMs: REQUEST_MS });
        const previous = Number(Buffer.from(prevKv?.value ?? []).toString());
        if (previous === number || (previous < acknowledged && !mayComeLate.has(previous))) {
          const found = `${previous} after ${acknowledged} was acknowledged`;
          this.#violations.push(`the client of member ${member} found its write ${found}`);
        }
        acknowledged = number;
        const version = prevKv?.version ?? 0;
        if (version < effects.least || version > effects.most) {
          const expected = `${effects.least} to ${effects.most} writes`;
          this.#violations.push(
            `the key of member ${member} has version ${version} after ${expected}`,
          );
        }
        effects.least++;
        effects.most++;
      } catch (error) {
        if (!errorText(error).endsWith(rpcErrors.leaderChanged.message)) effects.most++;
        const isLate = performance.now() - beganMs >= LATE_MS;
        if (isLate || errorKind(errorText(error)) === "lost connection") mayComeLate.add(number);
      }
    }
    if (acknowledged === 0) this.#violations.push(`no write at member ${member} has succeeded`);
  }
}
