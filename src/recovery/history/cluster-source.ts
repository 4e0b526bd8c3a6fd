// SPDX-License-Identifier: Apache-2.0

import { KVService } from "../../api/gen/etcdserverpb.ts";
import type { KeyValue } from "../../api/gen/mvccpb.ts";
import { GrpcCode, rpcErrors } from "../../api/rpc-errors.ts";
import { invariant } from "../../base/invariant.ts";
import { behind, type KeyRange } from "../../base/key-range.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { type Client, type ClientOptions, RpcError, rangePieces } from "../../client/index.ts";
import type { ClusterHistory } from "./cluster-history.ts";
import type { KeySource } from "./key-source.ts";
import { oldestRevision } from "./past.ts";

/** Larger answers are requested again in smaller parts, unless the user has set a limit. */
const ANSWER_BYTES_MAX = 64 << 20;
const SMALLER = 8;

// Members before 3.7 cannot stream ranges. For every page they count the rest of the range, so
// pages are as large as possible.
const NAMES = 50_000;
const PAIRS_FIRST = 100;
const PAIRS_MAX = 50_000;
const PAGE_BYTES = 8 << 20;

/** The options of a client that reads values. */
export function readingOptions(options: ClientOptions): ClientOptions {
  const { receiveBytesMax: given, sendBytesMax = 0 } = options;
  // A client's receive limit must not be below its send limit.
  return { ...options, receiveBytesMax: given || Math.max(ANSWER_BYTES_MAX, sendBytesMax) };
}

export interface ClusterReading {
  readonly client: Client;
  /** The range to read, which determines the required permission. */
  readonly range: KeyRange;
  /** 0 for the current revision. */
  readonly revision: number;
  /** Time limit for each part of the answer. */
  readonly patienceMs: number;
  /** Needed only for `superseded`. */
  readonly history?: ClusterHistory;
}

/** The keys of a cluster at one fixed revision, whatever is written meanwhile. */
export async function clusterSource(reading: ClusterReading): Promise<KeySource> {
  if (reading.revision !== 0) return new ClusterSource(reading);
  const { client, range, patienceMs } = reading;
  const options = { deadlineMs: Date.now() + patienceMs, repeatable: true };
  // Only the first key: a range would be counted.
  const { header } = await client.call(KVService.range, { key: range.key }, options);
  return new ClusterSource({ ...reading, revision: header?.revision ?? 0 });
}

class ClusterSource implements KeySource {
  readonly revision: number;
  readonly #reading: ClusterReading;

  constructor(reading: ClusterReading) {
    this.revision = reading.revision;
    this.#reading = reading;
  }

  /** If a member fails, continues after the last pair. */
  async *pieces(range: KeyRange, namesOnly = false): AsyncGenerator<readonly KeyValue[]> {
    let rest = range;
    let read = this.#streamed;
    for (;;) {
      let isMoving = false;
      try {
        for await (const kvs of read.call(this, rest, namesOnly)) {
          yield kvs;
          const last = kvs.at(-1);
          if (last === undefined) continue;
          rest = { ...range, key: behind(last.key) };
          isMoving = true;
        }
        return;
      } catch (error) {
        if (!(error instanceof RpcError)) throw error;
        if (error.details === rpcErrors.compacted.message) throw await this.#compacted(error);
        if (error.code === GrpcCode.unimplemented && read === this.#streamed) read = this.#paged;
        else if (error.code !== GrpcCode.unavailable || !isMoving) throw error;
      }
    }
  }

  async *superseded(range: KeyRange) {
    const { history } = this.#reading;
    invariant(history !== undefined, "a source of earlier versions has a history");
    for await (const events of history.changes(range, await history.oldest(range.key), true)) {
      for (const { kv, previous, isDeleted } of events) {
        if (kv.modRevision > this.revision) return;
        const { key } = kv;
        if (previous !== undefined) yield { key, bytes: key.length + previous.value.length };
        if (isDeleted) yield { key, bytes: key.length };
      }
    }
  }

  #streamed(range: KeyRange, keysOnly: boolean): AsyncIterable<readonly KeyValue[]> {
    const request = { ...range, keysOnly, revision: this.revision };
    return rangePieces(this.#reading.client, request, this.#reading.patienceMs);
  }

  async *#paged(range: KeyRange, keysOnly: boolean): AsyncGenerator<readonly KeyValue[]> {
    let limit = keysOnly ? NAMES : PAIRS_FIRST;
    for (let rest = range; ;) {
      const { kvs, more } = await this.#page(rest, keysOnly, limit);
      if (kvs.length > 0) yield kvs;
      const last = kvs.at(-1);
      if (!more || last === undefined) return;
      rest = { ...range, key: behind(last.key) };
      if (!keysOnly) limit = nextLimit(kvs, limit);
    }
  }

  async #page(range: KeyRange, keysOnly: boolean, limit: number) {
    const { client, patienceMs } = this.#reading;
    for (let most = limit; ; most = Math.ceil(most / SMALLER)) {
      const request = { ...range, limit: most, keysOnly, revision: this.revision };
      const options = { deadlineMs: Date.now() + patienceMs, repeatable: true };
      try {
        return await client.call(KVService.range, request, options);
      } catch (error) {
        const isLarge = error instanceof RpcError && /message larger than max/.test(error.details);
        if (most === 1 || !isLarge) throw error;
      }
    }
  }

  async #compacted(cause: RpcError): Promise<OperatingError> {
    const { client, range, patienceMs } = this.#reading;
    const oldest = await oldestRevision(client, range.key, { deadlineMs: Date.now() + patienceMs });
    const text =
      oldest <= this.revision
        ? `revision ${this.revision} has been compacted: a restore or a recovery skipped it`
        : `revision ${this.revision} has been compacted; the oldest one available is ${oldest}; ` +
          "to keep a revision, run `snapshot save FILE` and read it with --snapshot FILE";
    return new OperatingError(text, { cause });
  }
}

/** As many pairs as fit into a page if they are like the last ones. */
function nextLimit(kvs: readonly KeyValue[], limit: number): number {
  const bytes = kvs.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
  const fitting = Math.floor((PAGE_BYTES * kvs.length) / Math.max(bytes, 1));
  return Math.max(1, Math.min(fitting, limit * 4, PAIRS_MAX));
}
