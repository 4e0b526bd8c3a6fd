// SPDX-License-Identifier: Apache-2.0

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { tempDir } from "../../../../test/support/harness/temp-dir.ts";
import { openLmdbBackend } from "../index.ts";

test("closing a view writes nothing, and its pages are reused after the next commit", async () => {
  const store = join(tempDir(), "store");
  const backend = await openLmdbBackend(store);
  onTestFinished(() => backend.close());
  let entry = 0;
  const overwrite = async (times: number) => {
    for (let time = 0; time < times; time++) {
      backend.put("auth", Buffer.from("key"), Buffer.alloc(1_000_000));
      backend.setConsistentIndex(++entry, 1);
      await backend.commit();
    }
  };
  await overwrite(1);
  const view = backend.pin();
  await overwrite(5);
  const lockFile = readFileSync(join(store, "lock.mdb"));
  view.close();
  expect(readFileSync(join(store, "lock.mdb")).equals(lockFile)).toBe(true);
  await overwrite(2);
  const bytes = backend.sizeBytes();
  await overwrite(10);
  expect(backend.sizeBytes()).toBeLessThan(bytes + 2_000_000);
});
