// SPDX-License-Identifier: Apache-2.0

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { tempDir } from "../../test/support/harness/temp-dir.ts";
import { bundleText, readBundle, rejectOtherFile } from "./bundle.ts";
import { healthyFacts, response } from "./diagnosis/testing/sample-facts.ts";

test("a timeout in a bundle of 0.5.0 is still a timeout", async () => {
  const endpoints = ["", "refused", "timed out"].map((problem) => response("1", { problem }));
  const path = join(tempDir(), "facts.json");
  writeFileSync(path, bundleText({ ...healthyFacts(), endpoints }));
  const facts = await readBundle(path);
  expect(facts.endpoints?.map(({ failure }) => failure)).toEqual([undefined, undefined, "timeout"]);
});

test("only a new file or an earlier bundle is written", async () => {
  const path = join(tempDir(), "file");
  await expect(rejectOtherFile("bundle", path)).resolves.toBeUndefined();
  writeFileSync(path, bundleText(healthyFacts()));
  await expect(rejectOtherFile("bundle", path)).resolves.toBeUndefined();
  await expect(rejectOtherFile("html", path)).rejects.toThrow("no file of doctor --html");
  writeFileSync(path, Buffer.alloc(4096));
  await expect(rejectOtherFile("bundle", path)).rejects.toThrow("no file of doctor --bundle");
});
