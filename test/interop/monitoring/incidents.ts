// SPDX-License-Identifier: Apache-2.0
//
// Real incidents, each with the alerts that it must fire, the finding of `doctor` that must name it, and
// the steps of its advice that must end that finding.

import { closeSync, openSync, readFileSync, rmSync, writeSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { expect, onTestFinished, vi } from "vitest";
import { KVService, MaintenanceService } from "../../../src/api/gen/etcdserverpb.ts";
import { storeFile } from "../../integration/members/members.ts";
import { TestAuthority } from "../../support/harness/certificates.ts";
import { type ClusterOptions, JOINING, type TestCluster } from "../../support/harness/cluster.ts";
import { S3Server } from "../../support/harness/s3-server.ts";
import type { SmallDisk } from "../../support/harness/small-disk.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { createThrottledDisk } from "../../support/harness/throttled-disk.ts";
import { type MonitoredCluster, mountDisk } from "./monitored-cluster.ts";

export const MIB = 2 ** 20;
const DAY_MS = 86_400_000;
const QUOTA_BYTES = 16 * MIB;
export const QUOTA = `--quota-backend-bytes=${QUOTA_BYTES}`;
/** Otherwise the member would do that itself. */
export const NO_DISARM = "--space-monitor=false";
export const BLOCK = new Uint8Array(MIB / 4);

export interface Setup extends ClusterOptions {
  cause(monitored: MonitoredCluster): Promise<unknown> | undefined;
  /** Does what the finding advises. It is absent if the finding outlasts its cause: see `NOT_ENDED`. */
  follow?(monitored: MonitoredCluster): Promise<unknown> | undefined;
}

export interface Incident {
  readonly name: string;
  readonly members: 1 | 3;
  /** They must fire. Absent if the incident is only for `doctor`. */
  readonly alerts?: readonly string[];
  /** They may fire too; no other may, except `OVERLOAD_ALERTS`. */
  readonly sideEffects?: readonly string[];
  /** A pattern for the summary of a warning or a critical finding. */
  readonly finding: string;
  /** A pattern for the output of the finding's command. */
  readonly shows: string;
  /** Whether `top --once` must exit with 1. */
  readonly degrades?: true;
  /** The reason for which n3 redirects its clients. `doctor` and `top` must give it. */
  readonly redirects?: string;
  /** Whether etcd can have this incident, and whether it has the metrics for the alerts. `only`: etcdx cannot. */
  readonly onEtcd?: "alerts" | "doctor only" | "only";
  setUp(isEtcd: boolean): Setup | Promise<Setup>;
}

export async function startBucket(): Promise<S3Server> {
  const s3 = await S3Server.start(tempDir());
  onTestFinished(() => s3[Symbol.asyncDispose]());
  for (const [name, value] of Object.entries(s3.environment)) vi.stubEnv(name, value);
  onTestFinished(() => void vi.unstubAllEnvs());
  return s3;
}

export function keepWriting(monitored: MonitoredCluster): undefined {
  monitored.repeat(() => monitored.put("k").finally(() => delay(50)));
}

/** A hash has this effect on both servers. */
export function commitStore(cluster: TestCluster): Promise<unknown> {
  return cluster.ask(0, (client) => client.unary(MaintenanceService.hash, {}));
}

export async function putBlocks(monitored: MonitoredCluster, count: number): Promise<void> {
  for (let at = 0; at < count; at++) await monitored.put(`/a/${at}`, BLOCK);
}

/** Patterns for the output of commands. */
export const SHOWS = {
  sizes: "DB SIZE",
  members: "PEER ADDRS",
  folders: "/a/",
  disks: "Mounted on",
  devices: "%util",
  backups: "TIMELINE",
  top: "HEALTHY|DEGRADED",
} as const;

/** The advice for a store that is full of current values. The quota's finding has the same. */
export async function deleteKeys({ operator }: MonitoredCluster, finding: string, isEtcd: boolean) {
  await operator.ctl("del --prefix /a/");
  await operator.remedy(finding, "compaction");
  if (isEtcd) await operator.remedy(finding, "defrag");
}

/** This member has the directory of this flag on a file system that is frozen. */
export async function frozen(
  member: number,
  flag: "data-dir" | "wal-dir",
  ...args: string[]
): Promise<Setup> {
  const [disk, other] = [await mountDisk(), await mountDisk()];
  const dirs = [`--wal-dir=${other.path}/wal`, `--${flag}=${disk.path}/frozen`];
  let isFrozen = false;
  const thaw = (): undefined => {
    if (isFrozen) disk.thaw();
    isFrozen = false;
  };
  return {
    // An etcd leader with a frozen disk looks healthy to `top` until its followers time out.
    hasDefaultTimeouts: true,
    follow: thaw,
    argsOf: (at) => (at === member ? [...dirs, ...args] : []),
    cause(monitored) {
      keepWriting(monitored);
      disk.freeze();
      isFrozen = true;
      onTestFinished(thaw);
    },
  };
}

/** These flags put files on a file system that becomes full. */
async function full(argsFor: (disk: SmallDisk) => string[]): Promise<Setup> {
  const disk = await mountDisk();
  return {
    args: argsFor(disk),
    async cause(monitored) {
      monitored.operator.words["BACKUP_DIR"] = `${disk.path}/backups`;
      await disk.fill();
      keepWriting(monitored);
    },
    follow: () => void disk.free(),
  };
}

const ofMembers: readonly Incident[] = [
  {
    name: "a killed member",
    members: 3,
    alerts: ["EtcdMemberDown"],
    finding: "n3 is down",
    shows: "Failed to get the status",
    degrades: true,
    onEtcd: "alerts",
    setUp: () => ({
      cause: ({ cluster }) => cluster.kill(2),
      async follow({ cluster, operator }) {
        const { dataDir } = cluster.member(2);
        const lost = await cluster.id(2);
        const start = async (): Promise<void> => {
          await cluster.until(
            "a new member",
            async () => (await cluster.id(2)) !== lost || undefined,
          );
          rmSync(dataDir, { recursive: true });
          await cluster.begin(2, JOINING);
        };
        // From outside, the remedy says so.
        operator.moveTo("inside");
        await Promise.all([operator.remedy("n3 is down", "member replace"), start()]);
      },
    }),
  },
  {
    name: "two killed members",
    members: 3,
    alerts: ["EtcdMemberDown", "EtcdQuorumLost"],
    sideEffects: ["EtcdRedirectingClients"],
    finding: "has no quorum",
    shows: "unhealthy",
    degrades: true,
    onEtcd: "alerts",
    setUp: () => ({
      cause: ({ cluster }) => Promise.all([cluster.kill(1), cluster.kill(2)]),
      async follow({ cluster, operator }) {
        await operator.remedy("no quorum", "util recover --help");
        await Promise.all([cluster.run(1), cluster.run(2)]);
      },
    }),
  },
  {
    name: "a deleted pod",
    members: 3,
    alerts: ["EtcdMemberMissing"],
    sideEffects: ["EtcdMemberDown"],
    finding: "n3 is down",
    shows: "Failed to get the status",
    onEtcd: "alerts",
    setUp: () => ({
      cause({ cluster, prometheus }) {
        prometheus.scrape(cluster.endpoints.slice(0, 2));
        return cluster.kill(2);
      },
      follow: ({ cluster }) => cluster.run(2),
    }),
  },
  {
    name: "a partitioned member",
    members: 3,
    alerts: ["EtcdNoLeader"],
    sideEffects: ["EtcdRedirectingClients"],
    finding: "n3 is partitioned",
    shows: "5 packets transmitted",
    degrades: true,
    onEtcd: "alerts",
    setUp: () => ({
      isGated: true,
      cause: ({ cluster }) => cluster.cutOff(2),
      follow: ({ cluster }) => void cluster.rejoin(),
    }),
  },
  {
    name: "leaders that hang again and again",
    members: 3,
    alerts: ["EtcdFrequentElections"],
    sideEffects: ["EtcdMemberDown", "EtcdNoLeader", "EtcdQuorumLost"],
    finding: "frequent leader elections",
    shows: SHOWS.top,
    onEtcd: "alerts",
    setUp() {
      let stop: (() => Promise<void>) | undefined;
      return {
        args: ["--heartbeat-interval=30", "--election-timeout=300"],
        cause(monitored) {
          stop = monitored.repeat(async () => {
            const { process } = monitored.cluster.member(await monitored.cluster.leader());
            await process?.pause();
            await delay(900);
            process?.resume();
            await delay(300);
          });
        },
        follow: () => stop?.(),
      };
    },
  },
  {
    name: "a member that gets little CPU time",
    members: 3,
    alerts: ["EtcdEventLoopDelay"],
    sideEffects: ["EtcdMemberDown"],
    finding: "n3 is blocked again and again",
    shows: "swpd",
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
    shows: SHOWS.top,
    setUp: () => ({
      args: ["--memory-limit=64MiB"],
      cause: keepWriting,
      follow: (monitored) => monitored.restart(0, "--memory-limit=1GiB"),
    }),
  },
  {
    name: "a certificate that expires in ten days",
    members: 1,
    alerts: ["EtcdCertificateExpiring"],
    finding: "certificate.* expires in",
    shows: "notAfter=",
    onEtcd: "doctor only",
    async setUp() {
      const ca = await TestAuthority.create("ca", tempDir());
      const files = await ca.issue("member", { lifeMs: 10 * DAY_MS });
      return {
        security: { ...files, caFile: ca.caFile },
        cause: ({ operator }) => void Object.assign(operator.words, { FILE: files.certFile }),
        async follow(monitored) {
          await ca.issue("member", { lifeMs: 365 * DAY_MS });
          await monitored.restart(0);
        },
      };
    },
  },
];

const ofSpace: readonly Incident[] = [
  {
    name: "a store at 85% of its quota",
    members: 1,
    alerts: ["EtcdQuotaNearlyFull"],
    finding: "nearly used up its quota",
    shows: SHOWS.folders,
    onEtcd: "alerts",
    setUp: (isEtcd) => ({
      args: [QUOTA],
      async cause(monitored) {
        const { cluster } = monitored;
        for (let at = 0; (await cluster.status(0)).dbSizeInUse < 0.85 * QUOTA_BYTES; at++) {
          await monitored.put(`/a/${at}`, BLOCK.subarray(0, MIB / 8));
          await commitStore(cluster);
        }
      },
      follow: (monitored) => deleteKeys(monitored, "its quota", isEtcd),
    }),
  },
  {
    name: "a full store",
    members: 1,
    alerts: ["EtcdAlarm", "EtcdQuotaNearlyFull"],
    finding: "has a full store",
    shows: SHOWS.folders,
    degrades: true,
    onEtcd: "alerts",
    setUp: (isEtcd) => ({
      args: isEtcd ? [QUOTA] : [QUOTA, NO_DISARM],
      cause: (monitored) => expect(putBlocks(monitored, 200)).rejects.toThrow("space exceeded"),
      async follow(monitored) {
        await deleteKeys(monitored, "full store", isEtcd);
        await monitored.operator.remedy("alarm NOSPACE", "alarm disarm");
        await monitored.put("k");
      },
    }),
  },
  {
    name: "a tenant's first rejected put",
    members: 1,
    alerts: ["EtcdPrefixQuotaNearlyFull", "EtcdQuotaRejectsWrites"],
    finding: "used up the quota of /a/",
    shows: SHOWS.folders,
    setUp: () => ({
      args: ["--prefix-quotas=prefix=/a/ bytes=4MiB"],
      cause: (monitored) => expect(putBlocks(monitored, 20)).rejects.toThrow("/a/"),
      async follow({ operator }) {
        await operator.ctl("del --prefix /a/");
        await operator.ctl("compaction --physical latest");
      },
    }),
  },
  {
    name: "the first put that the reserve rejects",
    members: 1,
    alerts: ["EtcdQuotaNearlyFull", "EtcdQuotaRejectsWrites"],
    finding: "used up its quota",
    shows: SHOWS.folders,
    setUp: () => ({
      args: [QUOTA, "--quota-reserve=10%"],
      follow: (monitored) => deleteKeys(monitored, "its quota", false),
      cause: (monitored) => expect(putBlocks(monitored, 200)).rejects.toThrow("space exceeded"),
    }),
  },
  {
    name: "a disk that is 85% full",
    members: 1,
    alerts: ["EtcdDiskNearlyFull"],
    finding: "nearly full disk",
    shows: SHOWS.disks,
    async setUp() {
      const disk = await mountDisk();
      return {
        args: [`--data-dir=${disk.path}/data`],
        cause: () => disk.fill(150 * MIB),
        follow: () => void disk.free(),
      };
    },
  },
  {
    name: "a file beyond its bound, without room to defragment",
    members: 1,
    alerts: ["EtcdStoreFileTooLarge", "EtcdDiskNearlyFull", "EtcdNoSpaceForCopy"],
    sideEffects: ["EtcdAlarm", "EtcdMemberDown", "EtcdQuorumLost"],
    finding: "nearly full disk",
    shows: SHOWS.disks,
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
        follow: () => void disk.free(),
      };
    },
  },
];

