// SPDX-License-Identifier: Apache-2.0
//
// What a server and its child processes hold at one moment.

import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { setTimeout as delay } from "node:timers/promises";
import { buildSync } from "esbuild";
import { errorCode } from "../../../../src/base/system-error.ts";
import { CACHED_PAGES, CACHED_PAGES_OF_WRITER } from "../../../../src/core/backend/limits.ts";
import { DATA_FILE, PAGE_BYTES } from "../../../../src/core/backend/pages/format.ts";
import type { Sample, Usage } from "./growth.ts";
import type { PreloadSettings, ProcessUsage } from "./preload.ts";

/** The preload calls glibc, by the calling convention of x86-64. */
export const canSample =
  process.platform === "linux" && process.arch === "x64" && !existsSync("/etc/alpine-release");

const SAMPLE_MS_MAX = 120_000;
const CHILD_POLL_MS = 50;
const V8_PAGE_BYTES = 256 * 1024;
/** The table of readers in LMDB's lock file. */
const READERS = { offset: 208, slotBytes: 64, pidOffset: 8 };
/** Code that V8 optimizes or discards in the middle of a run would change memory by more than a leak does. */
const V8_FLAGS = [
  "--no-turbofan",
  "--no-maglev",
  "--no-flush-bytecode",
  "--no-lazy-feedback-allocation",
  "--single-threaded-gc",
];

/** A member or a proxy. */
export interface Subject {
  readonly name: string;
  readonly pid: number;
  readonly dataDir?: string;
  metrics(): Promise<string>;
}

export type PreloadOptions = Pick<PreloadSettings, "plantsLeak" | "heapSnapshots">;

/** Bundles the preload into the directory, and returns the command that starts Node with it. */
export function preloadedNode(
  directory: string,
  { plantsLeak, heapSnapshots }: PreloadOptions,
): string[] {
  const file = join(directory, "preload.cjs");
  const nodeFlags = [...V8_FLAGS, "--expose-gc", "--expose-internals", `--require=${file}`];
  const settings: PreloadSettings = { file, nodeFlags, plantsLeak, heapSnapshots };
  buildSync({
    entryPoints: [join(import.meta.dirname, "preload.ts")],
    outfile: file,
    bundle: true,
    platform: "node",
    define: { SETTINGS: JSON.stringify(settings) },
  });
  // glibc counts the free memory in the caches of threads as used.
  return ["env", "GLIBC_TUNABLES=glibc.malloc.tcache_count=0", process.execPath, ...nodeFlags];
}

/** The paths of all files and directories below a directory, which may be deleted meanwhile. */
export function pathsBelow(directory: string): string[] {
  try {
    return readdirSync(directory, { withFileTypes: true }).flatMap((entry) => {
      const path = join(directory, entry.name);
      return entry.isDirectory() ? [path, ...pathsBelow(path)] : path;
    });
  } catch (error) {
    if (errorCode(error) === "ENOENT") return [];
    throw error;
  }
}

function childrenOf(pid: number): number[] {
  return (
    readFileSync(`/proc/${pid}/task/${pid}/children`, "latin1").match(/\d+/g)?.map(Number) ?? []
  );
}

/** Skips the reserves of V8 and malloc, which are the anonymous mappings that are aligned to V8's pages. */
function mappingsOf(pid: number): number {
  const lines = readFileSync(`/proc/${pid}/maps`, "latin1").trim().split("\n");
  return lines.filter(
    (line) => line.includes("/") || Number.parseInt(line, 16) % V8_PAGE_BYTES !== 0,
  ).length;
}

async function processUsage(directory: string, pid: number): Promise<Usage> {
  const path = join(directory, `${pid}.sock`);
  const request = () => json(connect({ path, signal: AbortSignal.timeout(SAMPLE_MS_MAX) }));
  const usage = ((await request()) ?? (await request())) as ProcessUsage | null;
  if (usage === null) throw new Error(`process ${pid} has not reported its memory`);
  return {
    ...usage,
    descriptors: readdirSync(`/proc/${pid}/fd`).length,
    threads: readdirSync(`/proc/${pid}/task`).length,
    mappings: mappingsOf(pid),
    children: childrenOf(pid).length,
  };
}

/** Waits for a child that is starting or exiting. Undefined if it has exited. */
async function childUsage(directory: string, parent: number, pid: number) {
  for (const endMs = performance.now() + SAMPLE_MS_MAX; ; await delay(CHILD_POLL_MS)) {
    try {
      return await processUsage(directory, pid);
    } catch (cause) {
      if (!childrenOf(parent).includes(pid)) return undefined;
      if (performance.now() > endMs) throw new Error(`process ${pid} does not respond`, { cause });
    }
  }
}

function diskUsage(dataDir: string, pid: number): Usage {
  const paths = pathsBelow(dataDir);
  let readers = 0;
  for (const path of paths.filter((it) => it.endsWith("/lock.mdb"))) {
    const table = readFileSync(path);
    for (let at = READERS.offset; at < table.length; at += READERS.slotBytes) {
      if (table.readInt32LE(at + READERS.pidOffset) === pid) readers++;
    }
  }
  if (readers === 0)
    throw new Error(
      `no reader of LMDB was found below ${dataDir}; check the layout of its lock file`,
    );
  const sizes = paths.filter((path) => path.endsWith(DATA_FILE)).map((path) => statSync(path).size);
  const cacheable = Math.min(
    2 * Math.max(...sizes),
    (CACHED_PAGES + CACHED_PAGES_OF_WRITER) * PAGE_BYTES,
  );
  // Files of Raft snapshots are purged only every 30 s, so `Stage.purged` checks them.
  return { readers, cacheable, files: paths.filter((path) => !path.endsWith(".snap")).length };
}

/** `directory` is the one that `preloadedNode` was given. */
export async function takeSample(directory: string, subject: Subject): Promise<Sample> {
  const { pid, dataDir } = subject;
  const series = (await subject.metrics()).match(/^\w/gm)?.length ?? 0;
  const own = await processUsage(directory, pid);
  const sample = new Map<number, Usage>([
    [pid, { ...own, series, ...(dataDir && diskUsage(dataDir, pid)) }],
  ]);
  for (const child of childrenOf(pid)) {
    const usage = await childUsage(directory, pid, child);
    if (usage !== undefined) sample.set(child, usage);
  }
  return sample;
}
