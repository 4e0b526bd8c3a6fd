// SPDX-License-Identifier: Apache-2.0

import { expect, onTestFinished, test } from "vitest";
import { transferring } from "./call-channel.ts";
import { WorkerThread } from "./worker-thread.ts";

type Calls = Record<
  "viaParent" | "length" | "throws" | "crashes" | "exits" | "hangs" | "uncloneable",
  (value?: unknown) => unknown
>;

function start(): WorkerThread<Calls> {
  const code = `
    import { serveParentThread } from "${new URL("./worker-thread.ts", import.meta.url)}";
    const parent = serveParentThread({
      viaParent: (value) => parent.call("double", value),
      length: (bytes) => bytes.length,
      throws: () => { throw Object.assign(new Error("full"), { code: "ENOSPC" }); },
      crashes: () => new Promise(() => setImmediate(() => { throw new Error("bug"); })),
      exits: () => process.exit(3),
      hangs: () => new Promise(() => {}),
      uncloneable: () => () => {},
    });`;
  const url = new URL(`data:text/javascript,${encodeURIComponent(code)}`);
  const handlers = { double: (value: number) => 2 * value };
  const thread = new WorkerThread<Calls>(url, { name: "test", handlers });
  onTestFinished(() => thread.stop());
  return thread;
}

test("calls go both ways, and an error fails only its own call", async () => {
  const thread = start();
  await expect(thread.call("throws")).rejects.toMatchObject({ message: "full", code: "ENOSPC" });
  await expect(thread.call("uncloneable")).rejects.toThrow();
  expect(await thread.call("viaParent", 21)).toBe(42);
  const bytes = new Uint8Array(8);
  const length = await thread.call("length", transferring(bytes, bytes.buffer));
  expect([length, bytes.length]).toEqual([8, 0]);
});

test.each([
  ["crashes", "the test thread failed: bug"],
  ["exits", "the test thread exited with code 3"],
] as const)("when the thread %s, waiting and later calls reject", async (name, text) => {
  const thread = start();
  const calls = [thread.call("hangs"), thread.call(name)];
  await Promise.all(calls.map((call) => expect(call).rejects.toThrow(text)));
  await expect(thread.call("viaParent", 1)).rejects.toThrow(text);
  expect(thread.isRunning).toBe(false);
});