const ofDisks: readonly Incident[] = [
  {
    name: "a disk with 4 IOPS",
    members: 1,
    alerts: ["EtcdSlowFsync"],
    finding: "has a slow WAL",
    shows: SHOWS.devices,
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
        follow: () => void disk.limit([], 100_000),
      };
    },
  },
  {
    name: "a frozen WAL volume",
    members: 3,
    alerts: ["EtcdMemberStalled"],
    sideEffects: ["EtcdNoLeader"],
    finding: "n3 has a stalled disk",
    shows: SHOWS.devices,
    onEtcd: "doctor only",
    setUp: () => frozen(2, "wal-dir"),
  },
  {
    name: "a frozen WAL volume with early apply",
    members: 3,
    alerts: ["EtcdMemberStalled", "EtcdWalBacklog"],
    finding: "n3 has a stalled disk",
    shows: SHOWS.devices,
    async setUp() {
      const setup = await frozen(2, "wal-dir");
      return {
        ...setup,
        args: ["--early-apply"],
        async cause(monitored) {
          await setup.cause(monitored);
          await putBlocks(monitored, (10 * MIB) / BLOCK.length);
        },
      };
    },
  },
  {
    name: "a frozen store volume during a scrub",
    members: 3,
    alerts: ["EtcdMemberStalled", "EtcdScrubOverdue"],
    sideEffects: ["EtcdNoLeader"],
    finding: "n3 has (a stalled disk|an overdue scrub)",
    shows: SHOWS.devices,
    degrades: true,
    setUp: () => frozen(2, "data-dir", "--scrub-interval=2s"),
  },
  {
    name: "a lost sector in the only copy of a value",
    members: 1,
    alerts: ["EtcdCorruptionDetected", "EtcdStoreCorrupt"],
    finding: "has found corruption",
    shows: "^dmesg",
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
    shows: SHOWS.disks,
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
    shows: SHOWS.backups,
    setUp: () => full(({ path }) => [`--backup-dir=${path}/backups`, ...FREQUENT_BACKUPS]),
  },
  {
    name: "a full archive volume between two backups",
    members: 1,
    alerts: ["EtcdArchiveFailing"],
    sideEffects: ["EtcdBackupFailing"],
    finding: "fails to write or upload its archive",
    shows: SHOWS.backups,
    setUp: () =>
      full(({ path }) => [`--backup-dir=${path}/backups`, "--archive", "--archive-interval=1s"]),
  },
  {
    name: "a bucket that denies access",
    members: 1,
    alerts: ["EtcdArchiveFailing", "EtcdBackupFailing", "EtcdBucketBehind"],
    sideEffects: ["EtcdBackupTooOld"],
    finding: "fails to save or upload backups",
    shows: SHOWS.backups,
    async setUp() {
      const [s3, dir] = [await startBucket(), tempDir()];
      const before = s3.fault;
      return {
        args: [`--backup-dir=${dir}`, "--backup-to=s3://bucket/etcd", ...FREQUENT_BACKUPS],
        cause(monitored) {
          monitored.operator.words["BACKUP_DIR"] = dir;
          s3.fault = () => "deny";
          keepWriting(monitored);
        },
        follow() {
          s3.fault = before;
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
    shows: SHOWS.backups,
    setUp() {
      const dir = tempDir();
      return {
        args: [`--backup-dir=${dir}`, "--backup-interval=2s", "--bootstrap-despite-backups"],
        async cause(monitored) {
          const { cluster, prometheus } = monitored;
          await putBlocks(monitored, 10);
          await prometheus.until(`etcdx_last_backup_seconds > ${Date.now() / 1000 + 2}`);
          await cluster.kill(0);
          const member = join(cluster.member(0).dataDir, "member");
          const earlier = readFileSync(join(member, "history"), "utf8").trim();
          Object.assign(monitored.operator.words, { BACKUP_DIR: dir, ID: earlier });
          rmSync(member, { recursive: true });
          await cluster.run(0);
        },
        async follow({ operator }) {
          const { code, output } = await operator.run(
            "etcdx util snapshot prune BACKUP_DIR --timeline ID --retention 4s",
          );
          expect(code, output).toBe(0);
        },
      };
    },
  },
];

const ofRedirects: readonly Incident[] = [
  {
    name: "redirects in a partition",
    members: 3,
    alerts: ["EtcdNoLeader", "EtcdRedirectingClients"],
    finding: "n3 is partitioned",
    shows: "5 packets transmitted",
    degrades: true,
    redirects: "isolated",
    setUp: () => ({
      isGated: true,
      cause: ({ cluster }) => cluster.cutOff(2),
      follow: ({ cluster }) => void cluster.rejoin(),
    }),
  },
  {
    name: "redirects with a frozen WAL volume",
    members: 3,
    alerts: ["EtcdMemberStalled", "EtcdRedirectingClients"],
    sideEffects: ["EtcdNoLeader"],
    finding: "n3 has a stalled disk",
    shows: SHOWS.devices,
    degrades: true,
    redirects: "stalled",
    // With early apply the member goes on serving.
    setUp: () => frozen(2, "wal-dir", "--early-apply=false"),
  },
];

export const incidents: readonly Incident[] = [
  ...ofMembers,
  ...ofSpace,
  ...ofDisks,
  ...ofBackups,
  ...ofRedirects,
];
