// SPDX-License-Identifier: Apache-2.0
// @module-tag recovery

import { execFileSync } from "node:child_process";
import { cpSync, globSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { generateHybridIdentity, identityToRecipient } from "age-encryption";
import { expect, test, vi } from "vitest";
import { revisionAfterRestore } from "../../../src/base/revision-key.ts";
import { decodeSegment, encodeSegment } from "../../../src/core/archive/index.ts";
import { NodeDisk } from "../../../src/platform/node-disk.ts";
import { createSha256 } from "../../../src/platform/sha256.ts";
import {
  archiveSegmentName,
  listArchive,
  type SegmentFile,
} from "../../../src/recovery/files/index.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { archivedCluster } from "./archived-cluster.ts";
import { archivedMember, connected, PATIENCE, restored, snapshot } from "./archived-member.ts";

const BUMP = 1_000_000_000;

const segmentsIn = (directory: string) => listArchive(new NodeDisk(), join(directory, "archive"));

async function timelinesIn(directory: string): Promise<string[]> {
  const listed: { timeline: string }[] = JSON.parse(
    (await snapshot("list", directory, "-w", "json")).stdout,
  );
  return [...new Set(listed.map(({ timeline }) => timeline))].reverse();
}

const restore = (...words: readonly string[]) =>
  snapshot("restore", ...words, "--data-dir", join(tempDir(), "data"));

/** The values of `--timeline` that a rejected restore offers. */
async function offered(...words: readonly string[]): Promise<string[]> {
  const { code, stderr } = await restore(...words);
  expect(code, stderr).toBe(1);
  return [...stderr.matchAll(/^ {2}--timeline (\S+)/gm)].map(([, timeline = ""]) => timeline);
}

const valueAfter = async (...words: readonly string[]) => (await restored(...words)).values("k");

/** Starts a member on a data directory, waits for so many timelines, writes, and stops it. */
async function runOn(dataDir: string, directory: string, timelines: number, ...values: string[]) {
  const archiving = [`--backup-dir=${directory}`, "--archive", "--archive-interval=100ms"];
  // A store that is older than its backups starts only on request.
  const member = await connected(
    `--data-dir=${dataDir}`,
    ...archiving,
    "--bootstrap-despite-backups",
  );
  await vi.waitFor(
    async () => expect(await timelinesIn(directory)).toHaveLength(timelines),
    PATIENCE,
  );
  let revision = 0;
  for (const value of values) revision = await member.etcd.put("k", value);
  await member.stop();
  return revision;
}

function rewrite(file: SegmentFile, change: Partial<SegmentFile>, shiftMs = 0): void {
  const body = decodeSegment(basename(file.path), readFileSync(file.path), createSha256);
  const name = archiveSegmentName({ ...file, unixMs: file.unixMs + shiftMs, ...change });
  const marks = body.marks.map((mark) => ({ ...mark, unixMs: mark.unixMs + shiftMs }));
  rmSync(file.path);
  writeFileSync(join(file.path, "..", name), encodeSegment(name, { ...body, marks }, createSha256));
}

test("a restore replaces its source, exceeds its revisions, and is in doubt after a rollback", async () => {
  const { etcd, directory, dataDir, stop } = await archivedMember();
  for (const value of ["2", "3"]) await etcd.put("k", value);
  await stop();
  const from = ["--from", directory];
  const second = join(tempDir(), "second");
  const earliest = revisionAfterRestore(0, Date.now());
  await snapshot("restore", ...from, "--to=latest", "--data-dir", second);
  const served = await runOn(second, directory, 2, "restored");
  expect(served).toBeGreaterThan(earliest);
  const [old = "", next = ""] = await timelinesIn(directory);
  expect((await restore(...from, "--to=latest")).stderr).toMatch(
    new RegExp(`Warning: using timeline ${next}.*\\n  --timeline ${old} .*, [1-9]\\d* backups?\\)`),
  );
  expect(await (await restored(...from, "--to=2")).etcd.put("k", "")).toBeGreaterThan(served);
  expect((await restore(...from, "--to=2", `--bump-revision=${BUMP}`)).stderr).toContain(
    `--bump-revision ${(Math.round(served / BUMP) + 1) * BUMP}\nNothing was changed`,
  );

  await vi.waitFor(
    () => expect(Date.now()).toBeGreaterThan((segmentsIn(directory)[0]?.unixMs ?? 0) + 1000),
    PATIENCE,
  );
  await runOn(dataDir, directory, 2, "rolled back");
  for (const words of [[], ["--to=latest"], ["--to=0s"], ["--at=0s"]])
    expect(await offered(...from, ...words)).toEqual([old, next]);
  expect(await offered(...from, "--timeline=typo")).toEqual([old, next]);
  expect(await valueAfter(...from, "--to=latest", `--timeline=${old}`)).toBe("k=rolled back");
  expect(await valueAfter(...from, "--to=latest", `--timeline=${next}`)).toBe("k=restored");
});

test("a disk that was rolled back starts a timeline; without that, the replay stops at the fork", async () => {
  const { etcd, directory, dataDir, stop } = await archivedMember();
  await etcd.put("k", "common");
  await stop();
  const copy = join(tempDir(), "copy");
  cpSync(dataDir, copy, { recursive: true });
  await runOn(dataDir, directory, 1, "abandoned 1", "abandoned 2");
  await runOn(copy, directory, 2, "current");
  const [old = "", next = ""] = await timelinesIn(directory);
  const from = ["--from", directory];
  for (const to of ["latest", "3"])
    expect(await offered(...from, `--to=${to}`)).toEqual([old, next]);
  expect(await valueAfter(...from, "--to=3", `--timeline=${next}`)).toBe("k=current");

  // As an earlier release would have written it.
  for (const file of segmentsIn(directory))
    if (file.timeline === next) rewrite(file, { timeline: old });
  for (const name of globSync("*.db", { cwd: directory }).sort().slice(1))
    rmSync(join(directory, name));
  const branches = await offered(...from, "--to=latest");
  const values = branches.map((branch) => valueAfter(...from, "--to=3", `--timeline=${branch}`));
  expect((await Promise.all(values)).sort()).toEqual(["k=abandoned 1", "k=current"]);
  expect(await valueAfter(...from, "--to=2")).toBe("k=common");
});

test("an empty cluster with the same ID and a higher revision is not taken for the latest", async () => {
  const uploaded = tempDir();
  const command = `--backup-command=cp "$BACKUP" ${uploaded}/"$BACKUP_NAME"`;
  for (const values of [["old"], ["empty 1", "empty 2"]]) {
    const { etcd, directory, archived, stop } = await archivedMember(command, "--rejoin=false");
    for (const value of values) await archived(await etcd.put("k", value));
    await vi.waitFor(async () => {
      expect(globSync("archive/.pending/*", { cwd: directory })).toEqual([]);
      expect((await snapshot("list", directory)).stdout).not.toContain("pending");
    }, PATIENCE);
    await stop();
  }
  const [old, next] = await offered("--from", uploaded, "--to=latest");
  expect(old?.split(".")[0]).toBe(next?.split(".")[0]);
  expect(await valueAfter("--from", uploaded, "--to=latest", `--timeline=${old}`)).toBe("k=old");
});

test("the members of a cluster name one timeline, and a forced member another", async () => {
  const { cluster, backups } = await archivedCluster();
  const named = (at: number) => [
    ...new Set(segmentsIn(backups(at)).map(({ timeline }) => timeline)),
  ];
  await vi.waitFor(() => expect([0, 1, 2].flatMap(named)).toHaveLength(3), PATIENCE);
  expect([named(1), named(2)]).toEqual([named(0), named(0)]);
  for (const at of [0, 1, 2]) await cluster.kill(at);
  const flags = [`--backup-dir=${backups(0)}`, "--archive", "--force-new-cluster"];
  for (const value of ["forced", "restarted with the flag"]) {
    const member = await connected(`--data-dir=${cluster.member(0).dataDir}`, ...flags);
    await member.etcd.put("k", value);
    await vi.waitFor(
      async () => expect((await timelinesIn(backups(0))).at(-1)).toMatch(/\.2\./),
      PATIENCE,
    );
    await member.stop();
  }
  expect(named(0)).toHaveLength(2);
  expect(await valueAfter("--from", backups(0), "--to=latest")).toBe("k=restarted with the flag");
});

test("a restore says what it has replayed, and accepts the times that are printed", async () => {
  const key = await generateHybridIdentity();
  const member = await archivedMember(`--backup-recipients=${await identityToRecipient(key)}`);
  await member.etcd.put("k", "1");
  await member.stop();
  const { directory } = member;
  const identity = join(tempDir(), "key");
  writeFileSync(identity, key);
  const from = ["--from", directory, "--identity", identity];
  const [{ saved, recoverableTo }] = JSON.parse(
    (await snapshot("list", directory, "-w", "json")).stdout,
  );
  const { stderr } = await restore(...from, "--to", recoverableTo.time);
  expect(stderr).toMatch(/to revision 2 .*\nApplied \d+ archived entr/);
  expect(stderr).not.toContain("Warning");
  expect((await restore(...from, "--to", saved)).code).toBe(0);

  const program = join(import.meta.dirname, "../../../bin/etcdx");
  const piped = `cat "$1" | "$2" "$3" util snapshot restore --from "$4" --identity /dev/stdin --data-dir "$1.data"`;
  execFileSync("sh", ["-c", piped, "-", identity, process.execPath, program, directory], {
    stdio: "pipe",
  });

  for (const { path } of segmentsIn(directory)) renameSync(path, `${path}.gz`);
  expect((await restore(...from, "--to=latest", "--force")).stderr).toMatch(
    /^Overridden by --force: .* may have later writes.*\nApplied 0 /s,
  );
  renameSync(join(directory, ".records"), join(tempDir(), "records"));
  expect((await restore(...from, "--to=latest")).stderr).toContain("may have later writes");
});

test("a time that a member's clock showed twice is rejected", async () => {
  const { etcd, directory, archived, stop } = await archivedMember();
  for (const value of ["2", "3", "4", "5"]) await archived(await etcd.put("k", value));
  await stop();
  const withRevision = (wanted: number) =>
    segmentsIn(directory).find(({ revision }) => revision === wanted) ?? expect.unreachable();
  rewrite(withRevision(3), {}, 3_600_000);
  const time = new Date(withRevision(4).unixMs).toISOString();
  expect((await restore("--from", directory, "--to", time)).stderr).toMatch(
    /clock went back, .* after revision 4 .* point is revision 2 /,
  );
});

test("undo reaches a mistake before a restore with --timeline, and refuses a time in a busy prefix", async () => {
  const { etcd, ctl, directory, archived, stop } = await archivedMember();
  await etcd.put("/app/a", "1");
  await archived(await etcd.put("/app/b", "1"));
  const time = (segmentsIn(directory).at(-1)?.unixMs ?? 0) + 1;
  await vi.waitFor(() => expect(Date.now()).toBeGreaterThan(time), PATIENCE);
  await etcd.put("/app/good", "1");
  await ctl("del", "--range", "/app/a", "/app/c");
  const last = await etcd.put("/other", "1");
  await ctl("compaction", String(last));
  await archived(last);
  const undo = ["undo", "--prefix", "/app/", "--from", directory];
  expect((await ctl(...undo, "--to", new Date(time).toISOString(), "--dry-run")).stderr).toMatch(
    /^Error: .* revision 4, may not be the mistake.* with 2 keys; .* --to 4\./,
  );
  await stop();
  const next = await restored("--from", directory, "--to=latest");
  const timeline = /--timeline (\S+)/.exec(
    (await next.ctl(...undo, "--to=4", "--yes")).stderr,
  )?.[1];
  const { code, stderr } = await next.ctl(...undo, "--to=4", "--yes", `--timeline=${timeline}`);
  expect([code, await next.values("/app/")], stderr).toEqual([0, "/app/a=1 /app/b=1 /app/good=1"]);
});

test("undo waits out a rate limit", async () => {
  const first = await connected();
  for (let key = 0; key < 40; key++) await first.etcd.put(`/app/${key}`, "v");
  await first.ctl("del", "--prefix", "/app/");
  await first.stop();
  const { ctl } = await connected(
    `--data-dir=${first.dataDir}`,
    "--rate-limits=address=127.0.0.0/8 requests=20",
  );
  expect((await ctl("undo", "--prefix", "/app/", "--to=41", "--yes")).stdout).toContain(
    "Done: 40 restored",
  );
});
