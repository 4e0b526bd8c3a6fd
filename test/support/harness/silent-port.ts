// SPDX-License-Identifier: Apache-2.0

import { spawn } from "node:child_process";
import { once } from "node:events";
import { connect } from "node:net";
import { onTestFinished } from "vitest";

const BACKLOG = 1;
const LISTENER = `
  const server = net.createServer().listen({ host: "127.0.0.1", port: 0, backlog: ${BACKLOG} }, () => {
    fs.writeSync(1, String(server.address().port));
    process.kill(process.pid, "SIGSTOP");
  });`;

/**
 * A port on loopback at which connection attempts hang, as at a dead host, until the test ends.
 * Linux drops them because the listener's process is stopped and its queue is full.
 */
export async function silentPort(): Promise<number> {
  const listener = spawn(process.execPath, ["-e", LISTENER]);
  onTestFinished(() => void listener.kill("SIGKILL"));
  const port = Number(await once(listener.stdout, "data"));
  const queued = Array.from({ length: BACKLOG + 1 }, () => connect(port, "127.0.0.1"));
  onTestFinished(() => {
    for (const socket of queued) socket.destroy();
  });
  await Promise.all(queued.map((socket) => once(socket, "connect")));
  return port;
}
