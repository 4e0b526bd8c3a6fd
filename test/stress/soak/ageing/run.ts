// SPDX-License-Identifier: Apache-2.0
// A cluster with all features, under light load and with short intervals. See ../README.md.

import { accessSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { generateX25519Identity, identityToRecipient } from "age-encryption";
import type { Etcd } from "../../../../src/library/client/etcd.ts";
import { freeSeries } from "../../../support/harness/free-port.ts";
import { KubeApiserver } from "../../../support/harness/kube-apiserver.ts";
import { S3Server } from "../../../support/harness/s3-server.ts";
import { judgeGrowth, type Sample, takeSample } from "./growth.ts";
import { InitCluster, until } from "./init-cluster.ts";
import { OPERATIONS } from "./operations.ts";
import { etcdSlots, kubeSlots, Writer } from "./writers.ts";

const BUCKET = "s3://bucket/etcd";
/** The operations take this share of the run. A restart in the rest would hide growth. */
const OPERATIONS_SHARE = 0.3;
const SAMPLES = 180;
const WRITERS = { etcd: 6, kube: 2 };
const PAUSE_MS_MAX = 30_000;
/** kube-apiserver's leases make these keys expire. */
const EXPIRING = /^\/registry\/(events|masterleases)\//;

/** In a run of two hours, an hour of `init`'s intervals takes a minute. */
function settingsFor(hourSeconds: number): Record<string, string> {
  return {
    "backup-interval": `${hourSeconds}s`,
    "backup-keep": "6",
    "archive-interval": "2s",
    "auto-compaction-retention": `${hourSeconds}s`,
    "scrub-interval": `${10 * hourSeconds}s`,
    "audit-log-max-size": "1MiB",
    "audit-log-max-files": "2",
    // A segment takes up to 25 minutes to fill. With more of them, the WAL of a short run would still grow.
    "max-wals": "1",
    "snapshot-count": "1000",
    "quota-backend-bytes": String(2 ** 29),
    "quota-reserve": "5%",
    "prefix-quotas": '["prefix=/registry/*/ bytes=40%", "prefix=/app/*/ bytes=10%"]',
  };
}

interface Stage {
  readonly cluster: InitCluster;
  readonly s3: S3Server;
  readonly api: KubeApiserver;
  readonly addresses: readonly string[];
  readonly writers: readonly Writer[];
}

async function setUp(
  directory: string,
  from: string,
  minutes: number,
  cleanup: AsyncDisposableStack,
) {
  const hourSeconds = Math.max(Math.round(minutes / 2), 10);
  const s3 = cleanup.use(await S3Server.start(join(directory, "s3"), "bucket", 1000));
  const cluster = new InitCluster(directory, from, settingsFor(hourSeconds), s3.environment);
  cleanup.use(cluster);
  const key = await generateX25519Identity();
  writeFileSync(join(directory, "backup.key"), key);
  const port = await freeSeries();
  const addresses = [1, 2, 3, 0].map((at) => `127.0.0.1:${at * 10_000 + port}`);
  const members = addresses.slice(0, 3).map((address, at) => `n${at + 1}=${address}`);
  const recipient = await identityToRecipient(key);
  await cluster.init(`${members.join(" ")} --backup-to ${BUCKET} --backup-recipients ${recipient}`);
  await cluster.init("add-client app");
  await cluster.init("add-client kube");
  await cluster.admin("ctl user grant-role kube root");
  const urls = addresses.map((address) => `https://${address}`);
  mkdirSync(join(directory, "kube"));
  const api = await KubeApiserver.start(urls, join(directory, "kube"), [
    `--etcd-cafile=${cluster.pathOf("clients/kube/client-ca.pem")}`,
    `--etcd-certfile=${cluster.pathOf("clients/kube/client.pem")}`,
    `--etcd-keyfile=${cluster.pathOf("clients/kube/client.key")}`,
    `--etcd-compaction-interval=${hourSeconds}s`,
    `--event-ttl=${hourSeconds}s`,
  ]);
  cleanup.defer(() => api.stop());
  const app = cleanup.use(cluster.client("clients/app", urls));
  const slots = [
    ...Array.from({ length: WRITERS.etcd }, (_, at) => etcdSlots(app, `/app/${at}/`)),
    ...Array.from({ length: WRITERS.kube }, (_, at) => kubeSlots(api, `writer-${at}-`)),
  ];
  return { cluster, s3, api, addresses, writers: slots.map((it) => new Writer(it)) };
}

async function age({ cluster, s3, addresses }: Stage, minutes: number): Promise<Sample[]> {
  const beginMs = performance.now();
  const reach = (share: number) =>
    delay(Math.max(beginMs + share * minutes * 60_000 - performance.now(), 0));
  const say = (text: string) =>
    console.log(`  ${((performance.now() - beginMs) / 60_000).toFixed(1)} min: ${text}`);
  for (const [at, { name, run }] of OPERATIONS.entries()) {
    await reach((OPERATIONS_SHARE * (at + 1)) / OPERATIONS.length);
    say(name);
    await run(cluster, addresses);
  }
  const samples: Sample[] = [];
  const gapMs = ((1 - OPERATIONS_SHARE) * minutes * 60_000) / SAMPLES;
  while (samples.length < SAMPLES) {
    await delay(gapMs);
    const sample = takeSample(cluster, s3.pathOf(BUCKET));
    // The test's proxy lists all requests.
    s3.requests.length = 0;
    if (samples.push(sample) % 20 === 0) say(Object.values(sample).map(Math.round).join(" "));
    else if (samples.length === 1) say(Object.keys(sample).join("; "));
  }
  return samples;
}

async function lastingPairs(etcd: Etcd): Promise<string> {
  const pairs: unknown[] = [];
  for await (const { key, revision, bytes } of etcd.entries({ prefix: "/" })) {
    if (!EXPIRING.test(key)) pairs.push([key, revision, Buffer.from(bytes).toString("base64")]);
  }
  return JSON.stringify(pairs);
}

/** Replaces the cluster by one member that is restored from the bucket; false if its keys differ. */
async function isRestored({ cluster, addresses }: Stage): Promise<boolean> {
  await using admin = cluster.client("admin", [`https://${addresses[0]}`]);
  const before = await lastingPairs(admin);
  const members = [...cluster.members.values()];
  const beganMs = performance.now();
  await until("the last upload", async () => {
    const lags = await Promise.all(
      members.map((it) => cluster.metric(it, "etcdx_bucket_lag_seconds")),
    );
    return 1000 * Math.min(...lags) < performance.now() - beganMs;
  });
  for (const { name } of members) await cluster.stop(name, "SIGKILL");
  const [host, port] = (addresses[0] ?? "").split(":");
  const peerUrl = `https://${host}:${Number(port) + 1}`;
  await cluster.shell(
    `etcdx util snapshot restore --from ${BUCKET} --to latest --identity backup.key --data-dir restored ` +
      `--name n1 --initial-cluster n1=${peerUrl} --initial-advertise-peer-urls ${peerUrl}`,
  );
  const alone = { "initial-cluster": `n1=${peerUrl}`, "backup-dir": "restored-backups" };
  await cluster.start("n1", { ...alone, "data-dir": "restored" });
  await until("the restored member serves", () => admin.count().then(Boolean));
  return (await lastingPairs(admin)) === before;
}

async function problemsOf(stage: Stage, samples: readonly Sample[]): Promise<string[]> {
  const { cluster, api, writers } = stage;
  for (const writer of writers) await writer.checkAll();
  const problems = writers.flatMap((writer) => writer.problems);
  const total = (of: "acknowledged" | "failed") => writers.reduce((sum, it) => sum + it[of], 0);
  const pauseMs = Math.round(Math.max(...writers.map((it) => it.longestPauseMs)));
  console.log(
    `soak: ${total("acknowledged")} writes were acknowledged, and ${total("failed")} failed`,
  );
  console.log(`soak: the longest pause of a writer was ${pauseMs} ms`);
  if (pauseMs > PAUSE_MS_MAX) problems.push(`a writer has paused for ${pauseMs} ms`);
  for (const { text, isLevel } of judgeGrowth(samples)) {
    console.log(`soak: ${text}`);
    if (!isLevel) problems.push(`not level: ${text}`);
  }
  await cluster.admin("doctor --scan").catch(({ stdout, stderr }: Record<string, string>) => {
    // The run has deleted a member's data, which is reported for a day.
    const isOnlyRejoin = /^WARNING: 1 problem\n\nWARNING: n2 has lost its data/.test(stdout ?? "");
    if (isOnlyRejoin && !stdout?.includes("\nUnknown: ")) return;
    problems.push(`doctor says:\n${stdout}${stderr}`);
  });
  await api.stop();
  if (!(await isRestored(stage))) problems.push("the restored keys differ from the cluster's");
  return problems;
}

/** `from` is the built checkout of the release that creates the cluster. Returns what is wrong. */
export async function runAgeing(from: string, minutes: number): Promise<string[]> {
  // Without it, any other etcdx in the PATH would create the cluster.
  accessSync(join(from, "bin/etcdx"));
  const directory = mkdtempSync(join(tmpdir(), "etcdx-ageing-"));
  console.log(`soak: ageing for ${minutes} min; a failed run leaves its files in ${directory}`);
  await using cleanup = new AsyncDisposableStack();
  const stage = await setUp(directory, from, minutes, cleanup);
  const end = new AbortController();
  cleanup.defer(() => end.abort());
  const writing = Promise.all(stage.writers.map((writer) => writer.run(end.signal)));
  const samples = await Promise.race([age(stage, minutes), stage.cluster.crashed]);
  end.abort();
  await writing;
  const problems = await problemsOf(stage, samples);
  await cleanup.disposeAsync();
  if (problems.length === 0) rmSync(directory, { recursive: true });
  return problems;
}
