// SPDX-License-Identifier: Apache-2.0

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";

/** Creates a directory that is removed when the running test has finished. */
export function tempDir(): string {
  const path = mkdtempSync(join(tmpdir(), "etcdx-test-"));
  onTestFinished(() => rmSync(path, { recursive: true, force: true }));
  return path;
}
