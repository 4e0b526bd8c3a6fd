// SPDX-License-Identifier: Apache-2.0
//
// Preloaded into every thread and child process of a server, which may be of any release. Each process
// listens on a Unix socket next to this file. For each connection, all its threads collect their garbage,
// and the process responds with what is still alive.

import childProcess from "node:child_process";
import { createRequire, syncBuiltinESMExports } from "node:module";
import { createServer, Socket } from "node:net";
import { dirname, join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { getHeapSpaceStatistics, queryObjects, writeHeapSnapshot } from "node:v8";
import {
  BroadcastChannel,
  isMainThread,
  type MessagePort,
  receiveMessageOnPort,
  threadId,
  threadName,
  type Worker,
} from "node:worker_threads";
import { withoutWarnings } from "../../../../src/base/without-warnings.ts";
import { CHUNK_BYTES } from "../../../../src/core/backend/buffer/operation-log.ts";
import { SPARE_MEMORIES_MAX } from "../../../../src/core/backend/buffer/packed-operations.ts";
import type { WriterAnswer } from "../../../../src/core/backend/lmdb/lmdb-writer.ts";
import { foreignFunctions } from "../../../../src/platform/c-library.ts";

export interface PreloadSettings {
  /** The path of the bundled preload. */
  readonly file: string;
  readonly nodeFlags: readonly string[];
  /** Keeps 96 bytes for each closed connection, which the test must find. */
  readonly plantsLeak: boolean;
  /** The directory to which each thread writes a heap snapshot for each sample. */
  readonly heapSnapshots: string | undefined;
}

interface ThreadUsage {
  readonly heap: number;
  readonly objects: number;
  readonly timers: number;
}

/** The sums of all threads, and the bytes that malloc has handed out. */
export type ProcessUsage = ThreadUsage & { readonly native: number };

/** A request of the main thread, or with `usage` the response of another thread. */
interface Message {
  readonly sample: number;
  readonly from: number;
  readonly usage?: ThreadUsage;
}

/** The bundler defines it. */
declare const SETTINGS: PreloadSettings;

const EXPORT_THREAD = "store export";
const WRITER_THREAD = "backend writer";
const POLL_MS = 50;
const channel = new BroadcastChannel("leak test").unref();
let sample = 0;

interface TimerLink {
  readonly _idleNext: TimerLink;
}

/** Node's public list of active resources lacks unreferenced timers. */
function countTimers(): number {
  const { timerListMap } = createRequire(SETTINGS.file)("internal/timers");
  let count = 0;
  for (const list of Object.values<TimerLink>(timerListMap)) {
    for (let timer = list._idleNext; timer !== list; timer = timer._idleNext) count++;
  }
  return count;
}

function threadUsage(): ThreadUsage {
  // The query collects until nothing more is freed, and empties the caches of V8.
  const objects = withoutWarnings(() => queryObjects(Object, { format: "count" }));
  const heap = getHeapSpaceStatistics()
    .filter(({ space_name }) => !/code|trusted/.test(space_name))
    .reduce((sum, space) => sum + space.space_used_size, 0);
  if (SETTINGS.heapSnapshots !== undefined) {
    writeHeapSnapshot(
      join(SETTINGS.heapSnapshots, `${process.pid}-${threadId}-${sample}.heapsnapshot`),
    );
  }
  return { heap, objects, timers: countTimers() };
}

/** `mallinfo2` returns a structure, whose address is a hidden first argument on x86-64. */
function openMallocBytes(): () => number {
  const definitions = { mallinfo2: { arguments: ["pointer"], return: "pointer" } } as const;
  const c = foreignFunctions()?.dlopen(null, definitions).functions;
  if (c === undefined) throw new Error("the leak test needs node:ffi");
  const info = Buffer.alloc(80);
  const [mappedOffset, usedOffset] = [32, 56];
  return () => {
    c.mallinfo2(info);
    return Number(info.readBigUInt64LE(mappedOffset) + info.readBigUInt64LE(usedOffset));
  };
}

function serveMainThread(): void {
  const respond = (message: Message | undefined): void => {
    if (message?.from !== 0 || message.sample === sample) return;
    sample = message.sample;
    channel.postMessage({ sample, from: threadId, usage: threadUsage() } satisfies Message);
  };
  channel.onmessage = ({ data }) => respond(data);
  // The WAL's thread never returns to its event loop. Its caller repeats a wait that ends early.
  const { wait } = Atomics;
  Atomics.wait = ((words: Int32Array, index: number, value: number, ms = Infinity) => {
    const receive = () => receiveMessageOnPort(channel as unknown as MessagePort);
    for (let next = receive(); next !== undefined; next = receive()) respond(next.message);
    return wait(words, index, value, Math.min(ms, POLL_MS));
  }) as typeof wait;
}

/** The store's bounded pool of write buffers would otherwise grow by 1 MiB whenever a commit first needs one more. */
function fillBufferPool(writer: Worker): void {
  const memories = Array.from({ length: SPARE_MEMORIES_MAX }, () => new ArrayBuffer(CHUNK_BYTES));
  writer.emit("message", { kind: "spare", memories } satisfies WriterAnswer);
}

function serveTest(): void {
  const mallocBytes = openMallocBytes();
  const threads = new Map<number, Message | undefined>();
  // The thread of a running backup would hide any leak, so a sample waits for its exit.
  const exporting = new Set<number>();
  process.on("worker", (worker) => {
    const id = worker.threadId;
    if (worker.threadName === WRITER_THREAD) fillBufferPool(worker);
    if (worker.threadName === EXPORT_THREAD) exporting.add(id);
    else threads.set(id, undefined);
    worker.once("exit", () => threads.delete(id) || exporting.delete(id));
  });
  channel.onmessage = ({ data }) => threads.has(data.from) && threads.set(data.from, data);
  const processUsage = async (): Promise<ProcessUsage | null> => {
    // The first response is empty, so that the code which sends it is compiled before any sample.
    if (sample++ === 0) return null;
    // Finalizers run between two collections. They clear the timers of `AbortSignal.timeout`, for example.
    gc?.();
    await delay(POLL_MS);
    // A thread that is starting misses the request.
    while (
      exporting.size > 0 ||
      [...threads.values()].some((message) => message?.sample !== sample)
    ) {
      channel.postMessage({ sample, from: 0 } satisfies Message);
      await delay(POLL_MS);
    }
    const all = [threadUsage(), ...Array.from(threads.values(), (message) => message?.usage)];
    const sum = (name: keyof ThreadUsage) =>
      all.reduce((total, it) => total + (it?.[name] ?? 0), 0);
    return {
      heap: sum("heap"),
      objects: sum("objects"),
      timers: sum("timers"),
      native: mallocBytes(),
    };
  };
  createServer(async (socket) => socket.end(JSON.stringify(await processUsage())))
    .listen(join(dirname(SETTINGS.file), `${process.pid}.sock`))
    .unref();
}

/** The server passes no preload on to its child processes. */
function preloadIntoChildren(): void {
  const { spawn } = childProcess;
  childProcess.spawn = ((program: string, words: string[], options: object) => {
    const flags = program === process.execPath ? SETTINGS.nodeFlags : [];
    return spawn(program, [...flags, ...words], options);
  }) as typeof spawn;
  syncBuiltinESMExports();
}

function plantLeak(): void {
  let kept: unknown;
  const { _destroy } = Socket.prototype;
  Socket.prototype._destroy = function (...args) {
    // An array takes 48 bytes, and each element 8.
    kept = [kept, 0, 0, 0, 0, 0];
    _destroy.apply(this, args);
  };
}

if (isMainThread) serveTest();
else if (threadName !== EXPORT_THREAD) serveMainThread();
preloadIntoChildren();
if (SETTINGS.plantsLeak) plantLeak();
