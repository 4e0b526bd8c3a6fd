// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { diagnose, type Facts, type MetricFacts } from "./diagnosis/index.ts";
import { healthyFacts, NOW_MS } from "./diagnosis/testing/sample-facts.ts";
import { gapLines, reportData, reportText } from "./report.ts";
import { reportHtml } from "./report-html.ts";

function factsWith(change: Partial<MetricFacts>): Facts {
  const facts = healthyFacts();
  const members = facts.members.map((each) => ({
    ...each,
    metrics: each.metrics && { ...each.metrics, ...change },
  }));
  return { ...facts, members };
}

test("ten tenants on three members are one problem in the text, and one for each member in JSON", () => {
  const prefixes = Array.from({ length: 10 }, (_, at) => ({
    prefix: `/t${at}/`,
    usedBytes: 85 + at,
    limitBytes: 100,
  }));
  const diagnosis = diagnose(factsWith({ prefixes }));
  expect(reportText(diagnosis).split("\n").slice(0, 3)).toEqual([
    "WARNING: 1 problem",
    "",
    "WARNING: each of n1, n2, n3 has nearly used up the quota of /t9/; 9 more prefixes are near or at theirs",
  ]);
  expect(reportData(diagnosis)).toMatchObject({
    findings: [{ member: "n1" }, { member: "n2" }, { member: "n3" }],
  });
});

test("seven certificates are one problem, which names each and the command that renews them", () => {
  const notAfterMs = NOW_MS + 10 * 86_400_000;
  const facts = factsWith({
    certificates: ["client", "peer"].map((port) => ({ port, notAfterMs })),
  });
  const text = reportText(
    diagnose({ ...facts, certificates: [{ source: "--cert", subject: "", notAfterMs }] }),
  );
  expect(text).toMatch(
    /^WARNING: 1 problem\n.*its client port.*its peer port.*--cert.*init renew/s,
  );
});

test("a report without problems names what was not checked, and the page names the cluster", () => {
  const facts = healthyFacts();
  expect(reportText(diagnose(facts))).toMatch(
    /^OK: no problem found\n\nSkipped: hashes, .*migration \(-w yaml says why\)\nPassed: .*\n$/,
  );
  expect(reportHtml(facts, diagnose(facts))).toContain(
    "<b>cluster c</b> at http://10.0.0.1:2379, ",
  );
});

test("a check that has skipped something has passed only in part", () => {
  const notChecked = [{ status: "skipped", reason: "no quota" }] as const;
  expect(gapLines([{ check: "space", status: "ok", notChecked }])).toEqual([
    "Skipped: space (no quota)",
    "Passed: space (in part)",
  ]);
});

test("the reason why no check could run comes before their names", () => {
  const facts = { ...healthyFacts(), problem: "the login needs a quorum" };
  expect(reportText(diagnose(facts))).toMatch(/^UNKNOWN: .*\n {2}the login needs a quorum\n\n/);
  expect(reportHtml(facts, diagnose(facts))).toContain("</h1><p>the login needs a quorum</p>");
});

test("all that could not be checked at members that are down is one line", () => {
  const facts = healthyFacts();
  const down = { state: "down", status: undefined, metrics: undefined } as const;
  const members = facts.members.map((each, at) => (at < 2 ? { ...each, ...down } : each));
  expect(reportText(diagnose({ ...facts, members })).match(/^Unknown.*/gm)).toEqual([
    "Unknown: not checked at n1, n2 (no response)",
  ]);
});
