// SPDX-License-Identifier: Apache-2.0
// @module-tag release

import { expect, test } from "vitest";
import { CASES } from "../faults/cases.ts";
import { formatComparisons, mergeComparisons } from "../faults/comparisons.ts";
import { schedule } from "../faults/main.ts";
import { medianOutcome } from "../faults/median-outcome.ts";
import { repeatUnsettled } from "../faults/repeat.ts";
import { formatResults, mergeResults, type Outcome } from "../faults/report.ts";
import { runOf } from "../faults/runs.ts";
import { updateSummary } from "../faults/summary.ts";
import { headline } from "../headline.ts";
import { readOptions } from "../options.ts";
import { partOf, readPage, rowsOf } from "../pages.ts";

const ORDER = ["kill", "pause"];
const EMPTY_PAGE = ["summary", "healthy", "all", "causes"]
  .map((part) => `<!-- ${part} -->\n<!-- end of ${part} -->\n`)
  .join("text between\n");

function outcome({
  writeGapMillis = 100,
  leasesLost = 0,
  elections = 0,
  p99Millis = 9,
  failedPercent = 0,
} = {}): Outcome {
  const others = { readGapMillis: 100, watchGapMillis: 100, p99Millis, failedPercent };
  const view = { ...others, writeGapMillis, leasesLost, leases: 10 };
  return {
    kind: "measured",
    evidence: "seen",
    healthy: view,
    all: view,
    elections,
    busyPercent: 50,
  };
}

function merge(page: string, name: string, subject: Outcome): string {
  return mergeResults(page, [{ name, outcomes: [subject, outcome()] }], ORDER, "here");
}

test.each([
  [{ writeGapMillis: 500 }, {}, "| 0.5 / 0.1 |"],
  [{ writeGapMillis: 900 }, {}, "| **0.9 / 0.1** |"],
  [{ writeGapMillis: 900, elections: 1 }, {}, "| **0.9 / 0.1** |"],
  [{ writeGapMillis: 900, elections: 1 }, { elections: 1 }, "| 0.9 / 0.1 |"],
  [{ leasesLost: 1 }, {}, "| **1 / 0** of 10 |"],
  [{ leasesLost: 1 }, { leasesLost: 1 }, "| 1 / 1 of 10 |"],
  [{ p99Millis: 18 }, {}, "| 18 / 9 |"],
  [{ p99Millis: 19 }, {}, "| 19 / 9 (**2.1×**) |"],
  [{ p99Millis: 900 }, {}, "| **900 / 9** (**100.0×**) |"],
  [{ elections: 2 }, {}, "| **2 / 0** |"],
])("%j against %j gives the cell %s", (subject, reference, cell) => {
  const outcomes = [outcome(subject), outcome(reference)];
  expect(formatResults([{ name: "kill", outcomes }])).toContain(cell);
});

test("a run of one row replaces it, and keeps the other rows in their order", () => {
  const first = merge(merge(EMPTY_PAGE, "pause", outcome()), "kill", outcome());
  const second = merge(first, "kill", outcome({ writeGapMillis: 300 }));
  expect(second).toBe(first.replaceAll("| kill | 0.1 /", "| kill | 0.3 /"));
  expect(second).toMatch(/\| kill \| 0\.3 .*\n\| pause \| 0\.1 /);
});

test("a worse row needs a cause, and a written cause is kept", () => {
  const worse = merge(EMPTY_PAGE, "kill", outcome({ leasesLost: 1 }));
  expect(merge(worse, "pause", outcome())).toContain("| kill | Not measured yet. |");
  expect(merge(worse, "kill", outcome())).not.toContain("Not measured yet.");
  const explained = worse.replace("Not measured yet.", String.raw`Because of a \| b.`);
  expect(merge(explained, "kill", outcome({ leasesLost: 1 }))).toBe(explained);
});

test("a row that did not run has no figures, and the output has its reason", () => {
  const skipped: Outcome = { kind: "skipped", reason: "no loop\ndevice" };
  expect(merge(EMPTY_PAGE, "kill", skipped)).toContain("| kill | skipped |  |");
  const output = formatResults([{ name: "kill", outcomes: [skipped, outcome()] }]);
  expect(output).toContain("kill: skipped: no loop device / seen");
});

