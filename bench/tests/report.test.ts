// SPDX-License-Identifier: Apache-2.0
// @module-tag release

import { readFileSync } from "node:fs";
import { expect, onTestFinished, test, vi } from "vitest";
import { buildTables } from "../builds.ts";
import { measureTable } from "../cluster/main.ts";
import { runCurve } from "../curve.ts";
import { curveChart } from "../curve-chart.ts";
import { headline } from "../headline.ts";
import { readOptions } from "../options.ts";
import { partOf, readPage, replacePart, rowsOf, VERSION, VERSION_AND_MACHINE } from "../pages.ts";
import {
  type Comparison,
  caption,
  cellsOf,
  comparisonTable,
  prefixTable,
  ratioCell,
  violations,
  withoutUnknownRows,
} from "../report.ts";
import { mergeScenarios } from "../scenarios/main.ts";
import { selectNames } from "../select.ts";
import { repeatStarts } from "../starts.ts";
import { markReleased, measuredVersion } from "../version.ts";

const { signal } = new AbortController();

/** Each row has one value for each server. The subject's varies by 1 % between the starts. */
function comparisonOf(rows: Record<string, number[]>, factors = [1, 1.01, 1 / 1.01]): Comparison {
  const names = ["a", "b", "c"].slice(0, Object.values(rows)[0]?.length);
  const figures = (at: number, factor: number) =>
    Object.entries(rows).flatMap(([row, values]) =>
      values[at] === undefined ? [] : { row, value: values[at] * factor },
    );
  const starts = factors.map((factor) => names.map((_, at) => figures(at, at === 0 ? factor : 1)));
  return { names, starts };
}

test("a row has each server's value, and the subject's ratio to each reference", () => {
  const table = comparisonTable(comparisonOf({ cpu: [200, 100, 201], own: [7], lost: [0, 3, 0] }));
  expect(table).toContain(
    "| a | b | c | ratio to b (95 % interval) | ratio to c (95 % interval) |",
  );
  expect(rowsOf(table)).toEqual([
    ["cpu", "200", "100", "201", "**2.00 (1.95–2.05)**", "1.00 (0.97–1.02), level"],
    ["own", "7", "", "", "", ""],
    ["lost", "0", "3", "0", "", ""],
  ]);
});

test("too few starts give no ratio", () => {
  const table = comparisonTable(comparisonOf({ cpu: [200, 100] }, [1, 1]));
  expect(rowsOf(table)).toEqual([["cpu", "200", "100"]]);
});

test("the build against itself has its own table, and a count of the level rows", () => {
  const comparison = comparisonOf({ cpu: [2, 1, 2], p99: [2, 1, 4], failed: [0, 0, 0] });
  const [others = "", count, itself = ""] = buildTables(comparison, ["cpu", "p99", "failed"]);
  expect(rowsOf(others)[1]).toEqual(["p99", "2", "1", "**2.00 (1.95–2.05)**"]);
  expect(rowsOf(itself)[1]).toEqual(["p99", "2", "4", "**0.50 (0.49–0.51)**"]);
  expect(count).toContain("1 of 2 intervals include");
});

test("a row that cannot tell the servers apart is named, but not published", () => {
  const unknown = ratioCell([0.1, 0.4, 1.2]);
  const rows = comparisonOf({ cpu: [2, 1], p99: [3, 1], "failed requests": [3, 1] });
  const noisy = comparisonTable(rows).replaceAll("**3.00 (2.93–3.08)**", unknown);
  const published = withoutUnknownRows(noisy);
  expect(rowsOf(published).map(([name]) => name)).toEqual(["cpu", "failed requests"]);
  expect(published).toMatch(/\|\n\nToo noisy to compare: p99\.$/);
});

test.each([
  ["0.9.0", "\n## 0.9.0\n", "0.9.0"],
  ["0.9.0", "\n## Unreleased\n\n## 0.9.0\n", "0.10.0 (unreleased)"],
  ["1.0.0", "\n## Unreleased\n\n## 0.9.0\n", "1.0.0 (unreleased)"],
])("the package %s with the changelog %j is measured as %s", (version, changelog, measured) => {
  expect(measuredVersion(version, changelog)).toBe(measured);
});

test("a release claims only the figures of its own version", () => {
  const page = "etcdx 0.9.0 (unreleased), etcdx 10.9.0 (unreleased)";
  expect(markReleased(page, "0.9.0")).toBe("etcdx 0.9.0, etcdx 10.9.0 (unreleased)");
});

