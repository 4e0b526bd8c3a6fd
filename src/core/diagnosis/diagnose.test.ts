// SPDX-License-Identifier: Apache-2.0

import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { diagnose } from "./diagnose.ts";
import type { Facts, MemberFacts, MetricFacts } from "./facts.ts";
import { healthyFacts, NOW_MS } from "./testing/sample-facts.ts";

const HOUR_MS = 3_600_000;

interface Change extends Partial<Omit<MemberFacts, "metrics" | "status">> {
  readonly metrics?: Partial<MetricFacts>;
  readonly status?: Partial<MemberFacts["status"]>;
}

/** The changes of n1, n2 and n3. n1 leads. */
function factsWith(changes: readonly Change[], rest: Partial<Facts> = {}): Facts {
  const facts = healthyFacts();
  const members = facts.members.map((member, at) => {
    const { metrics, status, ...others } = changes[at] ?? {};
    const parts = {
      metrics: { ...member.metrics, ...metrics },
      status: { ...member.status, ...status },
    };
    return { ...member, ...others, ...parts } as MemberFacts;
  });
  return { ...facts, members, ...rest };
}

const all = (change: Change): Change[] => [change, change, change];
const ETCD = { isEtcdx: false, release: undefined, settings: [] };
const DOWN: Change = { state: "down" };
const SLOW_READS: Change = { reads: { ms: [900, 610], failures: 0 } };
const SLOW_WAL: Change = { sample: { ms: 3000, walSyncs: 10, walSyncMs: 2000, grownBytes: 0 } };
const NO_SYNCS = { ms: 3000, walSyncs: 0, walSyncMs: 0, grownBytes: 0 };
const FAILED_READS = { ms: [], failures: 1 };

const CASES: readonly [expected: string, facts: Facts][] = [
  ["critical n2 is down", factsWith([{}, DOWN])],
  ["critical n2 has a stalled disk", factsWith([{}, { metrics: { stallMs: 4000 } }])],
  ["warning n2 has a slow WAL", factsWith([{}, { ...SLOW_WAL, ...SLOW_READS }])],
  ["critical n2 is partitioned", factsWith([{}, { reads: FAILED_READS }])],
  ["warning n2 does not respond", factsWith([{}, { state: "unreachable", problem: "timed out" }])],
  [
    "warning n2 has a slow WAL",
    factsWith(
      [2, 300, 3].map((ms) => ({ metrics: ETCD, reads: { ms: [1, ms, ms], failures: 0 } })),
    ),
  ],
  [
    "critical n1 has used up its quota, so puts can fail",
    factsWith([{ status: { usedBytes: 0.8e9 }, metrics: { reserveBytes: 0.2e9 } }]),
  ],
  ["warning n2 has a slow link", factsWith([{}, SLOW_READS])],
  ["warning n1 has a slow link", factsWith(all(SLOW_READS))],
  [
    "critical n3 is partitioned",
    factsWith([
      { metrics: { peers: ["2"] } },
      {},
      { status: { leader: undefined }, reads: FAILED_READS },
    ]),
  ],
  [
    "critical n2 has a stalled disk",
    factsWith([
      { metrics: ETCD },
      { metrics: ETCD, sample: NO_SYNCS, reads: FAILED_READS },
      { metrics: ETCD },
    ]),
  ],
  [
    "critical n1 has a full store, and the cluster rejects writes",
    factsWith([{ alarms: ["NOSPACE"] }]),
  ],
  ["critical n3 may have different data", factsWith([], { diverged: ["n3"] })],
  [
    "warning n1 has nearly used up its quota",
    factsWith([{ status: { usedBytes: 0.7e9 }, metrics: { reserveBytes: 0.2e9 } }]),
  ],
  [
    "warning n1 grows toward its quota",
    factsWith([{ status: { usedBytes: 0.6e9 }, sample: { ...NO_SYNCS, grownBytes: 1e6 } }]),
  ],
  [
    "warning n1 has nearly used up the quota of /a/",
    factsWith([{ metrics: { prefixes: [{ prefix: "/a/", usedBytes: 9, limitBytes: 10 }] } }]),
  ],
  [
    "warning - history is not being compacted",
    factsWith(all({ metrics: { settings: [], compactRevision: 0 } })),
  ],
  [
    "warning - the last backup is stale",
    factsWith(all({ metrics: { lastBackupMs: NOW_MS - 3 * HOUR_MS } })),
  ],
  [
    "warning n1 fails to save or upload backups",
    factsWith([{ metrics: { bucketIntervalMs: 1000, bucketLagMs: HOUR_MS } }]),
  ],
  [
    "warning n1 has backups of another timeline next to its own",
    factsWith([{ metrics: { isTimelineAmbiguous: true } }]),
  ],
  ["warning n1 has an overdue scrub", factsWith([{ metrics: { scrubOverdueMs: 1000 } }])],
  [
    "critical n1 has a certificate that expires in 1 h",
    factsWith([{ metrics: { certificates: [{ port: "peer", notAfterMs: NOW_MS + HOUR_MS }] } }]),
  ],
  [
    "warning - the members run different versions",
    factsWith([{ metrics: { release: undefined } }]),
  ],
  [
    "warning - the members differ in auto-compaction",
    factsWith([{ metrics: { settings: [{ name: "auto-compaction", value: "off" }] } }]),
  ],
];

