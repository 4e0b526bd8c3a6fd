// SPDX-License-Identifier: Apache-2.0
// The main benchmark: etcd's Go client against three members. See bench/README.md.

import { mkdirSync, writeFileSync } from "node:fs";
import { cpus, tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { resolveServer, type ServerCommand } from "../../test/support/harness/server-command.ts";
import { smokeNotice } from "../table.ts";
import { listWorkloads } from "./go-load.ts";
import {
  COMPACTION_ROWS,
  DISK_ROWS,
  diskPart,
  type Plan,
  plainPart,
  TLS_ROWS,
  tlsPart,
} from "./parts.ts";
import { summaryTable, totalsTable, workloadTable } from "./report.ts";
import { selectNames } from "./select.ts";
import { updatePages } from "./update-pages.ts";

const usage = `npm run bench -- [options]
  --subject S    etcdx (default), etcd, distribution or a command line
  --against S    the reference, named the same way, or none (etcd)
  --only a,b     workloads by name; a * stands for any text, as in 'list-*'
  --list         prints the workloads
  --members N    members of each cluster; the disk rows always have one (3)
  --rounds N     rounds per workload and server; the median counts (3)
  --seconds N    scales the work of a round to about this time on etcd and two cores (1.5)
  --keys N       size of the data set, a multiple of 100; lists scale with it (100000)
  --seed N       seed of keys and values (1)
  --dir D        where the data directories go (the temporary directory)
  --update-docs  writes the results of a whole run into bench/README.md and README.md
  --smoke        everything once and tiny: checks the harness, measures nothing`;

const ROUND_SECONDS = 1.5;
const SMOKE = { rounds: 1, scale: 0.02, keys: 1000 };

const { values } = parseArgs({
  options: {
    subject: { type: "string", default: "etcdx" },
    against: { type: "string", default: "etcd" },
    only: { type: "string" },
    list: { type: "boolean", default: false },
    members: { type: "string", default: "3" },
    rounds: { type: "string", default: "3" },
    seconds: { type: "string", default: `${ROUND_SECONDS}` },
    keys: { type: "string", default: "100000" },
    seed: { type: "string", default: "1" },
    dir: { type: "string", default: tmpdir() },
    "update-docs": { type: "boolean", default: false },
    smoke: { type: "boolean", default: false },
    help: { type: "boolean", default: false },
  },
});

function server(text: string): ServerCommand {
  const command = resolveServer(text);
  if (command === undefined) throw new Error(`${text} is not here: run npm run interop:build`);
  return command;
}

function positive(flag: "members" | "rounds" | "seconds" | "keys" | "seed", step = 0): number {
  const value = Number(values[flag]);
  if (value > 0 && (step === 0 || value % step === 0)) return value;
  throw new Error(`--${flag} must be a positive ${step === 0 ? "number" : `multiple of ${step}`}`);
}

function readPlan(): Plan {
  // The default action of these signals would leave a mount and a cgroup behind.
  const interrupt = new AbortController();
  for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => interrupt.abort());
  const size = {
    rounds: positive("rounds", 1),
    scale: positive("seconds") / ROUND_SECONDS,
    keys: positive("keys", 100),
  };
  return {
    commands: [values.subject, values.against].filter((name) => name !== "none").map(server),
    members: positive("members", 1),
    seed: positive("seed", 1),
    parentDir: values.dir,
    signal: interrupt.signal,
    ...(values.smoke ? SMOKE : size),
  };
}

async function main(): Promise<void> {
  const isPartial = values.smoke || values.only || values.members !== "3";
  if (values["update-docs"] && (isPartial || values.against === "none")) {
    throw new Error("--update-docs needs a whole run of three members with a reference");
  }
  const plainRows = listWorkloads()
    .map(({ name }) => name)
    .filter((name) => values.members !== "1" || name !== "put-follower");
  const selected = selectNames(
    [...plainRows, ...TLS_ROWS, ...DISK_ROWS, ...COMPACTION_ROWS],
    values.only,
  );
  const plan = readPlan();
  const run = async (part: typeof plainPart, rows: readonly string[]) => {
    const names = rows.filter((name) => selected.includes(name));
    return names.length === 0 ? { workloads: [], totals: [] } : await part(names, plan);
  };
  const plain = await run(plainPart, plainRows);
  const parts = [
    plain,
    await run(tlsPart, TLS_ROWS),
    await run(diskPart, DISK_ROWS),
    await run(diskPart, COMPACTION_ROWS),
  ];
  const workloads = parts.flatMap((part) => part.workloads);
  const totals = parts.flatMap((part) => part.totals);

  const names = plan.commands.map(({ name }) => name);
  const date = new Date().toISOString();
  const machine = `${cpus().length} × ${cpus()[0]?.model}, Node ${process.versions.node}`;
  const hasSummary = names.length > 1 && plain.workloads.length > 0;
  const summary = hasSummary ? [summaryTable(plain.workloads, plan.members)] : [];
  const head = `${names.join(" / ")} on ${machine}.`;
  const sums = totals.length > 0 ? [totalsTable(names, totals)] : [];
  const overview = [head, ...summary, ...sums].join("\n\n");
  const report = `${overview}\n\n${workloadTable(workloads)}`;
  console.log(`${values.smoke ? `\n${smokeNotice}\n` : ""}\n${report}`);

  const outDir = join(import.meta.dirname, "../out");
  mkdirSync(outDir, { recursive: true });
  const file = join(outDir, date.replaceAll(":", "-"));
  writeFileSync(`${file}.md`, `${report}\n`);
  writeFileSync(`${file}.json`, `${JSON.stringify({ date, machine, names, workloads, totals })}\n`);
  if (values["update-docs"]) updatePages(overview, report);
}

if (values.help) console.log(usage);
else if (values.list) {
  for (const { name, text } of listWorkloads()) console.log(`${name.padEnd(20)}${text}`);
  console.log([...TLS_ROWS, ...DISK_ROWS, ...COMPACTION_ROWS].join("\n"));
} else await main();
