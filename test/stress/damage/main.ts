// SPDX-License-Identifier: Apache-2.0
// npm run stress -- damage [--cases 100] [--seed N] [--first 1] [--clusters 2] [--reuse-processes] [--last-copies]

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { errorText } from "../../../src/base/error-text.ts";
import { SEGMENT_BYTES } from "../../../src/core/wal/index.ts";
import { buildThreads } from "../../support/harness/build-threads.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { DamagedCluster, planCase } from "./cases.ts";
import { LastCopies, type Layout, layouts } from "./last-copies.ts";
import type { Program } from "./supervised-member.ts";

const { values } = parseArgs({
  options: {
    cases: { type: "string", default: "100" },
    seed: { type: "string", default: String(Date.now() % 1_000_000) },
    first: { type: "string", default: "1" },
    clusters: { type: "string", default: "2" },
    "last-copies": { type: "boolean", default: false },
    "reuse-processes": { type: "boolean", default: false },
  },
});
const numbers = [values.cases, values.seed, values.first, values.clusters].map(Number);
const [cases = 0, seed = 0, first = 0, clusters = 0] = numbers;
if (!numbers.every((number) => Number.isInteger(number) && number > 0)) {
  throw new Error("--cases, --seed, --first and --clusters take positive integers");
}

const built = values["reuse-processes"]
  ? await buildThreads({
      host: "test/stress/damage/host.ts",
      recover: "test/stress/damage/recover-here.ts",
    })
  : undefined;
if (built !== undefined) process.env["NODE_COMPILE_CACHE"] = join(built, "compiled");
const recover = built && (await import(join(built, "recover.js"))).recoverHere;
/** The cases of `--last-copies` need a purged WAL file, and small ones are quicker to fill and to read. */
const segmentBytes = values["last-copies"] ? 1_000_000 : SEGMENT_BYTES;
const directory = mkdtempSync(join(tmpdir(), "etcdx-damage-"));
const counts = new Map<string, number>();
const total = { cases: 0, failures: 0, responses: 0 };
let next = first;
let isInterrupted = false;
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => (isInterrupted = true));

function programFor(cluster: number): Program {
  if (built === undefined) return { command: etcdxCommand() };
  const clockFile = join(directory, `${cluster}.clock`);
  writeFileSync(clockFile, "0");
  // Optimizing code that runs so little costs more than it saves.
  const words = [
    process.execPath,
    "--no-opt",
    join(built, "host.js"),
    clockFile,
    `${segmentBytes}`,
  ];
  return { command: { name: "etcdx", words }, clockFile, recover };
}

/** Runs cases on one cluster, and replaces it after a failure. */
async function work(): Promise<void> {
  let cluster: DamagedCluster | undefined;
  while (next < first + cases && !isInterrupted) {
    const planned = planCase(seed, next++);
    const { number, member, file, kind, moment } = planned;
    const title = `case ${number}: ${kind} in the ${file} of a ${moment} member`;
    cluster ??= await DamagedCluster.start(
      programFor(number),
      join(directory, `${number}`),
      seed + number,
    );
    const { clients } = cluster;
    let result = "FAILED";
    try {
      const { detector, repair } = await cluster.run(planned);
      result = [detector ? `found by ${detector}` : "harmless", repair ?? []].flat().join("; ");
      console.log(`${title}: ${result}`);
    } catch (error) {
      total.failures++;
      const path = join(directory, `case-${number}`);
      console.log(`${title}: FAILED: ${errorText(error)}\nits data is in ${path}`);
      await cluster.dispose({ at: member, path });
      cluster = undefined;
    }
    total.cases++;
    total.responses += clients.checked;
    clients.checked = 0;
    counts.set(`${file}: ${result}`, (counts.get(`${file}: ${result}`) ?? 0) + 1);
  }
  await cluster?.dispose();
}

/** Runs cases of `last-copies.ts`, on a single member and on a cluster that it keeps for them. */
async function workOnLastCopies(): Promise<void> {
  const bySize = new Map<number, LastCopies>();
  while (next < first + cases && !isInterrupted) {
    const number = next++;
    const layout = layouts[number % layouts.length] as Layout;
    const size = layout === "a single member" ? 1 : 3;
    const cluster =
      bySize.get(size) ??
      (await LastCopies.start(programFor(number), join(directory, `${number}`), size));
    bySize.set(size, cluster);
    let result = "FAILED";
    try {
      result = await cluster.run(layout, planCase(seed, number).random);
      console.log(`case ${number}: ${layout}: ${result}`);
    } catch (error) {
      total.failures++;
      console.log(`case ${number}: ${layout}: FAILED: ${errorText(error)}`);
    }
    total.cases++;
    counts.set(`${layout}: ${result}`, (counts.get(`${layout}: ${result}`) ?? 0) + 1);
  }
  for (const cluster of bySize.values()) await cluster.dispose();
}

console.log(`damage: seed ${seed}`);
await Promise.all(
  Array.from({ length: clusters }, values["last-copies"] ? workOnLastCopies : work),
);
for (const [text, count] of [...counts].sort())
  console.log(`${String(count).padStart(6)}  ${text}`);
console.log(
  `damage: ${total.cases} cases, ${total.responses} responses checked, ${total.failures} failed`,
);
if (built !== undefined) rmSync(built, { recursive: true });
if (total.failures === 0) rmSync(directory, { recursive: true });
process.exitCode = total.failures === 0 && total.cases === cases ? 0 : 1;
