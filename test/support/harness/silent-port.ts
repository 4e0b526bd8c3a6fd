// SPDX-License-Identifier: Apache-2.0

import { once } from "node:events";
import { connect } from "node:net";
import { Worker } from "node:worker_threads";
import { onTestFinished } from "vitest";

const BACKLOG = 1;
const LISTENER = `
  const { parentPort, workerData: { port, released } } = require("node:worker_threads");
  const server = require("node:net").createServer();
  server.listen({ host: "127.0.0.1", port, backlog: ${BACKLOG} }, () => {
    parentPort.postMessage(server.address().port);
    Atomics.wait(released, 0, 0);
  });`;

/**
 * A port on loopback at which connection attempts hang, as at a dead host, until the test ends.
 * Linux drops them because the listener's thread is blocked and its queue is full.
 */
export async function silentPort(wanted = 0): Promise<number> {
  const released = new Int32Array(new SharedArrayBuffer(4));
  const worker = new Worker(LISTENER, { eval: true, workerData: { port: wanted, released } });
  const [port] = await once(worker, "message");
  const queued = Array.from({ length: BACKLOG + 1 }, () => connect(port, "127.0.0.1"));
  onTestFinished(async () => {
    for (const socket of queued) socket.destroy();
    await worker.terminate();
  });
  await Promise.all(queued.map((socket) => once(socket, "connect")));
  return port;
}
