// SPDX-License-Identifier: Apache-2.0

import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { expect, test, vi } from "vitest";
import { SimClock } from "../../../test/support/harness/sim-clock.ts";
import { tempDir } from "../../../test/support/harness/temp-dir.ts";
import { silentLogger } from "../../base/contracts/logger.ts";
import { clusterOf } from "../../core/archive/index.ts";
import { branchPointRecordName, writeBranchPoint } from "../../member/index.ts";
import { NodeDisk } from "../../platform/node-disk.ts";
import { createSha256 } from "../../platform/sha256.ts";
import { systemTimers } from "../../platform/system-timers.ts";
import { backupName } from "../files/index.ts";
import { BackupDirectory } from "./backup-directory.ts";
import type { BackupSource } from "./backup-store.ts";
import { Backups } from "./backups.ts";
import { BackupStatus } from "./index.ts";
import { backupsOf } from "./own-files.ts";
import { Retention } from "./retention.ts";
import { SegmentSizes } from "./segment-sizes.ts";
import { commandUploads, pendingBackup, Uploads } from "./uploads.ts";

/** At revision 35. */
const SNAPSHOT = readFileSync(
  join(import.meta.dirname, "../../../test/support/fixtures/etcd-3.7.1/snapshot.db"),
);
const HOUR_MS = 3_600_000;

async function open(): Promise<BackupSource> {
  const chunks = [
    { kind: "chunk", bytes: SNAPSHOT.subarray(0, -32) },
    { kind: "end", hash: SNAPSHOT.subarray(-32) },
  ] as const;
  let at = 0;
  return {
    sizeBytes: SNAPSHOT.length - 32,
    revision: 35,
    snapshot: { metadata: { index: 50, term: 2 } },
    next: async () => chunks[at++] ?? chunks[1],
    close: () => {},
  };
}

/** A backup directory and a clock, which outlast the members. */
class Site {
  readonly path = join(tempDir(), "backups");
  readonly clock = new SimClock();
  /** How many backups fit besides the reserve. */
  capacity = 100;
  readonly disk = new NodeDisk({ neverSyncs: true });

  get files(): string[] {
    return readdirSync(this.path)
      .filter((name) => name !== ".records")
      .sort();
  }

  member({
    timeline = "1",
    memberId = 1n,
    command = "",
    recipients = [] as string[],
    otherIds = [1n, 2n, 3n],
  } = {}) {
    const { path, clock } = this;
    const status = new BackupStatus();
    const config = { directory: path, intervalMs: HOUR_MS, keep: 2, command, bucket: "" };
    const files = {
      config: { ...config, archiveIntervalMs: undefined, recipients },
      timeline: () => timeline,
      spareBytes: () => (this.capacity - this.files.length) * SNAPSHOT.length,
      disk: this.disk,
      logger: silentLogger,
    };
    const directory = new BackupDirectory({
      ...files,
      identity: { clusterId: clusterOf(timeline), memberId },
      retention: new Retention({ ...files, storeBytes: () => SNAPSHOT.length }),
      segmentSizes: new SegmentSizes(),
      log: { foreignAmong: async () => [], entries: async () => new Map() },
      progress: () => {},
      digest: createSha256,
      timers: systemTimers,
    });
    const common = { directory, status, intervalMs: HOUR_MS, clock, logger: silentLogger };
    const member = {
      status,
      directory,
      peers: [] as { id: bigint; lastMs: number; isFailing: boolean }[],
      run: async (_path: string, _signal: AbortSignal): Promise<void> => {},
      /** Checks after each of so many steps of the clock. */
      async pass(steps: number, ms = HOUR_MS): Promise<void> {
        for (let step = 0; step < steps; step++) {
          clock.advance(ms);
          await backups.check();
          if (command === "waited for") await uploads.check();
        }
      },
      save: async () => directory.save(await open(), clock.unixMs(), new AbortController().signal),
      stop: () => backups.stop(),
    };
    const uploads = new Uploads({
      ...common,
      pending: () => pendingBackup(directory, []),
      ...commandUploads(command),
      run: ({ path }, signal) => member.run(path, signal),
    });
    const backups: Backups = new Backups({
      ...{
        ...common,
        memberId,
        recipients,
        otherMemberIds: () => otherIds,
        open,
        timers: systemTimers,
        leader: () => 9n,
        usesReserve: () => true,
      },
      uploads: command === "" ? [] : [uploads],
      others: async () => member.peers,
      timeline: { check: async () => {}, checkDirectory: async () => true, checked: timeline },
      isCurrent: async () => true,
    });
    return member;
  }
}