test("a scenario that runs again replaces only its own section", () => {
  const old = "\n### memory\n\nold\n\n### ctl-get\n\nold\n\n";
  expect(mergeScenarios(old, "### flood\n\nnew\n\n### ctl-get\n\nnew")).toBe(
    "### flood\n\nnew\n\n### memory\n\nold\n\n### ctl-get\n\nnew",
  );
});

/** A page with the workloads, and a curve of three loads. */
function pageWithCurve(): string {
  const names = ["etcdx", "etcd 3.7.5"];
  const rows = (nodes: string, memory: number[], cpu: number[]) => ({
    [`${nodes} nodes: CPU time of all members, ms/s`]: cpu,
    [`${nodes} nodes: anonymous memory of a member, MiB`]: memory,
    [`${nodes} nodes: failed requests`]: [0, 0],
  });
  const curve = comparisonOf({
    ...rows("400", [20, 10], [300, 100]),
    ...rows("2,000", [20, 50], [600, 600]),
    ...rows("5,000", [50, 200], [1500, 1500]),
  });
  const tables = ["400", "2,000", "5,000"].map((nodes) =>
    prefixTable({ ...curve, names }, `${nodes} nodes`),
  );
  const workloads = comparisonOf({ "x: ops": [8, 1], "y: ops": [1, 2], "z: ops": [3, 1] });
  const part = (name: string, ...texts: string[]) =>
    replacePart(`<!-- ${name}: not measured -->\n`, name, () =>
      [caption("A load", curve), ...texts].join("\n\n"),
    );
  const throughput = measureTable({ ...workloads, names }, ["x", "y", "skipped", "z"], "ops");
  return part("curve", ...tables) + part("workloads", throughput);
}

test("the README has the lightest and the heaviest load, and the worst workload", () => {
  const text = headline(pageWithCurve(), "");
  expect(rowsOf(text).map((cells) => cells.join(" | "))).toEqual([
    "400 nodes: CPU time of all members | 100 millicores | 300 millicores | worse",
    "400 nodes: memory of a member | 10 MiB | 20 MiB | worse",
    "Full load: throughput, median of all workloads | 100 % | 300 % | **better**",
    "Full load: the worst workload, `y` | 2 ops/s | 1 ops/s | worse",
  ]);
  expect(text).toContain(`Measured with etcdx ${VERSION}, beside etcd 3.7.5, on `);
});

test("the README says which of its rows are of which version and machine", () => {
  const page = pageWithCurve().replace(VERSION_AND_MACHINE, "etcdx 0.1.0 on 2 × Z80, Node 1.0.0");
  expect(headline(page, "")).toContain(`etcdx 0.1.0 (nodes); ${VERSION} (full load), beside`);
  expect(headline(page, "")).toContain("2 × Z80");
});

test.each([
  ["0 | 0", "0 | 0 | about the same"],
  ["995 | 1,000", "1,000 | 995 | about the same"],
  ["10 | 20", "20 | 10 | **better**"],
  [" | 20", undefined],
])("a single measurement of %s gives the README's cells %s", (measured, cells) => {
  const table = `|  | etcdx | etcd 3.7.5 |\n| --- | --: | --: |\n| until it has caught up, ms | ${measured} |`;
  const page = replacePart(
    "<!-- scenarios: not measured -->",
    "scenarios",
    () => `### follower-restart\n\n${table}`,
  );
  const [row] = rowsOf(headline(page, "").replaceAll(" ms", ""));
  expect(row?.slice(1).join(" | ")).toBe(cells);
});

test("one start with many failed requests is not averaged away", () => {
  const row = "failed requests";
  const starts = [1, 1, 1000].map((value) => [[{ row, value }]]);
  expect(cellsOf({ names: ["etcdx"], starts }, row)).toEqual(["334"]);
});

test.each(["7 | 0", "0 | 7"])("the README shows the failed requests %s", (cells) => {
  const page = pageWithCurve().replace("failed requests | 0 | 0", `failed requests | ${cells}`);
  const row = rowsOf(headline(page, "")).find(([title]) => title === "400 nodes: failed requests");
  expect(row?.slice(1, 3)).toEqual(cells.split(" | ").reverse());
});

test("the README's table follows from the published pages", () => {
  const derived = headline(readPage("bench/README.md"), readPage("bench/fault-comparison.md"));
  expect(partOf(readPage("README.md"), "results").trim()).toBe(derived);
  expect(rowsOf(derived).length).toBeLessThanOrEqual(8);
});

