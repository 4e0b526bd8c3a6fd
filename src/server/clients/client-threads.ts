// SPDX-License-Identifier: Apache-2.0

import { MessageChannel, type MessagePort, Worker } from "node:worker_threads";
import type { Logger, LogLevel } from "../../base/contracts/logger.ts";
import { errorText } from "../../base/error-text.ts";
import { threadUrl } from "../../base/thread-url.ts";
import { leaveRemovedDirectory } from "../../base/working-directory.ts";
import type { ServerConfig, TlsConfig } from "../config/index.ts";
import type { LocalCalls, Method } from "../h2/index.ts";
import type { Endpoints } from "../http/index.ts";
import type { ClientUrls } from "./client-ports.ts";
import { type ForwardedHttpRequest, serveForwardedRequest } from "./main-thread-http-proxy.ts";
import { PageChannel } from "./page-channel.ts";
import { newRing, RingReader, RingWriter } from "./ring.ts";
import type { SharedLoad } from "./shared-load.ts";
import { type FromThread, type ThreadSetup, type ToThread, WAKE } from "./thread-messages.ts";
import { UnsentBytes } from "./unsent-bytes.ts";
import { WorkerRpcDispatcher } from "./worker-rpc-dispatcher.ts";

const CALLER = "clients/client-threads.ts";
const LEVELS: readonly LogLevel[] = ["debug", "info", "warn", "error", "panic", "fatal"];
/** Time for one thread's requests per event-loop iteration; Raft and other threads wait that long. */
const READ_MS = 2;
/** How often the threads get a liveness message from an idle main thread. */
const ALIVE_EVERY_MS = 250;

/** With fewer CPUs, threads only cost time. */
const PROCESSORS_MIN = 4;
/** As many keep the main thread busy. */
const THREADS_MAX = 8;

/** How many threads there will be for clients; below 0, as many as make sense on this machine. */
export function clientThreadCount(asked: number, processors: number): number {
  const fitting = Math.min(Math.floor(processors / 2), THREADS_MAX);
  const count = asked >= 0 ? asked : processors < PROCESSORS_MIN ? 0 : fitting;
  // Only on Linux can threads share a port.
  return process.platform === "linux" ? count : Math.min(count, 1);
}

/** What the threads pass requests on to. */
export interface Served {
  readonly calls: LocalCalls;
  readonly methods: ReadonlyMap<string, Method>;
  readonly endpoints: Endpoints;
  readonly load: SharedLoad;
  /** Tells the threads whether the member has enough work. */
  publishLoad(): void;
}

export interface ClientThreadsOptions {
  readonly count: number;
  readonly config: ServerConfig;
  readonly tls: TlsConfig;
  readonly urls: ClientUrls;
  readonly connectionsMax: number;
  readonly logger: Logger;
}

/**
 * Threads that share the clients' ports. The system gives each new connection to one of them; its
 * requests come to this thread whole, and leave it as messages.
 */
export class ClientThreads {
  readonly #threads: readonly ClientThread[];
  #alive: NodeJS.Timeout | undefined;

  private constructor(threads: readonly ClientThread[]) {
    this.#threads = threads;
  }

  /** Rejects with a `ListenError`, and has no port then. */
  static async start(options: ClientThreadsOptions): Promise<ClientThreads> {
    const { count, connectionsMax, logger } = options;
    const setup = {
      config: options.config,
      tls: options.tls,
      urls: options.urls,
      reusePort: count > 1 || options.config.reusePort,
      levels: LEVELS.filter((level) => logger.enabled(level)),
      connectionsMax: Math.ceil(connectionsMax / count),
    };
    const threads = Array.from({ length: count }, () => new ClientThread(setup, logger));
    const started = new ClientThreads(threads);
    try {
      await Promise.all(threads.map((thread) => thread.listening));
    } catch (error) {
      await started.close();
      throw error;
    }
    return started;
  }

