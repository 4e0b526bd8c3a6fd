// SPDX-License-Identifier: Apache-2.0
//
// A thread that accepts connections of clients, secures them and speaks their protocols. Whole
// requests go to the member's thread, and its answers come back.

import { parentPort, workerData } from "node:worker_threads";
import type { Logger } from "../../base/contracts/logger.ts";
import { invariant } from "../../base/invariant.ts";
import { systemClock } from "../../platform/system-clock.ts";
import { ClientPorts } from "./client-ports.ts";
import { DistantEndpoints } from "./distant-endpoint.ts";
import { Front } from "./front.ts";
import { PassedOn } from "./passed-on.ts";
import { RingReader, RingWriter } from "./ring.ts";
import { type FromThread, type ThreadSetup, type ToThread, WAKE } from "./thread-messages.ts";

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
const endpoints = new DistantEndpoints(
  (question) => tell({ kind: "http", question }),
  () => nowMs() - heardMs,
);
let front: Front | undefined;
let passed: PassedOn | undefined;
let answers: RingReader | undefined;

function serve(methods: Extract<ToThread, { kind: "serve" }>["methods"]): void {
  passed = new PassedOn(methods, requests, nowMs);
  answers = new RingReader(setup.answers, passed.take, wake);
  front = new Front({
    config,
    endpoints,
    logger,
    clock: systemClock,
    methods: passed.methods,
    heldBytesMax: setup.heldBytesMax,
    isBusy: () => requests.waitingBytes > 0,
  });
  ports.serve(front);
}

function take(message: ToThread): void {
  switch (message.kind) {
    case "serve":
      return serve(message.methods);
    case "pages":
      return passed?.takePages(message.call, message.pages);
    case "http":
      return endpoints.answered(message.answer);
    case "limitStreams":
      return front?.grpc.limitStreams(message.streamsMax);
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
