// SPDX-License-Identifier: Apache-2.0
//
// What a list of 30,000 objects costs the member's thread, and what it would cost if another thread
// read it from the store. Run with `node bench/micro/range-worker.bench.ts`.

import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isMainThread, parentPort, Worker, workerData } from "node:worker_threads";
import { openLmdbBackend, openLmdbView } from "../../src/core/backend/index.ts";
import { MvccStore } from "../../src/core/mvcc/index.ts";

const OBJECTS = 30_000;
const VALUE_BYTES = 3500;
const WRITES = 500;
const ROUNDS = 5;
const PAGE_BYTES = 1024 * 1024;
const OBJECT = "/registry/pods/";
const FIRST = Buffer.from(OBJECT);
const END = Buffer.from("/registry/pods0");

const key = (at: number): Buffer => Buffer.from(`${OBJECT}${String(at).padStart(8, "0")}`);
const median = (values: number[]): string =>
  `${(values.sort((a, b) => a - b)[values.length >> 1] ?? 0).toFixed(1)} ms`;

/** Copies rows into pages, as an answer needs them. */
function pages(): { add(bytes: Uint8Array, start: number, end: number): void; all: Buffer[] } {
  const all: Buffer[] = [];
  let at = PAGE_BYTES;
  return {
    all,
    add(bytes, start, end) {
      if (at + end - start > PAGE_BYTES) {
        all.push(Buffer.allocUnsafeSlow(PAGE_BYTES));
        at = 0;
      }
      all.at(-1)?.set(bytes.subarray(start, end), at);
      at += end - start;
    },
  };
}

/** The other thread: reads what is committed and hands its pages over. */
function serve(directory: string): void {
  parentPort?.on("message", () => {
    const view = openLmdbView(directory);
    const found = pages();
    view.scan("key", Buffer.alloc(1), undefined, (_k, _ks, _ke, value, start, end) => {
      found.add(value, start, end);
      return true;
    });
    view.close();
    parentPort?.postMessage(
      found.all,
      found.all.map(({ buffer }) => buffer as ArrayBuffer),
    );
  });
}

function writtenBytes(): number {
  return Number(/^wchar: (\d+)/m.exec(readFileSync("/proc/self/io", "latin1"))?.[1]);
}

async function compare(): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), "etcdx-list-"));
  const backend = await openLmdbBackend(directory);
  const store = new MvccStore(backend, { compactionHashes: false });
  const value = Buffer.alloc(VALUE_BYTES, "v");
  let index = 0;
  const put = (at: number): void => {
    const txn = store.write();
    txn.put(key(at), value, 0n);
    txn.end();
    backend.setConsistentIndex(++index, 1);
  };
  for (let at = 0; at < OBJECTS; at++) {
    put(at);
    if (at % 5000 === 0) await backend.commit();
  }
  backend.wantIndex();
  await backend.commit();
  const worker = new Worker(new URL(import.meta.url), { workerData: directory });
  const times = { here: [] as number[], beside: [] as number[], commit: [] as number[] };
  let written = 0;
  for (let round = 0; round < ROUNDS; round++) {
    for (let at = 0; at < WRITES; at++) put((at * 7919 + round) % OBJECTS);
    let beganMs = performance.now();
    const found = pages();
    const reader = store.reader(FIRST, END, { revision: 0, keysOnly: false, holds: true });
    if (typeof reader === "string") throw new Error(reader);
    while (!reader.done) {
      const budget = { rows: 1000, pairs: Number.POSITIVE_INFINITY, bytes: 512 * 1024 };
      reader.readInto(budget, found.add);
    }
    reader.close();
    times.here.push(performance.now() - beganMs);
    const before = writtenBytes();
    beganMs = performance.now();
    backend.wantIndex();
    await backend.commit();
    times.commit.push(performance.now() - beganMs);
    written += writtenBytes() - before;
    const cpu = process.threadCpuUsage();
    worker.postMessage("list");
    await new Promise((resolve) => worker.once("message", resolve));
    const { user, system } = process.threadCpuUsage(cpu);
    times.beside.push((user + system) / 1000);
  }
  console.log(`read by the member's thread: ${median(times.here)} of that thread`);
  console.log(`read by another thread: ${median(times.beside)} of the member's`);
  console.log(
    `a commit of ${WRITES} writes with their index, before that: ${median(times.commit)}`,
  );
  console.log(`bytes written for each of these writes: ${Math.round(written / ROUNDS / WRITES)}`);
  await worker.terminate();
  await backend.close();
  rmSync(directory, { recursive: true, force: true });
}

if (isMainThread) await compare();
else serve(workerData);
