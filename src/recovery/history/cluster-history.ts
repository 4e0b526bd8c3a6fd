// SPDX-License-Identifier: Apache-2.0
//
// The one way in which our commands read a cluster's history.
//
// For each 1,000 revisions that upstream etcd sends to a watch that is behind, it reads all later revisions
// again, under the lock that writes need. So only recent revisions are watched (`watch-limit.ts`).
// Earlier changes come from ranges at a revision, or from a snapshot, whose costs are linear. ADR 85 has the reasons.

import { setImmediate as nextTurn } from "node:timers/promises";
import { KVService } from "../../api/gen/etcdserverpb.ts";
import type { KeyValue } from "../../api/gen/mvccpb.ts";
import { GrpcCode, rpcErrors } from "../../api/rpc-errors.ts";
import type { Reporter } from "../../base/contracts/reporter.ts";
import { type KeyRange, spanOf } from "../../base/key-range.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { type Client, isRpcError, RpcError } from "../../client/index.ts";
import type { KeyEvent } from "../read/key-event.ts";
import { compactedMeanwhile, oldestRevision, quietMsOf, watchPast } from "./past.ts";
import { WATCH_REVISIONS_MIN, watchLimitOf } from "./watch-limit.ts";

const DELETE = 1;
/** The versions of one key that are read with a range each, and held in memory. */
const VERSIONS = { count: 1000, bytes: 64 << 20 };
/** The puts of a snapshot that are looked for at the endpoint, with a range each. */
const COMPARED_PUTS_MAX = 100;

export interface HistoryReading {
  readonly client: Client;
  /** Time limit for each response. */
  readonly patienceMs: number;
  /** Whether the endpoints are etcdx members, where a long watch delays no write. */
  readonly isEtcdx: () => Promise<boolean>;
  /** Shows the download of a snapshot. */
  readonly progress?: { update(done: number, total: number): void; finish(): void };
  readonly reporter: Pick<Reporter, "note" | "refuseUnlessForced">;
}

export class ClusterHistory {
  readonly #reading: HistoryReading;
  #watchLimit: Promise<number> | undefined;
  #quietMs: Promise<number> | undefined;

  constructor(reading: HistoryReading) {
    this.#reading = reading;
  }

