// SPDX-License-Identifier: Apache-2.0

import {
  RangeRequest,
  RangeRequest_SortOrder as SortOrder,
  RangeRequest_SortTarget as SortTarget,
} from "../../src/api/gen/etcdserverpb.ts";
import { copyBytes } from "../../src/base/bytes.ts";
import { type RangeResult, SlicedRange } from "../../src/core/apply/index.ts";
import { KvView } from "../../src/core/mvcc/index.ts";
import { SeededRandom } from "../support/harness/seeded-random.ts";
import type { SimMachine, SimMember, SimWorld } from "./contracts.ts";
import { expectThat } from "./failure.ts";
import { MachineTimers } from "./timers.ts";

const FROM = "k";
const TO = "n";
/** A list of a few keys lasts about a second, so that snapshots and compactions meet it. */
const SLICE_PAUSE_MS_MAX = 300;
const KINDS: readonly Partial<RangeRequest>[] = [
  {},
  { limit: 2 },
  { countOnly: true },
  { keysOnly: true },
  { minModRevision: 1 },
  { sortTarget: SortTarget.KEY, sortOrder: SortOrder.DESCEND },
  { sortTarget: SortTarget.KEY, sortOrder: SortOrder.DESCEND, limit: 2 },
];

const decode = (bytes: Uint8Array): string => new TextDecoder().decode(bytes);

/** Keeps one list in progress on each member, one key per slice, and checks it against the history. */
export class Lists {
  readonly #world: SimWorld;
  readonly #random: SeededRandom;
  readonly #busy = new WeakSet<SimMember>();
  #isStopped = false;

  constructor(world: SimWorld, seed: number) {
    this.#world = world;
    this.#random = new SeededRandom(seed);
  }

  start(): void {
    if (this.#isStopped) return;
    for (const { member } of this.#world.machines) {
      if (member !== undefined && !this.#busy.has(member)) this.#list(member);
    }
    this.#world.schedule.after(SLICE_PAUSE_MS_MAX, () => this.start());
  }

  stop(): void {
    this.#isStopped = true;
  }

  #list(member: SimMember): void {
    const { machine, store } = member;
    const earlier = Math.max(store.currentRevision - this.#random.intBelow(10), 1);
    const request = RangeRequest.create({
      ...this.#random.pick(KINDS),
      key: Buffer.from(FROM),
      rangeEnd: Buffer.from(TO),
      revision: this.#random.chance(30) ? Math.max(earlier, store.compactRevision) : 0,
    });
    const written: KvView[] = [];
    const range = new SlicedRange(store, request, {
      begin: () => {},
      pair: (buffer, start, end) =>
        void written.push(new KvView(copyBytes(buffer.subarray(start, end)), 0, end - start)),
    });
    const { coverage } = this.#world;
    const { compactRevision } = store;
    const { installedSnapshots } = member;
    const timers = new MachineTimers(machine);
    const step = (): void => {
      range.step(1);
      const { result } = range;
      if (result === undefined) return pause();
      this.#busy.delete(member);
      const metSnapshot = member.installedSnapshots > installedSnapshots;
      if (result.kind === "error") {
        // A list holds its revision against everything else.
        const text = (): string => `${machine.name} failed a list: ${result.error}`;
        expectThat(metSnapshot && result.error === "compacted", "reads show what was", text);
        return coverage.saw("a snapshot removed the revision of a list");
      }
      if (metSnapshot) coverage.saw("a list continued after a snapshot");
      else if (store.compactRevision > compactRevision) coverage.saw("a compaction met a list");
      this.#check(machine, request, { ...result, kvs: [...written, ...result.kvs] });
    };
    const pause = (): void => void timers.beside(this.#random.intBelow(SLICE_PAUSE_MS_MAX), step);
    this.#busy.add(member);
    pause();
  }

  #check(machine: SimMachine, request: RangeRequest, result: RangeResult): void {
    const { limit, countOnly, keysOnly, sortOrder } = request;
    const revision = request.revision || result.revision;
    const all = this.#world.judge.history.pairsAt(FROM, TO, revision);
    if (sortOrder === SortOrder.DESCEND) all.reverse();
    const pairs = countOnly ? [] : all.slice(0, limit || undefined);
    const expected = JSON.stringify({
      count: all.length,
      more: limit > 0 && all.length > limit,
      pairs: pairs.map(({ key, value }) => (keysOnly ? key : [key, value])),
    });
    const found = JSON.stringify({
      count: result.count,
      more: result.more,
      pairs: result.kvs.map((kv) => (keysOnly ? decode(kv.key) : [kv.key, kv.value].map(decode))),
    });
    expectThat(
      found === expected,
      "reads show what was",
      () => `${machine.name} listed ${found} at revision ${revision}, but there was ${expected}`,
    );
  }
}
