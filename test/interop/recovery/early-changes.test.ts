// SPDX-License-Identifier: Apache-2.0
// @module-tag recovery

import { expect, test } from "vitest";
import { RecordedCluster } from "../backup/recorded-cluster.ts";
import { ETCD } from "../observer/observed-cluster.ts";

test("a mistake from before the first backup is listed once, and reverted", async () => {
  const recorded = await RecordedCluster.create([ETCD]);
  for (const value of ["good", "bad"]) await recorded.put("/app/a", value);
  await recorded.start();
  await recorded.put("/other/k", "v");
  await recorded.restorable();
  const from = `--from=${recorded.dataDir}`;
  const list = await recorded.ctl("changes", from);
  expect(list.match(/^\d+/gm)).toEqual(["4", "3", "2"]);
  expect(list).not.toContain("unknown");
  await recorded.ctl("undo", "--change=3", "--prefix", "/app/", "--yes", from);
  expect(await recorded.ctl("get", "/app/a", "--print-value-only")).toBe("good\n");
});
