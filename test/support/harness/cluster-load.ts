// SPDX-License-Identifier: Apache-2.0

import { setTimeout as delay } from "node:timers/promises";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { GrpcCode } from "../../../src/api/rpc-errors.ts";
import type { Client } from "../../../src/client/index.ts";
import { GrpcClient } from "./grpc-client.ts";

/** Longer than a server's request timeout. */
const CALL_MS_MAX = 20_000;
const REFUSED_PAUSE_MS = 20;

const KEYS_PER_TXN = 100;

const utf8 = new TextEncoder();

/** The outcome of a load. */
export interface LoadResult {
  /** The last acknowledged value of each key. */
  readonly acknowledged: ReadonlyMap<string, string>;
  readonly puts: number;
  /** Failed puts by gRPC code. */
  readonly failures: ReadonlyMap<number, number>;
  /** The longest time without any successful put. */
  readonly longestGapMs: number;
  /** The latencies of successful puts. */
  readonly tookMs: readonly number[];
}

export interface LoadOptions {
  /** Prefix of the keys, to distinguish them from those of another load. */
  readonly prefix?: string;
  /** Between two puts of one writer. */
  readonly pauseMs?: number;
}

/** Puts this many keys, `fill/0` and so on, many per transaction. */
export async function fill(client: GrpcClient, keys: number, valueBytes: number): Promise<void> {
  const value = Buffer.alloc(valueBytes, "v");
  for (let first = 0; first < keys; first += KEYS_PER_TXN) {
    const success = Array.from({ length: Math.min(KEYS_PER_TXN, keys - first) }, (_, count) => ({
      requestPut: { key: utf8.encode(`fill/${first + count}`), value },
    }));
    await client.unary(KVService.txn, { success });
  }
}

/**
 * Writers that put each key once, one after the other, and switch to the next endpoint when a put
 * fails: every acknowledged key must exist afterwards.
 */
export class ClusterLoad {
  readonly #clients: (GrpcClient | Client)[];
  readonly #lanes: Promise<void>[];
  readonly #acknowledged = new Map<string, string>();
  readonly #failures = new Map<number, number>();
  readonly #tookMs: number[] = [];
  readonly #pauseMs: number;
  #lastMs = performance.now();
  #longestGapMs = 0;
  #isStopped = false;

  /** @param targets endpoints, or clients with their own credentials, which `stop` closes */
  constructor(targets: readonly (string | Client)[], lanes: number, options: LoadOptions = {}) {
    const { prefix = "load", pauseMs = 0 } = options;
    this.#pauseMs = pauseMs;
    this.#clients = targets.map((to) => (typeof to === "string" ? new GrpcClient(to) : to));
    this.#lanes = Array.from({ length: lanes }, (_, lane) => this.#run(lane, `${prefix}/${lane}`));
  }

  /** Adds an endpoint for the writers. */
  include(endpoint: string): void {
    this.#clients.push(new GrpcClient(endpoint));
  }

  get puts(): number {
    return this.#tookMs.length;
  }

  async #run(lane: number, prefix: string): Promise<void> {
    let target = lane;
    for (let count = 0; !this.#isStopped; count++) {
      const key = `${prefix}/${count}`;
      const client = this.#clients[target % this.#clients.length];
      const put = { key: utf8.encode(key), value: utf8.encode(`${count}`) };
      const beganMs = performance.now();
      try {
        await (client instanceof GrpcClient
          ? client.unary(KVService.put, put, { deadlineMs: CALL_MS_MAX })
          : client?.call(KVService.put, put, { deadlineMs: Date.now() + CALL_MS_MAX }));
        this.#succeeded(key, `${count}`, beganMs);
        if (this.#pauseMs > 0) await delay(this.#pauseMs);
      } catch (error) {
        const code = codeOf(error);
        this.#failures.set(code, (this.#failures.get(code) ?? 0) + 1);
        target++;
        // A stopped server refuses connections at once.
        await delay(REFUSED_PAUSE_MS);
      }
    }
  }

  #succeeded(key: string, value: string, beganMs: number): void {
    const nowMs = performance.now();
    this.#tookMs.push(nowMs - beganMs);
    this.#longestGapMs = Math.max(this.#longestGapMs, nowMs - this.#lastMs);
    this.#lastMs = nowMs;
    this.#acknowledged.set(key, value);
  }

  /** Stops the writers and returns the outcome. */
  async stop(): Promise<LoadResult> {
    this.#isStopped = true;
    await Promise.all(this.#lanes);
    for (const client of this.#clients) client.close();
    return {
      acknowledged: this.#acknowledged,
      puts: this.puts,
      failures: this.#failures,
      longestGapMs: this.#longestGapMs,
      tookMs: this.#tookMs,
    };
  }
}

/** Genuine etcd has no code for puts under way when it stops or transfers its leadership. */
const UNAVAILABLE_TEXTS: readonly unknown[] = ["raft: stopped", "raft proposal dropped"];

function codeOf(error: unknown): number {
  const { code, details } = error as { readonly code?: unknown; readonly details?: unknown };
  return UNAVAILABLE_TEXTS.includes(details) ? GrpcCode.unavailable : Number(code ?? -1);
}

/** Acknowledged keys that are missing, have another value, or were written twice. */
export async function missingKeys(
  endpoint: string,
  { acknowledged }: LoadResult,
): Promise<string[]> {
  const client = new GrpcClient(endpoint);
  try {
    const everything = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };
    const { kvs } = await client.unary(KVService.range, everything, { deadlineMs: 60_000 });
    const text = new TextDecoder();
    const once = kvs.filter(({ version }) => version === 1);
    const stored = new Map(once.map((kv) => [text.decode(kv.key), text.decode(kv.value)]));
    return [...acknowledged].flatMap(([key, value]) => (stored.get(key) === value ? [] : [key]));
  } finally {
    client.close();
  }
}
