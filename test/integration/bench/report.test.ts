// SPDX-License-Identifier: Apache-2.0

import { readFileSync } from "node:fs";
import { expect, onTestFinished, test, vi } from "vitest";
import { buildTables } from "../../../bench/builds.ts";
import { measureTable } from "../../../bench/cluster/main.ts";
import { headline } from "../../../bench/headline.ts";
import { readOptions } from "../../../bench/options.ts";
import { MACHINE, replacePart, rowsOf } from "../../../bench/pages.ts";
import { type Comparison, caption, comparisonTable, violations } from "../../../bench/report.ts";
import { selectNames } from "../../../bench/select.ts";
import { repeatStarts } from "../../../bench/starts.ts";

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

test("the README has the worst rows, and only figures of one machine", () => {
  const steady = comparisonOf({
    "write, p99, ms": [2, 1],
    "get, p99, ms": [12, 1],
    "write, median, ms": [3, 1],
    "failed requests": [0, 0],
  });
  const workloads = comparisonOf({ "x: ops": [8, 1], "y: ops": [1, 2], "z: ops": [3, 1] });
  const part = (name: string, table: string) =>
    `<!-- ${name} -->\n\n${caption("A load", steady)}\n\n${table}\n\n<!-- end of ${name} -->\n`;
  const page =
    part("steady", comparisonTable(steady)) +
    part("workloads", measureTable(workloads, ["x", "y", "skipped", "z"], "ops"));
  const rows = [
    ["steady load: write, p99, ms", "2", "1", "**2.00 (1.95–2.05)**"],
    ["steady load, worst row: get, p99, ms", "12", "1", "**12.00 (11.71–12.30)**"],
    ["saturation: median throughput of 3 workloads", "", "", "**3.00 (2.93–3.08)**"],
    ["saturation, worst row: `y`, operations/s", "1", "2", "**0.50 (0.49–0.51)**"],
  ];
  expect(rowsOf(headline(page, MACHINE))).toEqual(rows);
  expect(rowsOf(headline(page.replace(MACHINE, "2 × Z80"), MACHINE))).toEqual(rows.slice(2));
  const failed = page.replace("| failed requests | 0 |", "| failed requests | 7 |");
  expect(rowsOf(headline(failed, MACHINE))[2]).toEqual([
    "steady load: failed requests",
    "7",
    "0",
    "",
  ]);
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
  ["bench/README.md", "steady"],
  ["bench/README.md", "workloads"],
  ["bench/README.md", "builds"],
  ["bench/README.md", "scenarios"],
])("%s has a place for the %s", (path, part) => {
  const page = readFileSync(new URL(`../../../${path}`, import.meta.url), "utf8");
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

test.each([
  ["--update-docs --only put", "--update-docs excludes --only"],
  ["faults --update-docs --seconds 2", "--update-docs excludes --seconds"],
  ["steady --update-docs --against etcdx", "--update-docs excludes --against"],
  ["faults --against a,b", "faults have one reference"],
  ["--list --duration 15", "--duration must be a positive multiple of 10"],
  ["fault", 'there is no part "fault"'],
  ["--list --keys 150", "--keys must be a positive multiple of 100"],
])("the arguments %s are rejected", (words, message) => {
  expect(() => readOptions(words.split(" "), signal)).toThrow(message);
});
