// SPDX-License-Identifier: Apache-2.0
//
// Incidents for the findings and remedies of `doctor` that the alerts' incidents do not reach.

import { readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { expect, onTestFinished } from "vitest";
import {
  AlarmRequest_AlarmAction,
  AlarmType,
  KVService,
  MaintenanceService,
} from "../../../src/api/gen/etcdserverpb.ts";
import { NodeDisk } from "../../../src/platform/node-disk.ts";
import { readCatalog } from "../../../src/recovery/read/catalog.ts";
import { blocksOf } from "../../integration/docs/pages.ts";
import { freePort } from "../../support/harness/free-port.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { createThrottledDisk } from "../../support/harness/throttled-disk.ts";
import {
  BLOCK,
  commitStore,
  frozen,
  type Incident,
  keepWriting,
  MIB,
  NO_DISARM,
  putBlocks,
  QUOTA,
  type Setup,
  SHOWS,
} from "./incidents.ts";
import { type MonitoredCluster, mountDisk } from "./monitored-cluster.ts";

/** Members accept a change once they have been connected for some seconds. */
function addMember({ cluster }: MonitoredCluster, how: "add" | "announce", isLearner: boolean) {
  return cluster.whenHealthy(() => cluster[how](cluster.member(0).command, { isLearner }));
}

const ofMembers: readonly Incident[] = [
  {
    name: "a hung member",
    members: 3,
    finding: "critical n3 (is down|does not respond)",
    shows: "Failed to get the status|WCHAN",
    degrades: true,
    onEtcd: "doctor only",
    setUp: () => ({
      cause: async ({ cluster }) => cluster.member(2).process?.pause(),
      follow: ({ cluster }) => void cluster.member(2).process?.resume(),
    }),
  },
  {
    name: "a leader with a frozen disk",
    members: 3,
    finding: "n1 has a stalled disk",
    shows: SHOWS.devices,
    degrades: true,
    onEtcd: "doctor only",
    setUp: () => frozen(0, "wal-dir"),
  },
  {
    name: "a leader with a slow disk",
    members: 3,
    finding: "n1 has a slow WAL",
    shows: SHOWS.devices,
    onEtcd: "doctor only",
    setUp() {
      const [cleanup, parent] = [new AsyncDisposableStack(), tempDir()];
      onTestFinished(() => cleanup.disposeAsync());
      const disk = createThrottledDisk(parent, cleanup);
      return {
        argsOf: (at) => (at === 0 ? [`--wal-dir=${disk.directory}/wal`] : []),
        cause(monitored) {
          disk.limit([monitored.cluster.member(0).process?.pid ?? 0], 4);
          keepWriting(monitored);
        },
        async follow({ cluster, operator }) {
          await operator.remedy("n1 has a slow WAL", "move-leader");
          expect(await cluster.leader()).not.toBe(0);
          disk.limit([], 100_000);
        },
      };
    },
  },
  {
    name: "members that cannot reach each other",
    members: 3,
    finding: "has no leader",
    shows: SHOWS.sizes,
    degrades: true,
    onEtcd: "doctor only",
    setUp: () => ({
      isGated: true,
      cause({ cluster }) {
        for (const { gate } of cluster.members) gate?.shut();
      },
      follow: ({ cluster }) => void cluster.rejoin(),
    }),
  },
  {
    name: "two followers that cannot reach each other",
    members: 3,
    finding: "has a broken link",
    shows: "5 packets transmitted",
    onEtcd: "doctor only",
    setUp: () => ({
      isGated: true,
      async cause({ cluster }) {
        cluster.member(1).gate?.refuse(await cluster.id(2));
        cluster.member(2).gate?.refuse(await cluster.id(1));
      },
      follow: ({ cluster }) => void cluster.rejoin(),
    }),
  },
  {
    name: "a forced member that still reaches the others",
    members: 3,
    finding: "2 different clusters",
    shows: SHOWS.sizes,
    degrades: true,
    onEtcd: "doctor only",
    setUp: () => ({
      isGated: true,
      async cause(monitored) {
        monitored.cluster.member(2).gate?.shut();
        // A member refuses the flag while the others respond.
        const others = monitored.cluster.processes.slice(0, 2);
        for (const other of others) await other.pause();
        await monitored.restart(2, "--force-new-cluster");
        const { cluster } = monitored;
        await cluster.until(
          "its own leader",
          async () => (await cluster.status(2)).leader || undefined,
        );
        for (const other of others) other.resume();
      },
      async follow({ cluster, operator }) {
        operator.words["FILE"] = join(tempDir(), "side.db");
        await operator.remedy("different clusters", "snapshot save");
        await cluster.kill(2);
      },
    }),
  },
  {
    name: "an endpoint at which nothing listens",
    members: 1,
    finding: "the endpoint .* fails",
    shows: SHOWS.members,
    onEtcd: "doctor only",
    setUp: () => ({
      cause: async ({ operator }) => operator.otherEndpoints.push(`127.0.0.1:${await freePort()}`),
      follow: ({ operator }) => void operator.otherEndpoints.pop(),
    }),
  },
  {
    name: "a member that was added by mistake",
    members: 3,
    finding: "was added and has not started|an even number of voters",
    shows: SHOWS.members,
    degrades: true,
    onEtcd: "doctor only",
    setUp: () => ({
      cause: (monitored) => addMember(monitored, "announce", false),
      follow: ({ operator }) => operator.remedy("has not started", "member remove"),
    }),
  },
  {
    name: "a lost fourth voter",
    members: 3,
    finding: "n4 is down|an even number of voters",
    shows: `${SHOWS.sizes}|Failed to get the status`,
    onEtcd: "doctor only",
    setUp: () => ({
      async cause(monitored) {
        const { cluster } = monitored;
        const at = await addMember(monitored, "add", false);
        await cluster.until(
          "its name",
          async () => (await cluster.memberNames(0)).includes("n4") || undefined,
        );
        await cluster.kill(at);
      },
      follow: ({ operator }) => operator.remedy("n4 is down", "member remove"),
    }),
  },
  {
    name: "a forgotten learner",
    members: 1,
    finding: "is a learner",
    shows: SHOWS.sizes,
    onEtcd: "doctor only",
    setUp: () => ({
      cause: (monitored) => addMember(monitored, "add", true),
      follow: ({ operator }) => operator.remedy("is a learner", "member promote"),
    }),
  },
  {
    name: "an advertised 0.0.0.0",
    members: 1,
    finding: "advertises an address",
    shows: SHOWS.members,
    onEtcd: "doctor only",
    setUp: () => ({
      cause: (monitored) =>
        monitored.restart(
          0,
          `--advertise-client-urls=http://0.0.0.0:${monitored.cluster.member(0).ports.client}`,
        ),
      follow: (monitored) => monitored.restart(0),
    }),
  },
  {
    name: "a member with another quota",
    members: 3,
    finding: "differ in quota-backend-bytes",
    shows: "quota-backend-bytes",
    onEtcd: "doctor only",
    setUp: () => ({
      cause(monitored) {
        const FILE = join(tempDir(), "etcd.yaml");
        writeFileSync(FILE, `data-dir: ${tempDir()}\nquota-backend-bytes: 16777216\n`);
        Object.assign(monitored.operator.words, { FILE });
        return monitored.restart(2, QUOTA);
      },
      follow: (monitored) => monitored.restart(2),
    }),
  },
  {
    name: "an unfinished migration",
    members: 3,
    finding: "different versions",
    shows: SHOWS.sizes,
    onEtcd: "only",
    setUp() {
      const migrate = async (monitored: MonitoredCluster, ...members: number[]): Promise<void> => {
        for (const at of members) {
          monitored.cluster.member(at).command = etcdxCommand();
          await monitored.restart(at);
        }
      };
      return {
        cause: (monitored) => migrate(monitored, 2),
        follow: (monitored) => migrate(monitored, 1, 0),
      };
    },
  },
  {
    name: "a client over its rate limit",
    members: 1,
    finding: "causes most of the load",
    shows: SHOWS.top,
    setUp() {
      let stop: (() => Promise<void>) | undefined;
      return {
        args: ["--rate-limit-mode=log", "--rate-limits=address=127.0.0.0/8 bytes=100KiB"],
        cause(monitored) {
          stop = monitored.repeat(() => monitored.put("k", BLOCK).finally(() => delay(50)));
        },
        follow: () => stop?.(),
      };
    },
  },
  {
    name: "the alarm CORRUPT on equal data",
    members: 1,
    finding: "alarm CORRUPT",
    shows: ", \\d+, \\d+",
    degrades: true,
    onEtcd: "doctor only",
    setUp: () => ({
      cause({ cluster }) {
        const request = { action: AlarmRequest_AlarmAction.ACTIVATE, alarm: AlarmType.CORRUPT };
        return cluster.ask(0, (client) => client.unary(MaintenanceService.alarm, request));
      },
      follow: ({ operator }) => operator.remedy("alarm CORRUPT", "alarm disarm"),
    }),
  },
];

/** Writes current values, and then overwrites one key so often. Both counts are of 256 KiB. */
async function putHistory(
  monitored: MonitoredCluster,
  current: number,
  history: number,
): Promise<void> {
  await putBlocks(monitored, current);
  for (let left = history; left > 0; left--) await monitored.put("/a/hot", BLOCK);
}

/** A file with 20 MiB of data and 60 MiB of history, compacted or not, on a disk with so much free space. */
async function onSmallDisk(freeMib: number, isCompacted: boolean) {
  const disk = await mountDisk(500 * MIB);
  return {
    args: [`--data-dir=${disk.path}/data`, `--wal-dir=${tempDir()}/wal`],
    async cause(monitored: MonitoredCluster): Promise<void> {
      await putHistory(monitored, 80, 240);
      if (isCompacted) await monitored.operator.ctl("compaction --physical latest");
      await commitStore(monitored.cluster);
      await disk.fill(freeMib * MIB);
    },
  };
}

/** The file exceeds the quota, and the data does not. */
async function withDiskAlarm(
  isCompacted: boolean,
  follow: NonNullable<Setup["follow"]>,
): Promise<Setup> {
  const disk = await mountDisk(500 * MIB);
  return {
    args: [
      `--data-dir=${disk.path}/data`,
      `--wal-dir=${tempDir()}/wal`,
      `--quota-backend-bytes=${70 * MIB}`,
      NO_DISARM,
    ],
    async cause(monitored) {
      // Each of these values takes two pages.
      const value = BLOCK.subarray(0, 4100);
      await monitored.cluster.ask(0, async (client) => {
        for (let round = 0; round < 120; round++) {
          const success = Array.from({ length: 100 }, (_, at) => ({
            requestPut: { key: `/a/${at}`, value },
          }));
          await client.unary(KVService.txn, { success });
        }
      });
      if (isCompacted) await monitored.operator.ctl("compaction --physical latest");
      await commitStore(monitored.cluster);
      // Free pages count for up to 40 of the 80 MiB that a member needs.
      await disk.fill((isCompacted ? 35 : 60) * MIB);
      await expect.poll(() => monitored.put("k").catch(String)).toMatch("space exceeded");
    },
    follow,
  };
}

const ofSpace: readonly Incident[] = [
  {
    name: "a store that is full of history",
    members: 1,
    finding: "has a full store",
    shows: SHOWS.folders,
    onEtcd: "doctor only",
    setUp: (isEtcd) => ({
      args: isEtcd ? [QUOTA] : [QUOTA, NO_DISARM],
      // More than half of the quota stays in use.
      cause: (monitored) =>
        expect(putHistory(monitored, 36, 200)).rejects.toThrow("space exceeded"),
      async follow(monitored) {
        await monitored.operator.remedy("full store", "compaction");
        if (isEtcd) await monitored.operator.remedy("full store", "defrag");
        await monitored.operator.remedy("alarm NOSPACE", "alarm disarm");
        await monitored.put("k");
      },
    }),
  },
  {
    name: "a file of free pages at 85% of the quota",
    members: 1,
    finding: "nearly used up its quota|has a fragmented store",
    shows: SHOWS.sizes,
    onEtcd: "only",
    setUp: () => ({
      args: [QUOTA],
      async cause(monitored) {
        while ((await monitored.cluster.status(0)).dbSize < 0.85 * 16 * MIB) {
          await monitored.put("/a/hot", BLOCK);
          await commitStore(monitored.cluster);
        }
        await monitored.operator.ctl("compaction --physical latest");
      },
      follow: ({ operator }) => operator.remedy("fragmented", "defrag"),
    }),
  },
  {
    name: "free pages that fill a disk to 85%",
    members: 1,
    finding: "nearly full disk",
    shows: SHOWS.disks,
    setUp: async () => ({
      ...(await onSmallDisk(70, true)),
      follow: ({ operator }) => operator.remedy("nearly full disk", "defrag"),
    }),
  },
  {
    name: "history that leaves no space for a copy",
    members: 1,
    finding: "no disk space for a second copy",
    shows: SHOWS.disks,
    setUp: async () => ({
      ...(await onSmallDisk(70, false)),
      follow: ({ operator }) => operator.ctl("compaction --physical latest"),
    }),
  },
  {
    name: "an earlier timeline that fills the backup volume",
    members: 1,
    finding: "fails to save or upload backups",
    shows: SHOWS.backups,
    async setUp() {
      const disk = await mountDisk(200 * MIB);
      const DIR = join(disk.path, "backups");
      const saved = () =>
        readdirSync(DIR)
          .filter((name) => name.endsWith(".db"))
          .sort();
      let earlier: string[] = [];
      return {
        args: [
          `--backup-dir=${DIR}`,
          "--backup-interval=2s",
          "--archive",
          "--archive-interval=1s",
          "--bootstrap-despite-backups",
        ],
        async cause(monitored) {
          await putBlocks(monitored, 16);
          keepWriting(monitored);
          const count = saved().length + 6;
          await expect.poll(() => saved().length).toBeGreaterThan(count);
          await monitored.cluster.kill(0, "SIGTERM");
          earlier = saved();
          const ID = (await readCatalog(new NodeDisk(), DIR)).timelines[0]?.timeline;
          Object.assign(monitored.operator.words, { DIR, BACKUP_DIR: DIR, ID });
          rmSync(monitored.cluster.member(0).dataDir, { recursive: true });
          await disk.fill(MIB);
          await monitored.restart(0);
          await putBlocks(monitored, 16);
        },
        async follow({ operator }) {
          for (const { text } of blocksOf(
            "reference/timelines.md",
            "Free space for a new timeline",
          )) {
            const { code, output } = await operator.run(text.trim());
            expect(code, output).toBe(0);
          }
          expect(saved().filter((name) => earlier.includes(name))).toEqual(earlier.slice(-2));
        },
      };
    },
  },
  {
    name: "WAL segments that fill a disk to 85%",
    members: 1,
    finding: "nearly full disk",
    shows: SHOWS.disks,
    async setUp() {
      const disk = await mountDisk(600 * MIB);
      return {
        args: [`--data-dir=${disk.path}/data`],
        async cause(monitored) {
          for (let round = 0; round < 10; round++) {
            await putHistory(monitored, 0, 100);
            await monitored.operator.ctl("compaction --physical latest");
          }
          await disk.fill(85 * MIB);
        },
        follow: (monitored) => monitored.restart(0, "--max-wals=1"),
      };
    },
  },
  {
    name: "a file above the quota that fills its disk",
    members: 1,
    finding: "has a full disk",
    shows: SHOWS.disks,
    setUp: () =>
      withDiskAlarm(false, async (monitored) => {
        await monitored.operator.ctl("compaction --physical latest");
        await monitored.operator.remedy("nearly full disk", "defrag");
        await monitored.operator.remedy("alarm NOSPACE", "alarm disarm");
        await monitored.put("k");
      }),
  },
  {
    name: "free pages that leave the WAL no space",
    members: 1,
    finding: "has a full disk",
    shows: SHOWS.disks,
    setUp: () =>
      withDiskAlarm(true, async (monitored) => {
        await monitored.operator.remedy("has a full disk", "defrag");
        await monitored.operator.remedy("alarm NOSPACE", "alarm disarm");
        await monitored.put("k");
      }),
  },
];

export const doctorIncidents: readonly Incident[] = [...ofMembers, ...ofSpace];
