// SPDX-License-Identifier: Apache-2.0
//
// Measures from inside how long one of our servers was blocked. The server loads this module before
// its own; each connection to the socket in this module's URL receives the maxima since the
// previous one, as JSON.

import { existsSync, mkdtempSync, openSync, readSync, rmSync } from "node:fs";
import { connect, createServer } from "node:net";
import { join } from "node:path";
import { PerformanceObserver } from "node:perf_hooks";
import { text } from "node:stream/consumers";
import { isMainThread } from "node:worker_threads";
import type { ServerCommand } from "../../test/support/harness/server-command.ts";

/** The longest delays, in milliseconds. */
export interface Standstills {
  /** The maximum delay of a timer. */
  readonly turn: number;
  /**
   * The same without the time in which the thread was runnable but had no processor, because of
   * other threads or other guests on the host.
   */
  readonly ownTurn: number;
  /** The longest garbage collection on the main thread. */
  readonly collection: number;
}

const SOCKET_PARAMETER = "socket";
const RESOLUTION_MS = 2;
/** Linux's statistics of the current thread: time on a processor, and time waiting for one. */
const SCHEDULER_FILE = "/proc/thread-self/schedstat";
/** The system's statistics; the eighth value is the time stolen by the host, in ticks. */
const SYSTEM_FILE = "/proc/stat";
const STOLEN_FIELD = 8;
const TICK_MS = 10;

/** A probe for a server that has not been started yet. */
export class LoopProbe {
  /** Starts the server with the probe. */
  readonly command: ServerCommand;
  readonly #directory: string;
  readonly #socket: string;

  private constructor(command: ServerCommand, parentDir: string) {
    this.#directory = mkdtempSync(join(parentDir, "etcdx-probe-"));
    this.#socket = join(this.#directory, "socket");
    const url = new URL(import.meta.url);
    url.searchParams.set(SOCKET_PARAMETER, this.#socket);
    const [program = "", ...words] = command.words;
    this.command = { ...command, words: [program, "--import", url.href, ...words] };
  }

  /** Returns undefined for other programs than ours. */
  static into(command: ServerCommand, parentDir: string): LoopProbe | undefined {
    return command.words[0] === process.execPath ? new LoopProbe(command, parentDir) : undefined;
  }

  /** Returns the maxima since the last call. */
  async read(): Promise<Standstills> {
    return JSON.parse(await text(connect(this.#socket))) as Standstills;
  }

  dispose(): void {
    rmSync(this.#directory, { recursive: true, force: true });
  }
}

function probe(socket: string): void {
  let turn = 0;
  let ownTurn = 0;
  let collection = 0;
  const processorTimes = timesReader();
  let lookedMs = performance.now();
  let before = processorTimes();
  setInterval(() => {
    const nowMs = performance.now();
    const now = processorTimes();
    const lateMs = nowMs - lookedMs - RESOLUTION_MS;
    turn = Math.max(turn, lateMs);
    const ranMs = now.ranMs - before.ranMs;
    const awayMs = now.waitedMs - before.waitedMs + now.stolenMs - before.stolenMs;
    // The stolen time may belong to the other processor, so count at most the time in which this
    // thread did not run.
    ownTurn = Math.max(ownTurn, lateMs - Math.min(awayMs, Math.max(0, lateMs - ranMs)));
    lookedMs = nowMs;
    before = now;
  }, RESOLUTION_MS).unref();
  const observer = new PerformanceObserver((list) => {
    for (const { duration } of list.getEntries()) collection = Math.max(collection, duration);
  });
  observer.observe({ entryTypes: ["gc"] });
  const server = createServer((connection) => {
    connection.end(JSON.stringify({ turn, ownTurn, collection } satisfies Standstills));
    turn = 0;
    ownTurn = 0;
    collection = 0;
  });
  server.listen(socket).unref();
}

interface ProcessorTimes {
  /** For this thread: time on a processor, and time waiting for one. */
  readonly ranMs: number;
  readonly waitedMs: number;
  /** For all processors. */
  readonly stolenMs: number;
}

/** Reads the accumulated times; zeros if the system does not provide them. */
function timesReader(): () => ProcessorTimes {
  if (!existsSync(SCHEDULER_FILE)) return () => ({ ranMs: 0, waitedMs: 0, stolenMs: 0 });
  const bytes = Buffer.alloc(512);
  const [thread, system] = [openSync(SCHEDULER_FILE, "r"), openSync(SYSTEM_FILE, "r")];
  const fields = (file: number): string[] => {
    const size = readSync(file, bytes, 0, bytes.length, 0);
    return bytes.toString("latin1", 0, size).split(/ +/, STOLEN_FIELD + 1);
  };
  return () => {
    const [ran, waited] = fields(thread);
    const stolen = fields(system)[STOLEN_FIELD];
    return {
      ranMs: Number(ran) / 1e6,
      waitedMs: Number(waited) / 1e6,
      stolenMs: Number(stolen) * TICK_MS,
    };
  };
}

const wanted = new URL(import.meta.url).searchParams.get(SOCKET_PARAMETER);
if (wanted !== null && isMainThread) probe(wanted);