test("one backup is saved per interval, and the newest are kept", async () => {
  const site = new Site();
  await site.member().pass(9, HOUR_MS / 2);
  const nowMs = site.clock.unixMs();
  expect(site.files).toEqual([backupName(nowMs - HOUR_MS), backupName(nowMs)]);
});

test("with an archive, each directory gets backups, and a gap gets one without waiting", async () => {
  const site = new Site();
  const member = site.member({ memberId: 2n });
  member.status.archive.chainStart = 1;
  member.peers = [{ id: 1n, lastMs: site.clock.unixMs(), isFailing: false }];
  await member.pass(2, HOUR_MS / 4);
  member.peers = [];
  const saved = site.files;
  await member.pass(1, 1000);
  expect([saved.length, site.files]).toEqual([1, saved]);
  member.status.archive.chainStart = 60;
  await member.pass(1, 1000);
  const renewed = site.files;
  expect(renewed).toHaveLength(2);
  // Another gap right away must not displace the older backups.
  await member.pass(5, 1000);
  expect(site.files).toEqual(renewed);
});

test.each([
  ["another cluster", { timeline: "2" }],
  ["an earlier timeline with the same cluster ID", { timeline: "1.2.a" }],
])("backups of %s are never deleted", async (_, successor) => {
  const site = new Site();
  await site.member().pass(2);
  const old = site.files;
  await site.member(successor).pass(1);
  await site.member(successor).pass(4);
  site.capacity = 0;
  await site.member(successor).pass(1);
  expect(site.files.slice(0, -1)).toEqual(old);
});

test("a timeline that runs again after another one saves a backup without waiting", async () => {
  const site = new Site();
  await site.member().pass(1);
  await site.member({ timeline: "2" }).pass(1, 1000);
  await site.member().pass(3, 1000);
  await site.member().pass(3, 1000);
  expect(site.files).toHaveLength(3);
});

test("a member that leaves backups to a peer saves its own until they replace the old timeline", async () => {
  const site = new Site();
  await site.member({ timeline: "1.1.a" }).pass(2);
  // A recovery with a write that the last backup lacks.
  const branchPoint = { cause: "restored", parent: undefined, index: 60, revision: 36 } as const;
  const timeline = "2.2.b";
  const path = join(site.path, ".records", branchPointRecordName(timeline));
  writeBranchPoint(site.disk, path, { ...branchPoint, timeline, unixMs: site.clock.unixMs() });
  const member = site.member({ timeline, memberId: 2n });
  const passHours = async (hours: number): Promise<void> => {
    for (let step = 0; step < 4 * hours; step++) {
      member.peers = [{ id: 1n, lastMs: site.clock.unixMs(), isFailing: false }];
      await member.pass(1, HOUR_MS / 4);
    }
  };
  await passHours(2);
  expect(member.status.isAmbiguous.directory).toBe(true);
  await passHours(4);
  expect(member.status.isAmbiguous.directory).toBe(false);
  const saved = site.files;
  await passHours(3);
  expect(site.files).toEqual(saved);
});

test("files without a record, or that differ from theirs, are never deleted", async () => {
  const site = new Site();
  const member = site.member();
  await member.pass(1);
  const foreign = [backupName(0), ...site.files];
  for (const name of foreign) writeFileSync(join(site.path, name), "not ours");
  await member.pass(4);
  expect(site.files.slice(0, -2)).toEqual(foreign);
});

test("when space is short, old backups go first, and the last one stays", async () => {
  const site = new Site();
  const member = site.member();
  site.capacity = 2;
  await member.pass(4);
  expect([site.files.length, member.status.failures]).toEqual([2, 0]);
  const newest = site.files.slice(-1);
  // The store grows between two backups.
  site.capacity = 1;
  await member.pass(1, 1000);
  expect(site.files).toEqual(newest);
  await member.pass(1);
  expect([site.files, member.status.isFailing]).toEqual([newest, true]);
});

