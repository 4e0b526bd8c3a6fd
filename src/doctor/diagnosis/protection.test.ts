// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { diagnose, type ProtectionFacts } from "./index.ts";
import { healthyFacts, NOW_MS } from "./testing/sample-facts.ts";

const facts = healthyFacts();
const { revision } = facts;
const timeline = {
  id: "c1.1.a",
  end: { revision, unixMs: NOW_MS },
  highestRevision: revision,
  gaps: [],
  lastBackupMs: NOW_MS,
  intervalMs: 3_600_000,
  isAmbiguous: false,
};
const GOOD = "info: the backups protect this cluster";

test.each<[string, Partial<ProtectionFacts>, string[]]>([
  ["current files", {}, [GOOD]],
  [
    "another cluster",
    { timeline: undefined },
    ["critical: the backups do not protect this cluster"],
  ],
  ["a stopped command", { isStopped: true }, ["critical: etcdx backup is not running"]],
  [
    "a cluster that was rolled back",
    { earlierRevision: revision + 1 },
    ["critical: the backups are of another history of this cluster"],
  ],
  [
    "a missing revision",
    { timeline: { ...timeline, end: { revision: revision - 1, unixMs: NOW_MS } } },
    ["critical: the backups lack the recent writes"],
  ],
  [
    "an old backup",
    { timeline: { ...timeline, lastBackupMs: NOW_MS - 3 * 3_600_000 } },
    ["warning: the last backup is stale", GOOD],
  ],
  [
    "a second timeline",
    { timeline: { ...timeline, isAmbiguous: true } },
    ["warning: the backups have another timeline next to this cluster's", GOOD],
  ],
  ["a gap", { timeline: { ...timeline, gaps: ["3-4"] } }, [GOOD, "info: the archive has gaps"]],
])("the verdict on %s", (_, change, expected) => {
  const given = { location: "/b", clusterIds: [], isStopped: false, earlierRevision: revision };
  const { findings } = diagnose({ ...facts, protection: { ...given, timeline, ...change } });
  const own = findings.filter(({ check }) => check === "protection");
  expect(own.map(({ severity, summary }) => `${severity}: ${summary}`)).toEqual(expected);
});
