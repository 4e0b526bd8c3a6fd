// SPDX-License-Identifier: Apache-2.0
// npm run stress -- snapshots [--snapshots 200] [--seed N] [--client-threads 0]

import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { runSnapshots } from "./run.ts";

const { values } = parseArgs({
  options: {
    snapshots: { type: "string", default: "200" },
    seed: { type: "string", default: String(Date.now() % 1_000_000) },
    "client-threads": { type: "string", default: "0" },
  },
});
const [snapshots, seed] = [Number(values.snapshots), Number(values.seed)];
if (!(snapshots >= 1 && seed >= 0)) throw new Error("--snapshots and --seed take numbers");
console.log(`${snapshots} Raft snapshots, seed ${seed}`);
using directory = mkdtempDisposableSync(join(tmpdir(), "etcdx-snapshots-"));
const clientThreads = Number(values["client-threads"]);
const counts = await runSnapshots({ snapshots, seed, clientThreads, directory: directory.path });
for (const name of [...counts.keys()].sort()) console.log(`${counts.get(name)}\t${name}`);
