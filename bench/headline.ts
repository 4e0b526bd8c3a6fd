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
  "memory of a member, MiB": [DAY_ROWS.memory, STEADY_ROWS.memory],
  "written to the disks, kB/s": [DAY_ROWS.deviceBytes, WRITTEN_ROW],
  "a typical write, ms": [STEADY_ROWS.writeMedian],
  "a slow write (p99), ms": [STEADY_ROWS.writeP99],
  "a slow read (p99), ms": [STEADY_ROWS.readP99],
  "a list of all pods, ms": [STEADY_ROWS.list],
};
const CLUSTERS = [
  { title: "100 nodes", part: "day", head: "three members, minutes" },
  { title: "400 nodes", part: "curve", head: "400 nodes" },
  { title: "2,000 nodes", part: "curve", head: "2,000 nodes" },
];

const numberOf = (cell = "") => Number.parseFloat(cell.replace(/[*,]/g, ""));
const withoutNode = (text: string): string => text.replace(/, Node \S+$/, "");

/** A row's ratio with its interval, if that shows a difference or excludes a large one. */
function supportedRatio([, , , ratio = ""]: Cells): string | undefined {
  return /^\*\*|, level$/.test(ratio) ? ratio.replace(/\*|, level$/g, "") : undefined;
}

function clusterRows(cluster: string, rows: readonly Cells[]): Cells[] {
  return rows.flatMap((row) => {
    const [name = "", own = "", etcd = ""] = row;
    // Latencies omit failed requests, so those of either server are shown.
    if (name.includes(STEADY_ROWS.failures) && numberOf(own) + numberOf(etcd) > 0) {
      return [[`${cluster}: ${name}`, etcd, own, ""]];
    }
    const title = Object.keys(ROWS).find((each) => ROWS[each]?.includes(name));
    const ratio = supportedRatio(row);
    return title && ratio ? [[`${cluster}: ${title}`, etcd, own, ratio]] : [];
  });
}

function saturation(rows: readonly Cells[]): string[] {
  const supported = rows.filter(supportedRatio).sort((a, b) => numberOf(a[3]) - numberOf(b[3]));
  const [middle, worst] = [supported.find(([name]) => name === MEDIAN_ROW), supported[0]];
  if (middle === undefined || worst === undefined) return [];
  return [
    `At full load, the median throughput of ${rows.length - 1} workloads is ${supportedRatio(middle)} times etcd's. The worst workload, \`${worst[0]}\`, has ${supportedRatio(worst)}.`,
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
      ["Lower is better", "etcd", "etcdx", "Ratio (95 % interval)"],
      CLUSTERS.flatMap(({ title, part, head }) => clusterRows(title, rowsIn(part, head))),
    ),
    ...saturation(rowsIn("workloads", "")),
  ].join("\n\n");
}
