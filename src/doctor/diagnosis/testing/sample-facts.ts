// SPDX-License-Identifier: Apache-2.0

import { diagnose } from "../diagnose.ts";
import {
  type EndpointFacts,
  FACTS_FORMAT,
  type Facts,
  factsShape,
  type MemberFacts,
  type MetricFacts,
} from "../facts.ts";

export const NOW_MS = 1_800_000_000_000;
const IDS = ["1", "2", "3"];

/** The response of a member at its given endpoint. */
export function response(id: string, change: Partial<EndpointFacts> = {}): EndpointFacts {
  const ids = { advertiser: id, clusterId: "c", memberId: id, leader: "1" };
  return {
    url: `http://10.0.0.${id}:2379`,
    isGiven: true,
    problem: "",
    failure: undefined,
    behind: undefined,
    ...ids,
    ...change,
  };
}

/** Three members of etcdx with hourly backups. n1 leads. */
export function healthyFacts(): Facts {
  const members = IDS.map((id) => ({
    ...{ id, name: `n${id}`, isLearner: false, state: "up", problem: "", alarms: [] },
    peerUrl: `http://10.0.0.${id}:2380`,
    clientUrls: [`http://10.0.0.${id}:2379`],
    status: {
      version: "3.7.4",
      leader: "1",
      index: 9,
      appliedIndex: 9,
      usedBytes: 1e8,
      quotaBytes: 1e9,
      latencyMs: 1,
    },
    metrics: {
      ...{
        isEtcdx: true,
        release: "0.4.0",
        startedMs: 0,
        clockAheadMs: 0,
        stallMs: 0,
        scrubOverdueMs: 0,
      },
      ...{ isBackupFailing: false, lastBackupMs: NOW_MS - 1000, backupIntervalMs: 3_600_000 },
      ...{
        peers: IDS.filter((other) => other !== id),
        compactRevision: 5,
        prefixes: [],
        certificates: [],
      },
      leaderChanges: 1,
      settings: [{ name: "auto-compaction", value: "1h0m0s" }],
      walSyncs: [{ ms: 1, count: 10 }],
    },
    sample: { ms: 3000, walSyncs: 10, walSyncMs: 10, grownBytes: 0 },
    reads: { ms: [2, 300], failures: 0 },
  }));
  const cluster = { atMs: NOW_MS, problem: "", leader: "1", revision: 20_000, certificates: [] };
  const endpoints = IDS.map((id) => response(id));
  const seen = { clusterId: "c", endpoints, alarms: [], newTerms: 0 };
  return factsShape({ format: FACTS_FORMAT, ...cluster, ...seen, members }, "facts");
}

export interface Change extends Partial<Omit<MemberFacts, "metrics" | "status">> {
  readonly metrics?: Partial<MetricFacts>;
  readonly status?: Partial<MemberFacts["status"]>;
}

/** The changes of n1, n2 and n3. n1 leads. */
export function factsWith(changes: readonly Change[], rest: Partial<Facts> = {}): Facts {
  const facts = healthyFacts();
  const members = facts.members.map((member, at) => {
    const { metrics, status, ...others } = changes[at] ?? {};
    const parts = {
      metrics: { ...member.metrics, ...metrics },
      status: { ...member.status, ...status },
    };
    return { ...member, ...others, ...parts } as MemberFacts;
  });
  const alarms = members.flatMap(({ id, alarms }) =>
    alarms.map((name) => ({ memberId: id, name })),
  );
  return { ...facts, members, alarms, ...rest };
}

export const DOWN: Change = { state: "down" };
export const NO_RESPONSE = {
  problem: "refused",
  clusterId: undefined,
  memberId: undefined,
  leader: undefined,
};
export const TIMEOUT = { ...NO_RESPONSE, problem: "any text", failure: "timeout" } as const;
export const UNREACHABLE: Change = { state: "unreachable", reads: undefined };
export const NOSPACE: Change = { alarms: ["NOSPACE"] };
export const withEndpoint = (
  id: string,
  change: Partial<EndpointFacts>,
  changes: Change[] = [],
): Facts => factsWith(changes, { endpoints: [response("1"), response("2"), response(id, change)] });
export const problemsOf = (facts: Facts) =>
  diagnose(facts).findings.filter(({ severity }) => severity !== "info");
