// SPDX-License-Identifier: Apache-2.0

import { once } from "node:events";
import { type ClientHttp2Session, type ClientHttp2Stream, connect } from "node:http2";
import { setTimeout as delay } from "node:timers/promises";
import { isMainThread, Worker, workerData } from "node:worker_threads";
import {
  Compare_CompareResult as CompareResult,
  Compare_CompareTarget as CompareTarget,
  KVService,
  LeaseService,
  WatchService,
} from "../../src/api/gen/etcdserverpb.ts";
import type { Init, MethodDescriptor } from "../../src/api/message-codec.ts";

/** One phase of a load, for the thread that runs it. */
export interface LoadOrder {
  readonly name: string;
  readonly phase: "prepare" | "run";
  readonly leaderPort: number;
  readonly followerPort: number;
  /** 1 for the full size. */
  readonly scale: number;
  readonly seconds: number;
}

interface GreedyLoad {
  prepare?(order: LoadOrder): Promise<unknown>;
  run(order: LoadOrder): Promise<unknown>;
}

const PREFIX = { key: Buffer.from("/a/"), rangeEnd: Buffer.from("/a0") };
const WINDOW_BYTES = 1 << 24;
const FILL_TRIES = 20;
const LARGE_LEASE = 77n;
const LEASED_KEYS_MIN = 100_000;
const WATCHERS = 10;
const sessions: ClientHttp2Session[] = [];

function session(port: number, initialWindowSize = WINDOW_BYTES): ClientHttp2Session {
  const limits = { maxSessionMemory: 2000, peerMaxConcurrentStreams: 1e6 };
  const opened = connect(`http://127.0.0.1:${port}`, {
    ...limits,
    settings: { initialWindowSize },
  });
  opened.on("error", () => {}).on("connect", () => opened.setLocalWindowSize(16 * WINDOW_BYTES));
  sessions.push(opened);
  return opened;
}

function open(to: ClientHttp2Session, path: string): ClientHttp2Stream {
  const headers = { ":method": "POST", ":path": path, "content-type": "application/grpc" };
  return to.request({ ...headers, te: "trailers" }).on("error", () => {});
}

function frame<Q, R>(method: MethodDescriptor<Q, R>, request: Init<Q>): Buffer {
  const message = method.request.encode(request);
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(message.length, 1);
  return Buffer.concat([prefix, message]);
}

/** Reads and drops the response; true if the call succeeded. */
function call(
  to: ClientHttp2Session,
  { path }: { path: string },
  request: Buffer,
): Promise<boolean> {
  if (to.destroyed || to.closed) return delay(100, false);
  return new Promise((resolve) => {
    let isOk = false;
    open(to, path)
      .on("trailers", (trailers) => {
        isOk = trailers["grpc-status"] === "0";
      })
      .on("close", () => resolve(isOk))
      .resume()
      .end(request);
  });
}

const times = <T>(count: number, make: (at: number) => T): T[] =>
  Array.from({ length: Math.ceil(count) }, (_, at) => make(at));

const keyAt = (at: number): Buffer => Buffer.from(`/a/${String(at).padStart(7, "0")}`);

function puts(first: number, count: number, value: Buffer, lease = 0n): Buffer {
  const success = times(count, (at) => ({ requestPut: { key: keyAt(first + at), value, lease } }));
  return frame(KVService.txn, { success });
}

async function fill(order: LoadOrder, keys: number, valueBytes: number, lease = 0n): Promise<void> {
  const to = session(order.leaderPort);
  const each = Math.min(125, Math.floor(500_000 / valueBytes));
  let next = 0;
  const write = async (): Promise<void> => {
    while (next < keys * order.scale) {
      const request = puts(next, each, Buffer.alloc(valueBytes, "x"), lease);
      next += each;
      for (let tries = 0; !(await call(to, KVService.txn, request)); tries++) {
        if (tries < FILL_TRIES) continue;
        // A member accepts only as many keys for a lease as it can delete at once.
        if (lease !== 0n && next > LEASED_KEYS_MIN * order.scale) return;
        throw new Error("cannot fill the store");
      }
    }
  };
  await Promise.all(times(4, write));
}

/** Keeps `count` calls in flight on one connection for the load's time. */
function flood(order: LoadOrder, count: number, method: { path: string }, next: () => Buffer) {
  const to = session(order.leaderPort);
  const untilMs = performance.now() + order.seconds * 1000;
  const repeat = async (): Promise<void> => {
    while (performance.now() < untilMs) await call(to, method, next());
  };
  return Promise.all(times(count, repeat));
}

