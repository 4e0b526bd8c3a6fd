// SPDX-License-Identifier: Apache-2.0
// @module-tag recovery
//
// Damaged files and unusable volumes: exit code 0 still means an exact and complete result.

import { execFileSync } from "node:child_process";
import {
  cpSync,
  existsSync,
  globSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { READABLE, restore, restoredKeys } from "../../stress/chaos/restores.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { SeededRandom } from "../../support/harness/seeded-random.ts";
import { mayMount, SmallDisk } from "../../support/harness/small-disk.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { RecordedCluster } from "../backup/recorded-cluster.ts";
import { runEtcdx } from "../etcdx-process.ts";
import { POLL, RELEASES } from "../observer/observed-cluster.ts";
import { History, PREFIX } from "./history.ts";

const SEED = Number(process.env["RECOVERY_SEEDS"]?.split("-")[0] ?? 1);
const VOLUME_BYTES = 256 << 20;

/** Files may be preallocated, so a harm is placed before their trailing zeros. */
const HARMS: Record<string, (path: string, random: SeededRandom) => void> = {
  "a flipped bit": (path, random) => {
    const bytes = readFileSync(path);
    const at = random.intBelow(usedBytes(bytes));
    bytes[at] = (bytes[at] ?? 0) ^ (1 << random.intBelow(8));
    writeFileSync(path, bytes);
  },
  "a lost end": (path, random) => {
    const bytes = readFileSync(path);
    writeFileSync(path, bytes.subarray(0, random.intBelow(usedBytes(bytes))));
  },
  deletion: (path) => rmSync(path),
};

const usedBytes = (bytes: Buffer): number => Math.max(bytes.findLastIndex(Boolean), 1);

function filesOf(directory: string, pattern: string): string[] {
  const paths = globSync(pattern, { cwd: directory }).map((name) => join(directory, name));
  const files = paths.filter((path) => statSync(path).isFile()).sort();
  expect(files, pattern).not.toEqual([]);
  return files;
}

async function recording(dataDir?: string) {
  const random = new SeededRandom(SEED);
  const recorded = await RecordedCluster.create(RELEASES.slice(-1), { hasDefaultTimeouts: true });
  recorded.dataDir = dataDir ?? recorded.dataDir;
  const history = new History(recorded.cluster, random);
  await recorded.put("first", "1");
  await recorded.start();
  const first = await recorded.put("first", "2");
  for (let count = 0; count < 3; count++) {
    await history.write(20);
    await recorded.restorable();
  }
  return { recorded, history, random, first };
}

/** Returns whether the latest state could be restored. */
async function expectExactOrRefused(from: string, history: History, since: number, about: string) {
  const scratch = join(tempDir(), "restored");
  const { isDone, stderr } = await restore(scratch, `--from=${from}`, ...READABLE);
  if (isDone) {
    const pairs = (await restoredKeys(scratch)).lines.map((line) => line.split(" ").slice(2));
    const keys = Object.fromEntries(pairs.filter(([key]) => key?.startsWith(PREFIX)));
    expect.soft(keys, `${about}: ${stderr}`).toEqual(history.keysAt(history.revision));
  } else
    expect
      .soft([existsSync(scratch), stderr], about)
      .toEqual([false, expect.stringMatching(/^Error: /m)]);
  const words = ["ctl", "history", "--prefix", PREFIX, `--from=${from}`, `--since=${since}`];
  const listed = await runEtcdx(words);
  const revisions = history.between(since, Infinity).map(({ revision }) => `${revision}`);
  if (listed.status === 0) expect.soft(listed.stdout.match(/^\d+/gm), about).toEqual(revisions);
  else expect.soft(listed.stderr, about).toMatch(/^(Error|Incomplete): /m);
  return isDone;
}

test("a damaged segment, backup or record is never read as a complete history", async () => {
  const { recorded, history, random, first } = await recording();
  await recorded.stop();
  for (const pattern of ["archive/*.seg", "*.db", ".records/*"]) {
    for (const [name, harm] of Object.entries(HARMS)) {
      const copy = join(tempDir(), "copy");
      cpSync(recorded.backups, copy, { recursive: true });
      const files = filesOf(copy, pattern);
      // Nothing shows that there was a later segment than the last one.
      const path = random.pick(
        name === "deletion" && files.length > 1 ? files.slice(0, -1) : files,
      );
      harm(path, random);
      await expectExactOrRefused(copy, history, first, `${name} in ${path}`);
    }
  }
});

test.each(
  ["recorder/wal/*.wal", "recorder/*"].flatMap((pattern) =>
    Object.keys(HARMS).map((name) => [name, pattern]),
  ),
)("etcdx backup goes on exactly, or names a remedy, after %s in %s", async (name, pattern) => {
  const { recorded, history, random, first } = await recording();
  await history.write(20);
  await recorded.stop("SIGKILL");
  for (const path of filesOf(recorded.dataDir, pattern)) HARMS[name]?.(path, random);
  await history.write(20);
  recorded.begin();
  let hasExited = false;
  void recorded.exitCode().then(() => (hasExited = true));
  const startedSeconds = Date.now() / 1000;
  const isSettled = async () =>
    hasExited ||
    (await recorded.metric("etcdx_backup_restorable_seconds").catch(() => 0)) > startedSeconds;
  await expect.poll(isSettled, POLL).toBe(true);
  if (hasExited) {
    expect([await recorded.exitCode(), recorded.log]).toEqual([
      1,
      expect.stringMatching(/Error: .*(delete|move)/),
    ]);
    return;
  }
  await expectExactOrRefused(recorded.backups, history, first, recorded.log);
});

test.runIf(orLeftOut(mayMount, "a full disk needs root and loop devices"))(
  "a full or read-only volume fails /health, and can be restored from",
  async () => {
    const volume = await SmallDisk.mount(join(tempDir(), "volume"), VOLUME_BYTES);
    onTestFinished(() => volume.unmount());
    const { recorded, history, first } = await recording();
    await recorded.stop();
    const backups = join(volume.path, "backups");
    cpSync(recorded.backups, backups, { recursive: true });
    const flag = `--backup-dir=${backups}`;
    await recorded.start(flag);
    await volume.fill();
    await history.write(20);
    await expect.poll(() => recorded.health(), POLL).toMatchObject({ status: 503 });
    const target = join(volume.path, "restored");
    expect(await restore(target, `--from=${backups}`)).toMatchObject({ isDone: false });
    expect(existsSync(target)).toBe(false);
    volume.free();
    await recorded.restorable();
    await recorded.stop();
    execFileSync("mount", ["-o", "remount,ro", volume.path]);
    expect(await expectExactOrRefused(backups, history, first, "read-only")).toBe(true);
    recorded.begin(flag);
    await recorded.logged("recording the cluster's writes");
    await history.write(1);
    await expect.poll(() => recorded.health(), POLL).toMatchObject({ status: 503 });
  },
);
