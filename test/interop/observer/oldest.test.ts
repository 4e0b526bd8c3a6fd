// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { oldestCommands } from "../../support/harness/server-command.ts";
import { runEtcdx } from "../etcdx-process.ts";
import { ObservedCluster } from "./observed-cluster.ts";

test.each(oldestCommands())("a compacted delete is undone in $name", async (voter) => {
  const observed = await ObservedCluster.create([voter]);
  const ctl = (line: string) =>
    runEtcdx(
      `ctl --endpoints=${observed.cluster.endpoints} --command-timeout=30s ${line}`.split(" "),
    );
  await observed.start();
  await observed.restorable();
  const revision = await observed.put("/app/a", "before");
  await ctl("del --prefix /app/");
  await observed.compact();
  await observed.restorable();
  const { stderr } = await ctl(
    `undo --prefix /app/ --to ${revision} --from ${observed.backups} --yes`,
  );
  expect(stderr.includes("where its history ends")).toBe(voter.name === "etcd 3.5.0");
  expect((await ctl("get /app/a")).stdout).toBe("/app/a\nbefore\n");
});