test("the summary counts better, equal and worse rows, without the row that has no fault", () => {
  const pairs = {
    none: [{ p99Millis: 30 }, {}],
    better: [{}, { writeGapMillis: 700 }],
    atTolerance: [{ writeGapMillis: 600 }, { writeGapMillis: 1100 }],
    afterElections: [{ elections: 1 }, { writeGapMillis: 900, elections: 1 }],
    mixed: [{ leasesLost: 1, p99Millis: 30 }, { failedPercent: 50 }],
  };
  const results = Object.entries(pairs).map(([name, seen]) => ({
    name,
    outcomes: seen.map((each) => outcome(each)),
  }));
  const page = updateSummary(mergeResults(EMPTY_PAGE, results, Object.keys(pairs), "here"));
  const counts = rowsOf(partOf(page, "summary")).map(([, healthy]) => healthy);
  expect(counts).toEqual(["1 of 4", "2 of 4", "1 of 4", "1 of 4", "1 of 4", "0 of 4"]);
  expect(partOf(page, "summary")).toContain("Worse than etcd: `mixed`.");
});

test("each table names the run of each row, and forgets a run without rows", () => {
  const results = ORDER.map((name) => ({ name, outcomes: [outcome(), outcome()] }));
  const partial = merge(mergeResults(EMPTY_PAGE, results, ORDER, "there"), "pause", outcome());
  expect(ORDER.map((name) => runOf(partOf(partial, "all"), name))).toEqual(["there", "here"]);
  expect(partOf(mergeResults(partial, results, ORDER, "new"), "all")).toMatch(
    /\|\n\nMeasured with new\.\n\n$/,
  );
});

test("the summaries of the manual follow from its tables", () => {
  const page = readPage("bench/fault-comparison.md");
  const order = CASES.map(({ name }) => name);
  expect(mergeComparisons(page, { go: [], kubernetes: [] }, order, "")).toBe(page);
});

test("a row is compared with etcd, in the page and in the README", () => {
  const outcomes = {
    subject: outcome({ failedPercent: 0.4 }),
    reference: outcome({ failedPercent: 17 }),
  };
  const name = "stalled-wal-leader";
  const page = mergeComparisons(
    EMPTY_PAGE,
    { go: [{ name, outcomes }], kubernetes: [] },
    [name],
    "",
  );
  expect(partOf(page, "all")).toContain("| 0.4 / 17.0 |");
  expect(partOf(page, "summary")).toContain("| etcdx is better | 1 of 1 | 1 of 1 |");
  expect(headline("", page)).toContain("| 17 % | 0.4 % | **better** |");
});

test("the README has the worst result, whichever fault and column that is", () => {
  const row = (name: string, seen: Parameters<typeof outcome>[0]) => ({
    name,
    outcomes: { subject: outcome(seen), reference: outcome() },
  });
  const go = [row("kill", { writeGapMillis: 900 }), row("pause", { leasesLost: 7 })];
  const page = mergeComparisons(EMPTY_PAGE, { go, kubernetes: [] }, ORDER, "");
  expect(headline("", page)).toContain("`pause`: leases lost | 0 | 7 | worse |");
});

test("several runs give medians and the most lost leases, unless one has failed", () => {
  const runs = [
    outcome({ leasesLost: 5, elections: 1 }),
    outcome({ leasesLost: 2, elections: 0 }),
    outcome({ leasesLost: 0, elections: 3 }),
  ];
  expect(medianOutcome(runs)).toEqual(outcome({ leasesLost: 5, elections: 1 }));
  const failed: Outcome = { kind: "failed", reason: "no effect" };
  expect(medianOutcome([...runs, failed])).toBe(failed);
});

