// SPDX-License-Identifier: Apache-2.0

import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { diagnose } from "./diagnose.ts";
import type { EndpointFacts, Facts, MemberFacts, MetricFacts } from "./facts.ts";
import {
  type Change,
  DOWN,
  factsWith,
  healthyFacts,
  NO_RESPONSE,
  NOSPACE,
  NOW_MS,
  problemsOf,
  response,
  TIMEOUT,
  UNREACHABLE,
  withEndpoint,
} from "./testing/sample-facts.ts";

const HOUR_MS = 3_600_000;

const all = (change: Change): Change[] => [change, change, change];
const ETCD = { isEtcdx: false, release: undefined, settings: [] };
const SLOW_READS: Change = { reads: { ms: [900, 610], failures: 0 } };
const SLOW_WAL: Change = {
  sample: { ms: 3000, walSyncs: 10, walSyncMs: 2000, grownBytes: 0, senders: undefined },
};
const NO_SYNCS = { ms: 3000, walSyncs: 0, walSyncMs: 0, grownBytes: 0, senders: undefined };
const FAILED_READS = { ms: [], failures: 1 };

const FRAGMENTED = { usedBytes: 0.6e9, freeBytes: 0.59e9 };
const FULL: Change = { ...NOSPACE, status: { usedBytes: 1e9 } };
const FULL_OF_FREE_PAGES: Change = { metrics: ETCD, status: { usedBytes: 1e9, freeBytes: 0.97e9 } };
const diskWith = (freeBytes: number) => ({ usedBytes: 2e8, limitBytes: 2e8 + freeBytes });
const FLOOD = {
  name: "10.1.0.1 batch",
  reads: 0,
  writes: 9000,
  bytes: 9e5,
  share: 0.99,
  isOverLimit: false,
};
const APP = {
  name: "10.1.0.2 app",
  reads: 1,
  writes: 1,
  bytes: 99,
  share: 0.01,
  isOverLimit: false,
};
const WAITING = all({ reads: { ms: [2, 300, 300], failures: 0 } });

const withClients = (changes: Change[], ...clients: (typeof APP)[]): Facts =>
  factsWith(changes, { load: { problem: "", clients } });
const withAlarm = (memberId: string, name: string): Facts =>
  factsWith([], { alarms: [{ memberId, name }] });
const startedAgo = (ms: number, metrics: Partial<MetricFacts>): Facts =>
  factsWith(all({ metrics: { startedMs: NOW_MS - ms, ...metrics } }));

const withoutMetrics = (facts: Facts, ids = ["1", "2", "3"]): Facts => ({
  ...facts,
  members: facts.members.map((one) =>
    ids.includes(one.id) ? { ...one, metrics: undefined } : one,
  ),
});

function withFourth(change: Partial<MemberFacts>): Facts {
  const facts = factsWith(all({ metrics: { peers: undefined } }));
  const fourth = { ...facts.members[2], id: "4", name: "n4", ...change } as MemberFacts;
  return { ...facts, members: [...facts.members, fourth] };
}