const problemsOf = (facts: Facts) =>
  diagnose(facts).findings.filter(({ severity }) => severity !== "info");

test.each(CASES)("the only problem is: %s", (expected, facts) => {
  const found = problemsOf(facts);
  expect(
    found.map(({ severity, member, summary }) => `${severity} ${member?.name ?? "-"} ${summary}`),
  ).toEqual([expected]);
  const [file = "", anchor] = found[0]?.page.split("#") ?? [];
  const path = join(import.meta.dirname, "../../../docs", file);
  expect(existsSync(path)).toBe(true);
  const headings = readFileSync(path, "utf8")
    .toLowerCase()
    .replaceAll('"', "")
    .replaceAll(" ", "-");
  if (anchor !== undefined) expect(headings).toContain(`#-${anchor}\n`);
});

test("a healthy cluster is ok, also while it grows fast", () => {
  const growing = factsWith(all({ sample: { ...NO_SYNCS, grownBytes: 1e7 } }));
  expect([healthyFacts(), growing].map((facts) => diagnose(facts).status)).toEqual(["ok", "ok"]);
});

test("without a quorum, recovery comes first, and no command needs a quorum", () => {
  const full = { alarms: ["NOSPACE"], status: { leader: undefined } };
  const found = problemsOf(factsWith([full, DOWN, { state: "unstarted" }], { leader: undefined }));
  expect(found[0]?.command).toContain("util recover");
  expect(found.map(({ command }) => command).join()).not.toMatch(/member re|compaction/);
});

test("what could not be read is unknown, never ok", () => {
  const facts = healthyFacts();
  const members = facts.members.map((each) => ({ ...each, metrics: undefined, reads: undefined }));
  const passed = (given: Facts) =>
    diagnose(given)
      .checks.filter(({ status }) => status === "ok")
      .map(({ check }) => check);
  expect(diagnose({ ...facts, members }).status).toBe("unknown");
  expect(passed({ ...facts, members })).toEqual(["quorum", "members", "alarms", "lag"]);
  expect(passed({ ...facts, problem: "nobody responds" })).toEqual([]);
});

test("etcd 3.4 is not ready for a rolling migration, and 3.5 is", () => {
  const summaryOf = (version: string) =>
    diagnose(factsWith(all({ metrics: ETCD, status: { version } }))).findings.at(-1)?.summary;
  expect(summaryOf("3.4.30")).toContain("is not ready");
  expect(summaryOf("3.5.21")).toContain("is ready");
});

test("the migration check names the disk that a full quota needs, if etcd reports its quota", () => {
  const evidenceOf = (quotaBytes: number) =>
    diagnose(factsWith(all({ metrics: ETCD, status: { quotaBytes } }))).findings.at(-1)?.evidence;
  expect(evidenceOf(2 * 2 ** 30)).toMatch(/; a full quota can need a disk of 12 GB$/);
  expect(evidenceOf(0)).toMatch(/of free disk space$/);
});

test("a member that has not started does not make etcd pass the checks of etcdx", () => {
  const facts = factsWith([{ metrics: ETCD }, { metrics: ETCD }, { state: "unstarted" }]);
  const skipped = diagnose(facts).checks.filter(({ status }) => status === "skipped");
  expect(skipped.map(({ check }) => check)).toEqual(expect.arrayContaining(["scrubs", "backups"]));
});