  /** @param key any key that the user may read */
  oldest(key: Uint8Array): Promise<number> {
    return oldestRevision(this.#reading.client, key, this.#options);
  }

  /** A key at a revision, 0 for the latest, and the cluster's current revision. */
  async read(key: Uint8Array, revision = 0) {
    const options = { ...this.#options, repeatable: true };
    const response = await this.#reading.client.call(KVService.range, { key, revision }, options);
    const { revision: current = 0, clusterId = 0n } = response.header ?? {};
    return { kv: response.kvs[0], current, clusterId };
  }

  /** @throws {OperatingError} for a later revision than the cluster's, which no change can follow yet */
  async requireReached(key: Uint8Array, since: number): Promise<void> {
    const { current } = await this.read(key);
    if (since > current)
      throw new OperatingError(
        `--since ${since} is in the future: the cluster is at revision ${current}`,
      );
  }

  /** Whether a watch for the changes after a revision would be harmless. */
  async mayWatch(after: number, current: number): Promise<boolean> {
    return current - after <= WATCH_REVISIONS_MIN || current - after <= (await this.watchLimit());
  }

  /** How many revisions back a watch may start without delaying the cluster's writes. */
  watchLimit(): Promise<number> {
    const { client, patienceMs, isEtcdx } = this.#reading;
    this.#watchLimit ??= watchLimitOf(client, patienceMs, isEtcdx);
    return this.#watchLimit;
  }

  /** The changes after a revision, at least up to the time of the call, in batches of whole revisions. */
  async *changes(range: KeyRange, after: number, withPrevious = false): AsyncGenerator<KeyEvent[]> {
    let { current } = await this.read(range.key);
    const end = current;
    let obstacle: string | undefined;
    for (let reached = after; reached < end;) {
      if (obstacle === undefined && !(await this.mayWatch(reached, current))) {
        const linear = yield* this.#withoutWatch(range, reached, withPrevious);
        if (typeof linear === "number") reached = linear;
        else {
          obstacle = linear;
          this.#reading.reporter.refuseUnlessForced(
            `a watch that starts ${current - reached} revisions back can stall etcd's writes, and no snapshot could be read instead: ${obstacle}. ` +
              "Read an archive with --from, or start at a later revision",
          );
        }
      } else reached = yield* this.#watched(range, reached, current, withPrevious);
      if (reached < end) ({ current } = await this.read(range.key));
    }
  }

  /** A key's versions after a revision and up to `newest`, oldest first. They end at its creation, or at a limit. */
  async versionsUpTo(newest: KeyValue, after: number): Promise<KeyValue[]> {
    const versions: KeyValue[] = [];
    let bytes = 0;
    for (let kv: KeyValue | undefined = newest; kv !== undefined && kv.modRevision > after;) {
      versions.push(kv);
      bytes += kv.value.length;
      if (kv.version === 1 || versions.length >= VERSIONS.count || bytes > VERSIONS.bytes) break;
      ({ kv } = await this.read(kv.key, kv.modRevision - 1));
    }
    return versions.reverse();
  }

  get #options() {
    return { deadlineMs: Date.now() + this.#reading.patienceMs };
  }

  /** Returns the revision that it has reached, which is below `current` only after the watch's deadline. */
  async *#watched(range: KeyRange, after: number, current: number, prevKv: boolean) {
    const { client } = this.#reading;
    this.#quietMs ??= quietMsOf(client, this.#options);
    const quietMs = await this.#quietMs;
    const request = { ...range, startRevision: after + 1, prevKv };
    const options = { ...this.#options, quietMs, current };
    let reached = after;
    try {
      for await (const { events, compactRevision } of watchPast(client, request, options)) {
        if (compactRevision !== 0) throw compactedMeanwhile(compactRevision);
        const batch = events.flatMap(({ type, kv, prevKv: previous }) =>
          kv ? { kv, previous, isDeleted: type === DELETE } : [],
        );
        yield batch;
        reached = batch.at(-1)?.kv.modRevision ?? reached;
        if (reached >= current) break;
      }
      return Math.max(reached, current);
    } catch (error) {
      const isLate = error instanceof RpcError && error.code === GrpcCode.deadlineExceeded;
      if (!isLate) throw error;
      if (reached > after) return reached;
      throw new OperatingError(
        `the changes after revision ${after} did not arrive in time, as after a large delete: raise --command-timeout, or read an archive with --from`,
        { cause: error },
      );
    }
  }

  /** Returns the revision that it has reached, or why only a watch can read these changes. */
  async *#withoutWatch(range: KeyRange, after: number, withPrevious: boolean) {
    const ofKey = range.rangeEnd?.length ? undefined : await this.#ofLastingKey(range.key, after);
    if (ofKey !== undefined) {
      yield ofKey.events;
      return ofKey.current;
    }
    const { client, patienceMs, progress, reporter } = this.#reading;
    const { memberSnapshot } = await import("./member-snapshot.ts");
    const { SnapshotEvents } = await import("./snapshot-events.ts");
    const report = (done: number, total: number) => progress?.update(done, total);
    const file = await memberSnapshot(client, patienceMs, report, reporter).finally(() =>
      progress?.finish(),
    );
    if (typeof file === "string") return file;
    try {
      const snapshot = new SnapshotEvents(file);
      const { current, compact } = snapshot.revisions;
      if (compact > after) throw compactedMeanwhile(compact);
      if (current <= after) return "the member is behind";
      if (!(await this.#shows(snapshot.latestPuts(), compact)))
        return "it has other keys than the endpoint, as at a gRPC proxy with a namespace; use a member's URL";
      for (const batch of snapshot.after(after, spanOf(range), withPrevious)) {
        if (batch.length > 0) yield batch;
        await nextTurn();
      }
      return current;
    } finally {
      file.close();
    }
  }

  /** Whether the endpoint has a snapshot's put. A proxy adds its namespace to each key, but passes a snapshot on unchanged. */
  async #shows(puts: Generator<KeyValue>, compacted: number): Promise<boolean> {
    const { client } = this.#reading;
    const has = async ({ key, modRevision }: KeyValue, revision = 0) => {
      const options = { ...this.#options, repeatable: true, isOptional: true };
      const { kvs } = await client.call(KVService.range, { key, revision }, options);
      return kvs[0]?.modRevision === modRevision;
    };
    const { value: last, done } = puts.next();
    if (done) return true;
    try {
      return await has(last, Math.max(last.modRevision, compacted));
    } catch (error) {
      if (!isRpcError(error, rpcErrors.compacted)) throw error;
      // A compaction during the download leaves the snapshot complete, but only unchanged keys can be compared.
      let put: KeyValue | undefined = last;
      for (let count = 0; put !== undefined && count < COMPARED_PUTS_MAX; count++) {
        if (await has(put)) return true;
        put = puts.next().value;
      }
      throw error;
    }
  }

  /** Ranges show all changes of a key only if it has existed all the time: they cannot find a delete. */
  async #ofLastingKey(key: Uint8Array, after: number) {
    const { kv: newest, current } = await this.read(key);
    if (newest === undefined || newest.createRevision > after) return undefined;
    const { kv: first } = await this.read(key, after);
    const count = newest.version - (first?.version ?? 0);
    const versions = count <= VERSIONS.count ? await this.versionsUpTo(newest, after) : [];
    if (versions.length !== count) return undefined;
    const events = versions.map((kv, at) => ({
      kv,
      previous: versions[at - 1] ?? first,
      isDeleted: false,
    }));
    return { events, current };
  }
}
