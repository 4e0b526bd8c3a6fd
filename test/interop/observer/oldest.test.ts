// SPDX-License-Identifier: Apache-2.0
// @module-tag operations

import { expect, test } from "vitest";
import { oldestCommands, type ServerCommand } from "../../support/harness/server-command.ts";
import { runEtcdx } from "../etcdx-process.ts";
import { ObservedCluster } from "./observed-cluster.ts";

const [FIRST_3_5, FIRST_3_6] = oldestCommands() as [ServerCommand, ServerCommand];

async function clusterOf(voter: ServerCommand) {
  const observed = await ObservedCluster.create([voter]);
  const ctl = (line: string) =>
    runEtcdx(
      `ctl --endpoints=${observed.cluster.endpoints} --command-timeout=30s ${line}`.split(" "),
    );
  return { observed, ctl };
}

test("no observer joins etcd 3.5.0, which might not start after it has left", async () => {
  const { observed } = await clusterOf(FIRST_3_5);
  observed.begin();
  await observed.logged("runs etcd 3.5.0");
  expect(await observed.exitCode()).toBe(1);
  expect(await observed.learners()).toEqual([]);
});

test("a delete is undone in etcd 3.5.0, after a wait that is no timeout", async () => {
  const { observed, ctl } = await clusterOf(FIRST_3_5);
  const revision = await observed.put("/app/a", "before");
  await ctl("del --prefix /app/");
  await ctl(`undo --prefix /app/ --to ${revision} --yes --command-timeout=2s`);
  expect((await ctl("get /app/a")).stdout).toBe("/app/a\nbefore\n");
});

test.each([FIRST_3_5, FIRST_3_6])(
  "history and the undo of one key see a delete in $name",
  async (etcd) => {
    const { observed, ctl } = await clusterOf(etcd);
    const revision = await observed.put("a", "before");
    await ctl("del a");
    expect((await ctl("history a")).stdout).toContain(`revision ${revision + 1}, deleted`);
    expect((await ctl("undo a")).status).toBe(0);
    expect((await ctl("get a")).stdout).toBe("a\nbefore\n");
  },
);

test("a compacted delete is undone in etcd 3.6.0", async () => {
  const { observed, ctl } = await clusterOf(FIRST_3_6);
  await observed.start();
  await observed.restorable();
  const revision = await observed.put("/app/a", "before");
  await ctl("del --prefix /app/");
  await observed.compact();
  await observed.restorable();
  await ctl(`undo --prefix /app/ --to ${revision} --from ${observed.backups} --yes`);
  expect((await ctl("get /app/a")).stdout).toBe("/app/a\nbefore\n");
});
