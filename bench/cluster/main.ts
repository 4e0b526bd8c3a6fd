// SPDX-License-Identifier: Apache-2.0
// The workloads: etcd's Go client against three members. See bench/README.md.

import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Options, OUT_DIR } from "../options.ts";
import { MACHINE, publish } from "../pages.ts";
import { listWorkloads, type Workload } from "./go-load.ts";
import {
  COMPACTION_ROWS,
  DISK_ROWS,
  diskPart,
  type Plan,
  plainPart,
  TLS_ROWS,
  tlsPart,
} from "./parts.ts";
import { cpuTable, headline, summaryTable, totalsTable, workloadTable } from "./report.ts";

const ROUNDS = 2;
const SPECIAL_ROWS = [...TLS_ROWS, ...DISK_ROWS, ...COMPACTION_ROWS];

export function listWorkloadRows({ members }: Options): Workload[] {
  const plain = listWorkloads().filter(({ name }) => members > 1 || name !== "put-follower");
  return [...plain, ...SPECIAL_ROWS.map((name) => ({ name, text: "see bench/README.md" }))];
}

export async function runWorkloads(selected: readonly string[], options: Options): Promise<void> {
  const plan: Plan = { ...options, rounds: options.rounds ?? ROUNDS };
  const run = async (part: typeof plainPart, rows: readonly string[]) => {
    const names = rows.filter((name) => selected.includes(name));
    return names.length === 0 ? { workloads: [], totals: [] } : await part(names, plan);
  };
  const plain = await run(
    plainPart,
    selected.filter((name) => !SPECIAL_ROWS.includes(name)),
  );
  const parts = [
    plain,
    await run(tlsPart, TLS_ROWS),
    await run(diskPart, DISK_ROWS),
    await run(diskPart, COMPACTION_ROWS),
  ];
  const workloads = parts.flatMap((part) => part.workloads);
  const totals = parts.flatMap((part) => part.totals);

  const names = plan.commands.map(({ name }) => name);
  const hasSummary = names.length > 1 && plain.workloads.length > 0;
  const summary = hasSummary ? [summaryTable(plain.workloads, plan.members)] : [];
  const head = `${names.join(" / ")} on ${MACHINE}; one run with ${plan.rounds} × ${plan.seconds} s per workload.`;
  const sums = totals.length > 0 ? [totalsTable(names, totals)] : [];
  const parted = hasSummary ? [cpuTable(workloads)] : [];
  const report = [head, ...summary, ...sums, workloadTable(workloads), ...parted].join("\n\n");
  console.log(`\n${report}`);

  mkdirSync(OUT_DIR, { recursive: true });
  const date = new Date().toISOString();
  const file = join(OUT_DIR, date.replaceAll(":", "-"));
  writeFileSync(`${file}.md`, `${report}\n`);
  const results = { date, machine: MACHINE, names, workloads, totals };
  writeFileSync(`${file}.json`, `${JSON.stringify(results)}\n`);
  if (!options.updatesDocs) return;
  publish("bench/README.md", "results", report);
  const conditions = { ...plan, reference: names[1] ?? "", machine: MACHINE };
  publish("README.md", "results", headline(plain.workloads, plain.totals, conditions));
}
