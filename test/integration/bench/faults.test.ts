// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { repeatUnsettled } from "../../../bench/faults/repeat.ts";
import { formatResults, mergeResults, type Outcome } from "../../../bench/faults/report.ts";

const ORDER = ["kill", "pause"];
const EMPTY_PAGE = ["healthy", "all", "causes", "evidence"]
  .map((part) => `<!-- ${part} -->\n<!-- end of ${part} -->\n`)
  .join("text between\n");

function outcome({ writeGapMillis = 100, leasesLost = 0, elections = 0 } = {}): Outcome {
  const others = { readGapMillis: 100, watchGapMillis: 100, p99Millis: 9, failedPercent: 0 };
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

test("a row that did not run has its reason, and no figures", () => {
  const page = merge(EMPTY_PAGE, "kill", { kind: "skipped", reason: "no loop\ndevice" });
  expect(page).toContain("| kill | skipped |  |");
  expect(page).toContain("| kill | skipped: no loop device | seen |");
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
