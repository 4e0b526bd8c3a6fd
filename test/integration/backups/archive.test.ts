// SPDX-License-Identifier: Apache-2.0
// @module-tag recovery

import {
  cpSync,
  existsSync,
  globSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { basename, join } from "node:path";
import { generateX25519Identity, identityToRecipient } from "age-encryption";
import { expect, test, vi } from "vitest";
import { revisionAfterRestore } from "../../../src/base/revision-key.ts";
import { NodeDisk } from "../../../src/platform/node-disk.ts";
import { listArchive } from "../../../src/recovery/files/index.ts";
import { metricsText } from "../../support/harness/metrics.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { startMember } from "../flags/started-member.ts";
import { archivedMember, connected, PATIENCE, restored, snapshot } from "./archived-member.ts";

const segmentsIn = (directory: string) => listArchive(new NodeDisk(), join(directory, "archive"));

/** The error of a restore, which must leave nothing. */
async function failure(...words: readonly string[]): Promise<string> {
  const parent = tempDir();
  const { code, stderr } = await snapshot("restore", ...words, "--data-dir", join(parent, "data"));
  expect([code !== 0, readdirSync(parent)]).toEqual([true, []]);
  return stderr.slice(stderr.indexOf("Error: "));
}

/** A stopped member's directory with revisions 2 to 5, each in a segment of its own. */
async function fourSegments(...flags: readonly string[]) {
  // Without --rejoin, equal flags give an equal cluster ID.
  const member = await archivedMember("--rejoin=false", ...flags);
  for (const value of ["2", "3", "4", "5"])
    await member.archived(await member.etcd.put("k", value));
  await member.stop();
  const third = segmentsIn(member.directory).find(({ revision }) => revision === 4)?.path ?? "";
  return { ...member, third };
}

test("--archive and --archive-interval: a revision, a time or the latest state is restored", async () => {
  const { ctl, etcd, directory, archived, stop } = await archivedMember("--bcrypt-cost=4");
  const lease = /lease (\w+)/.exec((await ctl("lease", "grant", "600")).stdout)?.[1] ?? "";
  await ctl("user", "add", "ann:secret");
  await ctl("put", "/leased", "1", `--lease=${lease}`);
  const revision = await etcd.put("/a", "1");
  await archived(revision);
  const time = new Date(segmentsIn(directory).at(-1)?.unixMs ?? 0);
  await vi.waitFor(() => expect(Date.now()).toBeGreaterThan(time.getTime() + 1), PATIENCE);
  await ctl("user", "delete", "ann");
  await ctl("lease", "revoke", lease);
  await ctl("compaction", String(await etcd.put("/a", "2")));
  await etcd.put("/last", "written just before the stop");
  await stop();
  for (const to of [String(revision), time.toISOString()]) {
    const earliest = revisionAfterRestore(0, Date.now());
    const member = await restored("--from", directory, "--to", to);
    expect(await member.values("/")).toBe("/a=1 /leased=1");
    expect((await member.ctl("user", "list")).stdout).toBe("ann\n");
    expect((await member.ctl("lease", "timetolive", lease, "--keys")).stdout).toContain(
      "[/leased]",
    );
    expect(await member.etcd.put("/b", "")).toBeGreaterThan(earliest);
  }
  const latest = await restored("--from", directory, "--to", "latest");
  expect(await latest.values("/")).toBe("/a=2 /last=written just before the stop");
  expect((await latest.ctl("user", "list")).stdout).toBe("");
  expect((await latest.ctl("get", "/a", `--rev=${revision}`)).stderr).toContain("compacted");
  expect(await (await restored("--from", directory)).values("/")).toBe(await latest.values("/"));
});

test("what cannot be restored is an error that names the nearest point", async () => {
  const { directory, third } = await fourSegments();
  const to = (target: string) => failure("--from", directory, "--to", target);
  const nearest = (revision: number) => `; the nearest recoverable point is revision ${revision} (`;
  expect(await to("6")).toContain(nearest(5));
  expect(await to("2100-01-01")).toContain(nearest(5));
  expect(await to("2020-01-01")).toContain(`no backup is that old${nearest(1)}`);
  const bytes = readFileSync(third);
  writeFileSync(third, bytes.subarray(0, -1));
  for (const target of ["5", "latest"])
    expect(await to(target)).toContain(`${third} is corrupt: its checksum is wrong${nearest(3)}`);
  rmSync(third);
  for (const target of ["4", "latest", "0s"])
    expect(await to(target)).toMatch(/has a gap: it lacks entries \d+ to \d+; .* is revision 3 /);
  expect(await (await restored("--from", directory, "--to", "3")).values("k")).toBe("k=3");

  const other = await fourSegments("--initial-cluster-token=other");
  const foreign = join(directory, "archive", basename(other.third));
  cpSync(other.third, foreign);
  expect(await to("5")).toContain(`(${foreign} is of another timeline)${nearest(3)}`);
  renameSync(foreign, third);
  expect(await to("5")).toContain(`it was written as ${basename(foreign)}${nearest(3)}`);
  rmSync(third);

  const twin = await fourSegments();
  const clusterIn = (path: string) => segmentsIn(path)[0]?.timeline.split(".")[0];
  expect(clusterIn(twin.directory)).toBe(clusterIn(directory));
  cpSync(twin.third, join(directory, "archive", basename(twin.third)));
  expect(await to("5")).toContain(`is of another timeline)${nearest(3)}`);
});

test("uploaded files restore without records, and retention keeps every window", async () => {
  const bucket = tempDir();
  const flags = [
    "--backup-interval=1s",
    "--backup-keep=2",
    `--backup-command=cp "$BACKUP" ${bucket}`,
  ];
  const { etcd, directory, stop } = await archivedMember(...flags);
  let revision = 0;
  await vi.waitFor(async () => {
    revision = await etcd.put("k", String(revision + 1 + Number(revision === 0)));
    expect(segmentsIn(directory)[0]?.revision).toBeGreaterThan(5);
  }, PATIENCE);
  await vi.waitFor(
    () => expect(globSync(`*-${revision}-*.seg`, { cwd: bucket })).not.toEqual([]),
    PATIENCE,
  );
  await stop();
  const oldest = JSON.parse((await snapshot("list", directory, "-w", "json")).stdout).at(-1);
  expect(oldest.recoverableTo?.revision ?? oldest.revision).toBe(revision);
  expect(await (await restored("--from", bucket, "--to", "3")).values("k")).toBe("k=3");
});

test("an archive that cannot be written blocks no write, and catches up", async () => {
  const { etcd, directory, clientUrl, archived, lines } = await archivedMember();
  await archived(await etcd.put("k", "1"));
  const metrics = () => metricsText(clientUrl);
  const obstacle = join(directory, "archive", ".pending");
  await expect.poll(metrics).toContain("\netcdx_archive_lag_seconds 0\n");
  rmSync(obstacle, { recursive: true });
  writeFileSync(obstacle, "");
  await etcd.put("k", "2");
  // A write may fail before the put, which counts as lag only from the next write on.
  await vi.waitFor(async () => {
    const text = await metrics();
    expect(text).toContain("\netcdx_archive_failing 1\n");
    expect(text).not.toContain("\netcdx_archive_lag_seconds 0\n");
  }, PATIENCE);
  const revision = await etcd.put("k", "3");
  rmSync(obstacle, { recursive: true });
  await archived(revision);
  await vi.waitFor(
    async () => expect(await metrics()).toContain("\netcdx_archive_failing 0\n"),
    PATIENCE,
  );
  expect(lines.filter(({ message }) => message === "failed to write the archive")).toHaveLength(1);
});

test("a gap starts a new chain with a backup, and the error names both sides", async () => {
  const { directory, dataDir, archiving, third } = await fourSegments();
  // Without its last segments, and with the note of a moved one whose entry the WAL does not have.
  for (const { path, revision } of segmentsIn(directory)) if (revision === 5) rmSync(path);
  const moved = basename(third)
    .replace(/^etcd-\d+/, "etcd-2999")
    .replace(/-\w+\.seg$/, "-1.seg");
  cpSync(third, join(directory, "archive", ".moved", moved));
  const unarchived = await connected(`--data-dir=${dataDir}`);
  await unarchived.etcd.put("k", "6");
  await unarchived.stop();
  const { etcd, clientUrl, stop } = await connected(
    `--data-dir=${dataDir}`,
    ...archiving,
    "--backup-interval=20s",
  );
  await vi.waitFor(
    () => expect(globSync("*.db", { cwd: directory }).length).toBeGreaterThan(1),
    PATIENCE,
  );
  expect(await metricsText(clientUrl)).toContain("\netcdx_archive_gaps_total 1\n");
  await etcd.put("k", "7");
  await stop();
  expect(await failure("--from", directory, "--to", "5")).toMatch(
    /gap.* points are revision 4 .* and revision 6 /,
  );
  expect(await (await restored("--from", directory, "--to", "7")).values("k")).toBe("k=7");
});

test("--backup-recipients: no value is readable in the directory, and either key restores", async () => {
  const keys = await Promise.all([1, 2, 3].map(() => generateX25519Identity()));
  const [first = "", second = "", stranger = ""] = ["first", "second", "stranger"].map((name) =>
    join(tempDir(), name),
  );
  writeFileSync(first, `\uFEFF# created today\r\n${keys[0]} \r\n\r\n`);
  writeFileSync(second, `\uFEFF${keys[1]}`, "utf16le");
  writeFileSync(stranger, `${keys[2]}\n`);
  const recipients = await Promise.all(keys.slice(0, 2).map(identityToRecipient));
  const { etcd, directory, stop } = await archivedMember(
    `--backup-recipients=${recipients}`,
    "--backup-interval=1s",
  );
  await etcd.put("k", "top secret");
  await vi.waitFor(
    () => expect(globSync("*-2.db.age", { cwd: directory })).not.toEqual([]),
    PATIENCE,
  );
  await etcd.put("k", "top secret too");
  await stop();
  const files = readdirSync(directory, { recursive: true, withFileTypes: true }).filter((each) =>
    each.isFile(),
  );
  const contents = files.map(({ parentPath, name }) =>
    readFileSync(join(parentPath, name), "latin1"),
  );
  expect(contents.filter((text) => text.includes("top secret"))).toEqual([]);

  const backup = join(directory, globSync("*-2.db.age", { cwd: directory }).sort().at(-1) ?? "");
  expect(await (await restored(backup, "--identity", first)).values("k")).toBe("k=top secret");
  const replayed = await restored("--from", directory, "--to", "3", "--identity", second);
  expect(await replayed.values("k")).toBe("k=top secret too");
  expect(await failure(backup)).toContain("is encrypted: set --identity");
  expect(await failure(backup, "--identity", stranger)).toContain("is encrypted to other keys");
  expect((await snapshot("status", backup)).stderr).toContain("is encrypted: set --identity");
  writeFileSync(stranger, recipients[0] ?? "");
  expect(await failure(backup, "--identity", stranger)).toContain("it has a public key");
  writeFileSync(backup, readFileSync(backup).subarray(0, -1));
  expect(await failure(backup, "--identity", first)).toContain(
    "is corrupt: it cannot be decrypted",
  );
});

test.each([
  [["--archive"], "--archive needs --backup-dir"],
  [["--backup-dir=b", "--archive-interval=1s"], "--archive-interval needs --archive"],
  [["--backup-dir=b", "--archive", "--archive-interval=0s"], "must be 100ms or more"],
  [["--backup-dir=b", "--backup-recipients=age1typo"], "value 1 is not a public key"],
  [["--backup-dir=b", "--backup-recipients="], "value 1 is not a public key"],
])("%j is rejected", async (flags, text) => {
  await expect(startMember(...flags)).rejects.toThrow(text);
  expect(existsSync("b")).toBe(false);
});
