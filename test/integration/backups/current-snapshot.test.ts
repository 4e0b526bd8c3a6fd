// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough

import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { runEtcdx } from "../../interop/etcdx-process.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

test("a snapshot of a member that is cut off needs --allow-stale, and a later one has all writes", async () => {
  const etcdx = etcdxCommand();
  const options = { isGated: true, args: ["--election-timeout=2000"] };
  const cluster = await TestCluster.start([etcdx, etcdx, etcdx], tempDir(), options);
  onTestFinished(() => cluster.dispose());
  const file = join(tempDir(), "saved.db");
  const save = (...flags: string[]) =>
    runEtcdx(["ctl", `--endpoints=${cluster.endpoints[2]}`, "snapshot", "save", file, ...flags]);
  await cluster.lead(0);
  await cluster.cutOff(2);
  await cluster.ask(0, (client) => client.unary(KVService.put, { key: "order", value: "is paid" }));

  expect((await save()).stderr).toContain("or add --allow-stale");
  expect(existsSync(file)).toBe(false);
  const survivors = `--endpoints=${cluster.endpoints[2]},${cluster.endpoints[2]}`;
  expect((await runEtcdx(["ctl", survivors, "snapshot", "save", file])).stderr).toContain(
    `use only --endpoints=${cluster.endpoints[2]}, with --allow-stale`,
  );
  expect((await save("--allow-stale")).status).toBe(0);
  expect(readFileSync(file).includes("is paid")).toBe(false);

  cluster.rejoin();
  await cluster.until("a snapshot", async () => (await save()).status === 0 || undefined);
  expect(readFileSync(file).includes("is paid")).toBe(true);
});
