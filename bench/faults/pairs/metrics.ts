// SPDX-License-Identifier: Apache-2.0
// The values of the members' metrics: after requests that the seed determines, and after the faults.

import { on } from "node:events";
import { setTimeout as delay } from "node:timers/promises";
import {
  ClusterService,
  Compare_CompareTarget as CompareTarget,
  KVService,
  LeaseService,
  MaintenanceService,
  WatchService,
} from "../../../src/api/gen/etcdserverpb.ts";
import type { GrpcClient } from "../../../test/support/harness/grpc-client.ts";
import { metricsText } from "../../../test/support/harness/metrics.ts";
import { SeededRandom } from "../../../test/support/harness/seeded-random.ts";
import { REQUEST_MS } from "./driver.ts";

/** By series, or by name. */
export type Values = Readonly<Record<string, number>>;

const REQUESTS = 120;
const KEYS = 10;
const SETTLE_MS = 1000;
const FIRST_LEASE = 2000;
/** Member IDs and versions. */
const VARYING_LABELS = /,?\b(?:From|To|Local|Remote|server_\w+|cluster_\w+)="[^"]*"/g;

/** Counters, gauges and the counts of histograms. The series of one member's peers are added up. */
export async function scrape(endpoint: string): Promise<{ values: Values; gauges: Set<string> }> {
  const text = await metricsText(endpoint, REQUEST_MS);
  const gauges = new Set([...text.matchAll(/^# TYPE (\w+) gauge$/gm)].map(([, name = ""]) => name));
  const values: Record<string, number> = {};
  for (const [, name = "", labels = "", value] of text.matchAll(/^(\w+)(\{.*\})? (\S+)$/gm)) {
    if (!/^(etcd|grpc)_/.test(name) || /_(bucket|sum)$/.test(name)) continue;
    const series = `${name}${labels.replace(VARYING_LABELS, "").replace("{}", "")}`;
    values[series] = (values[series] ?? 0) + Number(value);
  }
  return { values, gauges };
}

const nameOf = (series: string): string => series.replace(/\{.*/, "");

/** By how much the seed's requests, and then a compaction, change each series of each member. */
export async function seededChanges(
  endpoints: readonly string[],
  clients: readonly GrpcClient[],
  seed: number,
): Promise<Values> {
  let revision = 0;
  const byRequests = await changesBy("requests", endpoints, async () => {
    revision = await sendRequests(clients, seed);
    await applyAll(clients);
  });
  const byCompaction = await changesBy("a compaction", endpoints, async () => {
    await clients[0]?.unary(KVService.compact, { revision, physical: true });
    await applyAll(clients);
    // A physical compaction waits only for the member that has the client.
    await delay(SETTLE_MS);
  });
  return { ...byRequests, ...byCompaction };
}

async function applyAll(clients: readonly GrpcClient[]): Promise<void> {
  for (const client of clients) await client.unary(KVService.range, { key: Buffer.from("any") });
}

/** As "SERIES of member N after WHAT". */
async function changesBy(what: string, endpoints: readonly string[], work: () => Promise<void>) {
  const before = await Promise.all(endpoints.map(scrape));
  await work();
  const changes: Record<string, number> = {};
  for (const [at, { values }] of (await Promise.all(endpoints.map(scrape))).entries()) {
    for (const [series, value] of Object.entries(values)) {
      const change = value - (before[at]?.values[series] ?? 0);
      if (change !== 0) changes[`${series} of member ${at} after ${what}`] = change;
    }
  }
  return changes;
}

/** The counters and histograms of the members that respond, by name. */
export async function totals(endpoints: readonly string[]): Promise<Values> {
  const sums: Record<string, number> = {};
  for (const member of await Promise.allSettled(endpoints.map(scrape))) {
    if (member.status === "rejected") continue;
    for (const [series, value] of Object.entries(member.value.values)) {
      const name = nameOf(series);
      if (!member.value.gauges.has(name) || name.endsWith("_total"))
        sums[name] = (sums[name] ?? 0) + value;
    }
  }
  return sums;
}

/**
 * Sends the seed's requests one after another, each to any member. Some of them fail. None asks for
 * previous pairs: etcd reads and counts those on all members, etcdx only on the client's. Returns the last revision.
 */
async function sendRequests(clients: readonly GrpcClient[], seed: number): Promise<number> {
  const random = new SeededRandom(seed);
  const key = (): Buffer => Buffer.from(`seeded/${random.intBelow(KEYS)}`);
  const all = { key: Buffer.from("seeded/"), rangeEnd: Buffer.from("seeded0") };
  const ID = (): bigint => BigInt(FIRST_LEASE + random.intBelow(3));
  const put = () => ({ key: key(), value: Buffer.alloc(random.intBelow(2000)) });
  const requests: ((client: GrpcClient) => Promise<unknown>)[] = [
    (client) => client.unary(KVService.put, put()),
    (client) => client.unary(KVService.put, { ...put(), lease: ID() }),
    (client) => client.unary(KVService.range, { key: key() }),
    (client) => client.unary(KVService.range, { ...all, limit: random.intBelow(3) }),
    (client) => client.unary(KVService.range, { ...all, countOnly: true }),
    (client) => client.unary(KVService.range, { key: key(), revision: 2 ** 40 }),
    (client) => client.unary(KVService.deleteRange, { key: key() }),
    (client) => client.unary(KVService.txn, { success: [{ requestRange: all }] }),
    (client) =>
      client.unary(KVService.txn, {
        compare: [{ key: key(), target: CompareTarget.VERSION, version: 0 }],
        success: [{ requestPut: put() }],
        failure: [{ requestRange: { key: key() } }],
      }),
    (client) => client.unary(LeaseService.leaseGrant, { ID: ID(), TTL: 600 }),
    (client) => client.unary(LeaseService.leaseRevoke, { ID: ID() }),
    (client) => client.unary(LeaseService.leaseTimeToLive, { ID: ID() }),
    (client) => renew(client, ID()),
    (client) => client.unary(MaintenanceService.status, {}),
    (client) => client.unary(MaintenanceService.hashKV, {}),
    (client) => client.unary(ClusterService.memberList, {}),
  ];
  const watch = random.pick(clients).bidi(WatchService.watch);
  const responses = on(watch, "data");
  watch.write({ createRequest: all });
  await responses.next();
  for (let sent = 0; sent < REQUESTS; sent++) {
    const client = random.pick(clients);
    await random
      .pick(requests)(client)
      .catch(() => {});
  }
  const [leader] = clients as [GrpcClient];
  const { header } = await leader.unary(KVService.put, put());
  const revision = header?.revision ?? 0;
  for await (const [{ events }] of responses) if (events.at(-1).kv.modRevision === revision) break;
  // The watch stays open, since its end would be counted at any time.
  watch.on("error", () => {});
  return revision;
}

async function renew(client: GrpcClient, ID: bigint): Promise<void> {
  const stream = client.bidi(LeaseService.leaseKeepAlive);
  stream.end({ ID });
  await stream.toArray();
}
