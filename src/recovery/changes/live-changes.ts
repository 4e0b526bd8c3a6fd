// SPDX-License-Identifier: Apache-2.0
//
// A list of changes that grows with the cluster, and keeps the values for their differences.

import type { KeyValue } from "../../api/gen/mvccpb.ts";
import { copyBytes } from "../../base/bytes.ts";
import { prefixRange } from "../../base/key-range.ts";
import { OperatingError } from "../../base/operating-error.ts";
import type { HistorySources, LiveCluster } from "../history/joined-history.ts";
import type { ChangeEffect } from "./change.ts";
import { ChangeCollector, type ChangeList } from "./list-changes.ts";
import type { Write } from "./object-write.ts";
import { addLive, type Start, type WriteSink, type WriteSources, writesIn } from "./read-writes.ts";

const ALL_KEYS = prefixRange("");
/** The revisions that a first, quick reading covers. */
const RECENT_REVISIONS = 5000;
/** The values of the newest changes are kept, up to between half of this and all of it. */
const VALUES = { bytesMax: 128 * 1024 * 1024, bytesPerWrite: 256 };

type Values = Readonly<Record<"before" | "after", Uint8Array | undefined>>;

export class LiveChanges {
  /** The revision after which the list begins. */
  readonly extent = { first: 0, isWhole: false };
  readonly #collector: ChangeCollector;
  readonly #sink: WriteSink;
  #reached = 0;
  #list: ChangeList["lines"] | undefined;
  /** By the revision and the key. */
  #values = { newer: new Map<string, Values>(), older: new Map<string, Values>(), bytes: 0 };

  private constructor(since: Start) {
    const until = { kind: "latest" } as const;
    const collector = new ChangeCollector({ since, until, listsAll: false, isWanted: () => true });
    this.#collector = collector;
    this.#sink = {
      ...collector.sink,
      add: (writes) => {
        collector.sink.add(writes);
        if (writes[0]?.revision === collector.lastRoutine) return;
        this.#list = undefined;
        for (const write of writes) this.#keep(write);
      },
    };
  }

  /** Reads only as much as one short watch may. */
  static async recent(cluster: LiveCluster): Promise<LiveChanges> {
    const { history } = cluster;
    // The other half is for the writes until the watch begins.
    const revisions = Math.min(Math.floor((await history.watchLimit()) / 2), RECENT_REVISIONS);
    const { current } = await history.read(ALL_KEYS.key);
    const first = Math.max(current - revisions, await history.oldest(ALL_KEYS.key), 1);
    const changes = new LiveChanges({ kind: "revision", revision: first });
    changes.#reached = changes.extent.first = first;
    changes.extent.isWhole = first === 1;
    await changes.update(cluster);
    return changes;
  }

  /** Undefined without an archive, if the cluster's history would need the download of a snapshot. */
  static async since(since: Start, sources: HistorySources & Pick<WriteSources, "audit">) {
    const { history } = sources.cluster;
    const { current } = await history.read(ALL_KEYS.key);
    if (!sources.listed && !(await history.mayWatch(await history.oldest(ALL_KEYS.key), current)))
      return undefined;
    const changes = new LiveChanges(since);
    const read = await writesIn({ ...sources, usesDigests: true }, ALL_KEYS)(since, changes.#sink);
    changes.#reached = read.lastRevision ?? 0;
    Object.assign(changes.extent, { first: read.firstRevision, isWhole: read.hasPoint });
    return changes;
  }

  /** The newest first. It is the same array until a write has changed it. */
  get lines(): ChangeList["lines"] {
    this.#list ??= this.#collector.list().lines;
    return this.#list;
  }

  /** Reads the writes since the last call. Not concurrently. */
  async update(cluster: LiveCluster): Promise<void> {
    const { current } = await cluster.history.read(ALL_KEYS.key);
    if (current === this.#reached) return;
    if (current < this.#reached || !(await cluster.history.mayWatch(this.#reached, current)))
      throw new OperatingError(`the cluster has gone from revision ${this.#reached} to ${current}`);
    for await (const events of cluster.history.changes(ALL_KEYS, this.#reached, true)) {
      await addLive({ cluster, sink: this.#sink }, events);
      this.#reached = events.at(-1)?.kv.modRevision ?? this.#reached;
    }
  }

  /** The value of a key before and after a change; undefined if those have been dropped. */
  valuesOf(name: string, { revisions, existed, exists }: ChangeEffect): Values | undefined {
    const { newer, older } = this.#values;
    const [first, last] = [revisions[0], revisions.at(-1)].map(
      (revision) => newer.get(`${revision} ${name}`) ?? older.get(`${revision} ${name}`),
    );
    if (first === undefined || last === undefined) return undefined;
    return { before: existed ? first.before : undefined, after: exists ? last.after : undefined };
  }

  /** A value is a view of a whole response, which must not stay in memory. */
  #keep({ revision, name, before, after }: Write): void {
    if (this.#values.bytes > VALUES.bytesMax / 2)
      this.#values = { newer: new Map(), older: this.#values.newer, bytes: 0 };
    const copy = (kv: KeyValue | undefined) => kv && copyBytes(kv.value);
    this.#values.newer.set(`${revision} ${name}`, { before: copy(before), after: copy(after) });
    this.#values.bytes +=
      VALUES.bytesPerWrite + (before?.value.length ?? 0) + (after?.value.length ?? 0);
  }
}
