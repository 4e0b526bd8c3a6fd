// SPDX-License-Identifier: Apache-2.0
// @module-tag clients

import { connect, type Socket } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { HostileRig } from "./rig.ts";

const OPEN_FILES = 200;
const CONNECTIONS = 400;

test("more connections than the process may open files leave it room to work", async () => {
  const words = etcdxCommand()?.words ?? [];
  const limited = ["sh", "-c", `ulimit -n ${OPEN_FILES}; exec "$@"`, "sh", ...words];
  const server = await ServerProcess.start({ name: "etcdx", words: limited });
  const rig = new HostileRig(server);
  const sockets: Socket[] = [];
  onTestFinished(async () => {
    for (const socket of sockets) socket.destroy();
    await rig.close();
  });
  await rig.expectServed();
  let closed = 0;
  await new Promise<void>((resolve) => {
    for (let at = 0; at < CONNECTIONS; at++) {
      const socket = connect(server.ports.client, "127.0.0.1");
      sockets.push(socket);
      socket.on("error", () => {});
      socket.on("close", () => {
        if (++closed >= CONNECTIONS - OPEN_FILES) resolve();
      });
    }
  });
  for (let at = 0; at < 20; at++) await rig.expectServed();
  expect(server.log).toContain("too many clients are connected");
});
