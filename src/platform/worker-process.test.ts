// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { once } from "node:events";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { hangingFile } from "../../test/support/harness/hanging-file.ts";
import { tempDir } from "../../test/support/harness/temp-dir.ts";
import { threadUrl } from "../base/thread-url.ts";
import { createFileReader } from "./file-reader.ts";
import { spawnModule, WorkerProcess } from "./worker-process.ts";

test("a child outlasts the signals of its process group, and exits with its parent while a read hangs", async () => {
  const url = threadUrl("reader-process", import.meta.url);
  const child = spawnModule(url, ["ignore", "ignore", "pipe", "ipc"]);
  onTestFinished(() => void child.kill("SIGKILL"));
  const exited = once(child, "exit");
  const errors = child.stderr?.toArray();
  child.send({});
  await once(child, "message");
  for (const signal of ["SIGUSR1", "SIGUSR2", "SIGHUP", "SIGINT", "SIGTERM"] as const)
    child.kill(signal);
  const path = join(tempDir(), "file");
  hangingFile(path);
  child.send({ kind: "call", id: 1, name: "read", args: [path] });
  child.send({ kind: "call", id: 2, name: "versions", args: [[]] });
  await Promise.race([once(child, "message"), exited]);
  child.disconnect();
  expect([await exited, await errors]).toEqual([[null, "SIGKILL"], []]);
});

test("a read that hangs fails at its deadline, and a new process serves later ones", async () => {
  const directory = tempDir();
  const reader = createFileReader(500);
  onTestFinished(() => reader.stop());
  hangingFile(join(directory, "file"));
  await expect(reader.call("read", join(directory, "file"))).rejects.toThrow("within 500 ms");
  // Polled, because a busy machine may miss this short deadline.
  await expect.poll(() => reader.call("list", directory)).toEqual(["file"]);
});

test("a child that hangs in its start is killed, and the call says so", async () => {
  const url = new URL("data:text/javascript,setInterval(() => {}, 1000)");
  const worker = new WorkerProcess<{ ping(): void }>(url, { name: "test", startMs: 200 });
  onTestFinished(() => worker.stop());
  await expect(worker.call("ping")).rejects.toThrow("the test process did not start within 200 ms");
});
