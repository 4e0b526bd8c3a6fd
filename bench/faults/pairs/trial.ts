// SPDX-License-Identifier: Apache-2.0
// One schedule on one cluster, inside the namespaces of ../trial.ts.

import { writeFileSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { KVService, LeaseService } from "../../../src/api/gen/etcdserverpb.ts";
import { TestCluster } from "../../../test/support/harness/cluster.ts";
import { GrpcClient } from "../../../test/support/harness/grpc-client.ts";
import { run } from "../../../test/support/harness/system.ts";
import type { TrialSetup, Unmeasured } from "../fault.ts";
import { ContendedLocks } from "./contended-locks.ts";
import { ABANDONED_TTL, type ScheduleView } from "./differences.ts";
import { type Grant, RENEWED_TTL } from "./driver.ts";
import { goDrivers } from "./go-driver.ts";
import { startHeavyLoad } from "./heavy-load.ts";
import { HttpDriver } from "./http-driver.ts";
import { Injector } from "./injector.ts";
import { LastWrites, type Swap, swapWith } from "./last-writes.ts";
import { libraryDriver } from "./library-driver.ts";
import { Lists } from "./lists.ts";
import { scrape, seededChanges, totals } from "./metrics.ts";
import { isDiskFault, MEMBERS, SCHEDULE_MS, scheduleOf } from "./schedule.ts";
import { QUEUE_PREFIX, QUEUES, QUIET_KEY, Workload } from "./workload.ts";

export type ScheduleOutcome = ({ readonly kind: "measured" } & ScheduleView) | Unmeasured;

/** More than `--snapshot-count`, so that the members have Raft snapshots before the faults. */
const EARLIER_WRITES = 150;
const SNAPSHOT_COUNT = 100;
/** For calls that are in flight when the faults end, and for the leases of our library's failed locks. */
const PATIENCE_MS = (RENEWED_TTL + 5) * 1000;
/** At least one backup meets the faults. */
const BACKUP_SECONDS = 20;
const POLL_MS = 1000;
/** The checks begin earlier, so that clients wait for locks when the first fault begins. */
const LEAD_MS = 5000;
const HOLDER = "holder";

const bytes = (text: string): Buffer => Buffer.from(text);

async function startClients(cluster: TestCluster, cleanup: AsyncDisposableStack) {
  const urls = cluster.endpoints.map((endpoint) => `http://${endpoint}`);
  let lastLease = 0;
  const grant: Grant = async (TTL) => {
    const ID = BigInt(++lastLease);
    await cluster.ask(0, (client) => client.unary(LeaseService.leaseGrant, { ID, TTL }));
    return Number(ID);
  };
  const goDriver = await goDrivers(grant, cleanup);
  const writers = new Map<string, Swap>();
  const goClient = async (name: string, endpoints: readonly string[]) => {
    const driver = await goDriver(endpoints);
    writers.set(name, driver.swap);
    return new Workload(name, driver);
  };
  const clients = [
    new Workload("library", libraryDriver(urls, cleanup)),
    await goClient("go all", urls),
  ];
  for (const at of MEMBERS) {
    clients.push(await goClient(`go ${at}`, urls.slice(at, at + 1)));
    clients.push(new Workload(`http ${at}`, await HttpDriver.start(urls, at, grant)));
  }
  return { clients, writers };
}

/** Gives the cluster Raft snapshots, and a compaction that is later than the start of all watches. */
async function prepareHistory(client: GrpcClient, clients: readonly Workload[]): Promise<void> {
  const put = (key: string) => client.unary(KVService.put, { key: bytes(key) });
  await Promise.all(holderKeys(clients).map(put));
  await Promise.all(clients.map((each) => each.open()));
  await Promise.all(Array.from({ length: EARLIER_WRITES }, () => put("earlier")));
  for (const each of clients) each.start();
  // The busy watches must be past the compaction, as they are in a cluster that compacts old revisions.
  const { header } = await put("earlier");
  await put("busy");
  await client.unary(KVService.compact, { revision: header?.revision ?? 0, physical: true });
}

function holderKeys(clients: readonly Workload[]): string[] {
  return clients.flatMap((each) => QUEUES.map((queue) => `${each.heldQueue(queue)}/${HOLDER}`));
}

/** Grants a lease. The result returns for how long all members that respond have had it so far. */
async function abandonLease(cluster: TestCluster, cleanup: AsyncDisposableStack) {
  const key = bytes("abandoned");
  await cluster.ask(0, async (client) => {
    const { ID } = await client.unary(LeaseService.leaseGrant, { TTL: ABANDONED_TTL });
    await client.unary(KVService.put, { key, lease: ID });
    for (const at of MEMBERS) await cluster.ask(at, (each) => each.unary(KVService.range, { key }));
  });
  const grantedMs = performance.now();
  let goneMs: number | undefined;
  const body = JSON.stringify({ key: key.toString("base64"), serializable: true });
  const look = async (endpoint: string): Promise<void> => {
    const options = { method: "POST", body, signal: AbortSignal.timeout(POLL_MS) };
    const response = await fetch(`http://${endpoint}/v3/kv/range`, options);
    if (response.ok && !(await response.text()).includes("kvs")) goneMs ??= performance.now();
  };
  const polling = setInterval(() => {
    if (goneMs === undefined) void Promise.allSettled(cluster.endpoints.map(look));
  }, POLL_MS);
  cleanup.defer(() => clearInterval(polling));
  return () => Math.round((goneMs ?? performance.now()) - grantedMs);
}

/** The highest share on any member, by the metrics of etcd's alert. */
async function quotaShareOf({ endpoints }: TestCluster): Promise<number> {
  // Both servers commit their stores within a second.
  await delay(POLL_MS);
  const shares = (await Promise.all(endpoints.map(scrape))).map(
    ({ values }) =>
      Number(values["etcd_mvcc_db_total_size_in_bytes"]) /
      Number(values["etcd_server_quota_backend_bytes"]),
  );
  if (!shares.every(Number.isFinite))
    throw new Error(`a member exports no size or no quota; the shares are ${shares.join(", ")}`);
  return Math.max(...shares);
}

/** Ends what the clients wait for, and collects what they saw. */
async function finish(cluster: TestCluster, clients: readonly Workload[]) {
  const running = MEMBERS.filter((at) => cluster.member(at).process?.hasExited === false);
  const persist = <T>(at: number, use: (client: GrpcClient) => Promise<T>): Promise<T> =>
    cluster.until("recovery", () => cluster.ask(at, use));
  for (const at of running)
    await persist(at, (client) => client.unary(KVService.put, { key: bytes("recovered") }));
  const [first = 0] = running;
  await persist(first, (client) => {
    const deletes = holderKeys(clients).map((key) => ({ requestDeleteRange: { key: bytes(key) } }));
    const success = [...deletes, { requestPut: { key: bytes(QUIET_KEY) } }];
    return client.unary(KVService.txn, { success });
  });
  const patience = delay(PATIENCE_MS);
  const views = await Promise.all(
    clients.map(async (each) => [each.name, await each.finish(patience)] as const),
  );
  const range = { key: bytes(QUEUE_PREFIX), rangeEnd: bytes(`${QUEUE_PREFIX}~`) };
  const queues = async (): Promise<string[]> => {
    const { kvs } = await persist(first, (client) => client.unary(KVService.range, range));
    return [...new Set(kvs.map(({ key }) => Buffer.from(key).toString().split("/")[1] ?? ""))];
  };
  // Only the library's keys have leases that end. The others need a moment at most.
  await delay(POLL_MS);
  if ((await queues()).some((name) => name.startsWith("library"))) await patience;
  const exits = MEMBERS.length - running.length;
  return { clients: Object.fromEntries(views), stuckQueues: await queues(), exits };
}

export async function scheduleTrial(
  seed: number,
  { server, directory, logFile, ready }: TrialSetup,
  cleanup: AsyncDisposableStack,
): Promise<ScheduleOutcome> {
  const schedule = scheduleOf(seed);
  const injector = new Injector(schedule, directory);
  try {
    run("ip", "link", "set", "lo", "up");
    await injector.prepare();
  } catch (error) {
    return { kind: "skipped", reason: String(error) };
  }
  const cluster = await TestCluster.start(Array(MEMBERS.length).fill(server), directory, {
    hasDefaultTimeouts: true,
    args: [
      `--snapshot-count=${SNAPSHOT_COUNT}`,
      `--snapshot-catchup-entries=${schedule.catchupEntries}`,
      ...(server.isShipped ? [`--backup-interval=${BACKUP_SECONDS}s`] : []),
    ],
    argsOf: (at) => injector.argsOf(at),
    prepare: async (members) => injector.beforeStart(members),
  });
  cleanup.defer(async () => {
    writeFileSync(logFile, cluster.processes.map(({ log }) => log).join("\n---\n"));
    injector.thaw();
    await cluster.dispose();
  });
  await cluster.lead(0);
  const { endpoints } = cluster;
  const direct = endpoints.map((endpoint) => new GrpcClient(endpoint));
  for (const each of direct) cleanup.defer(() => each.close());
  const seededMetrics = await seededChanges(endpoints, direct, seed);
  const [lists, locks] = [new Lists(direct, seed), new ContendedLocks(direct)];
  await cluster.ask(0, (client) => lists.fill(client).then(() => locks.grant(client)));
  const quotaShare = await quotaShareOf(cluster);
  const { clients, writers } = await startClients(cluster, cleanup);
  for (const [at, client] of direct.entries()) writers.set(`grpc ${at}`, swapWith(client));
  const checks = [lists, locks, new LastWrites(writers)];
  await cluster.ask(0, (client) => prepareHistory(client, clients));
  await ready();

  await cluster.lead(0);
  for (const check of checks) check.start();
  const heavy = new GrpcClient(endpoints[1] ?? "");
  cleanup.defer(() => heavy.close());
  const endHeavyLoad = schedule.isHeavy ? startHeavyLoad(heavy) : async () => 0;
  await delay(LEAD_MS);
  const abandonedLeaseMs = await abandonLease(cluster, cleanup);
  const bytesBefore = injector.peerBytes();
  await injector.apply(cluster, cleanup.use(new AsyncDisposableStack()));
  const measured = {
    abandonedLeaseMs: abandonedLeaseMs(),
    hadDiskFault: schedule.faults.some(isDiskFault),
  };
  const [views, slowMs] = await Promise.all([finish(cluster, clients), endHeavyLoad()]);
  // By now a member that was slow to return has received its entries too.
  const peerBytes = injector.peerBytes() - bytesBefore;
  const violations = (await Promise.all(checks.map((check) => check.finish()))).flat();
  violations.push(...clients.flatMap((each) => each.violations));
  if (slowMs === undefined) violations.push("the heavy load was never served");
  const metrics = { seededMetrics, quotaShare, totalMetrics: await totals(endpoints) };
  return {
    kind: "measured",
    ...measured,
    ...views,
    ...metrics,
    peerBytes,
    slowMs: slowMs ?? LEAD_MS + SCHEDULE_MS,
    violations,
    lists: lists.count,
  };
}