test("for space, an uploaded backup goes before an older one that awaits its upload", async () => {
  const site = new Site();
  const member = site.member({ command: "waited for" });
  member.run = () => Promise.reject(new Error("unreachable"));
  await member.pass(3);
  const [oldest, , newest] = site.files;
  await member.directory.markUploaded(
    backupsOf(site.disk, site.path, "1")[1] ?? expect.unreachable(),
  );
  site.capacity = 2;
  await member.directory.makeSpace(0);
  expect(site.files).toEqual([oldest, newest]);
});

test("no backup is deleted for a file that would not fit anyway", async () => {
  const site = new Site();
  const member = site.member();
  await member.pass(2);
  site.capacity = 2;
  expect(await member.directory.makeSpace(2 * SNAPSHOT.length)).toBe(false);
  expect(site.files).toHaveLength(2);
});

test("a full volume's error names the earlier timeline, and deleting its oldest backup helps", async () => {
  const site = new Site();
  site.capacity = 2;
  await site.member({ timeline: "1.1.a" }).pass(2);
  const [oldest = "", newest = ""] = site.files;
  const member = site.member({ timeline: "2.2.b" });
  await expect(member.save()).rejects.toThrow("The files of timeline 1.1.a take space");
  rmSync(join(site.path, oldest));
  await member.pass(1);
  expect([site.files.length, member.status.isFailing]).toEqual([2, false]);
  rmSync(join(site.path, newest));
  site.capacity = 1;
  await expect(member.save()).rejects.toThrow(/separate volume$/);
});

test("a backup that cannot be deleted causes no further backups, and keeps no others", async () => {
  const site = new Site();
  const member = site.member();
  await member.pass(2);
  const [locked = ""] = site.files;
  const remove = site.disk.removeFileAsync.bind(site.disk);
  vi.spyOn(site.disk, "removeFileAsync").mockImplementation((path) =>
    basename(path) === locked ? Promise.reject(new Error("EPERM")) : remove(path),
  );
  await member.pass(2);
  const nowMs = site.clock.unixMs();
  await member.pass(5, 60_000);
  expect(site.files).toEqual([locked, backupName(nowMs - HOUR_MS), backupName(nowMs)]);
  expect(member.status.failures).toBe(2);
});

test("an unusable directory is a failure that ends when it is repaired", async () => {
  const site = new Site();
  writeFileSync(site.path, "");
  const member = site.member();
  await member.pass(1);
  expect(member.status).toMatchObject({ isFailing: true, failures: 1, latestMs: 0 });
  rmSync(site.path);
  await member.pass(1, 60_000);
  expect([member.status.isFailing, site.files.length]).toEqual([false, 1]);
});

test("a member takes over immediately from one that fails, and later from one that hangs", async () => {
  const site = new Site();
  const member = site.member({ memberId: 2n });
  member.peers = [{ id: 1n, lastMs: 0, isFailing: false }];
  await member.pass(3, HOUR_MS / 10);
  expect(site.files).toHaveLength(0);
  await member.pass(1, HOUR_MS / 10);
  expect(site.files).toHaveLength(1);
  member.peers = [{ id: 1n, lastMs: 0, isFailing: true }];
  await member.pass(1);
  expect(site.files).toHaveLength(2);
});

test("a backup time in the future neither causes nor prevents backups", async () => {
  const site = new Site();
  const member = site.member();
  member.peers = [{ id: 2n, lastMs: site.clock.unixMs() + 9000 * HOUR_MS, isFailing: false }];
  await member.pass(5, 60_000);
  expect(site.files).toEqual([backupName(member.status.latestMs)]);
});

test("what a crash left is removed, but not what another member is writing", async () => {
  const site = new Site();
  mkdirSync(site.path);
  const name = backupName(site.clock.unixMs());
  const kept = [`${name}.2.unfinished`, "notes.unfinished"];
  for (const file of [...kept, `${name}.1.unfinished`, `${backupName(0)}.unfinished`]) {
    writeFileSync(join(site.path, file), "");
  }
  await site.member().pass(1, 1000);
  expect(site.files.filter((file) => !file.endsWith(".db"))).toEqual(kept);
});

