// SPDX-License-Identifier: Apache-2.0
//
// Real incidents, each with the alerts that it must fire and the finding of `doctor` that must name it.

import { execFileSync } from "node:child_process";
import { closeSync, openSync, readFileSync, rmSync, writeSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { expect, onTestFinished, vi } from "vitest";
import { KVService, MaintenanceService } from "../../../src/api/gen/etcdserverpb.ts";
import { storeFile } from "../../integration/e2e/members.ts";
import type { SmallDisk } from "../../stress/chaos/small-disk.ts";
import { TestAuthority } from "../../support/harness/certificates.ts";
import type { ClusterOptions, TestCluster } from "../../support/harness/cluster.ts";
import { S3Server } from "../../support/harness/s3-server.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { createThrottledDisk } from "../../support/harness/throttled-disk.ts";
import { type MonitoredCluster, mountDisk } from "./monitored-cluster.ts";

const MIB = 2 ** 20;
const DAY_MS = 86_400_000;
const QUOTA_BYTES = 16 * MIB;
const QUOTA = `--quota-backend-bytes=${QUOTA_BYTES}`;
const BLOCK = new Uint8Array(MIB / 4);

export interface Setup extends ClusterOptions {
  cause(monitored: MonitoredCluster): Promise<unknown> | undefined;
}

export interface Incident {
  readonly name: string;
  readonly members: 1 | 3;
  /** They must fire. */
  readonly alerts: readonly string[];
  /** They may fire too; no other may. */
  readonly sideEffects?: readonly string[];
  /** A pattern for the summary of a warning or a critical finding. */
  readonly finding: string;
  /** Whether etcd can have this incident, and whether it has the metrics for the alerts. */
  readonly onEtcd?: "alerts" | "doctor only";
  setUp(): Setup | Promise<Setup>;
}

export async function startBucket(): Promise<S3Server> {
  const s3 = await S3Server.start(tempDir());
  onTestFinished(() => s3[Symbol.asyncDispose]());
  for (const [name, value] of Object.entries(s3.environment)) vi.stubEnv(name, value);
  onTestFinished(() => void vi.unstubAllEnvs());
  return s3;
}

function keepWriting(monitored: MonitoredCluster): undefined {
  monitored.repeat(() => monitored.put("k").finally(() => delay(50)));
}

/** A hash has this effect on both servers. */
function commitStore(cluster: TestCluster): Promise<unknown> {
  return cluster.ask(0, (client) => client.unary(MaintenanceService.hash, {}));
}

async function putBlocks(monitored: MonitoredCluster, count: number): Promise<void> {
  for (let at = 0; at < count; at++) await monitored.put(`/a/${at}`, BLOCK);
}

/** The third member has the directory of this flag on a file system that is frozen. */
async function frozen(flag: "data-dir" | "wal-dir", ...args: string[]): Promise<Setup> {
  const [disk, other] = [await mountDisk(), await mountDisk()];
  const dirs = [`--wal-dir=${other.path}/wal`, `--${flag}=${disk.path}/frozen`];
  return {
    argsOf: (at) => (at === 2 ? [...dirs, ...args] : []),
    cause(monitored) {
      keepWriting(monitored);
      execFileSync("fsfreeze", ["--freeze", disk.path]);
      onTestFinished(() => void execFileSync("fsfreeze", ["--unfreeze", disk.path]));
    },
  };
}

/** These flags put files on a file system that becomes full. */
async function full(argsFor: (disk: SmallDisk) => string[]): Promise<Setup> {
  const disk = await mountDisk();
  return {
    args: argsFor(disk),
    async cause(monitored) {
      await disk.fill();
      keepWriting(monitored);
    },
  };
}

const ofMembers: readonly Incident[] = [
  {
    name: "a killed member",
    members: 3,
    alerts: ["EtcdMemberDown"],
    finding: "n3 is down",
    onEtcd: "alerts",
    setUp: () => ({ cause: ({ cluster }) => cluster.kill(2) }),
  },
  {
    name: "two killed members",
    members: 3,
    alerts: ["EtcdMemberDown", "EtcdQuorumLost"],
    finding: "has no quorum",
    onEtcd: "alerts",
    setUp: () => ({ cause: ({ cluster }) => Promise.all([cluster.kill(1), cluster.kill(2)]) }),
  },
  {
    name: "a deleted pod",
    members: 3,
    alerts: ["EtcdMemberMissing"],
    sideEffects: ["EtcdMemberDown"],
    finding: "n3 is down",
    onEtcd: "alerts",
    setUp: () => ({
      cause({ cluster, prometheus }) {
        prometheus.scrape(cluster.endpoints.slice(0, 2));
        return cluster.kill(2);
      },
    }),
  },
  {
    name: "a partitioned member",
    members: 3,
    alerts: ["EtcdNoLeader"],
    finding: "n3 is partitioned",
    onEtcd: "alerts",
    setUp: () => ({ isGated: true, cause: ({ cluster }) => cluster.cutOff(2) }),
  },
  {
    name: "leaders that hang again and again",
    members: 3,
    alerts: ["EtcdFrequentElections"],
    sideEffects: ["EtcdMemberDown", "EtcdNoLeader", "EtcdQuorumLost", "EtcdEventLoopDelay"],
    finding: "frequent leader elections",
    onEtcd: "alerts",
    setUp: () => ({
      args: ["--heartbeat-interval=30", "--election-timeout=300"],
      cause: (monitored) =>
        void monitored.repeat(async () => {
          const { process } = monitored.cluster.member(await monitored.cluster.leader());
          await process?.pause();
          await delay(900);
          process?.resume();
          await delay(300);
        }),
    }),
  },
  {
    name: "a member that gets little CPU time",
    members: 3,
    alerts: ["EtcdEventLoopDelay"],
    sideEffects: ["EtcdSlowFsync", "EtcdMemberDown"],
    finding: "n3 is blocked again and again",
    setUp: () => ({
      cause: (monitored) =>
        void monitored.repeat(async () => {
          const { process } = monitored.cluster.member(2);
          await process?.pause();
          await delay(700);
          process?.resume();
          await delay(200);
        }),
    }),
  },
  {
    name: "a memory limit that is too low",
    members: 1,
    alerts: ["EtcdMemoryNearlyFull"],
    finding: "near its memory limit",
    setUp: () => ({ args: ["--memory-limit=64MiB"], cause: keepWriting }),
  },
  {
    name: "a certificate that expires in ten days",
    members: 1,
    alerts: ["EtcdCertificateExpiring"],
    finding: "certificate.* expires in",
    onEtcd: "doctor only",
    async setUp() {
      const ca = await TestAuthority.create("ca", tempDir());
      const files = await ca.issue("member", { lifeMs: 10 * DAY_MS });
      return { security: { ...files, caFile: ca.caFile }, cause: keepWriting };
    },
  },
];

const ofSpace: readonly Incident[] = [
  {
    name: "a store at 85% of its quota",
    members: 1,
    alerts: ["EtcdQuotaNearlyFull"],
    finding: "nearly used up its quota",
    onEtcd: "alerts",
    setUp: () => ({
      args: [QUOTA],
      async cause(monitored) {
        const { cluster } = monitored;
        for (let at = 0; (await cluster.status(0)).dbSizeInUse < 0.85 * QUOTA_BYTES; at++) {
          await monitored.put(`/a/${at}`, BLOCK.subarray(0, MIB / 8));
          await commitStore(cluster);
        }
      },
    }),
  },
  {
    name: "a full store",
    members: 1,
    alerts: ["EtcdAlarm", "EtcdQuotaNearlyFull"],
    finding: "has a full store",
    onEtcd: "alerts",
    setUp: () => ({
      args: [QUOTA],
      cause: (monitored) => expect(putBlocks(monitored, 200)).rejects.toThrow("space exceeded"),
    }),
  },
  {
    name: "a tenant's first rejected put",
    members: 1,
    alerts: ["EtcdPrefixQuotaNearlyFull", "EtcdQuotaRejectsWrites"],
    finding: "used up the quota of /a/",
    setUp: () => ({
      args: ["--prefix-quotas=prefix=/a/ bytes=4MiB"],
      cause: (monitored) => expect(putBlocks(monitored, 20)).rejects.toThrow("/a/"),
    }),
  },
  {
    name: "the first put that the reserve rejects",
    members: 1,
    alerts: ["EtcdQuotaNearlyFull", "EtcdQuotaRejectsWrites"],
    finding: "used up its quota",
    setUp: () => ({
      args: [QUOTA, "--quota-reserve=10%"],
      cause: (monitored) => expect(putBlocks(monitored, 200)).rejects.toThrow("space exceeded"),
    }),
  },
  {
    name: "a disk that is 85% full",
    members: 1,
    alerts: ["EtcdDiskNearlyFull"],
    finding: "nearly full disk",
    async setUp() {
      const disk = await mountDisk();
      return { args: [`--data-dir=${disk.path}/data`], cause: () => disk.fill(150 * MIB) };
    },
  },
  {
    name: "a file beyond its bound, without room to defragment",
    members: 1,
    alerts: ["EtcdStoreFileTooLarge", "EtcdDiskNearlyFull", "EtcdNoSpaceForCopy"],
    sideEffects: ["EtcdAlarm", "EtcdMemberDown", "EtcdQuorumLost"],
    finding: "nearly full disk",
    async setUp() {
      const disk = await mountDisk();
      const args = [`--data-dir=${disk.path}/data`, `--wal-dir=${tempDir()}/wal`];
      return {
        args,
        async cause(monitored) {
          const { cluster } = monitored;
          for (let round = 0; round < 20; round++) await putBlocks(monitored, 24);
          const request = { revision: await monitored.put("k"), physical: true };
          await cluster.ask(0, (client) => client.unary(KVService.compact, request));
          await cluster.kill(0, "SIGTERM");
          await disk.fill(3 * MIB);
          args.push(QUOTA);
          await cluster.run(0);
        },
      };
    },
  },
];

const ofDisks: readonly Incident[] = [
  {
    name: "a disk with 4 IOPS",
    members: 1,
    alerts: ["EtcdSlowFsync"],
    sideEffects: ["EtcdEventLoopDelay"],
    finding: "has a slow WAL",
    onEtcd: "alerts",
    setUp() {
      const cleanup = new AsyncDisposableStack();
      const parent = tempDir();
      onTestFinished(() => cleanup.disposeAsync());
      const disk = createThrottledDisk(parent, cleanup);
      return {
        args: [`--wal-dir=${disk.directory}/wal`],
        cause(monitored) {
          const pids = monitored.cluster.processes.map(({ pid }) => pid);
          disk.limit(pids, 4);
          keepWriting(monitored);
        },
      };
    },
  },
  {
    name: "a frozen WAL volume",
    members: 3,
    alerts: ["EtcdMemberStalled"],
    sideEffects: ["EtcdNoLeader"],
    finding: "n3 has a stalled disk",
    onEtcd: "doctor only",
    setUp: () => frozen("wal-dir"),
  },
  {
    name: "a frozen store volume during a scrub",
    members: 3,
    alerts: ["EtcdMemberStalled", "EtcdScrubOverdue"],
    sideEffects: ["EtcdNoLeader", "EtcdEventLoopDelay"],
    finding: "n3 has a stalled disk",
    setUp: () => frozen("data-dir", "--scrub-interval=2s"),
  },
  {
    name: "a lost sector in the only copy of a value",
    members: 1,
    alerts: ["EtcdCorruptionDetected", "EtcdStoreCorrupt"],
    finding: "has found corruption",
    setUp: () => ({
      args: ["--scrub-interval=1s"],
      async cause(monitored) {
        const { cluster } = monitored;
        const value = `LARGE${"x".repeat(10_000)}`;
        await monitored.put("large", value);
        await commitStore(cluster);
        const file = openSync(storeFile(cluster.member(0).dataDir), "r+");
        writeSync(file, Buffer.alloc(512), 0, 512, readFileSync(file).indexOf(value) + 5000);
        closeSync(file);
      },
    }),
  },
  {
    name: "a full audit volume",
    members: 1,
    alerts: ["EtcdAuditLogFailing"],
    finding: "cannot write its audit log",
    setUp: () => full(({ path }) => [`--audit-log=${path}/audit.log`]),
  },
];

const FREQUENT_BACKUPS = ["--backup-interval=2s", "--archive", "--archive-interval=1s"];

const ofBackups: readonly Incident[] = [
  {
    name: "a full backup volume",
    members: 1,
    alerts: ["EtcdArchiveFailing", "EtcdBackupFailing", "EtcdBackupTooOld"],
    finding: "fails to save or upload backups",
    setUp: () => full(({ path }) => [`--backup-dir=${path}/backups`, ...FREQUENT_BACKUPS]),
  },
  {
    name: "a full archive volume between two backups",
    members: 1,
    alerts: ["EtcdArchiveFailing"],
    sideEffects: ["EtcdBackupFailing"],
    finding: "fails to write or upload its archive",
    setUp: () =>
      full(({ path }) => [`--backup-dir=${path}/backups`, "--archive", "--archive-interval=1s"]),
  },
  {
    name: "a bucket that denies access",
    members: 1,
    alerts: ["EtcdArchiveFailing", "EtcdBackupFailing", "EtcdBucketBehind"],
    sideEffects: ["EtcdBackupTooOld"],
    finding: "fails to save or upload backups",
    async setUp() {
      const s3 = await startBucket();
      return {
        args: [`--backup-dir=${tempDir()}`, "--backup-to=s3://bucket/etcd", ...FREQUENT_BACKUPS],
        cause(monitored) {
          s3.fault = () => "deny";
          keepWriting(monitored);
        },
      };
    },
  },
  {
    name: "a cluster that starts empty beside its backups",
    members: 1,
    alerts: ["EtcdBackupTimelineAmbiguous"],
    sideEffects: ["EtcdMemberDown", "EtcdQuorumLost"],
    finding: "backups of another timeline",
    setUp: () => ({
      args: [`--backup-dir=${tempDir()}`, "--backup-interval=2s"],
      async cause(monitored) {
        const { cluster, prometheus } = monitored;
        await putBlocks(monitored, 10);
        await prometheus.until(`etcdx_last_backup_seconds > ${Date.now() / 1000 + 2}`);
        await cluster.kill(0);
        rmSync(join(cluster.member(0).dataDir, "member"), { recursive: true });
        await cluster.run(0);
      },
    }),
  },
];

export const incidents: readonly Incident[] = [...ofMembers, ...ofSpace, ...ofDisks, ...ofBackups];