/** Loads with which a single client could stall a member or exhaust its memory. */
export const greedyLoads: Readonly<Record<string, GreedyLoad>> = {
  "txn of 127 ranges": {
    prepare: (order) => fill(order, 1000, 10_000),
    run: ({ followerPort }) => {
      const put = { requestPut: { key: Buffer.from("x") } };
      const success = [put, ...times(127, () => ({ requestRange: PREFIX }))];
      return call(session(followerPort), KVService.txn, frame(KVService.txn, { success }));
    },
  },
  "large delete": {
    prepare: (order) => fill(order, 500_000, 10),
    // If all keys together are rejected for their memory, it deletes a third at a time.
    run: async ({ leaderPort, scale }) => {
      const to = session(leaderPort);
      const remove = (rangeEnd: Buffer): Promise<boolean> => {
        const request = frame(KVService.deleteRange, { ...PREFIX, rangeEnd, prevKv: true });
        return call(to, KVService.deleteRange, request);
      };
      if (await remove(PREFIX.rangeEnd)) return;
      for (const part of [1, 2, 3]) await remove(keyAt(Math.ceil((500_000 * scale * part) / 3)));
    },
  },
  "revoke of a large lease, watched": {
    prepare: async (order) => {
      const grant = frame(LeaseService.leaseGrant, { ID: LARGE_LEASE, TTL: 3600 });
      await call(session(order.leaderPort), LeaseService.leaseGrant, grant);
      await fill(order, 350_000, 10, LARGE_LEASE);
    },
    run: async ({ leaderPort, seconds }) => {
      const create = frame(WatchService.watch, { createRequest: { ...PREFIX, prevKv: true } });
      const streams = times(WATCHERS, () => open(session(leaderPort), WatchService.watch.path));
      for (const stream of streams) stream.write(create);
      await Promise.all(streams.map((stream) => once(stream, "data")));
      const revoke = frame(LeaseService.leaseRevoke, { ID: LARGE_LEASE });
      await call(session(leaderPort), LeaseService.leaseRevoke, revoke);
      await delay(seconds * 1000);
    },
  },
  "128 range compares": {
    prepare: (order) => fill(order, 150_000, 10),
    run: ({ leaderPort }) => {
      const newer = { target: CompareTarget.MOD, result: CompareResult.GREATER, modRevision: 0 };
      const request = frame(KVService.txn, {
        compare: times(128, () => ({ ...PREFIX, ...newer })),
      });
      return call(session(leaderPort), KVService.txn, request);
    },
  },
  "renewal flood": {
    run: async ({ leaderPort, seconds }) => {
      const to = session(leaderPort);
      const { leaseGrant, leaseKeepAlive } = LeaseService;
      await call(to, leaseGrant, frame(leaseGrant, { ID: 78n, TTL: 500 }));
      const stream = open(to, leaseKeepAlive.path).resume();
      const batch = Buffer.concat(times(1000, () => frame(leaseKeepAlive, { ID: 78n })));
      const send = (): void => {
        if (!stream.destroyed) stream.write(batch, () => setImmediate(send));
      };
      send();
      await delay(seconds * 1000);
    },
  },
  "8,000 txns of 32 puts": {
    run: (order) => {
      const request = puts(0, 32, Buffer.alloc(10));
      return flood(order, 8000 * order.scale, KVService.txn, () => request);
    },
  },
  "50 unread lists": {
    prepare: (order) => fill(order, 2000, 10_000),
    run: async ({ leaderPort, seconds }) => {
      const request = frame(KVService.range, PREFIX);
      times(50, () => open(session(leaderPort, 65_535), KVService.range.path).end(request));
      await delay(seconds * 1000);
    },
  },
  "64 parallel lists": {
    prepare: (order) => fill(order, 2000, 256),
    run: (order) => flood(order, 64, KVService.range, () => frame(KVService.range, PREFIX)),
  },
  "10 kB puts": {
    run: (order) => {
      const value = Buffer.alloc(10_000, "x");
      let next = 0;
      return flood(order, 20, KVService.txn, () => puts(next++, 1, value));
    },
  },
};

/** Runs a phase in a thread of its own, so that it does not delay the measuring client. */
export async function runInThread(order: LoadOrder): Promise<void> {
  await once(new Worker(new URL(import.meta.url), { workerData: { order } }), "exit");
}

if (!isMainThread && workerData?.order !== undefined) {
  const order: LoadOrder = workerData.order;
  await greedyLoads[order.name]?.[order.phase]?.(order);
  for (const each of sessions) each.destroy();
}