test("each point of the chart is at the labels of its load and its value", () => {
  const [, memory = "", cpu = ""] = curveChart(pageWithCurve()).split("<g ");
  const lines = (panel: string) =>
    [...panel.matchAll(/points="(.*?)"/g)].map(([, all = ""]) => all.split(" "));
  const at = (panel: string, nodes: string, value: string) => {
    const [, x] = new RegExp(`x="(\\d+)"[^>]*"middle">${nodes}<`).exec(panel) ?? [];
    const [, y] = new RegExp(` (\\d+)H.*\\n.*"end">${value}<`).exec(panel) ?? [];
    return `${x},${y}`;
  };
  expect(lines(memory)[1]?.slice(1)).toEqual([
    at(memory, "2,000", "50"),
    at(memory, "5,000", "200"),
  ]);
  expect(lines(cpu)[1]?.[2]).toBe(at(cpu, "5,000", "1,500"));
});

test("the published chart shows the published tables", () => {
  expect(readPage("bench/curve.svg")).toBe(curveChart(readPage("bench/README.md")));
});

test("runs of the curve that fail leave tables without figures, and fail the benchmark", async () => {
  vi.spyOn(console, "error").mockImplementation(() => {});
  onTestFinished(() => {
    vi.restoreAllMocks();
    process.exitCode = undefined;
  });
  const options = readOptions(["curve", "--smoke", "--against=none"], new AbortController().signal);
  const section = await runCurve([], { ...options, parentDir: import.meta.filename });
  expect(section).toMatch(/\| 20 nodes \| etcdx \|\n\| --- \| --: \|$/);
  expect(process.exitCode).toBe(1);
});

test("a failed start keeps the earlier ones, and fails the run", async () => {
  const said = vi.spyOn(console, "error").mockImplementation(() => {});
  onTestFinished(() => {
    said.mockRestore();
    process.exitCode = undefined;
  });
  const { starts } = await repeatStarts("x", readOptions(["--list"], signal), async (start) => {
    if (start === 3) throw new Error("no leader");
    return [[{ row: "cpu", value: start }]];
  });
  expect([starts.length, process.exitCode]).toEqual([3, 1]);
});

test("references are repeated or separated by commas, which may also occur in flags", () => {
  const args = ["--subject", "a", "--against", "b,a", "--against", "c --urls=x,y"];
  const names = readOptions(args, signal).commands.map(({ name }) => name);
  expect(names).toEqual(["a", "b", "a #3", "c --urls=x,y"]);
});

test.each([
  ["README.md", "results"],
  ["bench/README.md", "day"],
  ["bench/README.md", "curve"],
  ["bench/README.md", "workloads"],
  ["bench/README.md", "scenarios"],
  ["bench/README.md", "large"],
  ["bench/fault-comparison.md", "all"],
  ["bench/fault-comparison.md", "healthy"],
  ["bench/method.md", "faults"],
])("%s has a place for the %s", (path, part) => {
  const page = readFileSync(new URL(`../../${path}`, import.meta.url), "utf8");
  expect(replacePart(page, part, () => "new")).toContain(
    `<!-- ${part} -->\n\nnew\n\n<!-- end of ${part} -->`,
  );
});

test("workloads are selected by name or pattern, and keep their order", () => {
  const names = ["get", "put", "put-1mb", "lock"];
  expect(selectNames(names)).toEqual(names);
  expect(selectNames(names, "put,get")).toEqual(["get", "put"]);
  expect(selectNames(names, "put*")).toEqual(["put", "put-1mb"]);
  expect(() => selectNames(names, "get,list")).toThrow('no row matches "list"');
});

test("one round beyond a limit fails a scenario", () => {
  const rounds = [0, 1, 0].map((value) => ({ row: "elections", value, limit: 0 }));
  expect(violations([...rounds, { row: "puts", value: 9 }])).toEqual([
    "elections: 1, but at most 0 is allowed",
  ]);
});

test("steady --update-docs still runs, and names its replacement", () => {
  const warn = vi.spyOn(console, "error").mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  expect(readOptions(["steady", "--list", "--update-docs"], signal).updatesDocs).toBe(false);
  expect(warn).toHaveBeenCalledWith(expect.stringContaining("curve --update-docs"));
});

test.each([
  ["--update-docs --only put", "--update-docs excludes --only"],
  ["faults --update-docs --seconds 2", "--update-docs excludes --seconds"],
  ["curve --update-docs --against etcdx", "--update-docs excludes --against"],
  ["pairs --update-docs", "it has no --update-docs"],
  ["curve --list --loads 400,0.5", "--loads must be positive whole numbers"],
  ["pairs --redirect", "are only for faults"],
  ["faults --against a,b", "faults have one reference"],
  ["--list --duration 15", "--duration must be a positive multiple of 10"],
  ["fault", 'there is no part "fault"'],
  ["--list --keys 150", "--keys must be a positive multiple of 100"],
])("the arguments %s are rejected", (words, message) => {
  expect(() => readOptions(words.split(" "), signal)).toThrow(message);
});
