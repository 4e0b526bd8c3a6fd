// SPDX-License-Identifier: Apache-2.0

import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import type { KeyValue } from "../../../src/api/gen/mvccpb.ts";
import type { TestCluster } from "../../support/harness/cluster.ts";
import type { SeededRandom } from "../../support/harness/seeded-random.ts";
import { Violation } from "../chaos/violation.ts";
import { textOf } from "./model.ts";

const KEYS = 120;
/** In the index, in a leaf, and on overflow pages. */
const VALUE_BYTES = [10, 100, 100, 300, 1500, 5000];
const CALL = { deadlineMs: 2500 };

export async function currentPairs(cluster: TestCluster, at: number): Promise<readonly KeyValue[]> {
  const all = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };
  return (await cluster.ask(at, (client) => client.unary(KVService.range, all, CALL))).kvs;
}

/** The values that one writer has given to each key, in order; undefined for a delete. */
export class Acknowledged {
  #values = new Map<string, readonly (string | undefined)[]>();
  #revision = 0;

  clone(): Acknowledged {
    const copy = new Acknowledged();
    copy.#values = new Map(this.#values);
    return copy;
  }

  /** `beforeAttempt` may restart members. */
  async write(
    cluster: TestCluster,
    at: number,
    random: SeededRandom,
    count: number,
    beforeAttempt?: () => Promise<void>,
  ): Promise<void> {
    for (let left = count; left > 0; left--) {
      const changes = new Map<string, string | undefined>();
      for (let keys = 1 + random.intBelow(5); keys > 0; keys--) {
        const value = "".padEnd(random.pick(VALUE_BYTES), `${random.intBelow(1e9)},`);
        changes.set(`key/${random.intBelow(KEYS)}`, random.chance(15) ? undefined : value);
      }
      await this.#change(cluster, at, changes, beforeAttempt);
    }
  }

  put(cluster: TestCluster, at: number, key: string, value: string): Promise<void> {
    return this.#change(cluster, at, new Map([[key, value]]));
  }

  /** A guard key makes an attempt without effect if it arrives after a later one. */
  async #change(
    cluster: TestCluster,
    at: number,
    changes: Map<string, string | undefined>,
    beforeAttempt?: () => Promise<void>,
  ): Promise<void> {
    const version = this.#values.get("guard")?.length ?? 0;
    changes.set("guard", `${version}`);
    const compare = [{ key: Buffer.from("guard"), version }];
    const success = [...changes].map(([name, value]) => {
      const key = Buffer.from(name);
      return value
        ? { requestPut: { key, value: Buffer.from(value) } }
        : { requestDeleteRange: { key } };
    });
    const { header } = await cluster.until("write", async () => {
      await beforeAttempt?.();
      return cluster.ask(at, (client) => client.unary(KVService.txn, { compare, success }, CALL));
    });
    this.#revision = header?.revision ?? 0;
    for (const [key, value] of changes)
      this.#values.set(key, [...(this.#values.get(key) ?? []), value]);
  }

  async compact(cluster: TestCluster, at: number): Promise<void> {
    const request = { revision: this.#revision - 10, physical: true };
    await cluster.until("compaction", () =>
      cluster
        .ask(at, (client) => client.unary(KVService.compact, request, CALL))
        .catch((error: Error) => error.message.includes("has been compacted") || undefined),
    );
  }

  /** Throws unless each key has its last value, or the report of `util recover` covers it. */
  compare(pairs: readonly KeyValue[], report: string): string {
    const found = new Map(pairs.map((pair) => [textOf(pair.key), pair]));
    let wrong = 0;
    for (const key of new Set([...this.#values.keys(), ...found.keys()])) {
      const [pair, values = []] = [found.get(key), this.#values.get(key)];
      const value = pair && textOf(pair.value);
      if (value === values.at(-1)) continue;
      wrong++;
      if (value !== undefined && !values.includes(value))
        throw new Violation(`${key} has a value that it never had`);
      if (!isReported(key, pair, report))
        throw new Violation(`the last write of ${key} is lost, and not reported`);
    }
    if (report.includes("No acknowledged write is missing")) {
      if (wrong > 0) throw new Violation("the report denies a loss");
      return "nothing lost, and proven";
    }
    return wrong === 0 ? "nothing lost, with a warning" : "losses reported";
  }

  /** Throws if a key lacks its last value although one of these pages has it: a report is no excuse. */
  requireSurvivors(pairs: readonly KeyValue[], intactPages: Buffer): void {
    const found = new Map(pairs.map((pair) => [textOf(pair.key), textOf(pair.value)]));
    for (const [key, values] of this.#values) {
      const last = values.at(-1) ?? "";
      // A shorter value may occur by chance, and a longer one also needs its leaf.
      if (last.length < 10 || last.length > 1500 || found.get(key) === last) continue;
      if (intactPages.includes(last))
        throw new Violation(`the last value of ${key} is on an intact page, and was not recovered`);
    }
  }
}

function isReported(key: string, pair: KeyValue | undefined, report: string): boolean {
  if (pair === undefined && report.includes(`lost: key "${key}" `)) return true;
  if (
    /Acknowledged writes may be missing|unknown keys from revision|missing: all keys/.test(report)
  )
    return true;
  if (report.includes(`missing: key "${key}"\n`)) return true;
  const spans = [...report.matchAll(/missing: keys(?: from "(.*?)")?(?: before "(.*?)")?$/gm)];
  if (spans.some(([, from = "", to]) => key >= from && (to === undefined || key < to))) return true;
  const revisions = [...report.matchAll(/unknown keys in revisions \d+ to (\d+)/g)];
  return revisions.some(([, last]) => (pair?.modRevision ?? 0) <= Number(last));
}