test("failed uploads are reported, keep their files, and are retried after a restart", async () => {
  const site = new Site();
  const first = site.member({ command: "waited for" });
  first.run = () => Promise.reject(new Error("no network"));
  await first.pass(4);
  expect([first.status.isFailing, first.status.failures, site.files.length]).toEqual([true, 4, 4]);
  const uploaded: string[] = [];
  const second = site.member({ command: "waited for" });
  second.run = async (path) => void uploaded.push(basename(path));
  await second.pass(1, 1000);
  expect(uploaded).toEqual(site.files.toReversed());
  await second.pass(1);
  expect([second.status.isFailing, site.files.length]).toEqual([false, 2]);
});

test("a command that hangs is reported, holds up no backup, and is stopped", async () => {
  const site = new Site();
  const member = site.member({ command: "hangs" });
  member.run = (_, signal) =>
    new Promise((_resolve, reject) => {
      signal.addEventListener("abort", () => reject(signal.reason));
    });
  await member.pass(3);
  expect([site.files.length, member.status.isFailing]).toEqual([3, true]);
  await member.stop();
});

test("new recipients cause a backup, and earlier files are not uploaded but expire", async () => {
  const site = new Site();
  const first = site.member({ command: "waited for" });
  first.run = () => Promise.reject(new Error("no network"));
  await first.pass(2);
  const uploaded: string[] = [];
  const second = site.member({ command: "waited for", recipients: ["age1"] });
  second.run = async (path) => void uploaded.push(basename(path));
  await second.pass(1, 1000);
  expect(uploaded).toEqual([expect.stringMatching(/\.age$/)]);
  await second.pass(1);
  expect(site.files).toEqual(uploaded);
});

test.each([24, -24])("a clock step of %i hours neither stops nor adds backups", async (hours) => {
  const site = new Site();
  const member = site.member();
  await member.pass(1);
  const saved = site.files;
  site.clock.jumpTo(site.clock.unixMs() + hours * HOUR_MS);
  await member.pass(3, HOUR_MS / 4);
  expect(site.files).toEqual(saved);
  await member.pass(1, HOUR_MS / 4);
  expect(site.files).toContain(backupName(site.clock.unixMs()));
});

test("each Raft snapshot gets a backup at once, and these do not displace the scheduled one", async () => {
  const site = new Site();
  const { status, pass } = site.member();
  await pass(1);
  const [scheduled] = site.files;
  for (let count = 0; count < 4; count++) {
    status.snapshot = { index: 60, unixMs: site.clock.unixMs() };
    expect(status.isUnprotected).toBe(true);
    await pass(1, 5000);
    expect(site.files).toEqual([scheduled, backupName(site.clock.unixMs())]);
  }
});

test.each([
  ["deleted", (path: string) => rmSync(path)],
  ["cut short", (path: string) => writeFileSync(path, SNAPSHOT.subarray(0, 100))],
])("a backup that is %s is reported, and replaced within the interval", async (_, damage) => {
  const site = new Site();
  const member = site.member();
  await member.pass(1, 1000);
  damage(join(site.path, site.files[0] ?? ""));
  await member.pass(1, HOUR_MS / 10);
  expect(member.status.isUnprotected).toBe(true);
  await member.pass(1, 1000);
  expect(member.status.isUnprotected).toBe(false);
  expect(backupsOf(site.disk, site.path, "1")).toHaveLength(1);
});

test("a volume that holds fewer backups than it should is failing until they fit", async () => {
  const site = new Site();
  const member = site.member();
  await member.pass(2);
  site.capacity = 1;
  await member.pass(1, 1000);
  expect([site.files.length, member.status.isFailing]).toEqual([1, true]);
  site.capacity = 3;
  await member.pass(1, 1000);
  expect([site.files.length, member.status.isFailing]).toEqual([1, false]);
});

test("the backup of a member that has left the cluster is replaced early, and only once", async () => {
  const site = new Site();
  await site.member().pass(2, 60_000);
  await site.member({ memberId: 2n, otherIds: [1n, 3n] }).pass(10, 60_000);
  expect(site.files).toHaveLength(1);
  const successor = { memberId: 4n, otherIds: [2n, 3n] };
  await site.member(successor).pass(10, 60_000);
  const replaced = site.files;
  expect(replaced).toHaveLength(2);
  await site.member(successor).pass(10, 60_000);
  expect(site.files).toEqual(replaced);
});
