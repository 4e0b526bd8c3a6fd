// SPDX-License-Identifier: Apache-2.0

import {
  KVService,
  type RequestOp,
  RangeRequest_SortTarget as SortTarget,
  type WatchResponse,
} from "../../../api/gen/etcdserverpb.ts";
import type { Event, KeyValue } from "../../../api/gen/mvccpb.ts";
import type { Init } from "../../../api/message-codec.ts";
import { rpcErrors } from "../../../api/rpc-errors.ts";
import { type ByteText, decodeBytes, encodeText } from "../../../base/byte-text.ts";
import type { Reporter } from "../../../base/contracts/reporter.ts";
import { prefixRange } from "../../../base/key-range.ts";
import { type Client, RpcError, WatchStream } from "../../../client/index.ts";
import type { ClusterHistory } from "../../../recovery/history/cluster-history.ts";

const PAGE_KEYS = 1000;
/** Each round may download a snapshot. A destination that is slower than the source never catches up. */
const CATCH_UP_ROUNDS_MAX = 3;

type Watch = AsyncGenerator<WatchResponse>;

/** The destination has the changes up to `reached`. `watch` has all later ones, and may repeat some. */
interface Position {
  readonly reached: number;
  readonly watch?: Watch | undefined;
}

export interface MirrorOptions {
  readonly source: Client;
  readonly destination: Client;
  /** The prefix to mirror; empty for everything. */
  readonly prefix: ByteText;
  /** The replacement for the prefix; undefined keeps it. */
  readonly destinationPrefix: ByteText | undefined;
  /** Mirror changes from this revision on; up to 1, copy the existing keys first. */
  readonly revision: number;
  /** Maximum number of operations per transaction. */
  readonly operationsMax: number;
  /** Reads a long backlog without a watch. Undefined to watch from any revision, as etcdctl does. */
  readonly history?: ClusterHistory | undefined;
  readonly reporter: Pick<Reporter, "refuseUnlessForced">;
}

/** Copies keys from one cluster to another and keeps following. */
export class Mirror {
  /** Number of keys written or deleted. */
  count = 0;
  readonly #options: MirrorOptions;

  constructor(options: MirrorOptions) {
    this.#options = options;
  }

  /**
   * Runs until the source ends the watch.
   * @returns why the watch ended, undefined without a reason
   * @throws {RpcError} if a call fails
   */
  async run(): Promise<string | undefined> {
    const { revision } = this.#options;
    const reached = revision > 1 ? revision - 1 : await this.#copy();
    return this.#follow(await this.#catchUp(reached));
  }

