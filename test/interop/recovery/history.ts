// SPDX-License-Identifier: Apache-2.0

import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import type { TestCluster } from "../../support/harness/cluster.ts";
import type { GrpcClient } from "../../support/harness/grpc-client.ts";
import type { SeededRandom } from "../../support/harness/seeded-random.ts";

export const PREFIX = "/app/";
export const KEYS = 40;
const WRITERS = 8;

export type Keys = Record<string, string>;

/** One revision. It was committed between the two times. */
interface Change {
  readonly revision: number;
  readonly sentMs: number;
  readonly acknowledgedMs: number;
  readonly key: string;
  /** Undefined for a delete. */
  readonly value: string | undefined;
}

/** Makes all writes of a run, and so knows the state of each revision and its time. */
export class History {
  readonly #cluster: TestCluster;
  readonly #random: SeededRandom;
  readonly #changes: Change[] = [];
  #values = 0;

  constructor(cluster: TestCluster, random: SeededRandom) {
    this.#cluster = cluster;
    this.#random = random;
  }

  get revision(): number {
    return this.#changes.at(-1)?.revision ?? 0;
  }

  /** Puts and deletes random keys concurrently. The first request is a put. */
  async write(count: number): Promise<void> {
    const pending = Array.from({ length: count }, (_, at) => ({
      key: `${PREFIX}${this.#random.intBelow(KEYS)}`,
      value: at > 0 && this.#random.chance(30) ? undefined : `v${this.#values++}`,
    }));
    await this.#cluster.ask(0, async (client) => {
      const writer = async (): Promise<void> => {
        for (let next = pending.shift(); next !== undefined; next = pending.shift()) {
          const [key, sentMs] = [Buffer.from(next.key), Date.now()];
          const response = await (next.value === undefined
            ? client.unary(KVService.deleteRange, { key })
            : client.unary(KVService.put, { key, value: Buffer.from(next.value) }));
          if ("deleted" in response && response.deleted === 0) continue;
          const revision = response.header?.revision ?? 0;
          this.#changes.push({ ...next, revision, sentMs, acknowledgedMs: Date.now() });
        }
      };
      await Promise.all(Array.from({ length: WRITERS }, writer));
    });
    this.#changes.sort((a, b) => a.revision - b.revision);
  }

  async compact(before?: () => unknown): Promise<void> {
    await this.write(1);
    await before?.();
    const request = { revision: this.revision, physical: true };
    await this.#cluster.ask(0, (client) => client.unary(KVService.compact, request));
  }

  keysAt(revision: number): Keys {
    const keys: Keys = {};
    for (const { key, value } of this.#changes.filter((each) => each.revision <= revision)) {
      if (value === undefined) delete keys[key];
      else keys[key] = value;
    }
    return keys;
  }

  /** The last revision that was sent, or acknowledged, by a time. */
  revisionBy(event: "sentMs" | "acknowledgedMs", unixMs: number): number {
    return this.#changes.findLast((change) => change[event] <= unixMs)?.revision ?? 0;
  }

  /** The changes after one revision, up to another. */
  between(after: number, until: number): Change[] {
    return this.#changes.filter(({ revision }) => after < revision && revision <= until);
  }

  currentKeys(): Promise<Keys> {
    return this.#cluster.ask(0, keysOf);
  }

  /** Records the writes of an undo, each of which changes one key. */
  catchUp(): Promise<void> {
    return this.#cluster.ask(0, async (client) => {
      const { header } = await client.unary(KVService.range, { key: Buffer.from(PREFIX) });
      const times = { sentMs: this.#changes.at(-1)?.sentMs ?? 0, acknowledgedMs: Date.now() };
      for (let revision = this.revision + 1; revision <= (header?.revision ?? 0); revision++) {
        const [old, now] = [this.keysAt(revision), await keysOf(client, revision)];
        const key = Object.keys({ ...old, ...now }).find((each) => old[each] !== now[each]) ?? "";
        this.#changes.push({ ...times, revision, key, value: now[key] });
      }
    });
  }
}

/** @param revision 0 for the latest */
export async function keysOf(client: GrpcClient, revision = 0): Promise<Keys> {
  const request = { key: Buffer.from(PREFIX), rangeEnd: Buffer.from("/app0"), revision };
  const { kvs } = await client.unary(KVService.range, request);
  return Object.fromEntries(
    kvs.map(({ key, value }) => [`${Buffer.from(key)}`, `${Buffer.from(value)}`]),
  );
}
