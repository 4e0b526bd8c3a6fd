// SPDX-License-Identifier: Apache-2.0
//
// Makes one recording. `README.md` lists the programs that it needs.

import { existsSync, mkdtempDisposableSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { SeededRandom } from "../support/harness/seeded-random.ts";
import { recordKeys } from "./record-keys.ts";
import { recordKubernetes, type Stage } from "./record-kubernetes.ts";
import { type Command, saveRecording } from "./recording.ts";
import { WatchedEtcd } from "./watched-etcd.ts";

const SCENARIOS: Readonly<Record<string, (stage: Stage) => Promise<Command[]>>> = {
  kubernetes: (stage) => recordKubernetes(stage, false),
  encrypted: (stage) => recordKubernetes(stage, true),
  keys: recordKeys,
};

const [name = "", seed = ""] = process.argv.slice(2);
const scenario = SCENARIOS[name];
if (scenario === undefined || !/^\d+$/.test(seed))
  throw new Error(`usage: node test/corpus/record.ts ${Object.keys(SCENARIOS).join("|")} SEED`);

await using stack = new AsyncDisposableStack();
const { path: directory } = stack.use(mkdtempDisposableSync(join(tmpdir(), "etcdx-corpus-")));
const etcd = await WatchedEtcd.start(directory, stack);
const commands = await scenario({ etcd, directory, stack, random: new SeededRandom(Number(seed)) });
for (const { revisions } of commands) revisions.sort((a, b) => a - b);
const log = join(directory, "audit.log");
saveRecording(`${name}-${seed}`, {
  writes: etcd.writes,
  audit: existsSync(log) ? readFileSync(log, "utf8").trim().split("\n") : undefined,
  commands: commands.filter(({ revisions }) => revisions.length > 0),
});
