// SPDX-License-Identifier: Apache-2.0

import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import {
  getDefaultAutoSelectFamilyAttemptTimeout,
  setDefaultAutoSelectFamilyAttemptTimeout,
} from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { main } from "./main.ts";

test("every program waits for slow addresses before it tries a host's next one", async () => {
  const before = getDefaultAutoSelectFamilyAttemptTimeout();
  onTestFinished(() => setDefaultAutoSelectFamilyAttemptTimeout(before));
  // The program writes to the descriptor, which would show its output among the test's results.
  const write = vi.spyOn(fs, "writeSync").mockImplementation((_, data) => Buffer.byteLength(data));
  syncBuiltinESMExports();
  onTestFinished(() => {
    write.mockRestore();
    syncBuiltinESMExports();
  });
  await main("etcdutl", ["version"]);
  expect(getDefaultAutoSelectFamilyAttemptTimeout()).toBeGreaterThanOrEqual(1000);
});
