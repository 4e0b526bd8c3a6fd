// SPDX-License-Identifier: Apache-2.0

import { readFileSync } from "node:fs";
import { expect, onTestFinished, test, vi } from "vitest";
import { buildTables } from "../builds.ts";
import { measureTable } from "../cluster/main.ts";
import { runCurve } from "../curve.ts";
import { curveChart } from "../curve-chart.ts";
import { headline } from "../headline.ts";
import { readOptions } from "../options.ts";
import { MACHINE, readPage, replacePart, rowsOf } from "../pages.ts";
import {
  type Comparison,
  caption,
  comparisonTable,
  prefixTable,
  ratioCell,
  violations,
} from "../report.ts";
import { selectNames } from "../select.ts";
import { repeatStarts } from "../starts.ts";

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

/** A page whose curve has three loads. The subject is worst in the gets of the second. */
function pageWithCurve(): string {
  const rows = (nodes: string, p99: number[], cpu: number[], gets: number[]) => ({
    [`${nodes} nodes: CPU time of all members, ms/s`]: cpu,
    [`${nodes} nodes: write, p99, ms`]: p99,
    [`${nodes} nodes: get, p99, ms`]: gets,
    [`${nodes} nodes: failed requests`]: [0, 0],
  });
  const curve = comparisonOf({
    ...rows("400", [20, 10], [300, 100], [1, 1]),
    ...rows("2,000", [20, 50], [600, 600], [12, 1]),
    ...rows("5,000", [50, 200], [1200, 1500], [1, 1]),
  });
  const tables = ["400", "2,000", "5,000"].map((nodes) => prefixTable(curve, `${nodes} nodes`));
  const workloads = comparisonOf({ "x: ops": [8, 1], "y: ops": [1, 2], "z: ops": [3, 1] });
  const part = (name: string, ...texts: string[]) =>
    [`<!-- ${name} -->`, caption("A load", curve), ...texts, `<!-- end of ${name} -->\n`].join(
      "\n\n",
    );
  const last = "three members, minutes 16 to 20";
  const day = comparisonOf(
    {
      [`${last}: CPU time of all members, ms/s`]: [160, 140],
      [`${last}: written to the device, kB/s`]: [900, 1500],
      [`${last}: flushes of the device, 1/s`]: [90, 30],
    },
    [1],
  );
  return (
    part("day", prefixTable(day, last)) +
    part("curve", ...tables) +
    part("workloads", measureTable(workloads, ["x", "y", "skipped", "z"], "ops"))
  );
}

test("the README has only figures with an interval that supports them", () => {
  const unknown = ratioCell([0.1, 0.4, 1.2]);
  expect(unknown).toMatch(/\), not known$/);
  const text = headline(pageWithCurve().replace("**12.00 (11.71–12.30)**", unknown), MACHINE);
  expect(rowsOf(text).filter(([title]) => !title?.startsWith("400 nodes"))).toEqual([
    ["2,000 nodes: CPU time of all members, millicores", "600", "600", "1.00 (0.98–1.03)"],
    ["2,000 nodes: a slow write (p99), ms", "50", "20", "0.40 (0.39–0.41)"],
  ]);
  expect(text).toContain(
    "3 workloads is 3.00 (2.93–3.08) times etcd's. The worst workload, `y`, has 0.50 (0.49–0.51).",
  );
});

test("the README has only figures of one machine", () => {
  const page = pageWithCurve();
  const changed = (from: string, to: string) => headline(page.replaceAll(from, to), MACHINE);
  expect(rowsOf(changed(MACHINE, "2 × Z80"))).toEqual([]);
  expect(changed(process.versions.node, "26.0.0")).toBe(headline(page, MACHINE));
});

test.each(["7 | 0", "0 | 7"])("the README shows the failed requests %s", (cells) => {
  const page = pageWithCurve().replaceAll("failed requests | 0 | 0", `failed requests | ${cells}`);
  expect(rowsOf(headline(page, MACHINE)).at(-1)?.slice(1, 3)).toEqual(cells.split(" | ").reverse());
});

test("each point of the chart is at the labels of its load and its value", () => {
  const [, p99 = "", cpu = ""] = curveChart(pageWithCurve()).split("<g ");
  const lines = (panel: string) =>
    [...panel.matchAll(/points="(.*?)"/g)].map(([, all = ""]) => all.split(" "));
  const at = (panel: string, nodes: string, value: string) => {
    const [, x] = new RegExp(`x="(\\d+)"[^>]*"middle">${nodes}<`).exec(panel) ?? [];
    const [, y] = new RegExp(` (\\d+)H.*\\n.*"end">${value}<`).exec(panel) ?? [];
    return `${x},${y}`;
  };
  expect(lines(p99).map((points) => points.slice(1))).toEqual([
    [at(p99, "2,000", "20"), at(p99, "5,000", "50")],
    [at(p99, "2,000", "50"), at(p99, "5,000", "200")],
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