  /** Repeats the changes after a revision until a watch is harmless. */
  async #catchUp(after: number): Promise<Position> {
    const { history, prefix, source } = this.#options;
    const range = prefixRange(prefix);
    let reached = after;
    let watch: Watch | undefined;
    for (let round = 0; history !== undefined; round++) {
      // Like a watch, this waits for the source, and needs no quorum.
      const request = { key: range.key, serializable: true, countOnly: true };
      const { header } = await source.call(KVService.range, request, { repeatable: true });
      const current = header?.revision ?? 0;
      if (await history.mayWatch(reached, current)) break;
      const oldest = await history.oldest(range.key);
      // The watch reports a compaction. It can start at the compacted revision, which a snapshot may lack.
      if (oldest > (watch === undefined ? reached + 1 : reached)) break;
      if (oldest > reached || round === CATCH_UP_ROUNDS_MAX) {
        const cause =
          oldest > reached ? "--rev is the compacted revision" : "the destination is too slow";
        this.#doubtWatch(current - reached, cause);
        break;
      }
      try {
        await watch?.return(undefined);
        // An open watch outlasts a compaction during the replay. It has begun once it has responded.
        watch = this.#watch(current);
        if ((await watch.next()).value?.canceled !== false) return this.#without(watch, reached);
        for await (const events of history.changes(range, reached)) {
          await this.#repeat(events.map(({ kv, isDeleted }) => ({ kv, type: isDeleted ? 1 : 0 })));
          reached = events.at(-1)?.kv.modRevision ?? reached;
        }
      } catch (error) {
        if (error instanceof DestinationFailure) throw error.cause;
        if (!(error instanceof RpcError)) throw error;
        this.#doubtWatch(current - reached, `a read has failed: ${error.details}`);
        return this.#without(watch, reached);
      }
      reached = Math.max(reached, current);
    }
    return { reached, watch };
  }

  #doubtWatch(revisions: number, cause: string): void {
    this.#options.reporter.refuseUnlessForced(
      `a watch that starts ${revisions} revisions back can stall etcd's writes, and is needed because ${cause}. Omit --rev to copy the present keys instead`,
    );
  }

  async #without(watch: Watch | undefined, reached: number): Promise<Position> {
    await watch?.return(undefined);
    return { reached };
  }

  #watch(after: number): Watch {
    const { source, prefix } = this.#options;
    const createRequest = { ...prefixRange(prefix), startRevision: after + 1 };
    return new WatchStream(source, { createRequest })[Symbol.asyncIterator]();
  }

  /** Copies the existing keys, page by page, at one revision, which it returns. */
  async #copy(): Promise<number> {
    const { source, prefix } = this.#options;
    const probe = { key: encodeText(prefix === "" ? "foo" : prefix) };
    const found = await source.call(KVService.range, probe, { repeatable: true });
    const revision = found.header?.revision ?? 0;
    let range = prefixRange(prefix);
    for (;;) {
      const request = { ...range, revision, limit: PAGE_KEYS, sortTarget: SortTarget.KEY };
      const page = await source.call(KVService.range, request, { repeatable: true });
      for (const kv of page.kvs) await this.#put(kv);
      const last = page.kvs.at(-1);
      if (!page.more || last === undefined) return revision;
      range = { ...range, key: Buffer.concat([last.key, Uint8Array.of(0)]) };
    }
  }

  async #put({ key, value }: KeyValue): Promise<void> {
    const request = { key: this.#rename(key), value };
    await this.#options.destination.call(KVService.put, request);
    this.count++;
  }

  /** Only the first occurrence is replaced, at any position in the key. */
  #rename(key: Uint8Array): Uint8Array {
    const { prefix, destinationPrefix = prefix } = this.#options;
    return encodeText(decodeBytes(key).replace(prefix, () => destinationPrefix));
  }

  async #follow({ reached, watch = this.#watch(reached) }: Position): Promise<string | undefined> {
    try {
      for await (const response of watch) {
        if (response.compactRevision !== 0) return rpcErrors.compacted.message;
        if (response.canceled) return undefined;
        await this.#repeat(response.events.filter(({ kv }) => (kv?.modRevision ?? 0) > reached));
      }
    } catch (error) {
      if (error instanceof DestinationFailure) throw error.cause;
      if (!(error instanceof RpcError)) throw error;
    }
    return undefined;
  }

  /** Repeats changes; those of one revision go into one transaction. */
  async #repeat(events: readonly Pick<Event, "type" | "kv">[]): Promise<void> {
    let operations: Init<RequestOp>[] = [];
    let revision = 0;
    for (const { type, kv } of events) {
      if (kv === undefined) continue;
      const full = operations.length >= this.#options.operationsMax;
      if (operations.length > 0 && (full || kv.modRevision > revision)) {
        await this.#commit(operations);
        operations = [];
      }
      revision = kv.modRevision;
      const key = this.#rename(kv.key);
      operations.push(
        type === 1 ? { requestDeleteRange: { key } } : { requestPut: { key, value: kv.value } },
      );
      this.count++;
    }
    if (operations.length > 0) await this.#commit(operations);
  }

  async #commit(success: readonly Init<RequestOp>[]): Promise<void> {
    try {
      await this.#options.destination.call(KVService.txn, { success: [...success] });
    } catch (error) {
      throw new DestinationFailure("the destination refused a change", { cause: error });
    }
  }
}

/** Distinguishes failures of the destination from those of the watch. */
class DestinationFailure extends Error {
  override readonly name = "DestinationFailure";
}
