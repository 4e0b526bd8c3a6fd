// SPDX-License-Identifier: Apache-2.0
// `npm run stress -- space`. See README.md.

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { DISK_FULL_BYTES } from "../../../src/base/space.ts";
import { SEGMENT_BYTES } from "../../../src/core/wal/index.ts";
import { resolveServer, type ServerCommand } from "../../support/harness/server-command.ts";
import { mayMount } from "../../support/harness/small-disk.ts";
import { MIB } from "./calls.ts";
import { printSizes } from "./sizes.ts";
import { TIGHT_CASES, TightRun } from "./tight-run.ts";
import { STEPS, type Step, type StepResult, type VolumeCase, VolumeRun } from "./volume-run.ts";

/** The segment in use, the next one, and what the member keeps free. */
const RESERVED_BYTES = 2 * SEGMENT_BYTES + DISK_FULL_BYTES;
const QUOTAS_MAX = 6;
const CASES = (["small", "medium", "kubernetes"] as const).flatMap((data) =>
  [2, 4, QUOTAS_MAX].map((quotas) => ({ name: `${data}-${quotas}`, data, quotas })),
);

/** What etcdx must not do. */
function violationOf(step: Step, result: StepResult, quotas: number, logs: string[]) {
  const { outcome, wasWarned, freeBytes } = result;
  if (outcome === "ok") return undefined;
  if (outcome === "exit") return "a member has exited";
  if (outcome === "stuck") return "free disk space has not ended the alarm";
  if (outcome === "disk" || outcome === "defrag") {
    const isLogged = logs.some((log) => log.includes("the disk itself is almost full"));
    if (!isLogged) return "a compaction has not ended the alarm, and no log says why";
  }
  if (outcome === "no space") {
    if (!wasWarned) return "no warning came first";
    const logged = logs.filter((log) => log.includes("give it a larger volume")).length;
    if (step === "snapshot" && logged < 2) return "not both members have logged the remedy";
  } else if (step !== "backup" && freeBytes > 2 * DISK_FULL_BYTES) {
    return "writes have stopped although all disks have space";
  }
  return quotas >= QUOTAS_MAX && step !== "backup" ? "the largest volume is too small" : undefined;
}

function makeDirectory(cleanup: AsyncDisposableStack): string {
  const directory = mkdtempSync(join(tmpdir(), "etcdx-space-"));
  cleanup.defer(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

/** Prints a row, and returns the violations. */
async function runCase(server: ServerCommand, name: string, given: VolumeCase): Promise<string[]> {
  await using cleanup = new AsyncDisposableStack();
  const run = await VolumeRun.start(server, given, makeDirectory(cleanup), cleanup);
  const quotas = (given.volumeBytes - RESERVED_BYTES) / given.quotaBytes;
  const [cells, violations] = [[name], [] as string[]];
  for (const step of STEPS) {
    const result = await run.take(step);
    const [data, free] = [result.dataBytes, result.freeBytes].map((each) => Math.round(each / MIB));
    cells.push(`${result.outcome}${result.wasWarned ? ", warned" : ""} (${data}, ${free})`);
    const violation = server.name === "etcdx" && violationOf(step, result, quotas, run.logs);
    if (violation) {
      violations.push(`${name}, ${step}: ${violation}`);
      console.error(run.logs.map((log) => log.slice(-3000)).join("\n---\n"));
    }
    if (["disk", "stuck", "exit"].includes(result.outcome)) break;
  }
  console.log(`| ${cells.join(" | ")} |`);
  return violations;
}

const text = { type: "string" } as const;
const { values } = parseArgs({
  options: {
    server: { ...text, default: "etcdx" },
    only: text,
    "quota-mib": { ...text, default: "64" },
    "volume-mib": text,
    sizes: { type: "boolean" },
  },
});
const server = resolveServer(values.server);
if (server === undefined)
  throw new Error(`${values.server} is not here: run npm run interop:build`);
const quotaBytes = Number(values["quota-mib"]) * MIB;
const isChosen = (name: string): boolean => values.only?.split(",").includes(name) ?? true;
const chosen = CASES.filter(({ name }) => isChosen(name));
// These take the sizes from metrics that only etcdx has.
const tight = Object.entries(TIGHT_CASES).filter(
  ([name]) => isChosen(name) && values.server !== "etcd",
);
const names = [...CASES.map(({ name }) => name), ...Object.keys(TIGHT_CASES)];
if (chosen.length + tight.length === 0) throw new Error(`--only takes ${names.join(", ")}`);

if (values.sizes === true) await printSizes(server, quotaBytes);
else if (!mayMount) console.log("SKIPPED: small volumes need root and loop devices");
else {
  console.log(`| case | ${STEPS.map((step) => `${step} (MiB of data, free)`).join(" | ")} |`);
  const violations: string[] = [];
  for (const { name, data, quotas } of chosen) {
    const volumeBytes = Number(values["volume-mib"]) * MIB || quotas * quotaBytes + RESERVED_BYTES;
    violations.push(...(await runCase(server, name, { data, quotaBytes, volumeBytes })));
  }
  for (const [name, given] of tight) {
    await using cleanup = new AsyncDisposableStack();
    const run = await TightRun.start(server, given, makeDirectory(cleanup), cleanup);
    const outcome = await given.take(run);
    console.log(`| ${name} | ${outcome} |`);
    if (outcome !== "ok" && server.name === "etcdx") violations.push(`${name}: ${outcome}`);
  }
  for (const violation of violations) console.error(violation);
  if (violations.length > 0) process.exitCode = 1;
}
