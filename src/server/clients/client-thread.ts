// SPDX-License-Identifier: Apache-2.0
//
// A thread that accepts connections of clients, secures them and speaks their protocols. Whole
// requests go to the main thread, and its responses come back.

import { parentPort, workerData } from "node:worker_threads";
import type { Logger } from "../../base/contracts/logger.ts";
import { allowIncrementalCollection } from "../../base/incremental-collection.ts";
import { invariant } from "../../base/invariant.ts";
import { collectGarbage } from "../../platform/memory.ts";
import { systemClock } from "../../platform/system-clock.ts";
import { ClientPorts } from "./client-ports.ts";
import { Front } from "./front.ts";
import { MainThreadHttpProxy } from "./main-thread-http-proxy.ts";
import { PageChannel } from "./page-channel.ts";
import { RingReader, RingWriter } from "./ring.ts";
import { RpcForwarder } from "./rpc-forwarder.ts";
import { SharedLoad } from "./shared-load.ts";
import { type FromThread, type ThreadSetup, type ToThread, WAKE } from "./thread-messages.ts";
import { UnsentBytes } from "./unsent-bytes.ts";

/** With more requests than this in flight to the main thread, unary requests wait, so that renewals do not. */
const UNREAD_BYTES_BUSY = 32 * 1024;
/** With more than this, reading waits too. The main thread reads its rings in every iteration. */
const UNREAD_BYTES_BACKLOG = 256 * 1024;

const port = parentPort;
invariant(port !== null, "this module runs as a thread");
const setup: ThreadSetup = workerData;
const { config, connectionsMax } = setup;
const tell = (message: FromThread): void => port.postMessage(message);
const wake = (): void => port.postMessage(WAKE);
const nowMs = (): number => systemClock.monotonicMs();

const logger: Logger = {
  enabled: (level) => setup.levels.includes(level),
  log: (...line) => {
    if (logger.enabled(line[0])) tell({ kind: "log", line });
  },
};
const full = (): void =>
  logger.log("warn", "clients/client-thread.ts", "too many clients are connected", {
    connections: connectionsMax,
  });

const ports = new ClientPorts(setup.tls, { connectionsMax, full }, logger);
const requests = new RingWriter(setup.requests, wake);
let heardMs = nowMs();
const endpoints = new MainThreadHttpProxy(
  (question) => tell({ kind: "http", question }),
  () => nowMs() - heardMs,
);
let front: Front | undefined;
let answers: RingReader | undefined;

function serve({ methods, load: memory }: Extract<ToThread, { kind: "serve" }>): void {
  const load = new SharedLoad(memory);
  const pages = new PageChannel(setup.pages, load.held);
  const passed = new RpcForwarder(
    methods,
    requests,
    nowMs,
    () => pages.receive(),
    new UnsentBytes(setup.unsent),
    load.held,
  );
  answers = new RingReader(setup.answers, passed.take, wake);
  front = new Front({
    config,
    endpoints,
    logger,
    clock: systemClock,
    methods: passed.methods,
    load,
    isBusy: () => load.isBusy || requests.unreadBytes > UNREAD_BYTES_BUSY,
    isBacklogged: () => requests.unreadBytes > UNREAD_BYTES_BACKLOG,
  });
  ports.serve(front);
}

function take(message: ToThread): void {
  switch (message.kind) {
    case "serve":
      return serve(message);
    case "http":
      return endpoints.answered(message.answer);
    case "waiting":
      return ports.reportWaiting(message.reason);
    case "limitStreams":
      return front?.grpc.limitStreams(message.streamsMax);
    case "collect":
      return void collectGarbage();
    case "alive":
      return;
    case "stop":
      ports.stop().then(
        () => tell({ kind: "stopped" }),
        () => tell({ kind: "stopped" }),
      );
      return;
    case "drain":
      Promise.resolve(front?.drain()).then(
        () => tell({ kind: "drained" }),
        () => tell({ kind: "drained" }),
      );
  }
}

allowIncrementalCollection();
port.on("message", (message: typeof WAKE | ToThread) => {
  heardMs = nowMs();
  if (message !== WAKE) return take(message);
  answers?.read();
  requests.retry();
});

ports.listen(setup.urls, setup.reusePort).then(
  () => tell({ kind: "listening" }),
  (error: unknown) => tell({ kind: "failed", error }),
);