const CASES: readonly [expected: string, facts: Facts][] = [
  ["critical n2 is down", factsWith([{}, DOWN])],
  ["critical n2 has a stalled disk", factsWith([{}, { metrics: { stallMs: 4000 } }])],
  ["warning n2 has a slow WAL", factsWith([{}, { ...SLOW_WAL, ...SLOW_READS }])],
  [
    "warning n2 is blocked again and again",
    factsWith([{}, { metrics: { blockedMs: { longest: 900, p99: 700 } } }]),
  ],
  [
    "warning n2 would be faster with client threads",
    factsWith([
      {},
      {
        metrics: {
          blockedMs: { longest: 9, p99: 7 },
          busyThread: { ratio: 0.95, advisedThreads: 2 },
        },
      },
    ]),
  ],
  [
    "warning n2 fails to write or upload its archive",
    factsWith([{}, { metrics: { isArchiveFailing: true } }]),
  ],
  ["warning n2 cannot write its audit log", factsWith([{}, { metrics: { isAuditFailing: true } }])],
  [
    "warning n2 is near its memory limit",
    factsWith([{}, { metrics: { anonymousMemory: { usedBytes: 91, limitBytes: 100 } } }]),
  ],
  ["critical n2 is partitioned", factsWith([{}, { reads: FAILED_READS }])],
  ["critical n3 does not respond", withEndpoint("3", TIMEOUT, [{}, {}, UNREACHABLE])],
  [
    "warning n3 does not respond",
    withEndpoint("3", { ...TIMEOUT, isGiven: false }, [{}, {}, UNREACHABLE]),
  ],
  [
    "critical n3 is partitioned, or has a stalled disk",
    withoutMetrics(withEndpoint("3", { leader: "3" }, [{}, {}, { reads: FAILED_READS }])),
  ],
  [
    "warning n2 has a slow WAL or link",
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
    "critical n2 has a stalled disk or link",
    factsWith([
      { metrics: ETCD },
      { metrics: ETCD, sample: NO_SYNCS, reads: FAILED_READS },
      { metrics: ETCD },
    ]),
  ],
  ["critical n1 has a full store, and the cluster rejects writes", factsWith([FULL])],
  ["critical n1 has the alarm NOSPACE, and rejects writes", factsWith([NOSPACE])],
  [
    "critical n1 has a full disk, and the cluster rejects writes",
    factsWith([{ ...NOSPACE, metrics: { disk: diskWith(8e7), shortage: "store" } }]),
  ],
  [
    "warning n1 has no disk space for a second copy of its store",
    factsWith([{ metrics: { disk: diskWith(1.09e8), pagesBytes: 1e8 } }]),
  ],
  ["critical n3 may have different data", factsWith([], { diverged: ["n3"] })],
  [
    "warning n1 has nearly used up its quota",
    factsWith([{ status: { usedBytes: 0.7e9 }, metrics: { reserveBytes: 0.2e9 } }]),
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
  [
    "warning n1 has lost its data, and rejoined under a new ID",
    factsWith([
      { metrics: { rejoinedMs: NOW_MS - HOUR_MS } },
      { metrics: { rejoinedMs: NOW_MS - 24 * HOUR_MS } },
    ]),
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
  ["critical - the cluster has the alarm CORRUPT, and rejects writes", withAlarm("0", "CORRUPT")],
  ["critical - the cluster has the alarm NOSPACE, and rejects writes", withAlarm("9", "NOSPACE")],
  ["critical n2 may have different data", withAlarm("2", "CORRUPT")],
  [
    "critical - the endpoints belong to 2 different clusters",
    withEndpoint("3", { clusterId: "d" }),
  ],
  [
    "critical - the endpoints belong to 2 different clusters",
    withEndpoint("3", { leader: "3" }, all({ metrics: { peers: undefined } })),
  ],
  [
    "critical - the endpoints belong to 2 different clusters",
    withoutMetrics(withEndpoint("3", { leader: "3" })),
  ],
  ["warning - the endpoint http://10.0.0.9:2379 fails", withEndpoint("9", NO_RESPONSE)],
  ["critical n3 is down", withEndpoint("3", NO_RESPONSE, [{}, {}, DOWN])],
  [
    "warning - the endpoint http://10.0.0.9:2379 leads to no member of the cluster",
    withEndpoint("9", {}),
  ],
  ["critical - the cluster has no leader", factsWith([], { leader: undefined })],
  ["warning - the cluster has frequent leader elections", factsWith([], { newTerms: 2 })],
  ["warning n4 is a learner that was not promoted", withFourth({ isLearner: true })],
  ["warning n4 was added and has not started", withFourth({ isLearner: true, state: "unstarted" })],
  ["warning - the cluster has an even number of voters, 4", withFourth({})],
  [
    "warning n1 advertises an address that other machines cannot reach",
    factsWith([{ clientUrls: ["http://0.0.0.0:2379"] }]),
  ],
  [
    "warning n1 advertises an address that other machines cannot reach",
    factsWith([{ peerUrl: "https://[::]:2380" }]),
  ],
  ["warning - the client 10.1.0.1 batch causes most of the load", withClients(WAITING, FLOOD, APP)],
  [
    "warning - the client 10.1.0.1 batch causes most of the load",
    withClients([], { ...FLOOD, isOverLimit: true }),
  ],
  ["warning n1 has a broken link", factsWith([{ metrics: { peers: ["2"] } }])],
  ["warning n1 has a wrong clock", factsWith([{ metrics: { clockAheadMs: 5000 } }])],
  [
    "warning n1 is 1,009 entries behind",
    factsWith([
      { reads: undefined },
      { status: { index: 1018, appliedIndex: 1018 } },
      { status: { appliedIndex: 1018 } },
    ]),
  ],
  [
    "warning n1 has a nearly full disk",
    factsWith([{ metrics: { disk: { usedBytes: 9, limitBytes: 10 } } }]),
  ],
  ["warning n1 has found corruption", factsWith([{ metrics: { corruptFile: "db" } }])],
];

test.each(CASES)("the only problem is: %s", (expected, facts) => {
  const found = problemsOf(facts);
  expect(
    found.map(({ severity, member, summary }) => `${severity} ${member?.name ?? "-"} ${summary}`),
  ).toEqual([expected]);
  expect(found[0]?.command).not.toMatch(/compaction|defrag|disarm|move-leader|member (?!list)/);
  for (const command of [found[0]?.command, found[0]?.remedy?.command])
    if (/^etcdx (ctl|top)/.test(command ?? ""))
      expect(command).toContain(" --endpoints=http://10.");
  const [file = "", anchor] = found[0]?.page.split("#") ?? [];
  const path = join(import.meta.dirname, "../../../docs", file);
  expect(existsSync(path)).toBe(true);
  const headings = readFileSync(path, "utf8")
    .toLowerCase()
    .replaceAll('"', "")
    .replaceAll(" ", "-");
  if (anchor !== undefined) expect(headings).toContain(`#-${anchor}\n`);
});

test.each<[string, Facts]>([
  ["is idle", factsWith(all({ sample: NO_SYNCS }))],
  ["grows fast", factsWith(all({ sample: { ...NO_SYNCS, grownBytes: 1e7 } }))],
  ["had a rolling restart", { ...startedAgo(60_000, { leaderChanges: 4 }), newTerms: 1 }],
  ["had ten elections in a month", startedAgo(720 * HOUR_MS, { leaderChanges: 10 })],
  [
    "waits for kube-apiserver's first compaction",
    startedAgo(240_000, { settings: [], compactRevision: 0 }),
  ],
  [
    "runs etcd within its first retention",
    startedAgo(20 * HOUR_MS, { ...ETCD, compactRevision: 0 }),
  ],
  [
    "was compacted a million revisions and ten minutes ago",
    factsWith(all({ metrics: { settings: [], compactedMs: NOW_MS - 600_000 } }), { revision: 2e6 }),
  ],
  [
    "was restored with a bump",
    factsWith(all({ metrics: { settings: [], compactRevision: 0 } }), { revision: 2e9 + 3 }),
  ],
  ["has one busy client", withClients(WAITING, FLOOD, { ...APP, reads: 30, writes: 0 })],
  [
    "has a busy client that delays nobody",
    withClients(all({ reads: { ms: [2], failures: 0 } }), FLOOD, APP),
  ],
  ["runs etcdx, whose free pages do not count", factsWith(all({ status: FRAGMENTED }))],
  [
    "runs one etcd member far from here",
    factsWith(
      [2, 120, 3].map((ms) => ({
        metrics: ETCD,
        status: { latencyMs: ms },
        reads: { ms: [ms + 1], failures: 0 },
      })),
    ),
  ],
  ["has just the space for a copy", startedAgo(1, { disk: diskWith(1.11e8), pagesBytes: 1e8 })],
  ["is writing a copy", startedAgo(1, { disk: diskWith(6e7), pagesBytes: 1e8, isCopying: true })],
  ["is between two leaders", withEndpoint("3", { leader: "3" })],
  [
    "advertises what is another cluster's address here",
    withEndpoint("3", { clusterId: "d", isGiven: false }),
  ],
])("a cluster is ok that %s", (_, facts) => {
  expect([diagnose(facts).status, problemsOf(facts)]).toEqual(["ok", []]);
});

test.each<[summary: string, facts: Facts]>([
  ["the cluster has had frequent leader elections", startedAgo(60_000, { leaderChanges: 100 })],
  [
    "grows toward its quota",
    factsWith([{ status: { usedBytes: 0.79e9 }, sample: { ...NO_SYNCS, grownBytes: 1e8 } }]),
  ],
  ["has a fragmented store", factsWith(all({ metrics: ETCD, status: FRAGMENTED }))],
  [
    "history has not been compacted yet",
    startedAgo(0, { startedMs: undefined, settings: [], compactRevision: 0 }),
  ],
  ["the last backup is stale", withoutMetrics(startedAgo(3 * HOUR_MS, { lastBackupMs: 0 }), ["1"])],
])("a guess is only info: %s", (summary, facts) => {
  expect(diagnose(facts).findings[0]).toMatchObject({ severity: "info", summary });
});

test.each<[string, boolean, Partial<EndpointFacts>, Change]>([
  ["times out", true, TIMEOUT, UNREACHABLE],
  ["refuses connections", true, NO_RESPONSE, UNREACHABLE],
  ["may be another name of a member", true, { ...TIMEOUT, advertiser: undefined }, UNREACHABLE],
  ["fails while all members respond", false, { ...TIMEOUT, advertiser: undefined }, {}],
  ["was not given", false, { ...TIMEOUT, isGiven: false }, UNREACHABLE],
  ["is a learner's, and fails", true, NO_RESPONSE, { ...UNREACHABLE, isLearner: true }],
  [
    "is a learner's, and rejects a login",
    false,
    { ...NO_RESPONSE, failure: "rejection" },
    { ...UNREACHABLE, isLearner: true },
  ],
])("an endpoint that %s degrades the cluster: %s", (_, degrades, endpoint, member) => {
  expect(problemsOf(withEndpoint("3", endpoint, [{}, {}, member]))[0]?.degrades).toBe(degrades);
});

test("the advice for a member's endpoint is its server log, and for a lost peer a ping to it", () => {
  const [endpoint] = problemsOf(withEndpoint("3", NO_RESPONSE, [{}, {}, UNREACHABLE]));
  expect(endpoint?.advice).toMatch(/^n3 advertises .* server log/);
  const [link] = problemsOf(factsWith([{ metrics: { peers: ["2"] } }]));
  expect(link?.command).toBe("ping -c 5 -- 10.0.0.3");
});

test.each<[string, string, Facts]>([
  [
    "critical",
    "have no connection",
    withEndpoint("3", { leader: "3" }, all({ metrics: { peers: [] }, reads: undefined })),
  ],
  [
    "critical",
    "have different members",
    withoutMetrics(withEndpoint("9", { leader: "9" }, all({ reads: undefined }))),
  ],
  [
    "warning",
    "show nothing else",
    withoutMetrics(withEndpoint("3", { leader: "3" }, all({ reads: undefined }))),
  ],
  [
    "ok",
    "have just changed",
    { ...withoutMetrics(withEndpoint("3", { leader: "3" })), newTerms: 1 },
  ],
])("the endpoints are %s if two leaders %s", (status, _, facts) => {
  expect(checkOf("endpoints", facts)?.status).toBe(status);
});

test.each([true, false])(
  "two leaders without reads degrade top, but are no split brain; metrics: %s",
  (hasMetrics) => {
    const rivals = withEndpoint("3", { leader: "3" }, all({ reads: undefined }));
    const facts = hasMetrics ? rivals : withoutMetrics(rivals);
    expect(diagnose(facts).findings).toMatchObject([
      { summary: "2 members claim to lead", degrades: true, remedy: undefined },
    ]);
    expect(diagnose({ ...facts, newTerms: 1 }).findings).toEqual([]);
  },
);

const checkOf = (name: string, facts: Facts) =>
  diagnose(facts).checks.find(({ check }) => check === name);

test.each<[string, string, string | undefined, Facts]>([
  ["hashes", "skipped", "--scan compares the members' data", factsWith([])],
  ["hashes", "skipped", "it is not recorded who was compared", factsWith([], { diverged: [] })],
  ["hashes", "unknown", "denied", factsWith([], { diverged: [], hashProblem: "denied" })],
  ["hashes", "unknown", "no hash from n1", factsWith([DOWN], { diverged: [], hashProblem: "" })],
  ["hashes", "ok", undefined, factsWith([], { diverged: [], hashProblem: "" })],
  ["hashes", "critical", undefined, factsWith([], { diverged: ["n1"], hashProblem: "" })],
  ["disks", "skipped", "an idle member shows no slow syncs", factsWith(all({ sample: NO_SYNCS }))],
  ["disks", "unknown", "no durations of WAL syncs from n1", factsWith([{ sample: undefined }])],
  [
    "endpoints",
    "skipped",
    "the endpoints were not recorded",
    factsWith([], { endpoints: undefined }),
  ],
  [
    "elections",
    "skipped",
    "leader changes were not recorded",
    startedAgo(1, { leaderChanges: undefined }),
  ],
  ["load", "skipped", "denied", factsWith([], { load: { problem: "denied", clients: [] } })],
  ["load", "ok", undefined, withClients([], APP)],
  ["backups", "skipped", "--backup-dir is not set", startedAgo(1, { backupIntervalMs: 0 })],
  ["certificates", "skipped", "no TLS is in use", factsWith([])],
  ["clocks", "unknown", "no time from n1", factsWith([{ metrics: { clockAheadMs: undefined } }])],
  [
    "compaction",
    "unknown",
    "no member reports its last compaction",
    startedAgo(1, { compactRevision: undefined }),
  ],
  [
    "members",
    "unknown",
    "n1 does not respond here: refused",
    factsWith([{ state: "unreachable", problem: "refused" }]),
  ],
  ["prefixes", "unknown", "denied", factsWith([], { scan: { problem: "denied", prefixes: [] } })],
])("%s is %s: %s", (name, status, reason, facts) => {
  const result = checkOf(name, facts);
  expect([result?.status, result?.notChecked[0]?.reason]).toEqual([status, reason]);
});

test.each<[command: string, remedy: string | undefined, facts: Facts]>([
  [
    "du --history --endpoints=http://10.0.0.1:2379",
    "compaction --physical latest --endpoints=http://10.0.0.1:2379 --command-timeout=10m",
    factsWith([{}, FULL]),
  ],
  ...[NOSPACE, { ...NOSPACE, status: { quotaBytes: -1 } }].map(
    (change): [string, string, Facts] => [
      "endpoint status --cluster -w table --endpoints=http://10.0.0.1:2379",
      "alarm disarm --endpoints=http://10.0.0.1:2379",
      factsWith([change]),
    ],
  ),
  [
    "endpoint status --cluster -w table --endpoints=http://10.0.0.1:2379",
    "defrag --endpoints=http://10.0.0.3:2379 --command-timeout=10m",
    factsWith([NOSPACE, {}, FULL_OF_FREE_PAGES]),
  ],
  [
    "endpoint status --cluster -w table --endpoints=http://10.0.0.1:2379",
    "defrag --endpoints=http://10.0.0.1:2379 --command-timeout=10m",
    withoutMetrics(factsWith([{ ...NOSPACE, status: { usedBytes: 3e7, freeBytes: 0.97e9 } }])),
  ],
  [
    "endpoint status --cluster -w table --endpoints=http://10.0.0.1:2379",
    "defrag --endpoints=http://10.0.0.2:2379 --command-timeout=10m",
    factsWith([{}, { ...FULL_OF_FREE_PAGES, ...NOSPACE }]),
  ],
  [
    "endpoint status -w table --endpoints=http://10.0.0.3:2379",
    "member remove 4 --endpoints=http://10.0.0.1:2379",
    withFourth({ state: "down" }),
  ],
  [
    "du --history --endpoints=http://10.0.0.1:2379 -- /a/",
    undefined,
    factsWith([], { scan: { problem: "", prefixes: [{ prefix: "/a/\\xff/", bytes: 1 }] } }),
  ],
  [
    "du --history --endpoints=http://10.0.0.1:2379",
    "compaction --physical latest --endpoints=http://10.0.0.1:2379 --command-timeout=10m",
    withoutMetrics(factsWith([{ ...NOSPACE, status: { usedBytes: 1e9, freeBytes: 1.1e9 } }])),
  ],
])("the advice is %s, and then %s", (command, remedy, facts) => {
  const [first] = diagnose(facts).findings;
  expect([first?.command, first?.remedy?.command]).toEqual([
    `etcdx ctl ${command}`,
    remedy && `etcdx ctl ${remedy}`,
  ]);
});

test("a leader with a slow disk can hand over, and a busy client is named without a warning", () => {
  expect(problemsOf(factsWith([SLOW_WAL]))[0]?.remedy?.command).toContain("move-leader 2 ");
  for (const client of [FLOOD, { ...FLOOD, writes: 2, bytes: 5e7 }])
    expect(diagnose(withClients([], client)).findings).toMatchObject([
      { check: "load", severity: "info" },
    ]);
});

test("without a quorum, recovery comes first, and no command needs a quorum", () => {
  const full = { alarms: ["NOSPACE"], status: { usedBytes: 1e9, leader: undefined } };
  const found = problemsOf(factsWith([full, DOWN, { state: "unstarted" }], { leader: undefined }));
  expect(found[0]?.command).toContain("endpoint health");
  expect(found[0]?.remedy?.command).toContain("util recover");
  expect(found.map(({ command, remedy }) => [command, remedy?.command]).join()).not.toMatch(
    /member re|compaction/,
  );
});

test("a command names a voter that has a leader, and lists members without a quorum", () => {
  const facts = withFourth({ isLearner: true, peerUrl: "http://0.0.0.0:2380" });
  const endpoints = [response("4"), response("3", { leader: undefined }), response("2")];
  expect(problemsOf({ ...facts, endpoints }).map(({ command }) => command)).toEqual([
    "etcdx ctl endpoint status --cluster -w table --endpoints=http://10.0.0.2:2379",
    "etcdx ctl member list --consistency=s -w table --endpoints=http://10.0.0.2:2379",
  ]);
});

test("what could not be read is unknown, never ok", () => {
  const facts = healthyFacts();
  const members = facts.members.map((each) => ({ ...each, metrics: undefined, reads: undefined }));
  const passed = (given: Facts) =>
    diagnose(given)
      .checks.filter(({ status }) => status === "ok")
      .map(({ check }) => check);
  expect(diagnose({ ...facts, members }).status).toBe("unknown");
  expect(passed({ ...facts, members })).toEqual([
    "endpoints",
    "quorum",
    "members",
    "alarms",
    "membership",
    "lag",
  ]);
  expect(passed({ ...facts, problem: "nobody responds" })).toEqual([]);
});

test.each<[string, Change]>([
  ["is down", DOWN],
  ["hangs", UNREACHABLE],
])("followers are not partitioned while their leader %s", (_, leader) => {
  const waiting = { reads: FAILED_READS };
  const endpoints = [response("1", TIMEOUT), response("2"), response("3")];
  const facts = factsWith([{ ...leader, reads: undefined }, waiting, waiting], { endpoints });
  expect(problemsOf(facts).map(({ check }) => check)).toEqual(["members"]);
});

test("the migration check names the disk that a full quota needs, if etcd reports its quota", () => {
  const evidenceOf = (quotaBytes: number) =>
    diagnose(
      factsWith(all({ metrics: ETCD, status: { quotaBytes } }), {
        scan: { problem: "", prefixes: [] },
      }),
    ).findings.at(-1)?.evidence;
  expect(evidenceOf(2 * 2 ** 30)).toMatch(/; a full quota can need a disk of 16 GB$/);
  expect(evidenceOf(0)).toMatch(/of free disk space$/);
});

test("a member that has not started does not make etcd pass the checks of etcdx", () => {
  const started = factsWith([{ metrics: ETCD }, { metrics: ETCD }, { state: "unstarted" }]);
  const members = started.members.map((one, at) => (at < 2 ? one : { ...one, metrics: undefined }));
  const facts = { ...started, members };
  const skipped = diagnose(facts).checks.filter(({ status }) => status === "skipped");
  expect(skipped.map(({ check }) => check)).toEqual(expect.arrayContaining(["scrubs", "backups"]));
});

test.each<[string, number, number, number, boolean, string?]>([
  ["a file above the quota", 7e7, 1.1e9, 0, false, "store"],
  ["that file after a compaction", 7e7, 0.6e9, 0.5e9, true, "none"],
  ["a file within the quota", 5e7, 1e6, 0, true],
  ["a disk that is almost full", 4e7, 0.6e9, 0.5e9, false],
])(
  "on a small disk, a disarm is offered only if it holds: %s",
  (_, disk, pagesBytes, freeBytes, isOffered, shortage = "none") => {
    const member = {
      ...NOSPACE,
      status: { freeBytes },
      metrics: { disk: diskWith(disk), pagesBytes, shortage },
    };
    const [first] = diagnose(factsWith([member])).findings;
    expect(first?.remedy?.command.includes("alarm disarm") ?? false).toBe(isOffered);
  },
);

test("a login that fails without a leader points to the steps for a blocked join", () => {
  const told = (problem: string) => diagnose({ ...healthyFacts(), members: [], problem }).problem;
  expect(told("the cluster has no leader")).toContain(
    "reference/observer.md#a-new-member-cannot-join",
  );
  expect(told("no member has responded")).toBe("no member has responded");
});
