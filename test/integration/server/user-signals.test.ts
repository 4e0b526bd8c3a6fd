// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough

import { expect, onTestFinished, test } from "vitest";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";

test("SIGUSR1 and SIGUSR2 neither open a debugger nor stop the member", async () => {
  const server = await ServerProcess.start(etcdxCommand());
  onTestFinished(() => server.dispose());
  process.kill(server.pid, "SIGUSR1");
  process.kill(server.pid, "SIGUSR2");
  expect((await fetch(`${server.url}/health`)).status).toBe(200);
  expect(await server.kill("SIGTERM")).toEqual({ code: null, signal: "SIGTERM" });
  expect(server.log).not.toMatch(/debugger|inspector/i);
});