  serve(served: Served): void {
    for (const thread of this.#threads) thread.serve(served);
    this.#alive = setInterval(() => this.#tell({ kind: "alive" }), ALIVE_EVERY_MS);
    this.#alive.unref();
  }

  reportWaiting(reason: string): void {
    this.#tell({ kind: "waiting", reason });
  }

  limitStreams(streamsMax: number): void {
    this.#tell({ kind: "limitStreams", streamsMax });
  }

  /** See `collectGarbage`; does not wait for the threads. */
  collectGarbage(): void {
    this.#tell({ kind: "collect" });
  }

  #tell(message: ToThread): void {
    for (const thread of this.#threads) thread.tell(message);
  }

  /** Accepts nothing more; resolves when every connection is closed. */
  async stop(): Promise<void> {
    await Promise.all(this.#threads.map((thread) => thread.ask("stop", "stopped")));
  }

  /** Takes no new work and resolves when all calls have completed. */
  async drain(): Promise<void> {
    await Promise.all(this.#threads.map((thread) => thread.ask("drain", "drained")));
  }

  /** Closes every connection immediately. */
  async close(): Promise<void> {
    clearInterval(this.#alive);
    await Promise.all(this.#threads.map((thread) => thread.close()));
  }
}

class ClientThread {
  readonly listening: Promise<void>;
  readonly #worker: Worker;
  readonly #answers: RingWriter;
  readonly #requests: SharedArrayBuffer;
  readonly #pages: MessagePort;
  readonly #unsent = new UnsentBytes();
  readonly #logger: Logger;
  readonly #heard = new Map<FromThread["kind"], PromiseWithResolvers<void>>();
  #calls: WorkerRpcDispatcher | undefined;
  #reader: RingReader | undefined;
  #endpoints: Endpoints | undefined;

  constructor(
    setup: Omit<ThreadSetup, "requests" | "answers" | "pages" | "unsent">,
    logger: Logger,
  ) {
    this.#logger = logger;
    this.#requests = newRing();
    const answers = newRing();
    const { port1, port2: pages } = new MessageChannel();
    this.#pages = port1;
    const workerData: ThreadSetup = {
      ...setup,
      requests: this.#requests,
      answers,
      pages,
      unsent: this.#unsent.memory,
    };
    leaveRemovedDirectory();
    this.#worker = new Worker(threadUrl("client-thread", import.meta.url), {
      name: "clients",
      workerData,
      transferList: [pages],
    });
    this.#answers = new RingWriter(answers, () => this.#worker.postMessage(WAKE));
    const listening = this.#expect("listening");
    let isListening = false;
    this.listening = listening.promise.then(() => {
      isListening = true;
    });
    this.#worker.on("message", (message) => this.#take(message));
    this.#worker.on("error", (error) => {
      // Without the thread its clients would not be served, so its failure is fatal to the member.
      if (isListening) throw error;
      listening.reject(error);
    });
    this.#worker.on("exit", () => {
      this.#calls?.cancelAll();
      for (const waiting of this.#heard.values()) waiting.resolve();
    });
  }

  #expect(kind: FromThread["kind"]): PromiseWithResolvers<void> {
    const heard = Promise.withResolvers<void>();
    this.#heard.set(kind, heard);
    return heard;
  }

  tell(message: ToThread): void {
    this.#worker.postMessage(message);
  }

  async ask(kind: "stop" | "drain", answer: "stopped" | "drained"): Promise<void> {
    const heard = this.#expect(answer);
    this.tell({ kind });
    await heard.promise;
  }

  serve({ calls, methods, endpoints, load, publishLoad }: Served): void {
    const all = [...methods].map(([path, { kind }]) => ({ path, kind }));
    const channel = new PageChannel(this.#pages, load.held);
    const sendPages = (pages: readonly Uint8Array[]): void => channel.send(pages);
    const paths = all.map(({ path }) => path);
    this.#calls = new WorkerRpcDispatcher(calls, paths, this.#answers, sendPages, this.#unsent);
    const wake = (): void => this.#worker.postMessage(WAKE);
    this.#reader = new RingReader(this.#requests, this.#calls.take, wake, {
      readMs: READ_MS,
      afterRead: publishLoad,
    });
    this.#answers.onWaiting = (bytes) => load.held.add(bytes);
    this.#endpoints = endpoints;
    this.tell({ kind: "serve", methods: all, load: load.memory });
  }

  #take(message: typeof WAKE | FromThread): void {
    if (message === WAKE) {
      this.#reader?.read();
      this.#answers.retry();
      return;
    }
    switch (message.kind) {
      case "log":
        return this.#logger.log(...message.line);
      case "http":
        return this.#answer(message.question);
      case "failed":
        return this.#heard.get("listening")?.reject(message.error);
      default:
        this.#heard.get(message.kind)?.resolve();
    }
  }

  #answer(question: ForwardedHttpRequest): void {
    if (this.#endpoints === undefined) return;
    serveForwardedRequest(this.#endpoints, question).then(
      (answer) => this.tell({ kind: "http", answer }),
      (error: unknown) => {
        const fields = { path: question.path, error: errorText(error) };
        this.#logger.log("error", CALLER, "request failed", fields);
        const body = Buffer.from("Internal Server Error\n");
        this.tell({ kind: "http", answer: { id: question.id, status: 500, headers: [], body } });
      },
    );
  }

  async close(): Promise<void> {
    await this.#worker.terminate();
  }
}
