// SPDX-License-Identifier: Apache-2.0
//
// Uses `etcdx top` like a user, in a terminal of tmux, with three members of genuine etcd. Needs a
// build, tmux and `node scripts/interop-build.ts`. With `--first`, only the first step runs.

import { join } from "node:path";
import { TestCluster } from "../../../support/harness/cluster.ts";
import { genuineCommand } from "../../../support/harness/server-command.ts";
import { writeKeys } from "./keys.ts";
import { steps } from "./steps.ts";
import { Tmux } from "./tmux.ts";

const root = join(import.meta.dirname, "../../../..");
const isFirstOnly = process.argv.includes("--first");
const command = genuineCommand();
if (command === undefined) {
  throw new Error("genuine etcd is not here: run node scripts/interop-build.ts");
}
const tmux = new Tmux({ columns: 80, rows: 24 }, root);
const cluster = await TestCluster.start([command, command, command], tmux.dir, {
  hasDefaultTimeouts: true,
});
try {
  if (!isFirstOnly) await writeKeys(cluster.endpoints);
  tmux.command(`stty -a > ${tmux.dir}/before; echo ready`);
  await tmux.until(/^ready$/m);
  for (const [name, step] of Object.entries(steps).slice(0, isFirstOnly ? 1 : undefined)) {
    const startMs = performance.now();
    await step({ tmux, cluster });
    console.log(`passed: ${name}, ${((performance.now() - startMs) / 1000).toFixed(1)} s`);
  }
} finally {
  await cluster.dispose();
  tmux.close();
}