test("the flag and the baseline are compared with the subject, and only printed", () => {
  const outcomes = {
    baseline: outcome({ writeGapMillis: 300 }),
    subject: outcome({ writeGapMillis: 1000 }),
    redirecting: outcome({ writeGapMillis: 2000 }),
    reference: outcome({ writeGapMillis: 3000 }),
  };
  const results = { go: [{ name: "kill", outcomes }], kubernetes: [] };
  const page = mergeComparisons(EMPTY_PAGE, results, ORDER, "here");
  expect(partOf(page, "all")).toContain("| kill | 1.0 / 3.0 |");
  expect(page).not.toMatch(/0\.3|2\.0/);
  expect(formatComparisons(results)).toMatch(/redirect-clients.*\| kill \| \*\*2\.0 \/ 1\.0\*\* /s);
  expect(formatComparisons(results)).toMatch(/baseline.*\| kill \| \*\*1\.0 \/ 0\.3\*\* /s);
});

test.each([
  [1, 20, "1.0 / 20.0 / 18.0"],
  [1, 30, "1.0 / **30.0** / 18.0"],
  [31, 20, "**31.0** / 20.0 / 18.0"],
])("kube-apiserver's failures of %i and %i give the cell %s", (flagged, plain, cell) => {
  const rest = {
    evidence: "",
    busyPercent: 0,
    elections: 0,
    watchGapMillis: 500,
    failedProbesPercent: 0,
  };
  const seen = (failedPercent: number) => ({ ...rest, kind: "measured", failedPercent }) as const;
  const outcomes = { redirecting: seen(flagged), subject: seen(plain), reference: seen(18) };
  const output = formatComparisons({ go: [], kubernetes: [{ name: "kill", outcomes }] });
  expect(output).toContain(`| kill | ${cell} | 0.5 / 0.5 / 0.5 |`);
});

test.each([
  ["none", "--smoke --parallel=2", ["a, b"]],
  ["none", "--redirect --baseline=c --parallel=3", ["a, b, a --redirect-clients", "c"]],
  ["none", "--starts=2 --parallel=1", ["a", "b", "b", "a"]],
  ["early-none", "--redirect --parallel=3", ["a, b, a --early-apply"]],
  ["flood", "--redirect --parallel=3", ["a", "b", "a --redirect-clients"]],
  ["kube-partition-leader", "--redirect --baseline=c", ["a", "b", "a --redirect-clients"]],
])("the row %s with %s runs in the groups %j", (row, flags, groups) => {
  const options = readOptions(
    `faults --subject=a --against=b ${flags}`.split(" "),
    new AbortController().signal,
  );
  const planned = schedule(
    CASES.filter(({ name }) => name === row),
    options,
  );
  expect(
    planned.map((trials) => trials.map(({ server }) => server.words.join(" ")).join(", ")),
  ).toEqual(groups);
});

test.each([
  [["unsettled", "measured"], ["measured"], 1],
  [["unsettled", "unsettled", "unsettled"], ["failed"], 2],
  [["failed,unsettled"], ["failed", "failed"], 0],
])("the attempts %j end as %j, after %i repetitions", async (attempts, kinds, repetitions) => {
  const said: string[] = [];
  const run = async () =>
    (attempts[said.length] ?? "").split(",").map((kind) => ({ kind, reason: "" }) as Outcome);
  const outcomes = await repeatUnsettled(run, (text) => said.push(text));
  expect([outcomes.map(({ kind }) => kind), said.length]).toEqual([kinds, repetitions]);
});

test("a row is worse with --early-apply if only the faulty member's client fares worse", () => {
  const seen = (failedPercent: number): Outcome => {
    const [others, own] = [outcome(), outcome({ failedPercent })];
    return others.kind === "measured" && own.kind === "measured"
      ? { ...others, faulty: own.all }
      : own;
  };
  const outcomes = { early: seen(30), subject: seen(5), reference: seen(50) };
  const results = { go: [], kubernetes: [], early: [{ name: "kill", outcomes }] };
  const [, faulty, all] = formatComparisons(results).split("Clients of ");
  expect(faulty).toContain("| **30.0 / 5.0 / 50.0** |");
  expect(all).toContain("| 0.0 / 0.0 / 0.0 |");
});
