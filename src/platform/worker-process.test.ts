// SPDX-License-Identifier: Apache-2.0

import { once } from "node:events";
import { expect, onTestFinished, test } from "vitest";
import { threadUrl } from "../base/thread-url.ts";
import { spawnModule } from "./worker-process.ts";

test("a child outlasts the signals of its process group, and exits with its parent", async () => {
  const url = threadUrl("reader-process", import.meta.url);
  const child = spawnModule(url, ["ignore", "ignore", "pipe", "ipc"]);
  onTestFinished(() => void child.kill("SIGKILL"));
  const exited = once(child, "exit");
  const errors = child.stderr?.toArray();
  child.send({});
  await once(child, "message");
  for (const signal of ["SIGUSR1", "SIGUSR2", "SIGHUP", "SIGINT", "SIGTERM"] as const)
    child.kill(signal);
  child.send({ kind: "call", id: 1, name: "versions", args: [[]] });
  await Promise.race([once(child, "message"), exited]);
  child.disconnect();
  expect([await exited, await errors]).toEqual([[null, "SIGKILL"], []]);
});
