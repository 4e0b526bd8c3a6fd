// SPDX-License-Identifier: Apache-2.0
// The README's table. It is derived from the tables of bench/README.md, since the parts that write
// those may run separately.

import { MEDIAN_ROW } from "./cluster/main.ts";
import { WRITTEN_ROW } from "./curve.ts";
import { DAY_ROWS } from "./day/probed-cluster.ts";
import { type Cells, partOf, rowsOf, table } from "./pages.ts";
import { STEADY_ROWS } from "./steady-state.ts";

/** Each row of the README, and its names in the benchmark. */
const ROWS: Readonly<Record<string, readonly string[]>> = {
  "CPU time of all members, millicores": [STEADY_ROWS.cpu],
  "Memory of a member, MiB": [DAY_ROWS.memory, STEADY_ROWS.memory],
  "Written to the disks, kB/s": [DAY_ROWS.deviceBytes, WRITTEN_ROW],
  "A typical write, ms": [STEADY_ROWS.writeMedian],
  "A slow write (p99), ms": [STEADY_ROWS.writeP99],
  "A slow read (p99), ms": [STEADY_ROWS.readP99],
  "A list of all pods, ms": [STEADY_ROWS.list],
};
/** Plain names for rows that appear only as the worst. */
const TITLES: Readonly<Record<string, string>> = {
  "`write_bytes` of all members, kB/s": "Counted as written by Linux, kB/s",
};
const NONE = "–";
const CLUSTERS = [
  { title: "100 nodes", part: "day", head: "three members, minutes" },
  { title: "2,000 nodes", part: "curve", head: "2,000 nodes" },
];

const numberOf = (cell = "") => Number.parseFloat(cell.replace(/[*,]/g, ""));
const ratioOf = ([, own, etcd]: Cells) => numberOf(own) / numberOf(etcd);
const withoutNode = (text: string): string => text.replace(/, Node \S+$/, "");

/** The row with the highest ratio if `sign` is 1, and with the lowest if it is -1. */
function extreme(rows: readonly Cells[], sign: 1 | -1): Cells | undefined {
  const known = rows.filter((row) => Number.isFinite(ratioOf(row)));
  return known.sort((a, b) => sign * (ratioOf(b) - ratioOf(a)))[0];
}

/** The figures of etcd and etcdx. Those whose interval shows no difference are left out, unless they are the worst. */
function cellsOf(row: Cells | undefined, isWorst: boolean): string[] {
  const [, own = NONE, etcd = NONE, ratio] = row ?? [];
  const isNoise = Boolean(ratio) && !ratio?.startsWith("**");
  if (isWorst) return [etcd, `**${own}**${isNoise ? " (uncertain)" : ""}`];
  return isNoise ? [NONE, NONE] : [etcd, own];
}

function clusterRows(clusters: readonly (readonly Cells[])[]): Cells[] {
  const worst = clusters.map((rows) => extreme(rows, 1));
  // Latencies omit failed requests, so those of either server are shown.
  const hasFailures = ([name = "", own, etcd]: Cells) =>
    name.includes(STEADY_ROWS.failures) && numberOf(own) + numberOf(etcd) > 0;
  const shown = new Map(Object.entries(ROWS));
  for (const row of clusters.flat().filter((it) => worst.includes(it) || hasFailures(it))) {
    const [name = ""] = row;
    if (!Object.values(ROWS).flat().includes(name)) shown.set(TITLES[name] ?? name, [name]);
  }
  return [...shown].map(([title, names]) => {
    const found = clusters.map((rows) => rows.find(([name = ""]) => names.includes(name)));
    return [title, ...found.flatMap((row) => cellsOf(row, worst.includes(row)))];
  });
}

function saturation(rows: readonly Cells[]): string[] {
  const [middle, worst] = [rows.find(([name]) => name === MEDIAN_ROW), extreme(rows, -1)];
  if (middle === undefined || worst === undefined) return [];
  const times = (row: Cells) => numberOf(row[3]).toFixed(2);
  return [
    `At full load, the median throughput of ${rows.length - 1} workloads is ${times(middle)} times etcd's, averaged over several starts of the servers. The worst workload, \`${worst[0]}\`, has ${times(worst)}.`,
  ];
}

/** It has only the parts that were measured on this machine, with any version of Node. */
export function headline(page: string, machine: string): string {
  const cpus = withoutNode(machine);
  const rowsIn = (part: string, head: string): Cells[] => {
    const [caption = "", ...tables] = partOf(page, part).trim().split("\n\n");
    const isHere = withoutNode(caption).endsWith(` on ${cpus}`);
    return rowsOf(tables.find((text) => isHere && text.startsWith(`| ${head}`)) ?? "");
  };
  return [
    `Three members serve a simulated Kubernetes cluster, and share one machine with it (${cpus}).`,
    table(
      [
        "Lower is better",
        ...CLUSTERS.flatMap(({ title }) => [`etcd, ${title}`, `etcdx, ${title}`]),
      ],
      clusterRows(CLUSTERS.map(({ part, head }) => rowsIn(part, head))),
    ),
    ...saturation(rowsIn("workloads", "")),
  ].join("\n\n");
}
